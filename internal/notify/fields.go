package notify

import (
	"errors"
	"strconv"
	"sync"
	"time"
)

// field defines one field of a publish. The parser, the scheduled entry, the list of scheduled
// notifications and the frame all follow from it. The fingerprint of an idempotency key covers the
// whole body, so it needs nothing from here.
type field struct {
	// name is the JSON name everywhere, also in Redis. It can never change.
	name string
	// parse validates a value that is not null and sets it. nil: publishers cannot send the field.
	parse func(r *parser, value []byte) error
	// stored returns a pointer to the value in a scheduled entry, for encoding/json. A zero value is
	// left out. nil: it is not stored there.
	stored func(d *Draft) any
	// listed returns the value in the list of scheduled notifications, in a form that parse accepts.
	// A zero value is left out. Default: stored.
	listed func(d *Draft) any
	// framed returns the string in frames, and so in the inbox; "" is left out. nil: clients do not
	// see it. The draft is passed by value so that the caller's stays on the stack.
	framed func(d Draft) string
}

// Names that other code needs, for its errors.
const (
	fieldUserID    = "userId"
	fieldUserIDs   = "userIds"
	fieldMessage   = "message"
	fieldDeliverAt = "deliverAt"
	fieldDelay     = "delay"
	fieldTopics    = "topics"
	fieldExcept    = "except"
	fieldEveryone  = "everyone"
	fieldWorkspace = "workspace"
	fieldAbout     = "about"
	fieldRef       = "ref"
	fieldItems     = "notifications"
)

// fields are the fields of a publish, in the order in which they are written. To add one, add it to
// Draft and at the end of this list.
var fields = [...]field{
	{
		name:  fieldUserID,
		parse: func(r *parser, v []byte) (err error) { r.UserID, err = ParseUserID(v); return err },
	},
	{
		name:  fieldUserIDs,
		parse: func(r *parser, v []byte) (err error) { r.Many = true; r.Users, err = r.users.parse(v); return err },
	},
	{
		name:  fieldMessage, // written last everywhere, byte for byte
		parse: func(r *parser, v []byte) error { r.Message = v; return checkMessage(v) },
	},
	{
		name:   "kind",
		parse:  parseKind,
		stored: func(d *Draft) any { return &d.Kind },
		framed: func(d Draft) string { return d.Kind },
	},
	{
		name:  "type", // the name of kind in 0.1.0
		parse: parseKind,
	},
	{
		name: "ttl",
		parse: func(r *parser, v []byte) (err error) {
			r.TTL, err = parseSeconds(v, MaxTTLSeconds*time.Second)
			return err
		},
		stored: func(d *Draft) any { return (*milliseconds)(&d.TTL) },
		listed: func(d *Draft) any { return int64(d.TTL / time.Second) },
	},
	{
		name: "ephemeral",
		parse: func(r *parser, v []byte) error {
			flag, err := parseFlag(v)
			r.Ephemeral = err == nil && *flag
			return err
		},
		stored: func(d *Draft) any { return &d.Ephemeral },
	},
	{
		name:   "traceparent", // comes from the header
		stored: func(d *Draft) any { return &d.TraceParent },
		framed: func(d Draft) string { return d.TraceParent },
	},
	{
		name:   "urgency",
		parse:  func(r *parser, v []byte) (err error) { r.Urgency, err = parseUrgency(v); return err },
		stored: func(d *Draft) any { return &d.Urgency },
		listed: listedUrgency,
		framed: framedUrgency,
	},
	{
		name:  fieldDeliverAt,
		parse: func(r *parser, v []byte) (err error) { r.When.At, err = parseTime(v); return err },
	},
	{
		name: fieldDelay,
		parse: func(r *parser, v []byte) (err error) {
			r.When.Delay, err = parseSeconds(v, MaxAheadSeconds*time.Second)
			return err
		},
	},
	{
		name: "collapseKey", // AppendTail writes it into frames, in a form of its own
		parse: func(r *parser, v []byte) (err error) {
			r.CollapseKey, err = parseKey(v, MaxCollapseKeyBytes)
			return err
		},
		stored: func(d *Draft) any { return &d.CollapseKey },
	},
	{
		name:   fieldFallback,
		parse:  func(r *parser, v []byte) (err error) { r.Fallback, err = parseFallback(v); return err },
		stored: func(d *Draft) any { return &d.Fallback },
		listed: listedFallback,
	},
	{name: fieldTopics, parse: parseTopics},
	{name: fieldExcept, parse: parseExcept},
	{name: fieldEveryone, parse: parseEveryone},
	{
		name:   "broadcast",
		framed: func(d Draft) string { return d.Broadcast },
	},
	{
		name: fieldWorkspace,
		parse: func(r *parser, v []byte) (err error) {
			r.Workspace, err = parseKey(v, MaxWorkspaceBytes)
			return err
		},
		stored: func(d *Draft) any { return &d.Workspace },
		framed: func(d Draft) string { return d.Workspace },
	},
	{
		name:   fieldGroup, // AppendTail writes it into frames, with its counts
		parse:  parseGroup,
		stored: func(d *Draft) any { return &d.Group },
	},
	{
		name:   fieldAbout,
		parse:  func(r *parser, v []byte) (err error) { r.About, err = parseKey(v, MaxAboutBytes); return err },
		stored: func(d *Draft) any { return &d.About },
		framed: func(d Draft) string { return d.About },
	},
	{
		name:   fieldRef,
		parse:  func(r *parser, v []byte) (err error) { r.Ref, err = parseKey(v, MaxAboutBytes); return err },
		stored: func(d *Draft) any { return &d.Ref },
		framed: func(d Draft) string { return d.Ref },
	},
	{
		name:  fieldEmail, // it is stored by itself, once for all recipients
		parse: func(r *parser, v []byte) (err error) { r.Email, err = parseEmail(v); return err },
	},
	{
		name:   "emailId",
		stored: func(d *Draft) any { return &d.EmailID },
		listed: func(*Draft) any { return nil },
		framed: func(d Draft) string { return d.EmailID },
	},
	{
		name: fieldInbox, // AppendTail writes it into frames
		parse: func(r *parser, v []byte) error {
			flag, err := parseFlag(v)
			r.NoBell = err == nil && !*flag
			return err
		},
		stored: func(d *Draft) any { return (*negated)(&d.NoBell) },
	},
	{name: "unless", framed: framedUnless},
	{name: "alwaysVia", framed: framedAlwaysVia},
	{
		name: fieldScheduleKey,
		parse: func(r *parser, v []byte) (err error) {
			r.ScheduleKey, err = parseKey(v, MaxScheduleKeyBytes)
			return err
		},
		stored: func(d *Draft) any { return &d.ScheduleKey },
	},
}

func parseKind(r *parser, value []byte) (err error) {
	if r.Kind != "" {
		return errors.New("cannot be combined with its other name: kind and type are the same")
	}
	r.Kind, err = parseName(value, MaxKindBytes)
	return err
}

func listedUrgency(d *Draft) any {
	if d.Urgency == UrgencyNormal {
		return nil
	}
	return d.Urgency.String()
}

// framedUrgency keeps the urgency with a stored notification, for what is sent of it later.
func framedUrgency(d Draft) string {
	if d.Ephemeral || d.Urgency == UrgencyNormal {
		return ""
	}

	return d.Urgency.String()
}

func listedFallback(d *Draft) any {
	var steps []any
	for step := range d.Fallback.Steps {
		steps = append(steps, listedStep(step))
	}

	if len(steps) == 1 {
		return steps[0]
	}

	return steps
}

func listedStep(f *Fallback) any {
	digest := ""
	if f.Digest > 0 {
		digest = strconv.FormatFloat(f.Digest.Seconds(), 'f', -1, 64) + "s"
	}
	return struct {
		After    string   `json:"after"`
		Unless   string   `json:"unless"`
		Via      []string `json:"via"`
		Digest   string   `json:"digest,omitempty"`
		DigestBy string   `json:"digestBy,omitempty"`
	}{strconv.FormatFloat(f.After.Seconds(), 'f', -1, 64) + "s", f.Unless, f.Via, digest, f.DigestBy}
}

// fieldIndex returns the position of a name in fields, or -1.
func fieldIndex(name string) int {
	for i := range fields {
		if fields[i].name == name {
			return i
		}
	}
	return -1
}

// requestFields returns the names that publishers may send. Callers must not change them.
var requestFields = sync.OnceValue(func() (names []string) {
	for _, f := range fields {
		if f.parse != nil {
			names = append(names, f.name)
		}
	}
	return names
})
