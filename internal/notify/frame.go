package notify

import (
	"encoding/json"
	"strconv"
	"strings"

	"herald/internal/base/plainjson"
)

// The frames of the wire protocol, as docs/protocol.md describes them. A
// notification's frame is built once, by the publisher's node and the publish
// script together, and travels as the same bytes through Redis, the log and
// every socket.

// A stored notification's frame is
//
//	{"type":"notification","id":I,"prev":P,"ts":T, + AppendTail
//
// The script supplies I, P and T, the publishing node the rest. The exact prefix
// distinguishes it from frames that other programs publish on the channel.
const (
	StoredHead    = `{"type":"notification","id":`
	StoredPrev    = `,"prev":`
	StoredTS      = `,"ts":`
	EphemeralHead = `{"type":"notification","ephemeral":true,"ts":`
)

// QuietField is in the frame of a notification that was stored in quiet hours, in front of AppendTail, and in
// the recall of the one that it replaces.
const QuietField = `"quiet":true,`

// IsQuiet reports whether a frame has QuietField.
func IsQuiet(frame string) bool { return hasField(frame, QuietField) }

// Subject returns the notification that a recall or state frame is about, and the quiet one that has replaced
// it, if any. The counts in that recall end just before the replacement.
func Subject(frame string) (id, replacedBy ID) {
	number := func(name string) ID {
		_, rest, _ := strings.Cut(frame, name)
		n, _, _ := cutID(rest)
		return n
	}
	if IsQuiet(frame) {
		replacedBy = number(`,"last":`) + 1
	}
	return number(`,"id":`), replacedBy
}

// AppendTail appends what follows the timestamp in a notification's frame: the collapse key, the
// other fields that clients see, and the message byte for byte. The collapse key is first, and has
// no '"' inside: the publish script of 0.2.0 reads it so.
func AppendTail(dst []byte, d *Draft) []byte {
	if replaces := d.Replaces(); replaces != "" {
		dst = append(dst, `"collapseKey":"`...)
		key := appendString(nil, replaces)
		dst = append(dst, escapedQuotes.Replace(string(key[1:len(key)-1]))...)
		dst = append(dst, `",`...)
	}
	if d.Group != nil {
		dst = appendGroup(dst, d.Group)
	}
	if d.NoBell {
		dst = append(dst, emailOnlyField...)
	}
	if d.SentAt != 0 {
		dst = append(strconv.AppendInt(appendName(dst, "sentAt"), d.SentAt, 10), ',')
	}
	for i := range fields {
		if f := &fields[i]; f.framed != nil {
			if s := f.framed(*d); s != "" {
				dst = append(appendString(appendName(dst, f.name), s), ',')
			}
		}
	}
	return appendMessage(dst, d)
}

// SameTail reports whether two drafts share their message's memory and have the same tail, as those
// of one notification for several users do.
func SameTail(a, b *Draft) bool {
	if len(a.Message) == 0 || len(a.Message) != len(b.Message) || &a.Message[0] != &b.Message[0] {
		return false
	}
	for i := range fields {
		if f := &fields[i]; f.framed != nil && f.framed(*a) != f.framed(*b) {
			return false
		}
	}
	return a.CollapseKey == b.CollapseKey && a.SentAt == b.SentAt && a.NoBell == b.NoBell && sameGroup(a.Group, b.Group)
}

// appendName appends a field's name, which needs no escapes, and the colon.
func appendName(dst []byte, name string) []byte {
	return append(append(append(dst, '"'), name...), `":`...)
}

// appendMessage ends a JSON object with the message.
func appendMessage(dst []byte, d *Draft) []byte {
	return append(append(appendName(dst, fieldMessage), d.Message...), '}')
}

var escapedQuotes = strings.NewReplacer(`\\`, `\u005c`, `\"`, `\u0022`)

// TraceParentOf returns the traceparent in a notification's frame, or in a text around it. It returns
// "" if there is none.
func TraceParentOf(frame string) string {
	head, _, _ := strings.Cut(frame, `,"message":`)
	_, rest, _ := strings.Cut(head, `,"traceparent":"`)
	parent, _, _ := strings.Cut(rest, `"`)
	return parent
}

// AppendEphemeral appends the frame of a notification that is never stored.
// ts is in Unix milliseconds.
func AppendEphemeral(dst []byte, d *Draft, ts int64) []byte {
	dst = append(dst, EphemeralHead...)
	dst = strconv.AppendInt(dst, ts, 10)
	dst = append(dst, ',')
	return AppendTail(dst, d)
}

// ParseStored reads id and prev off a stored notification's frame, in the exact
// form the publish script writes. ok is false for any other text: it came from
// another program.
func ParseStored(frame string) (id, prev ID, ok bool) {
	rest, ok := cut(frame, StoredHead)
	if !ok || frame[len(frame)-1] != '}' {
		return 0, 0, false
	}
	if id, rest, ok = cutID(rest); !ok || id == 0 {
		return 0, 0, false
	}
	if rest, ok = cut(rest, StoredPrev); !ok {
		return 0, 0, false
	}
	if prev, rest, ok = cutID(rest); !ok || prev >= id {
		return 0, 0, false
	}
	if rest, ok = cut(rest, StoredTS); !ok {
		return 0, 0, false
	}
	_, rest, ok = cutID(rest)
	return id, prev, ok && rest[0] == ','
}

// PublishedAt returns the time in a notification's frame, in Unix milliseconds. ok is false for other
// frames.
func PublishedAt(frame string) (ms int64, ok bool) {
	rest, ok := cut(frame, EphemeralHead)
	if !ok {
		if _, _, ok = ParseStored(frame); !ok {
			return 0, false
		}
		_, rest, _ = strings.Cut(frame, StoredTS)
	}
	ts, _, ok := cutID(rest)
	return int64(ts), ok
}

// IsEphemeral reports whether frame begins as AppendEphemeral writes it.
func IsEphemeral(frame string) bool {
	rest, ok := cut(frame, EphemeralHead)
	if !ok || frame[len(frame)-1] != '}' {
		return false
	}
	_, rest, ok = cutID(rest)
	return ok && rest[0] == ','
}

func cut(s, prefix string) (string, bool) {
	if len(s) <= len(prefix) || s[:len(prefix)] != prefix {
		return "", false
	}
	return s[len(prefix):], true
}

// cutID reads a run of digits and requires a further byte after it.
func cutID(s string) (ID, string, bool) {
	var n ID
	i := 0
	for ; i < len(s) && i < 17 && s[i] >= '0' && s[i] <= '9'; i++ {
		n = n*10 + ID(s[i]-'0')
	}
	return n, s[i:], i > 0 && i < len(s) && n <= MaxID
}

// Hello is the first frame of every connection.
type Hello struct {
	Type         string `json:"type"` // always "hello"
	UserID       string `json:"userId"`
	ConnectionID string `json:"connectionId"`
	Last         ID     `json:"last"`              // the user's newest id; where an idle client resumes from
	Read         ID     `json:"read"`              // everything up to this id has been read, but for what was marked otherwise
	Unread       int    `json:"unread"`            // stored, retained, unexpired, neither read nor archived
	Unseen       int    `json:"unseen"`            // those of them that came after the inbox was last looked at
	Changed      ID     `json:"changed,omitempty"` // when a notification last changed; a client that gives it back gets no change twice
	Ping         int    `json:"ping"`              // seconds between the server's pings
	Ticket       string `json:"ticket,omitempty"`  // lets this client return without other credentials, for ten minutes
}

// TicketFrame returns the frame with a new resume ticket, which replaces that of hello.
func TicketFrame(ticket string) []byte {
	b, _ := json.Marshal(struct { // strings: cannot fail
		Type   string `json:"type"`
		Ticket string `json:"ticket"`
	}{"ticket", ticket})
	return b
}

// GapFrame returns the frame that reports that the notifications between after and
// next, both excluded, were trimmed or lost. next 0: nothing retained follows.
func GapFrame(after, next ID) []byte {
	b := append([]byte(`{"type":"gap","after":`), strconv.FormatInt(int64(after), 10)...)
	b = append(b, `,"next":`...)
	return append(strconv.AppendInt(b, int64(next), 10), '}')
}

// EventOf returns the type of a frame that begins with it, as all of ours do; "" otherwise.
func EventOf(frame string) string {
	rest, _ := strings.CutPrefix(frame, `{"type":"`)
	event, _, ok := strings.Cut(rest, `"`)
	if !ok || len(rest) == len(frame) || strings.Trim(event, "abcdefghijklmnopqrstuvwxyz") != "" {
		return ""
	}
	return event
}

// ByeFrame returns the frame that precedes a close frame. retryAfterMs 0 is left out.
func ByeFrame(code CloseCode, retryAfterMs int) []byte {
	return ByeFrameFor(code, code.Reason(), retryAfterMs)
}

// ByeFrameFor is ByeFrame with a reason that is narrower than the code's.
func ByeFrameFor(code CloseCode, reason string, retryAfterMs int) []byte {
	b := strconv.AppendInt([]byte(`{"type":"bye","code":`), int64(code), 10)
	b = append(b, `,"reason":`...)
	b = appendString(b, reason)
	if retryAfterMs > 0 {
		b = append(b, `,"retryAfterMs":`...)
		b = strconv.AppendInt(b, int64(retryAfterMs), 10)
	}
	return append(b, '}')
}

// PongFrame returns the answer to a client's ping frame.
func PongFrame() []byte { return []byte(`{"type":"pong"}`) }

// ErrorFrame returns the answer to a client's invalid frame.
func ErrorFrame(problem string) []byte {
	return append(appendString([]byte(`{"type":"error","error":`), problem), '}')
}

func appendString(dst []byte, s string) []byte {
	plain := true
	for i := 0; i < len(s) && plain; i++ {
		plain = s[i] >= ' ' && s[i] < 0x7f && s[i] != '"' && s[i] != '\\'
	}
	if plain {
		return append(append(append(dst, '"'), s...), '"')
	}
	return append(dst, plainjson.Quote(s)...)
}

// once refuses a member that appears twice. Otherwise it returns err with the member's name.
func once(seen *bool, name string, err error) error {
	if *seen {
		return repeatedField("", name)
	}
	*seen = true
	if err != nil {
		return asFieldError(name, err)
	}
	return nil
}
