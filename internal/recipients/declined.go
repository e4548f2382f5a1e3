package recipients

import (
	"context"
	"maps"
	"slices"
	"strings"

	"herald/internal/delivery"
	"herald/internal/notify"
)

// ReadWhole returns a user's preferences for all workspaces, without the muted resources. Damaged preferences count as
// empty.
func (s *Store) ReadWhole(ctx context.Context, userID string) (*Choice, error) {
	record, err := s.read(ctx, userID)
	if err != nil {
		return nil, err
	}
	general, _ := documentOf(record)

	c := &Choice{Document: general, catalogue: s.Catalogue(), workspaces: map[string]*Document{}}

	documents, err := s.GetWorkspaces(ctx, userID)
	for workspace, d := range documents {
		c.workspaces[workspace] = &d
	}

	return c, err
}

// Declines reports whether the user has turned off a notification's kind, either entirely or for email. A kind that is
// only off by default in the kinds file does not count as declined. Neither does a channel that the kinds file locks
// on.
func (c *Choice) Declines(l notify.Labels) bool {
	return c.declinesOn(l, Inbox) || c.declinesOn(l, Email)
}

func (c *Choice) declinesOn(l notify.Labels, channel string) bool {
	by := c.forbids(l, channel)

	return by == delivery.User || by == delivery.InWorkspace
}

// DeclinesByName is like Declines, but is false if the user has turned the kind off only through the pattern "*". If
// the user turned the kind's email off and later unsubscribed, the unsubscribe may have overwritten that setting. So
// DeclinesByName also checks the earlier settings that each of the given unsubscribes has saved.
func (c *Choice) DeclinesByName(l notify.Labels, unsubscribes []Unsubscribe) bool {
	anyKind := notify.Labels{Workspace: l.Workspace}
	for _, channel := range []string{Inbox, Email} {
		if c.declinesOn(l, channel) && !c.declinesOn(anyKind, channel) {
			return true
		}
	}

	named := map[string]Switches{}
	for _, workspace := range []string{"", l.Workspace} {
		for _, u := range unsubscribes {
			for pattern, values := range u.replaced[workspace].Switches {
				if values[0] != nil {
					named[pattern] = Switches{Email: *values[0]}
				}
			}
		}
	}
	for pattern := range c.Channels {
		if on := c.emailSwitch(pattern); on != nil {
			named[pattern] = Switches{Email: *on}
		}
	}
	delete(named, everyKind)

	on, chosen := switchOf(named, l.Kind, Email)

	return chosen && !on && c.Declines(l)
}

// NamedKinds returns the kinds that the preferences name without a wildcard, by workspace. The key "" is for the
// general preferences.
func (c *Choice) NamedKinds() map[string][]string {
	kinds := map[string][]string{"": c.namedKinds()}
	for workspace, d := range c.workspaces {
		kinds[workspace] = d.namedKinds()
	}

	return kinds
}

func (d *Document) namedKinds() []string {
	patterns := slices.AppendSeq(slices.Clone(d.Muted), maps.Keys(d.Channels))

	return slices.DeleteFunc(patterns, func(pattern string) bool { return strings.HasSuffix(pattern, "*") })
}
