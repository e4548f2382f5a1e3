package kindstats

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"herald/internal/inbox"
	"herald/internal/redis/redisx"
)

// A tally that leaves out data because of these limits is marked as truncated. maxItems works differently: after that
// many notifications, the tally reads no further users, and is marked as sampled instead.
const (
	maxUserItems = 5000
	maxUserBytes = 8 << 20
	maxItems     = 4_000_000 // notifications of all users together; each takes 8 bytes of memory

	maxKinds      = 500    // how many kinds are reported; those with the most notifications are chosen
	maxNames      = 50_000 // how many distinct kinds are counted; the number must fit into a kindID
	maxWorkspaces = 10_000
	maxListed     = 1000 // how many workspaces a report lists; those with the most users are chosen
)

// Users are read one command at a time, in steps of about stepTime, with a pause after each step.
const (
	stepTime  = 20 * time.Millisecond
	stepPause = 5 * time.Millisecond
)

// tally holds the counts from reading a sample of users. It is immutable once it is complete.
type tally struct {
	at                 time.Time
	users              int // how many users were read
	scale              float64
	sampled, truncated bool
	completeSince      time.Time // older notifications may have been removed

	names  []string // the name of each kindID
	stored []int    // the number of notifications of each kindID
	ids    map[string]kindID
	top    []kindID // the kinds that are reported
	labels map[kindID]string

	// declined holds the counts across all workspaces. A user counts for a kind if the kind is turned off in the user's
	// general preferences, or in any workspace.
	declined
	scopes     map[string]*workspaceTally // by workspace; "" is for notifications without a workspace
	workspaces []Workspace
}

type kindID uint16

// workspaceTally holds the counts for one workspace.
type workspaceTally struct {
	users    int
	items    []item
	declined // its byKind map has an entry for every kind that occurs in the workspace
}

// item is one counted notification or group.
type item struct {
	kind                             kindID
	age                              uint16 // in whole days
	emailOnly, read, emailed, failed bool
}

// userWithPreferences is a user who has preferences, with the workspaces in which the user has any data.
type userWithPreferences struct {
	userID     string
	workspaces []string
	reported   []string // the kinds of the notifications whose email the user reported as spam
}

func newTally() *tally {
	return &tally{at: time.Now(), scale: 1, ids: map[string]kindID{}, declined: newDeclined(), scopes: map[string]*workspaceTally{}}
}

func (d Deps) takeTally(ctx context.Context) (*tally, error) {
	c := newTally()
	c.completeSince = c.at.Add(-d.Boxes.Retention())

	s, err := d.drawSample(ctx)
	if err != nil {
		return nil, err
	}

	members, err := d.countHistories(ctx, c, s.userIDs)
	if err != nil {
		return nil, err
	}

	c.sampled = s.partial || c.users < len(s.userIDs)
	c.scale = s.scale * float64(len(s.userIDs)) / float64(max(1, c.users))
	c.chooseKinds(d.Label)

	// A preference can match kinds by a wildcard, so it can be evaluated only now that all kinds are known. The first
	// pass has already read the preferences, but did not keep them in memory, because they can be large.
	err = d.paced(ctx, len(members), func(i int) error {
		choice, err := d.Preferences.ReadWhole(ctx, members[i].userID)
		if err != nil {
			return err
		}

		unsubscribes, err := d.Preferences.Unsubscribes(ctx, members[i].userID)
		if err != nil {
			return err
		}
		c.addDeclined(members[i], choice, unsubscribes)

		return nil
	})
	if err != nil {
		return nil, err
	}

	return c, d.listWorkspaces(ctx, c)
}

// paced calls f for each index from 0 to n-1, with regular pauses that leave Redis time for other work.
func (d Deps) paced(ctx context.Context, n int, f func(i int) error) error {
	for i := 0; i < n; {
		if i > 0 && !redisx.Sleep(ctx, stepPause) {
			return context.Cause(ctx)
		}

		err := d.Yielding(ctx, func() error {
			for began := time.Now(); i < n && time.Since(began) < stepTime; i++ {
				if err := f(i); err != nil {
					return err
				}
			}

			return nil
		})
		if err != nil {
			return err
		}
	}

	return nil
}

// countHistories adds the users' notifications to a tally, and returns the users who have preferences.
func (d Deps) countHistories(ctx context.Context, c *tally, userIDs []string) (members []userWithPreferences, err error) {
	items := 0

	err = d.paced(ctx, len(userIDs), func(i int) error {
		if items >= maxItems {
			return nil
		}

		u, err := d.readUser(ctx, userIDs[i])
		if err != nil {
			return err
		}
		items += len(u.items)

		workspaces := c.addUser(u)
		if u.hasPreferences {
			members = append(members, userWithPreferences{userIDs[i], workspaces, u.reported})
		}

		return nil
	})

	return members, err
}

// addUser counts one user, and returns the workspaces in which the user has any data.
func (c *tally) addUser(u user) []string {
	c.users++
	c.truncated = c.truncated || u.truncated

	if removed := time.UnixMilli(int64(u.removedUpTo)); removed.After(c.completeSince) {
		c.completeSince = removed
	}

	own := map[string]*workspaceTally{}
	enter := func(workspace string) *workspaceTally {
		if own[workspace] == nil {
			workspace = c.ensureWorkspace(workspace)
			own[workspace] = c.scopes[workspace]
		}

		return own[workspace]
	}

	for _, n := range u.items {
		s := enter(n.Workspace)
		kind, ok := c.addKind(s, n.Kind)
		if !ok {
			continue
		}

		c.stored[kind]++
		s.items = append(s.items, item{
			kind: kind, age: uint16(min(n.Age/(24*time.Hour), MaxDays)), emailOnly: n.EmailOnly, read: n.Read,
			emailed: n.Outcome == inbox.DeliverySent,
			failed:  n.Outcome == inbox.DeliveryRefused || n.Outcome == inbox.DeliveryGivenUp,
		})
	}

	for workspace, kinds := range u.otherKinds {
		s := enter(workspace)
		for _, kind := range kinds {
			c.addKind(s, kind)
		}
	}

	for _, s := range own {
		s.users++
	}

	return slices.Collect(maps.Keys(own))
}

// ensureWorkspace creates a workspace's entry in c.scopes if necessary, and returns its key. Beyond maxWorkspaces, a
// workspace is counted under "".
func (c *tally) ensureWorkspace(workspace string) string {
	if c.scopes[workspace] == nil && len(c.scopes) > maxWorkspaces {
		c.truncated = true
		workspace = ""
	}
	if c.scopes[workspace] == nil {
		c.scopes[workspace] = &workspaceTally{declined: newDeclined()}
	}

	return workspace
}

// addKind records that a kind occurs in a workspace. It returns false if there are too many kinds.
func (c *tally) addKind(s *workspaceTally, kind string) (kindID, bool) {
	id, known := c.ids[kind]
	if !known && len(c.names) == maxNames {
		c.truncated = true
		return 0, false
	}
	if !known {
		id = kindID(len(c.names))
		c.ids[kind] = id
		c.names = append(c.names, kind)
		c.stored = append(c.stored, 0)
	}
	s.byKind[id] = kindDeclined{}

	return id, true
}

// chooseKinds drops all but the most frequent kinds.
func (c *tally) chooseKinds(label func(kind string) string) {
	c.top = slices.SortedFunc(maps.Values(c.ids), func(a, b kindID) int {
		return cmp.Or(cmp.Compare(c.stored[b], c.stored[a]), cmp.Compare(c.names[a], c.names[b]))
	})
	if len(c.top) > maxKinds {
		c.top = c.top[:maxKinds]
		c.truncated = true
	}

	c.labels = map[kindID]string{}
	for _, kind := range c.top {
		c.labels[kind] = label(c.names[kind])
	}

	for _, s := range c.scopes {
		maps.DeleteFunc(s.byKind, func(kind kindID, _ kindDeclined) bool {
			_, chosen := c.labels[kind]
			return !chosen
		})
	}
}

func (d Deps) listWorkspaces(ctx context.Context, c *tally) error {
	ids := slices.SortedFunc(maps.Keys(c.scopes), func(a, b string) int {
		return cmp.Or(cmp.Compare(c.scopes[b].users, c.scopes[a].users), cmp.Compare(a, b))
	})
	ids = slices.DeleteFunc(ids, func(id string) bool { return id == "" })

	return d.paced(ctx, min(len(ids), maxListed), func(i int) error {
		registered, err := d.Workspaces.Get(ctx, ids[i])
		c.workspaces = append(c.workspaces, Workspace{ID: ids[i], Name: registered.Name})

		return err
	})
}
