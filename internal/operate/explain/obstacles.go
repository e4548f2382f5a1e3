package explain

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/notify/via"
)

// obstacles are the skip reasons that would also stop the user's next messages.
var obstacles = []string{delivery.Muted, delivery.TurnedOff, delivery.NoReceiver, delivery.Suppressed}

// obstacleAdvice tells the operator how to remove the obstacle that stopped a message, such as a mute or a missing
// address. The step s records only the first obstacle, so the advice also covers any others that would stop the next
// message now.
func (e *Explainer) obstacleAdvice(ctx context.Context, f *facts, a Answer, channel string, s Step) string {
	l := a.labels()
	reason := cmp.Or(s.foreseen, s.Reason)
	labelsKnown := a.stored || l != (notify.Labels{})

	var muted, off, receiver string

	switch {
	case labelsKnown && reason == delivery.Muted:
		muted = e.unmuting(f, l)
	case labelsKnown:
		muted = e.unmutingSteps(f, l)
	case reason == delivery.Muted:
		muted = unmutings[s.by]
	}

	switch {
	case labelsKnown && (reason == delivery.TurnedOff || f.wishes(l, channel).TurnedOff != ""):
		off = f.turningOn(l, channel)
	case reason == delivery.TurnedOff:
		off = "Its kind is no longer known, so check the user's preferences, or the advice for a newer notification."
	}

	switch {
	case f.choiceFor(l).Suppressed(f.contact, l.Kind, channel):
		receiver = "Correct the address with PUT /users/<id>/contact, and resend it with " + resendRoute + "." + resendEndsSuppression
	case reason == delivery.NoReceiver || e.channelFacts(ctx, f, channel).noReceiver:
		receiver = e.registering(ctx, f, channel, s)
	case reason == delivery.Suppressed && f.contact.Bounce() == nil:
		receiver = suppressionEnded + ", so resend it with " + resendRoute + " if the user still needs it."
	case reason == delivery.Suppressed:
		receiver = "HERALD_KINDS_FILE now locks email for this kind, so " + passesSuppression
	}

	return sentences(muted, off, receiver, e.resendAdvice(ctx, f, a, channel, s))
}

// resendAdvice suggests a resend once a message's obstacle is gone, because Herald never returns to a skipped message
// by itself. It does not suggest resending a push notification, which would be too late to help.
func (e *Explainer) resendAdvice(ctx context.Context, f *facts, a Answer, channel string, s Step) string {
	wasStopped := s.Reason == delivery.TurnedOff || s.Reason == delivery.NoReceiver
	spec := via.Of(channel)
	if !spec.Personal || spec.Several || !a.stored || s.State != Skipped || !wasStopped {
		return ""
	}

	l := a.labels()
	isBlocked := f.wishes(l, channel).TurnedOff != "" || e.unmutingSteps(f, l) != ""
	isUnreachable := e.channelFacts(ctx, f, channel).noReceiver || f.choiceFor(l).Suppressed(f.contact, l.Kind, channel)
	if isBlocked || isUnreachable {
		return ""
	}

	if a.filesGone && spec.Standalone {
		return "Its attachments are no longer stored, so publish the notification again if the user still needs it."
	}

	return "This " + spec.Words.Message + " was skipped, so resend it with " + resendRoute + " if the user still needs it."
}

// lacksFiles reports whether a notification's attachments are known to be gone, so that a resend would fail.
func (e *Explainer) lacksFiles(ctx context.Context, frame string) bool {
	if e.Emails == nil || !notify.HasAttachments(frame) {
		return false
	}

	id, _ := notify.EmailOf(frame)
	files, err := e.Emails.Files(ctx, id)

	return err == nil && len(files) == 0
}

// sentences joins the sentences that are not empty.
func sentences(list ...string) string {
	list = slices.DeleteFunc(slices.Clone(list), func(sentence string) bool { return sentence == "" })

	return strings.Join(list, " ")
}
