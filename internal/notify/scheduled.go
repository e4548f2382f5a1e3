package notify

import (
	"bytes"
	"encoding/json"
	"errors"
	"reflect"
	"strconv"
	"time"
)

// AppendPacked appends a draft as the schedule stores it: a line with a JSON object, then the message
// byte for byte. The user is not part of it. Fields may be added: the schedule keeps entries that
// have them from the workers of release 0.2.0.
func AppendPacked(dst []byte, d *Draft) []byte {
	dst = append(dst, '{')
	for i := range fields {
		if f := &fields[i]; f.stored != nil {
			dst = appendField(dst, f.name, f.stored(d))
		}
	}
	dst = append(bytes.TrimSuffix(dst, []byte(",")), "}\n"...)
	return append(dst, d.Message...)
}

// Unpack parses what AppendPacked has written, and ignores unknown fields. The draft's Message is part
// of packed.
func Unpack(packed []byte) (Draft, error) {
	line, message, ok := bytes.Cut(packed, []byte("\n"))
	if !ok {
		return Draft{}, errors.New("has no message")
	}
	d := Draft{Message: message}
	err := Members(line, func(name string, value []byte) error {
		if i := fieldIndex(name); i >= 0 && fields[i].stored != nil {
			return json.Unmarshal(value, fields[i].stored(&d))
		}
		return nil
	})
	return d, err
}

// AppendListed completes a JSON object, after its '{' or a ',', with a draft as the list of scheduled
// notifications shows it. Defaults are left out, and the message is last, byte for byte.
func AppendListed(dst []byte, d *Draft) []byte {
	for i := range fields {
		switch f := &fields[i]; {
		case f.listed != nil:
			dst = appendField(dst, f.name, f.listed(d))
		case f.stored != nil:
			dst = appendField(dst, f.name, f.stored(d))
		}
	}
	return appendMessage(dst, d)
}

// appendField appends "name":value and a comma, unless the value is zero or points to zero.
func appendField(dst []byte, name string, value any) []byte {
	if v := reflect.Indirect(reflect.ValueOf(value)); !v.IsValid() || v.IsZero() {
		return dst
	}
	text, _ := json.Marshal(value) // strings, numbers and structs of them cannot fail
	return append(append(appendName(dst, name), text...), ',')
}

// milliseconds is a duration that JSON holds as a number of milliseconds.
type milliseconds time.Duration

func (m milliseconds) MarshalJSON() ([]byte, error) {
	return strconv.AppendInt(nil, time.Duration(m).Milliseconds(), 10), nil
}

func (m *milliseconds) UnmarshalJSON(text []byte) error {
	var n int64
	err := json.Unmarshal(text, &n)
	*m = milliseconds(time.Duration(n) * time.Millisecond)
	return err
}
