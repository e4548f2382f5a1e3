package notify

import (
	"bytes"
	"errors"
	"fmt"
	"unicode/utf8"
)

// syntaxError is a mistake in a JSON text, with its place.
type syntaxError struct {
	kind   error // errSyntax, errUTF8 or errDepth
	offset int   // bytes before the mistake
	place  string
}

func (e *syntaxError) Error() string { return e.kind.Error() + ": " + e.place }
func (e *syntaxError) Unwrap() error { return e.kind }

// document is members for a whole body or frame: it checks the encoding, and says where the text is not
// JSON.
func document(data []byte, f func(name string, value []byte) error) error {
	if !utf8.Valid(data) {
		return check(data, envelopeDepth)
	}
	err := members(data, f)
	if errors.Is(err, errSyntax) || errors.Is(err, errDepth) {
		if located := check(data, envelopeDepth); located != nil {
			return located
		}
	}
	return err
}

// check returns the first mistake in a JSON text as a *syntaxError, or nil.
func check(data []byte, depth int) error {
	if !utf8.Valid(data) {
		return mistakeAt(data, validPrefix(data), errUTF8)
	}
	end, err := scanValue(data, skipSpace(data, 0), depth)
	if err != nil {
		return mistakeAt(data, end, err)
	}
	if end = skipSpace(data, end); end != len(data) {
		return mistakeAt(data, end, errSyntax)
	}
	return nil
}

// validPrefix returns how many bytes at the start of data are UTF-8.
func validPrefix(data []byte) (n int) {
	for n < len(data) {
		r, size := utf8.DecodeRune(data[n:])
		if r == utf8.RuneError && size == 1 {
			break
		}
		n += size
	}
	return n
}

func mistakeAt(data []byte, offset int, kind error) error {
	before := data[:offset]
	line := 1 + bytes.Count(before, []byte("\n"))
	column := 1 + utf8.RuneCount(before[bytes.LastIndexByte(before, '\n')+1:])
	what, advice := found(before, data[offset:])
	if advice != "" {
		advice = "; " + advice
	}
	return &syntaxError{kind, offset, fmt.Sprintf("found %s at line %d, column %d (byte offset %d)%s", what, line, column, offset, advice)}
}

// foreignWords are values of Python and JavaScript that JSON does not have.
var foreignWords = []string{"None", "True", "False", "NaN", "Infinity", "undefined"}

// found describes the start of rest, and the usual reason for it. It repeats one character at most, or
// one of foreignWords, because a body may hold secrets.
func found(before, rest []byte) (what, advice string) {
	if len(rest) == 0 {
		return "the end of the text", ""
	}
	for _, word := range foreignWords {
		if bytes.HasPrefix(rest, []byte(word)) {
			return word, "JSON has only true, false and null"
		}
	}
	r, size := utf8.DecodeRune(rest)
	switch {
	case r == utf8.RuneError && size == 1:
		return fmt.Sprintf("the byte 0x%02X", rest[0]), "send UTF-8"
	case r == 0:
		advice = "send UTF-8, not UTF-16"
	case r < ' ':
		advice = "control characters in a string must be escaped"
	case r == '\'' || r == '“' || r == '”' || r == '„':
		advice = "strings need straight double quotes"
	case r == '/' || r == '#':
		advice = "JSON has no comments"
	case (r == '}' || r == ']') && bytes.HasSuffix(bytes.TrimSpace(before), []byte(",")):
		advice = "remove the comma before it"
	}
	return fmt.Sprintf("%q", r), advice
}

// itemAt returns the index of the element that a mistake is in, if that is an element of an array in
// the outermost object. valid is the text before the mistake.
func itemAt(valid []byte) (index int, ok bool) {
	depth := 0
	for i := 0; i < len(valid); i++ {
		switch c := valid[i]; c {
		case '"':
			end, _ := scanString(valid, i)
			i = end - 1
		case '{', '[':
			if depth++; depth == 2 {
				index, ok = 0, c == '['
			}
		case '}', ']':
			depth--
		case ',':
			if depth == 2 {
				index++
			}
		}
	}
	return index, ok && depth >= 2
}
