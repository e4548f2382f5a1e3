package notify

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// ErrUserID reports that a text is not a user id.
var ErrUserID = errors.New("must be 1 to 128 bytes of UTF-8 text without control characters")

// ValidUserID reports whether s is a user id: 1 to MaxUserIDBytes bytes of UTF-8 without
// control characters (Unicode's Cc: C0, DEL and C1). Ids are compared byte for byte;
// nothing is normalised. In keys and channel names an id is percent-encoded
// (redisx.Escape).
func ValidUserID(s string) bool {
	if len(s) == 0 || len(s) > MaxUserIDBytes {
		return false
	}
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case c >= utf8.RuneSelf:
			return validText(s[i:])
		case c < ' ' || c == 0x7f:
			return false
		}
	}
	return true
}

func validText(s string) bool {
	for i, r := range s {
		if unicode.IsControl(r) || r == utf8.RuneError && !utf8.ValidString(s[i:]) {
			return false
		}
	}
	return true
}

// MaxIntegerUserID is the largest integer that is taken as a user id (2^53). Beyond it
// JSON numbers lose digits in many programs, and two users could become one.
const MaxIntegerUserID = 1 << 53

// ParseUserID reads a user id from a JSON value: a string, or a non-negative integer, which
// becomes its decimal text; 42.0 is 42. It refuses another fraction, an exponent, a sign and an
// integer over MaxIntegerUserID. Its error completes a sentence that begins with the member's name.
func ParseUserID(value []byte) (string, error) {
	if len(value) > 0 && (value[0] == '-' || '0' <= value[0] && value[0] <= '9') {
		return parseIntegerUserID(string(value))
	}
	s, err := decodeString(value)
	switch {
	case errors.Is(err, errString):
		return "", errors.New("must be a string or an integer")
	case err != nil:
		return "", err
	case !ValidUserID(s):
		return "", ErrUserID
	}
	return s, nil
}

func parseIntegerUserID(number string) (string, error) {
	if number[0] == '-' {
		return "", errors.New("must not be negative")
	}
	if whole, fraction, _ := strings.Cut(number, "."); fraction != "" && strings.Trim(fraction, "0") == "" {
		number = strings.Clone(whole)
	}
	for _, c := range []byte(number) {
		if c < '0' || c > '9' {
			return "", errors.New("must be a string or an integer, without fraction and exponent")
		}
	}
	if n, err := strconv.ParseUint(number, 10, 64); err != nil || n > MaxIntegerUserID {
		return "", fmt.Errorf("must be a string if it is over %d: larger JSON numbers lose digits", MaxIntegerUserID)
	}
	if len(number) > 1 && number[0] == '0' {
		return "", errSyntax
	}
	return number, nil
}

// userList reads arrays of user ids. It uses its memory again, so that a batch of many rejected items
// costs no more than one.
type userList struct {
	ids   []string
	index map[string]int // of ids
}

var errUserCount = fmt.Errorf("must be an array of 1 to %d user ids", MaxRecipients)

// adviseSplit adds advice to the error of a list that is longer than most.
func adviseSplit(err error, most int) error {
	return fmt.Errorf("%w: split it into requests of at most %d", err, most)
}

// parse reads the value of userIds. The result is valid until the next call.
func (l *userList) parse(value []byte) ([]string, error) {
	if l.index == nil {
		l.index = make(map[string]int)
	}
	clear(l.index)
	l.ids = l.ids[:0]
	name := func(i int) string { return fieldUserIDs + "[" + strconv.Itoa(i) + "]" }
	err := elements(value, func(i int, v []byte) error {
		if i >= MaxRecipients {
			return adviseSplit(errUserCount, MaxRecipients)
		}
		id, err := ParseUserID(v)
		if err != nil {
			return asFieldError(name(i), err)
		}
		if first, twice := l.index[id]; twice {
			return &FieldError{Field: name(i), Problem: "repeats " + name(first)}
		}
		l.index[id] = i
		l.ids = append(l.ids, id)
		return nil
	})
	if err == nil && len(l.ids) == 0 || errors.Is(err, errArray) {
		err = errUserCount
	}
	return l.ids, err
}
