package model

import (
	"cmp"
	"fmt"
	"slices"
)

// story is what a timeline says of a notification that was stored.
type story struct{ Cause, Title string }

func (u *user) story(it *item) story {
	s := story{Cause: cmp.Or(it.end, "recalled")}
	there := slices.Contains(u.items, it)
	switch {
	case there && it.read:
		s.Cause = "read"
	case there:
		s.Cause = "undelivered" // the pages send no acks
	}
	if there || it.end == "expired" {
		s.Title = it.message
	}

	// An earlier event of a group is either still held, or was recalled from it.
	last := it
	for last.next != nil {
		last = last.next
	}
	if last != it && slices.Contains(u.items, last) {
		s.Cause = "recalled"
		for _, e := range last.held() {
			if e.number == it.published {
				s = story{"replaced", e.message}
			}
		}
	}

	return s
}

// compareTimeline reads all pages of a user's timeline, and compares them with all that has happened to the user.
func (w *walker) compareTimeline(name string) {
	u, limit := w.user(name), 1+w.r.IntN(40)
	var got, want []story
	var mutedKinds []string
	withoutCopy := map[string]string{} // causes by broadcast
	for before := ""; ; {
		var page struct {
			Notifications []struct {
				ID                            int64
				Cause, Kind, Title, Broadcast string
			}
			Next *int64
		}
		w.call("GET", fmt.Sprintf("%s/timeline?limit=%d&before=%s", pathOf(name), limit, before), nil, &page)
		for _, n := range page.Notifications {
			switch {
			case n.ID != 0:
				if slices.Contains([]string{"offline", "unacknowledged", "quiet_hours", "connection_lost", "node_deaf"}, n.Cause) {
					n.Cause = "undelivered"
				}
				got = append(got, story{n.Cause, n.Title})
			case n.Broadcast != "":
				withoutCopy[n.Broadcast] = n.Cause
			case n.Cause != "cancelled":
				w.same("cause without an id", n.Cause, "muted")
				mutedKinds = append(mutedKinds, n.Kind)
			}
		}
		if page.Next == nil {
			break
		}
		before = fmt.Sprint(*page.Next)
	}
	for _, it := range slices.Backward(u.received) {
		want = append(want, u.story(it))
	}
	w.same("length of the timeline of "+name, len(got), len(want))
	for i := range got {
		it := u.received[len(got)-1-i]
		w.same(fmt.Sprintf("timeline of %s about %+v", name, it.draft), got[i], want[i])
	}
	w.same("muted kinds of "+name, slices.Sorted(slices.Values(mutedKinds)), slices.Sorted(slices.Values(u.mutedKinds)))
	for _, b := range u.mutedCopies {
		cause := "muted"
		if b.recalled {
			cause = "recalled"
		}
		w.same("the copy of "+b.id+" for "+name, withoutCopy[b.id], cause)
	}
}
