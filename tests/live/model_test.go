package live

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"herald/internal/testing/gatewaytest"
)

const (
	refusalPeriod = 10 * time.Second // how long a denial refuses new grants
	idPeriod      = time.Minute      // how long the IDs of appends must outlast a plain update
)

type resource struct {
	About     string `json:"about"`
	Workspace string `json:"workspace,omitempty"`
}

func (r resource) String() string { return r.Workspace + "/" + r.About }

// isPublic follows the nodes' HERALD_LIVE_PUBLIC.
func (r resource) isPublic() bool {
	return r.Workspace == "" && (r.About == "status" || strings.HasPrefix(r.About, "lot:"))
}

// call is the time from sending a request to its response. Its effect lies somewhere in between.
type call struct{ began, ended time.Time }

// update is a POST /live. Its messages name its index in model.updates.
type update struct {
	call
	resource

	appended int    // the number of messages in an append; 0 for a plain update
	id       string // of an append
	padding  int    // of the first message
	version  int64  // 0 for none
	ttl      int    // in seconds; 0 for none

	index int
	bytes int // of the JSON in message or append
	epoch int // the number of times that the resource had been deleted, or had expired

	seq   int64
	stale bool // the response said stale or duplicate

	// checkUpdates sets these.
	prev int64
	list list // with this update as its end
}

// revision names a stored update.
type revision struct {
	resource

	seq int64
}

type message struct {
	Update  int    `json:"update"`
	Part    int    `json:"part,omitempty"` // its position in an append
	Padding string `json:"padding,omitempty"`
}

// denial is a request of any kind that denies access.
type denial struct {
	call

	covers func(user string, r resource) bool
}

// access is a user's access to a resource. Its zero value has never been granted.
type access struct {
	allowed  bool
	expiring bool // the grant is so short that it may have ended
	viewers  bool // by the latest grant

	everViewer bool
	firstGrant time.Time // when it was sent
	withdrawn  []withdrawal
}

// withdrawal is the time from a denial's response until the next successful grant was sent, if there is one.
type withdrawal struct {
	denial  *denial
	regrant time.Time
}

type accessKey struct {
	user string
	resource
}

// model is what the backend has done, and so what pages may and must receive.
type model struct {
	// mu guards the model and the state of all pages.
	mu sync.Mutex

	updates       []*update
	takenBack     map[revision]bool // Redis has lost them
	epochs        map[resource]int
	expiring      map[resource]bool    // their ttl is so short that it may have ended
	stored        map[revision]*update // set by checkUpdates
	lists         map[resource]list    // set by checkUpdates
	access        map[accessKey]*access
	denials       []*denial
	notifications map[string][]int64 // by user
	erased        map[string]bool
	killed        map[*gatewaytest.Gateway]bool
	steadyViewers map[accessKey]bool // they never leave, so once they are listed, they must stay listed

	violations []string
}

func (m *model) violate(format string, args ...any) {
	m.violations = append(m.violations, fmt.Sprintf(format, args...))
}

func (m *model) locked(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()

	f()
}

func (m *model) accessOf(user string, r resource) *access {
	key := accessKey{user, r}
	if m.access[key] == nil {
		m.access[key] = &access{}
	}

	return m.access[key]
}

// forbids reports whether the user could not watch a resource during the whole of a period.
func (m *model) forbids(user string, r resource, from, to time.Time) bool {
	return !r.isPublic() && m.accessOf(user, r).forbids(from, to)
}

// lastDenial returns nil if the user has never been denied the resource.
func (m *model) lastDenial(user string, r resource) *denial {
	for _, d := range slices.Backward(m.denials) {
		if d.covers(user, r) {
			return d
		}
	}

	return nil
}

func (m *model) denied(d *denial) {
	m.denials = append(m.denials, d)

	for key, a := range m.access {
		if a.allowed && d.covers(key.user, key.resource) {
			a.allowed = false
			a.withdrawn = append(a.withdrawn, withdrawal{denial: d})
		}
	}
}

// granted checks and records the outcome of a grant that no denial has raced with.
func (m *model) granted(user string, r resource, c call, viewers, refused bool) {
	d := m.lastDenial(user, r)

	switch {
	case refused && (d == nil || c.began.Sub(d.ended) > refusalPeriod+time.Second):
		m.violate("a grant of %s to %s was refused without a recent denial", r, user)
	case !refused && d != nil && c.ended.Sub(d.began) < refusalPeriod-time.Second:
		m.violate("a grant of %s to %s was accepted %v after a denial", r, user, c.ended.Sub(d.began))
	}

	if refused {
		return
	}

	a := m.accessOf(user, r)
	if !a.allowed && len(a.withdrawn) > 0 {
		a.withdrawn[len(a.withdrawn)-1].regrant = c.began
	}

	a.allowed = true
	a.viewers = viewers
	a.everViewer = a.everViewer || viewers
	a.firstGrant = cmp.Or(a.firstGrant, c.began)
}

// forbids reports whether the user had no access during the whole of a period.
func (a *access) forbids(from, to time.Time) bool {
	if a.firstGrant.IsZero() || to.Before(a.firstGrant) {
		return true
	}

	return slices.ContainsFunc(a.withdrawn, func(w withdrawal) bool {
		return from.After(w.denial.ended) && (w.regrant.IsZero() || to.Before(w.regrant))
	})
}

// checkUpdates puts each resource's updates in order, and checks their responses. All of them must have returned.
func (m *model) checkUpdates() {
	byResource := map[resource][]*update{}
	for _, u := range m.updates {
		if !m.takenBack[revision{u.resource, u.seq}] {
			byResource[u.resource] = append(byResource[u.resource], u)
		}
	}

	for r, updates := range byResource {
		// A stale update has the seq of the stored one, and goes after it.
		slices.SortStableFunc(updates, func(a, b *update) int {
			return cmp.Or(cmp.Compare(a.seq, b.seq), cmp.Compare(rank(a), rank(b)))
		})

		last := m.checkOrder(updates)

		m.lists[r] = list{}
		if last.epoch == m.epochs[r] {
			m.lists[r] = last.list
		}
	}
}

func rank(u *update) int {
	if u.stale {
		return 1
	}

	return 0
}

// checkOrder replays the sorted updates of one resource, and returns the last one that was stored.
func (m *model) checkOrder(updates []*update) *update {
	stored := &update{}
	version := int64(0)
	ids := map[string]*update{}

	for _, u := range updates {
		if u.epoch != stored.epoch {
			stored = &update{epoch: u.epoch}
			version = 0
			clear(ids)
		}

		if u.appended > 0 {
			m.checkDuplicate(u, ids[u.id], stored.list)
		} else if wantStale := u.version != 0 && u.version <= version; u.stale != wantStale {
			m.violate("%s had version %d, and an update with version %d got stale=%t", u.resource, version, u.version, u.stale)
		}

		if u.stale {
			if u.seq != stored.seq {
				m.violate("a stale update or a duplicate of %s got seq %d, but %d was stored", u.resource, u.seq, stored.seq)
			}

			continue
		}

		if u.seq == stored.seq || u.seq < u.began.UnixMicro() || u.ended.Before(stored.began) {
			m.violate("an update of %s, sent at %d, got seq %d after %d", u.resource, u.began.UnixMicro(), u.seq, stored.seq)
		}

		u.prev = stored.seq
		u.list = stored.list.with(u)
		m.stored[revision{u.resource, u.seq}] = u

		stored = u
		version = cmp.Or(u.version, version)

		if u.id != "" {
			ids[u.id] = u
		}
	}

	return stored
}

// checkDuplicate checks whether an append was rightly taken for a retry. original is the stored append with the same ID,
// or nil.
func (m *model) checkDuplicate(u, original *update, current list) {
	if original != nil && !slices.Contains(current.history, original) && u.ended.Sub(original.began) > idPeriod-time.Second {
		return
	}

	if u.stale != (original != nil) {
		m.violate("append %d to %s has the ID %q, and got duplicate=%t", u.index, u.resource, u.id, u.stale)
	}
}

// storedBefore returns the highest seq that the resource is known to have had at a time.
func (m *model) storedBefore(r resource, at time.Time) (seq int64) {
	for _, u := range m.updates {
		if u.resource == r && u.ended.Before(at) && !m.takenBack[revision{r, u.seq}] {
			seq = max(seq, u.seq)
		}
	}

	return seq
}
