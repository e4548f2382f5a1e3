package notify

// Ack says that a device has received the notifications with ids above After, up to UpTo.
type Ack struct {
	After, UpTo ID
	Hidden      bool // no page was visible, so it cancels no Web Push
}

const (
	ackUpTo   = "upTo"
	ackAfter  = "after"
	ackHidden = "hidden"
)

// ParseAck parses the body of POST /inbox/ack, {"upTo":…,"after":…,"hidden":…}. A field that is null
// counts as absent. An error is a *FieldError.
func ParseAck(body []byte) (Ack, error) {
	var a ackFields
	err := document(body, a.set)
	if err == nil && !a.hasUpTo {
		err = &FieldError{Field: ackUpTo, Problem: "is required"}
	}
	if err == nil && a.After > a.UpTo {
		err = &FieldError{Field: ackAfter, Problem: "must not be above upTo"}
	}
	if err != nil {
		return Ack{}, asFieldError("", err)
	}
	return a.Ack, nil
}

// ackFields collects an Ack from a request or a frame.
type ackFields struct {
	Ack
	hasUpTo, hasAfter, hasHidden bool
}

func (a *ackFields) set(name string, value []byte) (err error) {
	if isNull(value) {
		return nil
	}
	switch name {
	case ackUpTo:
		a.UpTo, err = parseJSONID(value)
		return once(&a.hasUpTo, name, err)
	case ackAfter:
		a.After, err = parseJSONID(value)
		return once(&a.hasAfter, name, err)
	case ackHidden:
		hidden, err := parseFlag(value)
		a.Hidden = err == nil && *hidden
		return once(&a.hasHidden, name, err)
	}
	return unknownField("", name, ackUpTo, ackAfter, ackHidden)
}
