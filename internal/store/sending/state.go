package sending

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"

	"herald/notify"
)

// Selector says which flows a discard is about. At most one of its two flags is set.
type Selector struct {
	Workspace     string `json:"workspace,omitempty"` // "" stands for none
	Kind          string `json:"kind,omitempty"`      // likewise
	AllWorkspaces bool   `json:"allWorkspaces,omitempty"`
	AllKinds      bool   `json:"allKinds,omitempty"`
}

// Describe names the selection for a person.
func (s Selector) Describe() string {
	describe := func(noun, name string, all bool) string {
		switch {
		case all:
			return "all " + noun + "s"
		case name == "":
			return "no " + noun
		default:
			return noun + " " + strconv.Quote(name)
		}
	}

	return describe("workspace", s.Workspace, s.AllWorkspaces) + ", " + describe("kind", s.Kind, s.AllKinds)
}

// Discard excuses the e-mails and pushes of the notifications that were published from Since until just before Before,
// in Unix ms.
type Discard struct {
	Selector
	Since  int64 `json:"since,omitempty"`
	Before int64 `json:"-"`
}

// field returns the name under which Before is stored, so a repeated discard only grows.
func (d Discard) field() string {
	text, _ := json.Marshal(d) // strings and numbers cannot fail

	return string(text)
}

// State is what the operator has decided. It never changes. The zero value holds nothing.
type State struct {
	Paused bool

	version  string
	discards map[Selector][]Discard
}

func parseState(fields map[string]string) *State {
	s := &State{Paused: fields["paused"] != "", version: fields["version"], discards: map[Selector][]Discard{}}

	for field, value := range fields {
		var d Discard
		if strings.HasPrefix(field, "{") && json.Unmarshal([]byte(field), &d) == nil {
			d.Before, _ = strconv.ParseInt(value, 10, 64) // a damaged one covers nothing
			s.discards[d.Selector] = append(s.discards[d.Selector], d)
		}
	}

	return s
}

// Discards reports whether a discard covers a notification that was published at a time, Unix ms. A locked message is
// covered only by one that names its kind.
func (s *State) Discards(l notify.Labels, published int64, locked bool) bool {
	selectors := []Selector{{Workspace: l.Workspace, Kind: l.Kind}, {AllWorkspaces: true, Kind: l.Kind}}
	if !locked {
		selectors = append(selectors, Selector{Workspace: l.Workspace, AllKinds: true})
	}

	for _, selector := range selectors {
		for _, d := range s.discards[selector] {
			if d.Since <= published && published < d.Before {
				return true
			}
		}
	}

	return false
}

// PublishedAt returns when a notification was published or came due, Unix ms. A broadcast's copy may be stored much later.
func PublishedAt(frame string) int64 {
	envelope, _, _ := strings.Cut(frame, `,"message":`)

	var times struct{ TS, SentAt int64 }
	_ = json.Unmarshal([]byte(envelope+"}"), &times) // it is ours

	return cmp.Or(times.SentAt, times.TS)
}

// FrameAt returns as much of a frame as Store.Discarded reads.
func FrameAt(l notify.Labels, published int64) string {
	draft := notify.Draft{Kind: l.Kind, Workspace: l.Workspace, SentAt: published, Message: []byte("null")}

	return string(notify.AppendTail([]byte("{"), &draft))
}
