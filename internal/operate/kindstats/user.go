package kindstats

import (
	"cmp"
	"context"
	"slices"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/recipients"
)

// user is the data that a tally reads about one user.
type user struct {
	items          []inbox.ItemStats
	truncated      bool
	removedUpTo    notify.ID
	hasPreferences bool

	// otherKinds holds, by workspace, the kinds that the user's preferences name, and the kinds of the notifications
	// that were skipped for this user. Skipped notifications are in no inbox. So without this field, the report would
	// miss a kind that everybody has turned off, and a user who mutes everything would seem to be in no workspace.
	otherKinds map[string][]string

	reported []string // the kinds of the stored notifications whose email was reported as spam
}

func (d Deps) readUser(ctx context.Context, userID string) (u user, err error) {
	u.items, u.truncated, err = d.Boxes.ReadItemStats(ctx, userID, recipients.Email, maxUserItems, maxUserBytes)
	if err != nil {
		return u, err
	}

	u.removedUpTo, err = d.Boxes.RemovedUpTo(ctx, userID)
	if err != nil {
		return u, err
	}

	choice, err := d.Preferences.ReadWhole(ctx, userID)
	if err != nil {
		return u, err
	}
	u.otherKinds = choice.NamedKinds()
	u.hasPreferences = !choice.Empty() || len(u.otherKinds) > 1

	if !u.hasPreferences && !slices.ContainsFunc(u.items, needsJournal) && !slices.ContainsFunc(u.items, wasSkipped) {
		return u, nil
	}

	journal, err := d.Journal(ctx, userID)
	if err != nil {
		return u, err
	}

	for _, e := range journal {
		if e.What == history.Skipped {
			l := e.Labels()
			u.otherKinds[l.Workspace] = append(u.otherKinds[l.Workspace], l.Kind)
		}

		if e.What != history.Complained && !lacksAddress(e) {
			continue
		}

		i := slices.IndexFunc(u.items, func(n inbox.ItemStats) bool { return n.ID == e.ID })
		switch {
		case i < 0:
		case e.What == history.Complained:
			u.reported = append(u.reported, u.items[i].Kind)
		case wasSkipped(u.items[i]):
			u.items[i].Outcome = inbox.DeliveryRefused
		}
	}

	return u, d.completeGroups(ctx, userID, u.items, journal)
}

// wasSkipped reports whether an email-only notification has ended without an email. Only the journal says why.
func wasSkipped(n inbox.ItemStats) bool {
	return n.EmailOnly && n.Outcome == sendpolicy.Cancelled
}

// lacksAddress reports whether an event says that a message was skipped, because the user's address is missing or
// blocked. An email-only notification then counts as failed, because its user gets nothing at all.
func lacksAddress(e history.Event) bool {
	return e.What == history.Channel && (e.Why == delivery.NoReceiver || e.Why == delivery.Suppressed)
}

// needsJournal reports whether the user's journal must be read to learn whether an inbox item was emailed. That is so
// if the item is a group without an email attempt of its own. An email may have been sent for an earlier event of the
// group, whose delivery receipt is gone.
func needsJournal(n inbox.ItemStats) bool {
	return n.Replaces && !inbox.Delivery{Outcome: n.Outcome}.Attempted()
}

// completeGroups fills in the email outcome of each item for which needsJournal is true. It uses the outcome that the
// journal has for the group's newest emailed event.
func (d Deps) completeGroups(ctx context.Context, userID string, items []inbox.ItemStats, journal []history.Event) error {
	outcomes := map[notify.ID]inbox.DeliveryOutcome{}
	for _, e := range slices.Backward(journal) {
		if e.What == history.Outcome && e.Ref == recipients.Email {
			outcomes[e.ID] = inbox.DeliveryOutcome(e.Why)
		}
	}
	for _, n := range items {
		delete(outcomes, n.ID)
	}

	for i, n := range items {
		if len(outcomes) == 0 || !needsJournal(n) {
			continue
		}

		g, err := d.Boxes.Group(ctx, userID, n.ID)
		if err != nil {
			return err
		}

		_, lastSent := g.Plans.LastSent(recipients.Email)
		ids := []notify.ID{g.Plans.Origin, lastSent}
		for _, event := range g.Events {
			ids = append(ids, event.ID)
		}
		slices.Sort(ids)

		for _, id := range ids {
			items[i].Outcome = cmp.Or(outcomes[id], items[i].Outcome)
		}
	}

	return nil
}
