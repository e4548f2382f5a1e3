package backup

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"herald/internal/notify"
)

// line holds the fields of a line that have not been taken yet, and its first mistake.
type line struct {
	raw    []byte // valid until the next line is read
	fields []field
	err    error
}

type field struct {
	name  string
	value []byte
}

// maxFields is far more than any line has.
const maxFields = 32

// split returns the fields of a JSON object. They are parts of text.
func split(text []byte) *line {
	l := &line{raw: text}
	l.err = notify.Members(text, func(name string, value []byte) error {
		switch {
		case l.has(name):
			return fmt.Errorf("%.64q is given twice", name)
		case len(l.fields) == maxFields:
			return errors.New("has too many fields")
		}
		l.fields = append(l.fields, field{name, value})
		return nil
	})
	if l.err == nil {
		return l
	}

	// CheckJSON says where the mistake is. It cannot come first, because it has no room for the deepest message.
	if err := notify.CheckJSON(text); err != nil {
		l.fields = nil
		l.err = errors.New(strings.Replace(err.Error(), "at line 1, column", "at column", 1)) // read names the line
		if hasDoubledBackslashes(text) {
			l.err = fmt.Errorf("%w; its backslashes are doubled: %s", l.err, undoubleAdvice)
		}
	}
	return l
}

func (l *line) index(name string) int {
	return slices.IndexFunc(l.fields, func(f field) bool { return f.name == name })
}

func (l *line) has(name string) bool { return l.index(name) >= 0 }

// take removes a required field and parses it. After a mistake it returns the zero value.
func take[T any](l *line, name string, parse func([]byte) (T, error)) (value T) {
	i := l.index(name)
	switch {
	case l.err != nil:
		return value
	case i < 0:
		l.err = fmt.Errorf("%s is missing", name)
		return value
	}
	value, err := parse(l.fields[i].value)
	l.fields = slices.Delete(l.fields, i, i+1)
	switch inner, nested := errors.AsType[*notify.FieldError](err); {
	case nested && inner.Field != "":
		l.err = fmt.Errorf("%s.%w", name, inner)
	case nested:
		l.err = fmt.Errorf("%s %s", name, inner.Problem)
	case err != nil:
		l.err = fmt.Errorf("%s %w", name, err)
	}
	return value
}

// id takes a user id or the name of a topic.
func (l *line) id(name string) string { return take(l, name, notify.ParseUserID) }

func (l *line) text(name string) string {
	return take(l, name, func(value []byte) (s string, _ error) {
		if json.Unmarshal(value, &s) != nil {
			return "", errors.New("must be a string")
		}
		return s, nil
	})
}

func (l *line) count(name string) int64 {
	return take(l, name, func(value []byte) (int64, error) {
		n, err := strconv.ParseInt(string(value), 10, 64)
		if err != nil {
			return 0, errors.New("must be an integer")
		}
		return n, nil
	})
}

// finish returns the first mistake. A field that nobody has taken is one, because its data would be lost.
func (l *line) finish() error {
	if l.err == nil && len(l.fields) > 0 {
		return fmt.Errorf("%.64q is not a known field", l.fields[0].name)
	}
	return l.err
}
