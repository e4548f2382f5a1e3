package kindstats

import (
	"slices"

	"herald/internal/notify"
	"herald/internal/recipients"
)

// declined counts the users who have turned off all email, or a kind.
type declined struct {
	allOff int
	byKind map[kindID]kindDeclined
}

// kindDeclined holds the values for Kind.UsersOff, Kind.UsersOffByName and Kind.UsersLeft.
type kindDeclined struct{ off, byName, left int }

func newDeclined() declined { return declined{byKind: map[kindID]kindDeclined{}} }

func (d *declined) add(kind kindID, user kindDeclined) {
	sum := d.byKind[kind]
	d.byKind[kind] = kindDeclined{sum.off + user.off, sum.byName + user.byName, sum.left + user.left}
}

func count(is bool) int {
	if is {
		return 1
	}

	return 0
}

// addDeclined adds one user to the counts of users who have turned off each kind, or all email. It updates both the
// overall counts and the counts of each of the user's workspaces.
func (c *tally) addDeclined(m userWithPreferences, choice *recipients.Choice, unsubscribes []recipients.Unsubscribe) {
	judge := func(kind kindID, workspace string) kindDeclined {
		l := notify.Labels{Kind: c.names[kind], Workspace: workspace}
		if !choice.Declines(l) {
			return kindDeclined{}
		}

		left := slices.ContainsFunc(unsubscribes, func(u recipients.Unsubscribe) bool { return m.unsubscribedFromAllVia(u, l) })

		return kindDeclined{off: 1, byName: count(choice.DeclinesByName(l, unsubscribes)), left: count(left)}
	}

	anywhere := map[kindID]kindDeclined{}
	for _, kind := range c.top {
		anywhere[kind] = judge(kind, "")
	}
	c.allOff += count(choice.Declines(notify.Labels{}))

	for _, workspace := range m.workspaces {
		s := c.scopes[workspace]
		s.allOff += count(choice.Declines(notify.Labels{Workspace: workspace}))

		for kind := range s.byKind {
			here := judge(kind, workspace)
			s.add(kind, here)

			before := anywhere[kind]
			anywhere[kind] = kindDeclined{max(before.off, here.off), max(before.byName, here.byName), max(before.left, here.left)}
		}
	}

	for kind, user := range anywhere {
		c.add(kind, user)
	}
}

// unsubscribedFromAllVia reports whether an email of the kind l.Kind led the user to unsubscribe from all email, as
// recorded in u. The user may have followed that email's unsubscribe link, or reported the email as spam.
func (m userWithPreferences) unsubscribedFromAllVia(u recipients.Unsubscribe, l notify.Labels) bool {
	if u.Kind != "*" || (u.Workspace != "" && u.Workspace != l.Workspace) {
		return false
	}

	if u.How == recipients.ByComplaint && len(u.From) == 0 {
		return slices.Contains(m.reported, l.Kind)
	}

	// Never match the kind "", because it is ambiguous: an unsubscribe link also names no kind if its email covered too
	// many kinds to list.
	return l.Kind != "" && slices.Contains(u.From, l.Kind)
}
