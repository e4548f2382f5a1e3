package notify

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"

	"herald/internal/base/dataurl"
)

// The limits of the field "email".
const (
	MaxEmailTextBytes = 64 << 10
	MaxEmailHeaders   = 24 // for one recipient's email
	MaxReplyAddresses = 10

	maxEmailValue = 1000 // how many bytes are kept of a name, a subject or a header's value
)

const fieldEmail = "email"

// Email is the content that a publisher gives to a notification's email, in addition to its message. All fields are
// optional.
type Email struct {
	HTML, Text string
	EmailFields

	// Readers holds values for individual recipients, by user ID. They override the embedded EmailFields.
	Readers map[string]EmailFields

	Attachments []Attachment
}

// EmailFields are the values of an Email that may differ for each recipient. They are stored as JSON, so the tags must
// not change.
type EmailFields struct {
	Subject  string            `json:"s,omitempty"`
	FromName string            `json:"f,omitempty"`
	ReplyTo  string            `json:"r,omitempty"` // see ReplyAddresses
	Headers  map[string]string `json:"h,omitempty"`
}

// ReplyAddresses returns the addresses in ReplyTo. That field holds one address as it is, or several that each end
// with a line break.
func (f EmailFields) ReplyAddresses() []string {
	if list, ok := strings.CutSuffix(f.ReplyTo, "\n"); ok {
		return strings.Split(list, "\n")
	}
	if f.ReplyTo == "" {
		return nil
	}

	return []string{f.ReplyTo}
}

// HeadersWith returns the common headers merged with one recipient's headers, which replace any with the same name.
func (f EmailFields) HeadersWith(reader EmailFields) map[string]string {
	headers := map[string]string{}
	maps.Copy(headers, f.Headers)

	for name, value := range reader.Headers {
		maps.DeleteFunc(headers, func(other, _ string) bool { return strings.EqualFold(name, other) })
		headers[name] = value
	}

	return headers
}

func parseEmail(value []byte) (*Email, error) {
	e := &Email{}

	err := eachField(value, func(name string, v []byte) (err error) {
		switch name {
		case "html":
			e.HTML, err = parseBody(v, math.MaxInt)
			e.HTML = dataurl.Empty(e.HTML)
		case "text":
			e.Text, err = parseBody(v, MaxEmailTextBytes)
		case "readers":
			e.Readers, err = parseReaders(v)
		case "attachments":
			e.Attachments, err = parseAttachments(v)
		default:
			err = e.parseField(name, v, "html", "text", "readers", "attachments")
		}

		return err
	})
	if err != nil {
		return nil, inside(fieldEmail, err)
	}

	return e, nil
}

// eachField calls parse for each of an object's fields, skipping those whose value is null. It adds the field's name to
// any error.
func eachField(object []byte, parse func(name string, value []byte) error) error {
	seen := map[string]bool{}

	return members(object, func(name string, value []byte) error {
		if seen[name] {
			return repeatedField("", quoteName(name))
		}

		seen[name] = true
		if isNull(value) {
			return nil
		}

		if err := parse(name, value); err != nil {
			return inside(quoteName(name), err)
		}

		return nil
	})
}

// parseField parses one field into f. The argument others lists the fields that the caller parses itself, so that the
// error for an unknown field can name all valid fields.
func (f *EmailFields) parseField(name string, value []byte, others ...string) (err error) {
	switch name {
	case "subject":
		f.Subject, err = parseEmailValue(value)
	case "fromName":
		f.FromName, err = parseEmailValue(value)
	case "replyTo":
		f.ReplyTo, err = parseReplyTo(value)
	case "headers":
		f.Headers, err = parseEmailHeaders(value)
	default:
		err = unknownInside(name, append(others, "subject", "fromName", "replyTo", "headers")...)
	}

	return err
}

// unknownInside is unknownField for a callback of eachField, which adds the field's name itself.
func unknownInside(name string, known ...string) error {
	unknown, _ := errors.AsType[*FieldError](unknownField("", name, known...))

	return errors.New(unknown.Problem)
}

var errReplyTo = fmt.Errorf("must be an address, or a list of up to %d addresses", MaxReplyAddresses)

// parseReplyTo returns the value of EmailFields.ReplyTo. The email channel checks the syntax of each address.
func parseReplyTo(value []byte) (string, error) {
	if value[0] != '[' {
		address, err := decodeString(value)
		if err == nil && strings.HasSuffix(address, "\n") {
			err = errReplyTo
		}

		return address, err
	}

	var list []string
	isMalformed := func(address string) bool { return address == "" || strings.Contains(address, "\n") }
	if json.Unmarshal(value, &list) != nil || len(list) > MaxReplyAddresses || slices.ContainsFunc(list, isMalformed) {
		return "", errReplyTo
	}

	if len(list) > 1 {
		list = append(list, "")
	}

	return strings.Join(list, "\n"), nil
}

func parseReaders(value []byte) (map[string]EmailFields, error) {
	readers := map[string]EmailFields{}

	err := eachField(value, func(userID string, object []byte) error {
		if len(readers) == MaxRecipients {
			return fmt.Errorf("is beyond the limit of %d recipients", MaxRecipients)
		}

		var f EmailFields
		err := eachField(object, func(name string, v []byte) error { return f.parseField(name, v) })
		readers[userID] = f

		return err
	})

	return readers, err
}

var headerName = regexp.MustCompile(`^[A-Za-z][\w.-]{0,63}$`)

var errTooManyHeaders = fmt.Errorf("is beyond the limit of %d headers in one email", MaxEmailHeaders)

func parseEmailHeaders(value []byte) (map[string]string, error) {
	headers := map[string]string{}
	seen := map[string]bool{}

	err := eachField(value, func(name string, v []byte) (err error) {
		switch {
		case !headerName.MatchString(name):
			return errors.New("is not a header's name: use up to 64 letters, digits and hyphens, after one of HERALD_EMAIL_HEADER_PREFIXES")
		case seen[strings.ToLower(name)]:
			return errors.New("appears twice")
		case len(headers) == MaxEmailHeaders:
			return errTooManyHeaders
		}

		seen[strings.ToLower(name)] = true
		headers[name], err = parseEmailValue(v)

		return err
	})

	return headers, err
}

// parseBody parses an HTML or text body. It accepts an unpaired UTF-16 surrogate, which JavaScript leaves behind when
// it cuts a user's text in the middle of a character such as an emoji.
func parseBody(value []byte, limit int) (string, error) {
	var text string
	if json.Unmarshal(value, &text) != nil {
		return "", errString
	}

	if len(text) > limit {
		return "", &FieldError{Problem: fmt.Sprintf("is %d bytes long; the limit is %d", len(text), limit), Size: true}
	}

	return text, nil
}

// parseEmailValue parses a string or number that may come from an end user, and cuts it to maxEmailValue bytes.
func parseEmailValue(value []byte) (string, error) {
	text := string(value)

	isNumber := strings.ContainsRune("-0123456789", rune(value[0]))
	if !isNumber && json.Unmarshal(value, &text) != nil {
		return "", errString
	}

	text = strings.TrimSpace(text)

	return strings.ToValidUTF8(text[:min(len(text), maxEmailValue)], ""), nil
}

// completeEmail checks that the field "email" is compatible with the request's other fields.
func (r *Request) completeEmail() error {
	switch {
	case r.Email == nil:
		return nil
	case r.Ephemeral:
		return &FieldError{Field: fieldEmail, Problem: "cannot be combined with ephemeral, which is never emailed"}
	case r.Audience != nil && r.Audience.Everyone:
		return &FieldError{Field: fieldEmail, Problem: "cannot be combined with everyone, which is never emailed"}
	case r.Group != nil && len(r.Email.Attachments) > 0:
		return &FieldError{Field: fieldAttachments, Problem: "cannot be combined with group, whose events share one email"}
	case r.Audience != nil && len(r.Email.Readers) > 0:
		return &FieldError{Field: "email.readers", Problem: "cannot be combined with topics: name the recipients in userIds"}
	}

	for _, userID := range slices.Sorted(maps.Keys(r.Email.Readers)) {
		field := "email.readers." + quoteName(userID)

		if !slices.Contains(r.Users, userID) {
			return &FieldError{Field: field, Problem: "is not a recipient of this notification"}
		}
		if len(r.Email.HeadersWith(r.Email.Readers[userID])) > MaxEmailHeaders {
			return asFieldError(field+".headers", errTooManyHeaders)
		}
	}

	return nil
}

// EmailOf extracts two values from the JSON of a stored notification: the ID of its email content (Draft.EmailID), and
// its message. If the notification has no such ID, both results are "".
func EmailOf(frame string) (id, message string) {
	head, message, _ := strings.Cut(frame, `,"message":`)

	_, rest, ok := strings.Cut(head, `"emailId":"`)
	if !ok {
		return "", ""
	}

	id, _, _ = strings.Cut(rest, `"`)

	return id, strings.TrimSuffix(message, "}")
}
