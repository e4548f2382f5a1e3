package explain

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/notify/via"
)

// State says how far a message has got.
type State string

// The states.
const (
	Pending State = "pending"
	Sent    State = "sent"
	Skipped State = "skipped"
	Failed  State = "failed"
)

// Step is what became of a notification on one channel, or at one of the channel's receivers.
type Step struct {
	State  State  `json:"state"`
	At     *int64 `json:"at"`     // Unix ms: until when it is pending, or when it ended; null if that is not known
	Reason string `json:"reason"` // a word for programs
	Detail string `json:"detail"` // the reason in a sentence

	PlainDetail string `json:"plainDetail,omitempty"` // Detail in support's words
	MessageID   string `json:"messageId,omitempty"`   // of an e-mail, with its angle brackets

	Receivers map[string]Step `json:"receivers,omitempty"` // by the id of a browser or phone

	by        delivery.Party // who has decided to skip it, if that is recorded
	address   string         // see delivery.Outcome
	response  string         // of the last attempt; see serviceWords
	foreseen  string         // while pending: the reason for which it would be skipped now
	taken     bool           // another account has registered a receiver that it could have gone to
	scheduled bool           // it waits for the user's daily or weekly digest
	flooded   bool           // the flood limit is why it waits
	overdue   bool           // a full Redis holds it up
	resend    string         // sentences about a resend, which elaborate appends to Detail
	remedy    string         // what to do; set by elaborate
}

// endedAt returns At, or 0 if that is not known.
func (s Step) endedAt() int64 { return *cmp.Or(s.At, new(int64)) }

// Steps are those of a notification, by channel.
type Steps map[string]Step

// Lines describes each channel in a line. s may be nil.
func (s *Steps) Lines() (lines []string) {
	if s == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(*s)) {
		lines = append(lines, name+" "+string((*s)[name].State)+": "+(*s)[name].Detail)
	}
	return lines
}

func step(state State, at time.Time, reason, format string, args ...any) Step {
	return Step{State: state, At: millis(at), Reason: reason, Detail: fmt.Sprintf(format, args...)}
}

// millis returns nil for the zero time.
func millis(t time.Time) *int64 {
	if t.IsZero() {
		return nil
	}
	return new(t.UnixMilli())
}

// skips are the reasons to send nothing that only the timeline tells apart.
var skips = map[string]string{
	"cancelled":      "it was no longer needed; the reason is not known",
	string(Expired):  "its ttl ended first",
	string(Recalled): "it was recalled first",
	string(Replaced): "a newer notification replaced it first",
}

func wordingOf(channel string) *via.Words { return via.Of(channel).Words }

// skipped describes a decision to send nothing. by is "" if it is not known who has made it.
func skipped(channel string, at time.Time, reason string, by delivery.Party) Step {
	s := step(Skipped, at, reason, "Not sent, because %s.",
		cmp.Or(skips[reason], delivery.Decision{Reason: reason, By: by}.Because(), "of a reason that this version does not know: "+reason))
	if s.by = by; reason == delivery.NoReceiver {
		s.Detail = wordingOf(channel).NoneThen + " at the time, so nothing was sent."
	}
	return s
}

func givenUp(at time.Time, response string) Step {
	return step(Failed, at, delivery.GivenUp, "Its retries were exhausted at %s, after a day of failures or a week in the queue%s.", clock(at), response)
}

// attempted describes the record of one receiver.
func attempted(d inbox.Delivery) Step {
	w, at := wordingOf(d.Via()), time.UnixMilli(d.At)
	response := ""
	switch responded := fmt.Sprintf(": %s responded with %d", w.Service, d.Status); {
	case d.Detail == "" && d.Status == 0:
	case d.Detail == "":
		response = responded
	case d.Status == 0 || strings.Contains(d.Detail, fmt.Sprintf(": %d ", d.Status)): // it quotes the response
		response = ": " + strings.TrimSuffix(d.Detail, ".")
	default:
		response = responded + " (" + strings.TrimPrefix(d.Detail, fmt.Sprint(d.Status, " ")) + ")"
	}
	switch d.Outcome {
	case inbox.DeliverySent:
		if d.Subscription == "" {
			return step(Sent, at, "sent", "At %s %s%s.", clock(at), via.Of(d.Via()).Sent.Text, sentRemark(d))
		}
		return step(Sent, at, "sent", "At %s %s accepted it%s.", clock(at), w.Service, sentRemark(d))
	case inbox.DeliveryRefused:
		return step(Failed, at, "rejected", "It was rejected permanently at %s%s.", clock(at), response)
	case inbox.DeliveryExpired:
		if w.Gone == "" {
			s := skipped(d.Via(), at, delivery.NoReceiver, "")
			if d.Status != 0 {
				s.Detail = "Not sent, because the user had no receiver" + response + "."
			}

			return s
		}
		return step(Failed, at, "receiver_gone", "It was not delivered at %s, because %s%s.", clock(at), w.Gone, response)
	case inbox.DeliveryGivenUp:
		if d.Detail == delivery.QueueFull || d.Detail == delivery.Outlived || d.Detail == delivery.StoppedByRepair {
			return step(Failed, at, delivery.GivenUp, "It was dropped at %s, because %s.", clock(at), d.Detail)
		}

		return givenUp(at, response)
	case inbox.DeliveryWaiting:
		return retried(d, response)
	}
	return skipped(d.Via(), at, string(d.Outcome), "")
}

func retried(d inbox.Delivery, response string) Step {
	at := clock(time.UnixMilli(d.At))
	switch next := time.UnixMilli(d.RetryAt); {
	case d.Paused:
		return step(Pending, time.Time{}, "paused", "It is kept until the channel works again. The channel was still paused at %s%s.", at, response)
	case d.RetryAt != 0:
		return step(Pending, next, "retrying", "It will be retried from %s on. The attempt at %s failed%s.", clock(next), at, response)
	case response != "":
		return step(Pending, time.Time{}, "retrying", "It will be retried; the time is not known. The attempt at %s failed%s.", at, response)
	}
	return queued(time.UnixMilli(d.At))
}

func queued(since time.Time) Step {
	return step(Pending, time.Time{}, delivery.Queued, "It has been waiting for its turn in the channel's queue since %s.", clock(since))
}

// combine returns the step of a channel from those of its receivers. Its state is the best that any has reached, and
// its detail names them all.
func combine(channel string, receivers map[string]Step) (all Step) {
	if one, ok := receivers[""]; ok {
		return one
	}
	order := []State{Sent, Pending, Failed, Skipped, ""}
	var details []string
	for _, name := range slices.Sorted(maps.Keys(receivers)) {
		s := receivers[name]
		if slices.Index(order, s.State) < slices.Index(order, all.State) {
			all = s
		}
		details = append(details, fmt.Sprintf("To the %s %s: %s", wordingOf(channel).Receiver, name, s.Detail))
	}
	all.Detail, all.Receivers = strings.Join(details, " "), receivers
	return all
}

// sentRemark returns what a channel has noted about a message that was accepted, as the end of a sentence.
func sentRemark(d inbox.Delivery) string {
	if d.Detail == "" {
		return ""
	}

	return ", but " + d.Detail
}
