package delivery

import (
	"cmp"
	"encoding/json"
	"slices"

	"herald/internal/notify"
	"herald/internal/notify/translation"
)

// DigestItem is a notification that a digest may list. It may be a group, which combines several events in one
// notification. A group that release 0.14.0 or an earlier one has stored can have several kinds.
type DigestItem struct {
	Frame     string
	Important bool // the notification is urgent, or its kind is locked so that users cannot turn it off
	Complete  bool // an email must show its whole text and body, or else leave it to a further email

	Earlier []GroupEvent // for a group: its earlier events, to be listed below Frame, newest first
	// NoActor applies to a group. It means that the group's newest event, which is in Frame, was published without an
	// actor. The first actor that Frame names then belongs to an earlier event.
	NoActor bool
}

// NewDigest returns a digest of items, which must be newest first, and the matching value for Message.Groups. If there
// are more than MaxDigest items, the digest lists the first MaxDigest in PriorityOrder. The rest are included in its
// count, but not listed.
func NewDigest(items []DigestItem) (*Digest, *Groups) { return NewLimitedDigest(items, MaxDigest) }

// NewLimitedDigest is NewDigest with another limit than MaxDigest.
func NewLimitedDigest(items []DigestItem, limit int) (*Digest, *Groups) {
	if len(items) > limit {
		items = Prioritize(items)
	}

	listed := items[:min(len(items), limit)]

	digest := &Digest{Items: items, Count: len(items)}
	for _, it := range listed {
		digest.Frames = append(digest.Frames, it.Frame)
	}

	return digest, GroupsOf(listed...)
}

// GroupsOf returns the value of Message.Groups for a message that lists the given items.
func GroupsOf(items ...DigestItem) *Groups {
	groups := &Groups{Earlier: map[int][]GroupEvent{}, NoActor: map[int]bool{}}
	for i, it := range items {
		groups.Earlier[i] = it.Earlier
		groups.NoActor[i] = it.NoActor
	}

	return groups
}

// Listed returns the items that the digest lists, in the order of Frames.
func (d *Digest) Listed() []DigestItem {
	if d.Items != nil {
		return d.Items[:len(d.Frames)]
	}

	items := make([]DigestItem, len(d.Frames))
	for i, frame := range d.Frames {
		items[i].Frame = frame
	}

	return items
}

// NewestFirst returns a copy of frames, sorted newest first. Programs that receive a digest, such as webhook endpoints,
// are promised this order.
func NewestFirst(frames []string) []string {
	return slices.SortedFunc(slices.Values(frames), func(a, b string) int {
		first, _, _ := notify.ParseStored(a)
		second, _, _ := notify.ParseStored(b)

		return cmp.Compare(second, first)
	})
}

// Prioritize returns a copy of items in PriorityOrder.
func Prioritize(items []DigestItem) []DigestItem {
	sorted := make([]DigestItem, len(items))
	for place, i := range PriorityOrder(items) {
		sorted[place] = items[i]
	}

	return sorted
}

// PriorityOrder returns the indexes of items in the best order for a message that may have no room to list them all:
// first the important items, then the others, and last the items that look the same as an earlier one. Within each of
// these three parts, items of different sources (workspace and kind) alternate, so that one source cannot crowd out the
// others.
func PriorityOrder(items []DigestItem) []int {
	var important, ordinary, duplicates []int
	for i, original := range Originals(items) {
		switch {
		case original != i:
			duplicates = append(duplicates, i)
		case items[i].hasImportant():
			important = append(important, i)
		default:
			ordinary = append(ordinary, i)
		}
	}

	turns := make([]int, len(items))
	taken := map[Source]int{} // the next turn of each source; an item with a lower turn is listed earlier

	for _, part := range [][]int{important, ordinary, duplicates} {
		for _, i := range part {
			turns[i] = len(items)
			// A notification group may have events from several sources. The group uses up one turn of each source, and
			// is sorted by the lowest of those turns.
			for source := range items[i].sources() {
				turns[i] = min(turns[i], taken[source])
				taken[source]++
			}
		}

		slices.SortStableFunc(part, func(a, b int) int { return cmp.Compare(turns[a], turns[b]) })
	}

	return slices.Concat(important, ordinary, duplicates)
}

func (it DigestItem) hasImportant() bool {
	return it.Important || slices.ContainsFunc(it.Earlier, func(e GroupEvent) bool { return e.Important })
}

func (it DigestItem) sources() map[Source]bool {
	sources := map[Source]bool{SourceOf(notify.LabelsOf(it.Frame)): true}
	for _, event := range it.Earlier {
		sources[SourceOf(notify.LabelsOf(event.Frame))] = true
	}

	return sources
}

// Originals returns, for each item, the index of the first item that looks the same, which may be the item's own index.
// Two items look the same if the recipient could tell them apart only by their times.
func Originals(items []DigestItem) []int {
	originals := make([]int, len(items))
	first := map[string]int{}

	for i, it := range items {
		originals[i] = i
		if len(it.Earlier) > 0 {
			continue
		}

		key := it.appearance()
		if original, ok := first[key]; ok {
			originals[i] = original
		} else {
			first[key] = i
		}
	}

	return originals
}

// appearance returns a key that covers everything that the recipient sees of an item, in any language.
func (it DigestItem) appearance() string {
	content, err := Message{Frame: it.Frame}.Content()
	if err != nil {
		return it.Frame
	}

	text := translation.Parse(content.Message).In("")
	parts := []any{it.Important, content.Kind, content.Workspace, content.Group, text.Title, text.Text, text.URL}
	if text.Title == "" && text.Text == "" { // a message in the app's own format, so compare all of it
		parts = append(parts, content.Message)
	}

	var fields map[string]any
	_ = json.Unmarshal(content.Message, &fields) // a message that is a plain string has no fields
	for _, name := range []string{"actions", "translations", "severity", "progress", "avatar", "icon"} {
		parts = append(parts, fields[name])
	}

	key, _ := json.Marshal(parts) // cannot fail, because every part was decoded from JSON

	return string(key)
}
