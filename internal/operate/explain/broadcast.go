package explain

import (
	"context"
	"fmt"
	"strings"
	"time"

	"herald/internal/inbox/history"
	"herald/internal/publishing/broadcast"
)

// broadcast explains the user's copy of a broadcast.
func (e *Explainer) broadcast(ctx context.Context, f *facts, id string) (Answer, error) {
	fate, err := e.Broadcasts.Fate(ctx, id, f.userID)
	if err != nil {
		return Answer{}, err
	}
	a := Answer{UserID: f.userID, ID: fate.Copy, At: fate.DeliverAt, Title: shortTitle(fate.Title), Broadcast: id}.labelled(labelsOf(fate))
	a.planned = fate.State == broadcast.Scheduled || fate.Recalled && a.At.After(time.Now())
	switch {
	case fate.Copy != 0:
		own := a
		a, err = e.notification(ctx, f, fate.Copy)

		if a.stored && a.Group != 0 && a.Broadcast != id { // the item with the copy's id shows the event before it
			a = own.because(Recalled, "A backend recalled it from its group.")
			a.Channels, _, err = e.channels(ctx, f, &trail{id: fate.Copy, gone: Recalled})
		} else if fate.Recalled && a.Cause != Recalled {
			a = recalledCopy(a, fate)
		}
	case fate.Recalled:
		a = a.because(Recalled, "A backend recalled the broadcast, and the user has no copy.")
	default:
		a = f.withoutCopy(a, fate)
	}
	a.Broadcast = id
	return a, err
}

// recalledCopy explains the copy of a recalled broadcast that the recall has not removed.
func recalledCopy(a Answer, fate broadcast.Fate) Answer {
	switch {
	case !a.stored:
		return a.because(Recalled, "A backend recalled the broadcast, and the user's copy is gone.")
	case fate.Everyone:
		return a.because(Recalled, "A backend recalled the announcement. The user's copy is removed at the next contact.")
	}
	return a.because(Recalled, "A backend recalled the broadcast. Its job has not removed the user's copy yet.")
}

// withoutCopy explains a broadcast of which the user has no copy.
func (f *facts) withoutCopy(a Answer, fate broadcast.Fate) Answer {
	erased, wasErased := f.erasedAfter(a.At)
	switch {
	case !fate.SkippedAt.IsZero():
		a.At = fate.SkippedAt
		return a.muted("It was skipped", f.skipOf(a.Broadcast))
	case fate.State == "":
		return a.because(UnknownBroadcast, "Redis has no broadcast with this id.")
	case fate.Excepted:
		return a.because(Excepted, "The publisher listed the user in except.")
	case fate.State == broadcast.Scheduled:
		if a = a.because(Scheduled, "The broadcast is scheduled, and due at %s.", clock(a.At)); !fate.Everyone && !fate.Member {
			a.Note = fmt.Sprintf("The user is not a member of %s, and must join by then.", topicsOf(fate))
		}
		return a
	case fate.Ephemeral:
		return a.because(Ephemeral, "The broadcast was ephemeral, so it was never stored: only pages that were open at %s could get it.", clock(a.At))
	case fate.Everyone && !fate.Ended:
		return f.awaitedContact(a, fate)
	case wasErased && (fate.Passed || fate.Everyone):
		return a.because(Erased, "All data of the user was erased at %s, including any copy.", clock(erased.At))
	case fate.Outlived && fate.Passed:
		return a.because(TooOld, "The broadcast is older than the retention (HERALD_LOG_RETENTION), so any copy is gone.")
	case fate.Everyone:
		return a.because(AnnouncementEnded, "The announcement ended at %s, and the user has no copy.", clock(fate.ExpiresAt))
	}
	return unserved(a, fate)
}

// skipOf returns what a node remembers of a skipped copy. The journal does not have it, because one broadcast would
// write to those of all its recipients.
func (f *facts) skipOf(broadcastID string) history.Event {
	for _, e := range f.events() {
		if e.What == history.Skipped && e.Ref == broadcastID {
			return e
		}
	}
	return history.Event{}
}

func (f *facts) awaitedContact(a Answer, fate broadcast.Fate) Answer {
	a = a.because(AwaitsContact, "The announcement waits for the user's next contact, until %s.", clock(fate.ExpiresAt))
	for _, n := range f.nodes {
		if len(n.Connections) > 0 {
			a.Note = "The user is connected, so the copy follows in a moment unless Redis is nearly full."
		}
	}
	return a
}

// unserved explains a job that has begun, and has stored nothing for the user.
func unserved(a Answer, fate broadcast.Fate) Answer {
	switch {
	case !fate.Member && (!fate.Recipient || fate.Passed):
		return a.because(NotMember, "The user has no copy, and is not a member of %s now.", topicsOf(fate))
	case !fate.Recipient:
		return a.because(LeftOut, "The user joined too late: the broadcast is for those who were members when its topic was deleted.")
	case fate.Passed:
		a = a.because(LeftOut, "The user is a member now, but the job stored no copy: the user was listed in except, or joined too late.")
		if fate.Failed > 0 {
			a.Note = fmt.Sprintf("The user may also be among the %d for whom it failed, because their Redis keys hold another program's data.", fate.Failed)
		}
		return a
	case fate.State == broadcast.Paused:
		return a.because(JobPaused, "The job has not reached the user, and is paused: %s.", fate.Reason)
	case fate.Waiting:
		return a.because(JobWaiting, "The job waits for an earlier one that shares a topic.")
	}
	return a.because(JobRunning, "The job is running, and has not reached the user yet. Copies so far: %d.", fate.Delivered)
}

// leftTopic says which topics a broadcast was for, and whether one was deleted.
func leftTopic(fate broadcast.Fate) string {
	text := " It was for members of " + topicsOf(fate) + "."
	if fate.RevokedTopic == "" {
		return text
	}

	return text + fmt.Sprintf(" The topic %s was deleted at %s, without pending=send.", fate.RevokedTopic, clock(fate.RevokedAt))
}

// namedTopics is how many of a broadcast's topics a sentence names.
const namedTopics = 3

func topicsOf(fate broadcast.Fate) string {
	switch list := fate.Topics; {
	case len(list) == 1:
		return "the topic " + list[0]
	case len(list) <= namedTopics:
		return "any of the topics " + strings.Join(list, ", ")
	default:
		return fmt.Sprintf("any of the topics %s and %d more", strings.Join(list[:namedTopics], ", "), len(list)-namedTopics)
	}
}
