package notify

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"
)

// Draft is one validated notification as a publisher sent it. Its Message aliases the
// request's body: a caller that keeps it longer must copy it. The table in fields.go says how
// each field is parsed, stored and shown.
type Draft struct {
	UserID      string
	Message     []byte        // one JSON value, exactly as sent
	Kind        string        // what clients get as kind; publishers may call it type; "" if none
	CollapseKey string        // it replaces the user's unread notification with the same key; "" if none
	Group       *Group        // it is counted in the user's unread item of that group, which it replaces; nil: none
	Workspace   string        // a label by which inboxes filter; "": it is in every workspace
	About       string        // the app's name for the thing that it is about, within its workspace; "" if none
	Ref         string        // the app's name for this event within that thing; "" if none
	EmailID     string        // the opaque name under which its Request.Email is stored; "" if none
	Broadcast   string        // id of the broadcast of which it is a copy; "" if none
	SentAt      int64         // of a broadcast's copy: when the broadcast was published or came due, Unix ms; 0 if none
	TTL         time.Duration // time to live; 0: as long as the log retains it
	Fallback    *Fallback     // nil: none of its own
	Ephemeral   bool          // delivered to the sockets that are open now, never stored
	NoBell      bool          // "inbox":false: it is only e-mailed, and no client gets it
	TraceParent string        // W3C Trace Context; "" if none
	Span        string        // traceparent of the span that publishes it, which is not in the frame; "" if it is not traced
	Urgency     Urgency       // set by the publisher
	Quiet       bool          // stored without being announced
	Skip        Skip          // why the recipient does not want it; then it is neither stored nor announced
	ScheduleKey string        // it replaces the user's scheduled notification with the same key and workspace; "" if none
}

// Request is the body of POST /notify: one notification for one or many users.
type Request struct {
	Draft          // UserID is set only if Many is false
	Users []string // the recipients, 1–MaxRecipients, no two the same
	Many  bool     // the publisher sent userIds and expects results
	When  When

	Audience *Audience // not nil: it is a broadcast, and has no Users
	Email    *Email    // nil: its e-mail shows the message
}

// ParseRequest reads the body of POST /notify. Errors are *FieldError.
func ParseRequest(body []byte) (Request, error) {
	p := parsers.Get().(*parser)
	r, err := p.parse(body)
	*p = parser{} // r keeps the memory of the users
	parsers.Put(p)
	return r, err
}

// parser is a request that is being parsed.
type parser struct {
	Request
	users userList // the memory of Users, if the request has userIds
}

// parsers saves an allocation: a parser is passed to the functions in fields, so it is on the heap.
var parsers = sync.Pool{New: func() any { return new(parser) }}

// parse reads one notification. A field that appears twice is rejected. null counts as absent, except
// as the message.
func (p *parser) parse(body []byte) (Request, error) {
	p.Request = Request{}
	var seen [len(fields)]bool
	err := document(body, func(name string, value []byte) (err error) {
		i := fieldIndex(name)
		if i < 0 || fields[i].parse == nil {
			return unknownField("", name, requestFields()...)
		}
		if !seen[i] && (name == fieldMessage || !isNull(value)) {
			err = fields[i].parse(p, value)
		}
		return once(&seen[i], name, err)
	})
	if err == nil {
		err = p.complete()
	}
	if err != nil {
		return Request{}, asFieldError("", err)
	}
	return p.Request, nil
}

func (r *Request) complete() error {
	if err := cmp.Or(r.completeAudience(), r.completeGroup()); err != nil {
		return err
	}
	switch {
	case r.Many && r.UserID != "":
		return &FieldError{Field: fieldUserIDs, Problem: "cannot be combined with userId"}
	case !r.Many && r.UserID == "" && r.Audience == nil:
		return &FieldError{Field: fieldUserID, Problem: "is required"}
	case r.Message == nil:
		return &FieldError{Field: fieldMessage, Problem: "is required"}
	case r.Ref != "" && r.About == "":
		return errRefWithoutAbout
	case r.Ephemeral && r.Fallback != nil:
		return &FieldError{Field: fieldFallback, Problem: "cannot be combined with ephemeral: it is not stored, so it cannot be sent later"}
	}
	if r.UserID != "" {
		r.Users = []string{r.UserID}
	}
	return cmp.Or(r.When.complete(), r.completeScheduleKey(), r.completeEmail(), r.completeEmailOnly())
}

func checkMessage(value []byte) error {
	if len(value) > MaxMessageBytes {
		return &FieldError{Problem: fmt.Sprintf("is %d bytes long; the limit is %d", len(value), MaxMessageBytes), Size: true}
	}
	return checkNesting(value)
}

func parseName(value []byte, most int) (string, error) {
	s, err := decodeString(value)
	if err != nil {
		return "", err
	}
	if s == "" || len(s) > most || strings.ContainsFunc(s, unicode.IsControl) {
		return "", fmt.Errorf("must be 1 to %d bytes without control characters", most)
	}
	return s, nil
}

// parseKey is parseName for what apps name by a row's id: it also takes an integer, as user ids do.
func parseKey(value []byte, most int) (string, error) {
	key, err := parseName(value, most)
	if errors.Is(err, errString) {
		return ParseUserID(value)
	}
	return key, err
}

// ValidTraceParent reports whether s is a traceparent header of W3C Trace
// Context version 00 with non-zero ids. One that is not is ignored, as the
// specification asks.
func ValidTraceParent(s string) bool {
	if len(s) != 55 || s[:3] != "00-" || s[35] != '-' || s[52] != '-' {
		return false
	}
	trace, span, flags := s[3:35], s[36:52], s[53:]
	return strings.Trim(trace+span+flags, "0123456789abcdef") == "" &&
		strings.Trim(trace, "0") != "" && strings.Trim(span, "0") != ""
}

// TraceID returns the trace's id in a valid traceparent; "" for "".
func TraceID(parent string) string {
	_, rest, _ := strings.Cut(parent, "-")
	id, _, _ := strings.Cut(rest, "-")
	return id
}

var withoutSeparators = strings.NewReplacer("_", "", "-", "")

func unknownField(at, name string, known ...string) error {
	joined := withoutSeparators.Replace(name[:min(len(name), maxQuotedName)])
	for _, k := range known {
		if strings.EqualFold(k, joined) {
			return &FieldError{Field: join(at, quoteName(name)), Problem: "must be spelled " + k}
		}
	}
	return &FieldError{Field: join(at, quoteName(name)), Problem: "is not a known field (known: " + strings.Join(known, ", ") + ")"}
}

func repeatedField(at, name string) error {
	return &FieldError{Field: join(at, name), Problem: "appears twice"}
}

// maxQuotedName is how many bytes of an unknown name an error repeats.
const maxQuotedName = 64

// quoteName returns an unknown field's name, shortened and printable, for an error.
func quoteName(name string) string {
	if len(name) > maxQuotedName {
		name = strings.ToValidUTF8(name[:maxQuotedName], "") + "…"
	}
	if plain := strings.Trim(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-"); plain == "" && name != "" {
		return name
	}
	return strconv.QuoteToASCII(name)
}

func join(at, name string) string {
	if at == "" || strings.HasPrefix(name, "[") {
		return at + name
	}
	return at + "." + name
}

// asFieldError gives err the field it belongs to, unless it names a deeper one.
func asFieldError(at string, err error) error {
	var fe *FieldError
	if !errors.As(err, &fe) {
		return &FieldError{Field: at, Problem: err.Error()}
	}
	if fe.Field == "" && at != "" {
		return &FieldError{Field: at, Problem: fe.Problem, Size: fe.Size}
	}
	return fe
}

// inside returns the error of a value as that of the field which holds the value: after becomes
// fallback.after.
func inside(field string, err error) error {
	if fe, ok := errors.AsType[*FieldError](err); ok && fe.Field != "" {
		return &FieldError{Field: join(field, fe.Field), Problem: fe.Problem, Size: fe.Size}
	}
	return asFieldError(field, err)
}

// MaxVolume bounds what one request announces, in bytes of messages times
// recipients. Redis sends it to each node at once, and drops a subscriber for which
// 32 MB are queued.
const MaxVolume = 8 << 20

// Volume returns how many bytes the draft counts toward MaxVolume.
func (d *Draft) Volume() int { return len(d.Message) + d.Group.volume() }

// CheckVolume refuses drafts whose sum exceeds MaxVolume. Its error is a
// *FieldError.
func CheckVolume(drafts []Draft) error {
	volume := 0
	for i := range drafts {
		volume += drafts[i].Volume()
	}
	if volume > MaxVolume {
		return &FieldError{Field: "the messages", Problem: fmt.Sprintf("times their recipients are %d bytes; the limit is %d: split the recipients over several requests", volume, MaxVolume), Size: true}
	}
	return nil
}
