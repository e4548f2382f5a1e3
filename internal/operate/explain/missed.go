package explain

import (
	"cmp"
	"context"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/notify"
	"herald/internal/recipients"
)

const (
	maxMissed = 20 // the most notifications in each list of a MissedEmail
	// searchedMissed is how many rows of the timeline are searched. It covers a full log of the default length,
	// including the entries that a log keeps beyond that length.
	searchedMissed = 1600
	missedPage     = 100
)

// MissedNotification is an unread notification whose email has not arrived.
type MissedNotification struct {
	ID        notify.ID `json:"id"`
	Kind      string    `json:"kind,omitempty"`
	Title     string    `json:"title,omitempty"`
	Workspace string    `json:"workspace,omitempty"`
	Reason    string    `json:"reason"`   // the same values as Step.Reason
	Declined  bool      `json:"declined"` // the user had turned off email for it
	Count     int       `json:"count"`    // of the notifications that a resend sends, which are several for a failed digest

	At int64 `json:"-"` // when the email failed or was skipped, in Unix ms
}

// MissedEmail lists the emails that can be resent to a user. Each list is sorted newest first.
type MissedEmail struct {
	Missed       []MissedNotification `json:"missed"`       // the email failed, or had no working address
	WithDeclined []MissedNotification `json:"withDeclined"` // the same as Missed, plus the emails that the user had turned off
	Discarded    []MissedNotification `json:"discarded"`    // by an operator; these are in no other list
	// StillOff counts the missed emails that are in no list, because the user's preferences would block them again.
	StillOff int `json:"stillOff"`

	Suppressed bool `json:"suppressed"`
	NoAddress  bool `json:"noAddress"`
}

// missedSearch collects a user's missed emails, newest first.
type missedSearch struct {
	*Explainer
	facts    *facts
	digestOf map[notify.ID]notify.ID // see sendpolicy.FailedDigests

	considered map[notify.ID]bool // keyed by Answer.resendAs
	found      []MissedNotification
	stillOff   int
}

// MissedEmail returns the emails that a user has missed. It leaves out emails for which a resend is already pending.
// It fails with redisx.ErrUnavailable.
func (e *Explainer) MissedEmail(ctx context.Context, userID string) (MissedEmail, error) {
	f := e.ask(ctx, userID)
	if err := e.load(ctx, f); err != nil {
		return MissedEmail{}, err
	}

	search := missedSearch{Explainer: e, facts: f, considered: map[notify.ID]bool{}}
	search.digestOf = sendpolicy.FailedDigests(f.journal, recipients.Email)

	if err := search.run(ctx); err != nil {
		return MissedEmail{}, err
	}

	none := []MissedNotification{}
	m := MissedEmail{Missed: none, WithDeclined: none, Discarded: none, StillOff: search.stillOff}
	m.Suppressed = f.contact.Bounce() != nil
	m.NoAddress = f.contact.Email == ""

	for _, missed := range search.found {
		switch {
		case missed.Reason == delivery.Discarded:
			m.Discarded = withOlder(m.Discarded, missed)
		case missed.Declined:
			m.WithDeclined = withOlder(m.WithDeclined, missed)
		default:
			m.Missed = withOlder(m.Missed, missed)
			m.WithDeclined = withOlder(m.WithDeclined, missed)
		}
	}

	return m, nil
}

func (m *missedSearch) run(ctx context.Context) error {
	before := notify.MaxID

	for range searchedMissed / missedPage {
		rows, next, err := m.page(ctx, m.facts, before, missedPage, false)
		if err != nil {
			return err
		}

		for _, r := range rows {
			if r.published == 0 {
				continue
			}

			a, err := r.explain()
			if err == nil {
				err = m.consider(ctx, a)
			}
			if err != nil {
				return err
			}
		}

		if next == nil {
			break
		}
		before = notify.ID(*next)
	}

	return nil
}

func (m *missedSearch) consider(ctx context.Context, a Answer) error {
	if a.resendAs == 0 || a.email().State == "" || m.considered[a.resendAs] {
		return nil
	}
	m.considered[a.resendAs] = true

	s := a.email()
	declined := s.State == Skipped && s.Reason == delivery.TurnedOff && s.by != delivery.Catalogue
	noAddress := s.State == Skipped && (s.Reason == delivery.NoReceiver || s.Reason == delivery.Suppressed)
	if s.State != Failed && !noAddress && !declined && s.Reason != delivery.Discarded {
		return nil
	}

	now := m.facts.wishes(a.labels(), recipients.Email)
	if now.TurnedOff != "" || now.Muted != "" {
		m.stillOff++
		return nil
	}

	missed := MissedNotification{ID: a.resendAs, Kind: a.Kind, Title: a.Title, Workspace: a.Workspace, Reason: s.Reason, Declined: declined, Count: 1}
	missed.At = cmp.Or(s.endedAt(), int64(a.resendAs)) // a discarded email has no time until its turn comes

	isDiscarded, err := m.isDiscarded(ctx, a.frame, recipients.Email)
	if isDiscarded {
		missed.Reason = delivery.Discarded
	}

	m.add(missed)

	return err
}

// add counts a notification in the entry of its failed digest, or else gives it an entry of its own.
func (m *missedSearch) add(missed MissedNotification) {
	digest, hasFailed := m.digestOf[missed.ID]

	for i, other := range m.found {
		if hasFailed && m.digestOf[other.ID] == digest && other.Reason == missed.Reason {
			m.found[i].Count++
			return
		}
	}

	m.found = append(m.found, missed)
}

// withOlder appends an older notification to a list, if the list has room.
func withOlder(list []MissedNotification, missed MissedNotification) []MissedNotification {
	if len(list) == maxMissed {
		return list
	}

	return append(list, missed)
}
