package sendpolicy

import (
	"cmp"
	"context"
	"slices"

	"herald/internal/delivery/digests"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/notify/via"
)

// EntryCandidates returns a queue entry's candidates for the given channels. There is one for each channel, except in a
// series. g is the entry's group, or nil if it has none.
func (s *FactLoader) EntryCandidates(ctx context.Context, scope DecisionScope, g *inbox.Group, channels ...via.Spec) (_ []*Candidate, err error) {
	series, err := s.loadSeries(ctx, scope)
	if series == nil {
		scope.Entry.Series = ""
	}

	var n inbox.Notification
	var found bool

	if err == nil && g == nil && series == nil {
		n, found, err = s.Inbox.Notification(ctx, scope.UserID, scope.ID)
	}
	if err == nil && scope.Entry.Resend != 0 {
		scope.Trigger = Resent
		if !found || InGroup(n.JSON) {
			g, err = s.resentGroup(ctx, scope)
		}
	}
	if err != nil {
		return nil, err
	}

	var candidates []*Candidate
	for _, channel := range channels {
		scope.Channel = channel

		switch {
		case series != nil:
			candidates = append(candidates, scope.inSeries(series)...)
		case g != nil:
			candidates = append(candidates, scope.Grouped(g))
		default:
			candidates = append(candidates, scope.Single(n, found))
		}
	}

	return candidates, nil
}

// resentGroup returns the group of a resent event. If that group no longer holds the event, it returns an empty group.
func (s *FactLoader) resentGroup(ctx context.Context, scope DecisionScope) (*inbox.Group, error) {
	g, err := s.Inbox.Group(ctx, scope.UserID, scope.ID)
	if err != nil {
		return nil, err
	}

	if g.Event(scope.ID) == nil {
		return &inbox.Group{}, nil
	}

	return g, nil
}

// WindowCandidates returns a candidate for each notification and each group in a digest window. The argument followed
// holds the groups that have joined the window, as digests.State records them. Its keys are the groups' collapse keys.
func (s *FactLoader) WindowCandidates(ctx context.Context, scope DecisionScope, members []digests.Member, followed map[string]digests.Member) ([]*Candidate, error) {
	members = slices.Clip(members)
	for _, m := range followed {
		// A new event gives a group's inbox item a new ID, so the group may be missing from the slice members. Add each
		// followed group to that slice. The loop below skips duplicates.
		if m.Origin() != 0 {
			members = append(members, m)
		}
	}

	var candidates []*Candidate
	origins := map[notify.ID]bool{}
	singles := map[notify.ID]bool{}

	for _, m := range members {
		entry, ok := ParseEntry(m.Code)
		if !ok || singles[m.ID] || origins[m.Origin()] {
			continue
		}

		scope.Trigger = WindowCloses
		scope.Entry = entry
		scope.ID = m.ID

		if entry.Resend != 0 {
			resent, err := s.EntryCandidates(ctx, scope, nil, scope.Channel)
			if err != nil {
				return nil, err
			}

			candidates = append(candidates, resent...)

			continue
		}

		series, err := s.loadSeries(ctx, scope)
		if err != nil {
			return nil, err
		}

		if series != nil {
			for _, c := range scope.inSeries(series) {
				// The members come newest first, and the first one that still waits does so for the whole series.
				isWaiter := c.items[0].Waiter != nil
				if !isWaiter || !origins[series.First] {
					candidates = append(candidates, c)
				}

				origins[series.First] = origins[series.First] || isWaiter
			}

			continue
		}

		c, err := s.memberCandidate(ctx, scope, m.Origin())
		switch {
		case err != nil:
			return nil, err

		case c.group == nil && m.Origin() == 0:
			singles[m.ID] = true
			candidates = append(candidates, c)

		case c.groupIsLost && s.IsOld(m.ID): // if the retention has removed the group, its message has failed
			origins[m.Origin()] = true
			candidates = append(candidates, c)

		case c.group != nil && !origins[c.group.Plans.Origin]:
			origins[cmp.Or(c.group.Plans.Origin, m.Origin())] = true
			candidates = append(candidates, c)

		case c.whole: // c covers all of the group's events, so it replaces the group's earlier candidate
			candidates = slices.DeleteFunc(candidates, func(other *Candidate) bool { return other.group != nil && other.group.ID == c.group.ID })
			candidates = append(candidates, c)
		}
	}

	return candidates, nil
}

func (s *FactLoader) memberCandidate(ctx context.Context, scope DecisionScope, origin notify.ID) (*Candidate, error) {
	if origin != 0 {
		g, err := s.Inbox.Group(ctx, scope.UserID, origin)
		return scope.Grouped(g), err
	}

	n, found, err := s.Inbox.Notification(ctx, scope.UserID, scope.ID)
	if err != nil || !InGroup(n.JSON) {
		return scope.Single(n, found), err
	}

	g, err := s.Inbox.Group(ctx, scope.UserID, scope.ID)
	if err != nil || g.Plans.Origin == 0 {
		return scope.Single(n, found), err
	}

	scope.whole = true

	return scope.Grouped(g), nil
}
