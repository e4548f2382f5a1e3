package inbox

import (
	"context"
	"slices"

	"herald/internal/notify"
)

// Counts are numbers of unread notifications, as State.Unread defines them. The maps are never nil, and
// have neither zeros nor the key "".
type Counts struct {
	Unread     int            `json:"unread"`     // of the selected ones
	Kinds      map[string]int `json:"kinds"`      // of the selected ones, by kind
	Workspaces map[string]int `json:"workspaces"` // of all, by their own workspace

	About map[string]int `json:"about,omitzero"` // of the selected ones, by the things that CountThings was given; else nil
}

// CountThings counts the user's unread notifications, also by the names of some resources. Without such names it
// usually needs only the counters in the user's state (sources.lua), so its cost does not depend on the inbox's size.
func (b *Boxes) CountThings(ctx context.Context, userID string, sel *notify.Selection, abouts []string) (Counts, error) {
	var unread map[labels]int
	var err error

	if abouts == nil && (sel == nil || sel.About == "") {
		unread, err = b.countSources(ctx, userID)
	} else {
		unread, _, err = b.recount(ctx, userID)
	}
	if err != nil {
		return Counts{}, err
	}

	return sumUp(unread, sel, abouts), nil
}

// recount returns the numbers of unread notifications by their labels. It reads no entry that the index already has.
// It also returns the inbox's state if the numbers are exact, and otherwise nil.
//
// The index may list removed entries, and a renumbered log has no marks for them. They can only make the
// total too high, so the counts are exact if the total is that of the State.
func (b *Boxes) recount(ctx context.Context, userID string) (map[labels]int, *State, error) {
	fresh := false
	for try := 1; ; try++ {
		s := snapshot{b: b, userID: userID, counts: true}
		if _, err := s.send(ctx, &trip{}); err != nil {
			return nil, nil, err
		}
		unread, total, err := s.count(ctx, fresh)
		if err == nil && total == s.Unread {
			return unread, &s.State, nil
		}
		if err != nil || try == listTries {
			return unread, nil, err
		}
		// Too few usually means that an entry was removed after the snapshot, which is no fault of the index.
		fresh = !fresh && (total > s.Unread || try == listTries-1)
	}
}

// count also returns how many are unread in all.
func (s *snapshot) count(ctx context.Context, fresh bool) (unread map[labels]int, total int, _ error) {
	if s.Unread == 0 {
		return nil, 0, nil
	}
	x, marks, err := s.loadIndex(ctx, fresh)
	if err != nil {
		return nil, 0, err
	}
	unread = map[labels]int{}
	for _, e := range x.entries {
		if item, there := s.item(e, &marks); there && !item.Read && !item.Archived && e.id <= s.Last {
			unread[e.labels]++
			total++
		}
	}
	return unread, total, nil
}

func sumUp(unread map[labels]int, sel *notify.Selection, abouts []string) Counts {
	c := Counts{Kinds: map[string]int{}, Workspaces: map[string]int{}}
	if abouts != nil {
		c.About = map[string]int{}
	}
	for l, n := range unread {
		c.Workspaces[l.Workspace] += n
		if !sel.Matches(notify.Labels{Kind: l.Kind, Workspace: l.Workspace, About: l.About}) {
			continue
		}

		c.Unread += n
		c.Kinds[l.Kind] += n
		if slices.Contains(abouts, l.About) {
			c.About[l.About] += n
		}
	}
	delete(c.Kinds, "")
	delete(c.Workspaces, "")
	return c
}
