package kindstats

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"
)

// The default and the maximum of Query.Days.
const (
	DefaultDays = 30
	MaxDays     = 365
)

// Query selects the notifications to count.
type Query struct {
	Days      int    // their maximum age, from 1 to MaxDays
	Workspace string // "" selects all notifications, with or without a workspace
}

// Report is the response of GET /stats/kinds.
type Report struct {
	// Users counts the users who have notifications or preferences, whatever the period. If the query selects a
	// workspace, a user counts only with notifications or preferences in that workspace, or if a notification in it was
	// skipped because of the user's preferences.
	Users int `json:"users"`
	// Sampled means that all numbers are estimates, scaled up from SampleSize users of the whole deployment.
	Sampled    bool `json:"sampled"`
	SampleSize int  `json:"sampleSize,omitempty"`
	// Truncated means that rare kinds, or the oldest notifications of very large inboxes, are left out.
	Truncated bool      `json:"truncated,omitempty"`
	CountedAt time.Time `json:"countedAt"`
	// CompleteSince is set if older notifications of the period may have been removed, and so are not counted.
	CompleteSince time.Time `json:"completeSince,omitzero"`

	// UsersAllOff counts the users who have turned off all email, perhaps with exceptions.
	UsersAllOff int `json:"usersAllOff"`

	Kinds      []Kind      `json:"kinds"`                // sorted by their number of notifications, largest first
	Workspaces []Workspace `json:"workspaces,omitempty"` // set only if Query.Workspace is ""
}

// Kind holds the statistics of one kind. A group counts as one notification, as in the inbox.
type Kind struct {
	Kind  string `json:"kind"` // "" for notifications without a kind
	Label string `json:"label,omitempty"`

	Stored    int `json:"stored"`
	EmailOnly int `json:"emailOnly"` // the stored notifications that are in no inbox, and so are never read
	Read      int `json:"read"`
	Emailed   int `json:"emailed"` // notifications whose last email was accepted, and has not bounced
	Failed    int `json:"failed"`  // notifications whose last email was rejected, bounced or given up; see lacksAddress

	UsersOff int `json:"usersOff"` // users who now have the kind or its email turned off, whatever the period

	// UsersOffByName counts those of UsersOff who turned off this kind or its category by name, as opposed to turning
	// off all kinds with "*".
	UsersOffByName int `json:"usersOffByName"`

	// UsersLeft counts those of UsersOff who unsubscribed from all email through an email of this kind.
	UsersLeft int `json:"usersLeft"`
}

// Workspace is a workspace that a Query can select.
type Workspace struct {
	ID   string `json:"id"`
	Name string `json:"name,omitempty"`
}

func (c *tally) report(q Query) Report {
	r := Report{Sampled: c.sampled, Truncated: c.truncated, CountedAt: c.at.UTC().Truncate(time.Millisecond), Kinds: []Kind{}}
	if c.sampled {
		r.SampleSize = c.users
	}
	if c.at.Sub(c.completeSince) < time.Duration(q.Days)*24*time.Hour {
		r.CompleteSince = c.completeSince.UTC().Truncate(time.Millisecond)
	}

	var scopes []*workspaceTally
	var off declined
	if q.Workspace == "" {
		scopes = slices.Collect(maps.Values(c.scopes))
		off = c.declined
		r.Users = c.scaled(c.users)
		r.Workspaces = c.workspaces
	} else if s := c.scopes[q.Workspace]; s != nil {
		scopes = []*workspaceTally{s}
		off = s.declined
		r.Users = c.scaled(s.users)
	}

	r.UsersAllOff = c.scaled(off.allOff)

	sums := c.sum(scopes, q.Days)
	for _, id := range c.top {
		k := sums[id]
		users := off.byKind[id]
		if k.Stored == 0 && users.off == 0 {
			continue
		}

		r.Kinds = append(r.Kinds, Kind{
			Kind: c.names[id], Label: c.labels[id],
			UsersOff: c.scaled(users.off), UsersOffByName: c.scaled(users.byName), UsersLeft: c.scaled(users.left),
			Stored: c.scaled(k.Stored), EmailOnly: c.scaled(k.EmailOnly),
			Read: c.scaled(k.Read), Emailed: c.scaled(k.Emailed), Failed: c.scaled(k.Failed),
		})
	}

	slices.SortFunc(r.Kinds, func(a, b Kind) int {
		return cmp.Or(cmp.Compare(b.Stored, a.Stored), cmp.Compare(b.UsersOff, a.UsersOff), cmp.Compare(a.Kind, b.Kind))
	})

	return r
}

// sum counts the notifications in the given workspaces that are less than days old. The result is indexed by kindID.
func (c *tally) sum(scopes []*workspaceTally, days int) []Kind {
	sums := make([]Kind, len(c.names))

	for _, s := range scopes {
		for _, n := range s.items {
			if int(n.age) >= days {
				continue
			}

			k := &sums[n.kind]
			k.Stored++
			k.EmailOnly += count(n.emailOnly)
			k.Read += count(n.read)
			k.Emailed += count(n.emailed)
			k.Failed += count(n.failed)
		}
	}

	return sums
}

func (c *tally) scaled(n int) int { return int(math.Round(float64(n) * c.scale)) }
