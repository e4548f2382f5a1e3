package live

import (
	"fmt"
	"slices"
	"strings"
)

// This file is the model of a resource's list, as docs/streams.md describes it.

const (
	maxListBytes = 512 << 10
	requestBytes = 100 // what a request counts as besides its JSON
)

// list is what a resource holds at one moment. Its zero value is empty.
type list struct {
	history []*update // since the list began, including what has been trimmed
	trimmed int       // how many of those are gone
	bytes   int       // of the others
}

// with returns the list after an update has been stored.
func (l list) with(u *update) list {
	if u.appended == 0 {
		l = list{}
	}

	l.history = append(l.history, u)
	l.bytes += u.bytes + requestBytes

	for l.bytes > maxListBytes {
		l.bytes -= l.history[l.trimmed].bytes + requestBytes
		l.trimmed++
	}

	return l
}

func (l list) kept() []*update { return l.history[l.trimmed:] }

func (l list) isTrimmed() bool { return l.trimmed > 0 }

func (l list) hasAppends() bool {
	return len(l.history) > 0 && l.history[len(l.history)-1].appended > 0
}

// newest returns the last seq, or 0.
func (l list) newest() int64 {
	if len(l.history) == 0 {
		return 0
	}

	return l.history[len(l.history)-1].seq
}

// continues reports whether the list has all that follows a seq.
func (l list) continues(seq int64) bool {
	follows := func(u *update) bool { return u.appended > 0 && u.prev == seq }

	return seq != 0 && (seq == l.newest() || slices.ContainsFunc(l.kept(), follows))
}

// isShownBy reports whether a page has exactly the list. It may also have kept a part of what was trimmed.
func (l list) isShownBy(shown []messageID) bool {
	return len(shown) >= len(idsIn(l.kept())) && slices.Equal(shown, latest(idsIn(l.history), len(shown)))
}

// storedState is the part of the response to GET /live that describes the list.
type storedState struct {
	Seq      int64
	Message  *messageID
	Messages []messageID
	Trimmed  bool
}

func (l list) state() storedState {
	state := storedState{Seq: l.newest(), Trimmed: l.isTrimmed()}
	ids := idsIn(l.kept())

	if l.hasAppends() {
		state.Messages = ids
	} else if len(ids) > 0 {
		state.Message = &ids[0]
	}

	return state
}

func (s storedState) String() string {
	return fmt.Sprintf("seq %d, message %v, messages %v and trimmed=%t", s.Seq, s.Message, s.Messages, s.Trimmed)
}

func (s storedState) equal(other storedState) bool { return s.String() == other.String() }

// messageID is a message without its padding.
type messageID struct{ Update, Part int }

func idsOf(messages []message) (ids []messageID) {
	for _, m := range messages {
		ids = append(ids, messageID{m.Update, m.Part})
	}

	return ids
}

func idsIn(updates []*update) (ids []messageID) {
	for _, u := range updates {
		for part := range max(u.appended, 1) {
			ids = append(ids, messageID{u.index, part})
		}
	}

	return ids
}

func (u *update) messages() []message {
	messages := []message{{Update: u.index, Padding: strings.Repeat("x", u.padding)}}
	for part := 1; part < u.appended; part++ {
		messages = append(messages, message{Update: u.index, Part: part})
	}

	return messages
}
