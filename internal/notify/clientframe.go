package notify

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"herald/internal/base/input"
)

// ClientKind is the type of a frame that a client has sent.
type ClientKind uint8

// The frames that clients may send.
const (
	ClientRead ClientKind = iota + 1
	ClientPing
	ClientToken
	ClientSeen
	ClientState
	ClientAck
	ClientWatch
	ClientUnwatch
)

// ClientFrame is a validated frame from a client.
type ClientFrame struct {
	Kind  ClientKind
	UpTo  ID     // for ClientRead, ClientSeen and ClientAck: everything up to this ID has been read, seen or received
	Token string // for ClientToken: a fresh JWT for the same user

	Marks MarkRequest // for ClientState: which notifications to mark, and how

	After  ID   // for ClientAck: the ack covers only the IDs above this one
	Hidden bool // for ClientAck: no page was visible, so the ack cancels no Web Push

	Watch Watch // for ClientWatch and ClientUnwatch
}

// MaxClientFrame is the largest frame that a client may send, in bytes.
const MaxClientFrame = 4096

// ParseClientFrame parses and validates a client's frame. Its error text may be sent to the client in an error frame.
// Unknown fields are ignored. The exception is a filter, such as workspace, in a read, seen or ack frame: those frames
// cannot be filtered, so it is an error.
func ParseClientFrame(data []byte) (ClientFrame, error) {
	var f clientFields

	err := document(data, f.set)
	if err == nil {
		err = f.finish()
	}
	if err == nil && (f.Kind == ClientWatch || f.Kind == ClientUnwatch) {
		f.Watch, err = parseWatch(data)
	}
	if err == nil {
		return f.ClientFrame, nil
	}

	if _, ok := errors.AsType[*FieldError](err); !ok {
		err = errors.New("the frame " + err.Error())
	}

	return ClientFrame{}, err
}

// clientFields collects the fields of a frame before its type is known, because the type may come last.
type clientFields struct {
	ClientFrame
	typeName string
	id       ID
	filter   string // the name of a field, such as workspace, that tries to select only some inbox items
	ack      ackFields
	ackErr   error // reported only if the frame is an ack

	hasType, hasToken, hasUpTo, hasID, hasRead, hasArchived bool
}

func (f *clientFields) set(name string, value []byte) (err error) {
	if isNull(value) {
		return nil // null counts as absent, because statically typed clients send null for unset fields
	}

	switch name {
	case "type":
		f.typeName, err = decodeString(value)
		return once(&f.hasType, name, err)
	case "token":
		f.Token, err = decodeString(value)
		return once(&f.hasToken, name, err)
	case ackUpTo:
		f.UpTo, err = parseJSONID(value)
		return once(&f.hasUpTo, name, err)
	case "id":
		f.id, err = parseJSONID(value)
		return once(&f.hasID, name, err)
	case fieldRead:
		f.Marks.Read, err = parseFlag(value)
		return once(&f.hasRead, name, err)
	case fieldArchived:
		f.Marks.Archived, err = parseFlag(value)
		return once(&f.hasArchived, name, err)
	case ackAfter, ackHidden:
		f.ackErr = cmp.Or(f.ackErr, f.ack.set(name, value))
	default:
		if slices.Contains(input.ItemFilters, name) && !isBlank(value) {
			f.filter = name
		}
	}

	return nil
}

// finish sets Kind, and checks the fields that this kind requires.
func (f *clientFields) finish() error {
	if f.typeName != "ack" && f.ack.After > 0 {
		f.filter = ackAfter
	}

	switch f.typeName {
	case "ping":
		f.Kind = ClientPing
		return nil
	case "watch":
		f.Kind = ClientWatch
		return nil
	case "unwatch":
		f.Kind = ClientUnwatch
		return nil
	case "read":
		f.Kind = ClientRead
		return f.checkPosition("POST /inbox/read takes workspace, kinds and about, and a state frame marks one id")
	case "seen":
		f.Kind = ClientSeen
		return f.checkPosition("it covers the whole inbox")
	case "ack":
		f.Kind = ClientAck
		f.After, f.Hidden = f.ack.After, f.ack.Hidden
		return cmp.Or(f.ackErr, f.checkPosition("only after and upTo narrow an ack"))
	case "token":
		f.Kind = ClientToken
		return requireField("token", f.Token != "")
	case "state":
		f.Kind = ClientState
		f.Marks.IDs = []ID{f.id}
		return cmp.Or(requireField("id", f.hasID), f.Marks.check())
	}

	return &FieldError{Field: "type", Problem: "must be ack, ping, read, seen, state, token, unwatch or watch"}
}

// checkPosition checks a frame that covers every inbox item up to an ID. It rejects a frame with a filter, because
// ignoring the filter would change more items than the client meant.
func (f *clientFields) checkPosition(advice string) error {
	if f.filter != "" {
		return &FieldError{Field: f.filter, Problem: "is not supported in this frame, and nothing was changed: " + advice}
	}

	return requireField(ackUpTo, f.hasUpTo)
}

func requireField(name string, given bool) error {
	if !given {
		return &FieldError{Field: name, Problem: "is required"}
	}

	return nil
}

// isBlank reports whether a JSON value is an empty string, array or object. Clients in statically typed languages send
// such values for unset fields.
func isBlank(value []byte) bool {
	return string(value) == `""` || len(bytes.Trim(value, "[]{} \t\r\n")) == 0
}
