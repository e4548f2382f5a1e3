package broadcast_test

import (
	"slices"
	"strings"
	"testing"

	"herald/internal/publishing/broadcast"
	"herald/internal/testing/redistest"
)

// listAll returns the ids and states of all pages.
func (n node) listAll(limit string) (found []string) {
	n.t.Helper()
	for before := ""; ; {
		var page struct {
			Broadcasts []broadcast.Status
			Next       *string
		}
		n.ok("GET", "/broadcasts?state=all&limit="+limit+"&before="+before, "").Decode(n.t, &page)
		for _, s := range page.Broadcasts {
			found = append(found, s.ID+" "+s.State)
		}
		if page.Next == nil {
			return found
		}
		before = *page.Next
	}
}

func TestAllBroadcastsAreListedNewestFirst(t *testing.T) {
	t.Parallel()
	everywhere(t, func(t *testing.T, n, other node) {
		if found := other.listAll("1"); found != nil { // this also ends the search for those of 0.3.0
			t.Errorf("at first: %q", found)
		}
		n.members("add", "t", "ana")
		var want []string
		for _, c := range []struct{ body, state string }{
			{`{"topics":["t"],"message":1}`, broadcast.Done},
			{`{"everyone":true,"message":2}`, broadcast.Done},
			{`{"topics":["t"],"delay":"1h","message":3}`, broadcast.Scheduled},
			{`{"topics":["t"],"message":4}`, broadcast.Recalled},
			{`{"topics":["t"],"message":5}`, broadcast.Done},
		} {
			id := n.send(c.body)
			if c.state == broadcast.Recalled {
				n.ok("DELETE", "/broadcasts/"+id, "")
			}
			n.reach(id, c.state)
			want = slices.Insert(want, 0, id+" "+c.state)
		}
		n.send(`{"topics":["t"],"ephemeral":true,"message":6}`)
		for _, limit := range []string{"1", "2", "5", "100"} {
			if found := other.listAll(limit); !slices.Equal(found, want) {
				t.Errorf("in pages of %s: %q, want %q", limit, found, want)
			}
		}
		for query, field := range map[string]string{"state=done": "state", "state=all&before=1": "before", "before=" + want[0][:22]: "state=all", "state=all&limit=101": "limit"} {
			if a := n.Backend("GET", "/broadcasts?"+query, ""); a.Status != 400 || !strings.Contains(a.Body, field) {
				t.Errorf("%s: %d %s", query, a.Status, a.Body)
			}
		}
	})
}

func TestTheListFindsJobsWithoutAnIndexAndDropsExpiredOnes(t *testing.T) {
	t.Parallel()
	redis := redistest.Start(t)
	n, rdb := start(t, "REDIS_URL="+redis.URL(), "HERALD_KEY_PREFIX=shop:"), redis.Client()
	const index = "shop:broadcast:{jobs}:finished"
	first := n.reach(n.send(`{"topics":["t"],"message":1}`), broadcast.Done).ID
	second := n.reach(n.send(`{"topics":["t"],"message":2}`), broadcast.Done).ID
	if rdb.Del(t.Context(), index).Val() != 1 { // 0.3.0 writes the same records, and no index
		t.Fatal("there is no index")
	}
	if found := n.listAll("1"); !slices.Equal(found, []string{second + " done", first + " done"}) || rdb.PTTL(t.Context(), index).Val() <= 0 {
		t.Errorf("after an upgrade: %q", found)
	}
	rdb.Del(t.Context(), "shop:broadcast:{jobs}:"+second)
	if found := n.listAll("1"); !slices.Equal(found, []string{first + " done"}) || rdb.ZCard(t.Context(), index).Val() != 1 {
		t.Errorf("after an expiry: %q", found)
	}
}
