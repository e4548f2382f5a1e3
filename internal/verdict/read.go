package verdict

import (
	"cmp"
	"context"
	"slices"

	"herald/internal/message/via"
	"herald/internal/store/digests"
	"herald/internal/store/inbox"
	"herald/notify"
)

// EntryCases returns the case of an entry on each of some channels. g is the entry's group, or nil if it has none.
func (s *Sources) EntryCases(ctx context.Context, scope Scope, g *inbox.Group, channels ...via.Spec) (_ []*Case, err error) {
	var n inbox.Notification
	var found bool

	if g == nil {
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

	cases := make([]*Case, len(channels))
	for i, channel := range channels {
		scope.Channel = channel
		if g != nil {
			cases[i] = scope.Grouped(g)
		} else {
			cases[i] = scope.Single(n, found)
		}
	}

	return cases, nil
}

// resentGroup returns a group that is gone unless it holds the resent event.
func (s *Sources) resentGroup(ctx context.Context, scope Scope) (*inbox.Group, error) {
	g, err := s.Inbox.Group(ctx, scope.UserID, scope.ID)
	if err != nil {
		return nil, err
	}

	if g.Event(scope.ID) == nil {
		return &inbox.Group{}, nil
	}

	return g, nil
}

// WindowCases returns a case for each notification and each group among a window's members. followed are the groups of
// its digests.State.
func (s *Sources) WindowCases(ctx context.Context, scope Scope, members []digests.Member, followed map[string]digests.Member) ([]*Case, error) {
	members = slices.Clip(members)
	for _, m := range followed {
		if m.Origin() != 0 { // its item may have been replaced, and is then no member any more
			members = append(members, m)
		}
	}

	var cases []*Case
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

		c, err := s.memberCase(ctx, scope, m.Origin())
		switch {
		case err != nil:
			return nil, err

		case c.group == nil && m.Origin() == 0:
			singles[m.ID] = true
			cases = append(cases, c)

		case c.group != nil && !origins[c.group.Plans.Origin]:
			origins[cmp.Or(c.group.Plans.Origin, m.Origin())] = true
			cases = append(cases, c)

		case c.whole: // it stands for more events than the member before it
			cases = slices.DeleteFunc(cases, func(other *Case) bool { return other.group != nil && other.group.ID == c.group.ID })
			cases = append(cases, c)
		}
	}

	return cases, nil
}

func (s *Sources) memberCase(ctx context.Context, scope Scope, origin notify.ID) (*Case, error) {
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
