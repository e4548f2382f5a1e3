package explain

import (
	"context"
	"slices"
	"strings"
	"time"

	"herald/internal/channel/push"
	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/notify/via"
)

// This file compares where a message went with where the next one would go.

// registered are a user's browsers or phones.
type registered struct {
	now   []push.Subscription
	known bool            // now could be read
	taken []history.Event // those that other accounts have registered, newest first
}

// lacks reports whether the user certainly does not have a receiver now.
func (r registered) lacks(id string) bool {
	return r.known && !slices.ContainsFunc(r.now, func(sub push.Subscription) bool { return sub.ID() == id })
}

// registered is zero for a channel without browsers or phones.
func (e *Explainer) registered(ctx context.Context, f *facts, channel string) registered {
	r, cached := f.registered[channel]
	store, list := "push", e.Subscriptions
	if channel == "mobile" {
		store, list = "mobile1", e.Phones
	} else if channel != notify.ViaWebPush {
		list = nil
	}
	if cached || list == nil {
		return r
	}
	now, err := list(ctx, f.userID)
	r.now, r.known = now, err == nil
	for _, event := range f.journal {
		if event.What == history.Taken && event.Why == store {
			r.taken = append(r.taken, event)
		}
	}
	f.registered[channel] = r
	return r
}

// regained reports whether a message has reached a receiver after it was taken, and before a time.
func (f *facts) regained(taken history.Event, before time.Time) bool {
	return slices.ContainsFunc(f.journal, func(e history.Event) bool {
		return e.What == history.Outcome && e.Why == string(inbox.DeliverySent) && e.At.After(taken.At) && e.At.Before(before) &&
			recordOf(e).Subscription == taken.Ref
	})
}

// withReceivers adds to a step what has become of the address, browsers or phones.
func (e *Explainer) withReceivers(ctx context.Context, f *facts, channel string, s Step) Step {
	if via.Of(channel).StoredAddress {
		return f.withAddress(s)
	}
	if s.State == Skipped && s.Reason != delivery.NoReceiver {
		return s
	}
	r, noun := e.registered(ctx, f, channel), wordingOf(channel).Receiver
	for id, one := range s.Receivers {
		i := slices.IndexFunc(r.taken, func(t history.Event) bool { return t.Ref == id })
		switch {
		case !r.lacks(id):
		case i >= 0 && !f.regained(r.taken[i], time.Now()):
			one.Detail += " Another account registered this " + noun + " at " + clock(r.taken[i].At) + ", so it is no longer the user's."
			one.taken = true
		case one.Reason != "receiver_gone":
			one.Detail += " This " + noun + " has been removed since."
		}
		s.Receivers[id] = one
	}
	if len(s.Receivers) > 0 {
		s = combine(channel, s.Receivers)
	}
	at := time.Now()
	if s.State != Pending && s.At != nil {
		at = time.UnixMilli(*s.At)
	}
	for _, t := range r.taken {
		_, tried := s.Receivers[t.Ref]
		if !tried && !t.At.After(at) && !f.regained(t, at) && (s.State != Pending || r.lacks(t.Ref)) {
			s.Detail += " Another account had registered the user's " + noun + " " + t.Ref + " at " + clock(t.At) + ", which took it from this user."
			s.taken = r.lacks(t.Ref)
			break
		}
	}
	return s
}

// allRemoved reports whether the user has none of a step's receivers any more.
func (e *Explainer) allRemoved(ctx context.Context, f *facts, channel string, s Step) bool {
	for id := range s.Receivers {
		if !e.registered(ctx, f, channel).lacks(id) {
			return false
		}
	}
	return len(s.Receivers) > 0
}

// registering says what to do about a receiver that the user lacked, or has lost.
func (e *Explainer) registering(ctx context.Context, f *facts, channel string, s Step) string {
	spec := via.Of(channel)
	w := spec.Words
	active := func(sub push.Subscription) bool { return !sub.Suspended }
	switch {
	case s.taken:
		return "A " + w.Receiver + " gets the push notifications of the account that registered it last. To get it back, the user must log in on it again."
	case spec.StoredAddress && f.contact.Email != "", slices.ContainsFunc(e.registered(ctx, f, channel).now, active):
		return w.Has
	case e.channelFacts(ctx, f, channel).hasReceiver:
		return w.Has
	}
	return w.Add
}

// readdressed reports whether an e-mail was for another address than the one that is stored now, if any is.
func (f *facts) readdressed(s Step) bool {
	return s.address != "" && !slices.Contains(delivery.Fingerprints(f.userID, f.contact.Email), s.address)
}

func (f *facts) withAddress(s Step) Step {
	switch {
	case s.State != Sent && s.State != Failed:
	case f.contact.Email == "":
		s.Detail += " The user's address has been deleted since."
	case f.readdressed(s) && s.State == Sent:
		s.Detail += " It went to another address than the one that is stored now."
	case f.readdressed(s):
		s.Detail += " It was for another address than the one that is stored now."
	}
	return s
}

// remailing says what to do about an e-mail that was sent, or has failed.
func (f *facts) remailing(channel string, s Step) (advice string) {
	_, known := ruleFor(channel, s.response)

	switch {
	case f.contact.Email == "":
		return wordingOf(channel).Add
	case f.readdressed(s):
		return "The address has changed since, so resend it with " + resendRoute + " if the user still needs it."
	case s.State == Sent && strings.Contains(s.Detail, "the workspace's from"):
		advice = "Verify the workspace's sender with your email provider. If the email is missing, ask the user to check the spam folder."
	case s.State == Sent:
		advice = "Ask the user to check the spam folder, and look for a bounce in the mail server's log."
	case !known && s.Reason == delivery.GivenUp:
		return "Check the mail server with gateway doctor, and resend it with " + resendRoute + " if the user still needs it."
	case !known && f.contact.Bounce() != nil:
		advice = "Check the address against the mail server's error, and correct it with PUT /users/<id>/contact." + thenResend
	default:
		advice = adviceOnFailure(channel, s)
	}

	if s.State == Failed && f.contact.Bounce() != nil {
		advice += " The " + addressSuppressed + " after its bounce." + resendEndsSuppression
	}
	if s.address == "" {
		return "The address that was used is not recorded, so check first whether the contact has changed since. " + advice
	}
	return advice
}
