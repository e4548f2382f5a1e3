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

// CountThings counts the user's unread notifications, also by the names of some things. It reads no entry that the
// index already has.
//
// The index may list removed entries, and a renumbered log has no marks for them. They can only make the
// total too high, so the counts are exact if the total is that of the State.
func (b *Boxes) CountThings(ctx context.Context, userID string, sel *notify.Selection, abouts []string) (Counts, error) {
	fresh := false
	for try := 1; ; try++ {
		s := snapshot{b: b, userID: userID, counts: true}
		if _, err := s.send(ctx, &trip{}); err != nil {
			return Counts{}, err
		}
		c, total, err := s.count(ctx, sel, abouts, fresh)
		if err != nil || total == s.Unread || try == listTries {
			return c, err
		}
		// Too few usually means that an entry was removed after the snapshot, which is no fault of the index.
		fresh = !fresh && (total > s.Unread || try == listTries-1)
	}
}

// count also returns how many are unread in all, selected or not.
func (s *snapshot) count(ctx context.Context, sel *notify.Selection, abouts []string, fresh bool) (c Counts, total int, _ error) {
	c = Counts{Kinds: map[string]int{}, Workspaces: map[string]int{}}
	if abouts != nil {
		c.About = map[string]int{}
	}
	if s.Unread == 0 {
		return c, 0, nil
	}
	x, marks, err := s.loadIndex(ctx, fresh)
	if err != nil {
		return Counts{}, 0, err
	}
	unread := map[labels]int{}
	for _, e := range x.entries {
		if item, there := s.item(e, &marks); there && !item.Read && !item.Archived && e.id <= s.Last {
			unread[e.labels]++
		}
	}
	for l, n := range unread {
		total += n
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
	return c, total, nil
}
