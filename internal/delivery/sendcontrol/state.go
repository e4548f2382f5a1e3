package sendcontrol

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"herald/internal/notify"
)

// Selector says which workspaces and kinds a discard applies to. AllWorkspaces and AllKinds are never both set.
type Selector struct {
	Workspace     string `json:"workspace,omitempty"` // "" selects the notifications that have no workspace
	Kind          string `json:"kind,omitempty"`      // "" selects the notifications that have no kind
	AllWorkspaces bool   `json:"allWorkspaces,omitempty"`
	AllKinds      bool   `json:"allKinds,omitempty"`
}

// Describe returns the selection in words, such as `workspace "acme", all kinds`.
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

// Discard makes Herald skip the unsent messages for the notifications that Selector matches and that were
// published in the period [Since, Before). Times are Unix ms.
type Discard struct {
	Selector
	Since  int64 `json:"since,omitempty"`
	Before int64 `json:"-"`
}

// Covers reports whether a time in Unix ms lies in the discard's period.
func (d Discard) Covers(published int64) bool { return d.Since <= published && published < d.Before }

// field returns the name of the hash field that stores Before. The name does not include Before, so repeating a discard
// extends it instead of adding another.
func (d Discard) field() string {
	text, _ := json.Marshal(d) // strings and numbers always encode

	return string(text)
}

// State holds the operator's pause and discards. It is immutable. The zero value holds back nothing.
type State struct {
	Paused     bool
	RestoredAt int64 // the time of the restore that began the pause, in Unix ms; 0 for any other pause
	WentBack   bool  // a node has begun the pause because Redis went back; RestoredAt is then the time of that

	version  string
	discards map[Selector][]Discard

	stoppedUpTo notify.ID // see stopped.go
}

// restoredPause precedes State.RestoredAt in the field "paused".
const restoredPause = "restored "

// Restored reports whether sending is paused because a backup was restored, or because Redis has gone back.
func (s *State) Restored() bool { return s.RestoredAt != 0 }

func parseState(fields map[string]string) *State {
	s := &State{Paused: fields["paused"] != "", version: fields["version"], discards: map[Selector][]Discard{}}
	s.stoppedUpTo, _ = notify.ParseID(fields[stoppedField]) // 0 without a repair

	if at, ok := strings.CutPrefix(fields["paused"], restoredPause); ok {
		s.RestoredAt, _ = strconv.ParseInt(at, 10, 64) // otherwise it is an ordinary pause
		s.WentBack = fields["setback"] == fields["paused"]
	}

	for field, value := range fields {
		var d Discard
		if strings.HasPrefix(field, "{") && json.Unmarshal([]byte(field), &d) == nil {
			d.Before, _ = strconv.ParseInt(value, 10, 64) // a damaged discard covers nothing
			s.discards[d.Selector] = append(s.discards[d.Selector], d)
		}
	}

	return s
}

// resumedSince reports whether the operator has resumed sending since an earlier state. The operator can resume even if
// sending is not paused. Such a resume is recognized because the state's version has changed while the discards have
// not.
func (s *State) resumedSince(earlier *State) bool {
	if s.Paused || s.version == earlier.version || s.version == "" {
		return false
	}

	discards, _ := s.DiscardSum()
	earlierDiscards, _ := earlier.DiscardSum()

	return earlier.Paused || discards == earlierDiscards
}

// Discards reports whether a discard covers a notification that was published at the given time, in Unix ms.
func (s *State) Discards(l notify.Labels, published int64, locked bool) bool {
	return slices.ContainsFunc(s.DiscardsOf(l, locked), func(d Discard) bool { return d.Covers(published) })
}

// DiscardsOf returns the discards that select the workspace and kind in l, whatever their periods. locked means that
// users cannot turn the message off. Such a message is selected only by a discard that names its kind, and not by one
// for all kinds.
func (s *State) DiscardsOf(l notify.Labels, locked bool) []Discard {
	named := slices.Concat(s.discards[Selector{Workspace: l.Workspace, Kind: l.Kind}], s.discards[Selector{AllWorkspaces: true, Kind: l.Kind}])
	if locked {
		return named
	}

	return append(named, s.discards[Selector{Workspace: l.Workspace, AllKinds: true}]...)
}

// DiscardSum returns a checksum of the discards, which changes with each new discard. It also returns the latest time
// at which the period of any discard ends.
func (s *State) DiscardSum() (sum int64, newest time.Time) {
	var before int64
	for _, discards := range s.discards {
		for _, d := range discards {
			sum += d.Before
			before = max(before, d.Before)
		}
	}

	return sum, time.UnixMilli(before)
}

// PublishedAt returns when a notification was published or, if it was scheduled, came due, in Unix ms. For a user's
// copy of a broadcast, that can be much earlier than when the copy was stored.
func PublishedAt(frame string) int64 {
	envelope, _, _ := strings.Cut(frame, `,"message":`)

	var times struct{ TS, SentAt int64 }
	_ = json.Unmarshal([]byte(envelope+"}"), &times) // cannot fail, because we wrote the frame

	return cmp.Or(times.SentAt, times.TS)
}

// FrameAt returns a minimal frame with these labels and publish time, for passing to Store.Discarded.
func FrameAt(l notify.Labels, published int64) string {
	draft := notify.Draft{Kind: l.Kind, Workspace: l.Workspace, SentAt: published, Message: []byte("null")}

	return string(notify.AppendTail([]byte("{"), &draft))
}
