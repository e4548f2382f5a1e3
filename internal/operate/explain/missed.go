package explain

import (
	"cmp"
	"context"

	"herald/internal/delivery"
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

	considered map[notify.ID]bool // keyed by Answer.resendAs
}

// MissedEmail returns the emails that a user has missed. It leaves out emails for which a resend is already pending.
// It fails with redisx.ErrUnavailable.
func (e *Explainer) MissedEmail(ctx context.Context, userID string) (MissedEmail, error) {
	f := e.ask(ctx, userID)
	if err := e.load(ctx, f); err != nil {
		return MissedEmail{}, err
	}

	none := []MissedNotification{}
	m := MissedEmail{Missed: none, WithDeclined: none, Discarded: none, Suppressed: f.contact.Bounce() != nil, NoAddress: f.contact.Email == ""}
	m.considered = map[notify.ID]bool{}
	before := notify.MaxID

	for range searchedMissed / missedPage {
		rows, next, err := e.page(ctx, f, before, missedPage, false)
		if err != nil {
			return MissedEmail{}, err
		}

		for _, r := range rows {
			if r.published == 0 {
				continue
			}

			a, err := r.explain()
			if err != nil {
				return MissedEmail{}, err
			}

			m.consider(f, a)
			if len(m.Missed) == maxMissed && len(m.Discarded) == maxMissed {
				return m, nil
			}
		}

		if next == nil {
			break
		}
		before = notify.ID(*next)
	}

	return m, nil
}

func (m *MissedEmail) consider(f *facts, a Answer) {
	if a.resendAs == 0 || a.email().State == "" || m.considered[a.resendAs] {
		return
	}
	m.considered[a.resendAs] = true

	s := a.email()
	declined := s.State == Skipped && s.Reason == delivery.TurnedOff && s.by != delivery.Catalogue
	noAddress := s.State == Skipped && (s.Reason == delivery.NoReceiver || s.Reason == delivery.Suppressed)
	if s.State != Failed && !noAddress && !declined && s.Reason != delivery.Discarded {
		return
	}

	now := f.wishes(a.labels(), recipients.Email)
	if now.TurnedOff != "" || now.Muted != "" {
		m.StillOff++
		return
	}

	missed := MissedNotification{ID: a.resendAs, Kind: a.Kind, Title: a.Title, Workspace: a.Workspace, Reason: s.Reason, Declined: declined}
	missed.At = cmp.Or(s.endedAt(), int64(a.resendAs)) // a discarded email has no time until its turn comes

	if s.Reason == delivery.Discarded {
		m.Discarded = withOlder(m.Discarded, missed)
		return
	}

	if !declined {
		m.Missed = withOlder(m.Missed, missed)
	}
	m.WithDeclined = withOlder(m.WithDeclined, missed)
}

// withOlder appends an older notification to a list, if the list has room.
func withOlder(list []MissedNotification, missed MissedNotification) []MissedNotification {
	if len(list) == maxMissed {
		return list
	}

	return append(list, missed)
}
