package notify

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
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

	d := newDecoder(data)
	defer d.release()

	err := d.skipValue(depth)
	if errors.Is(err, errDepth) {
		return mistakeAt(data, int(d.InputOffset())-1, errDepth)
	}

	if err != nil {
		return mistakeAt(data, d.mistakeOffset(err), errSyntax)
	}

	if end := d.nextOffset(whitespace); end != len(data) {
		return mistakeAt(data, end, errSyntax)
	}

	return nil
}

// mistakeOffset returns the offset of the character to show for an error of ReadToken.
func (d *decoder) mistakeOffset(err error) int {
	syntactic, ok := errors.AsType[*jsontext.SyntacticError](err)
	if !ok {
		return len(d.data) // the text is empty
	}

	offset := int(syntactic.ByteOffset)
	start := d.nextOffset(separators)
	token := d.data[start:]

	switch {
	case offset > start && bytes.ContainsAny(token[:1], "tfn"):
		return start // a misspelled true, false or null
	case errors.Is(err, io.ErrUnexpectedEOF):
		return len(d.data)
	case offset > start && token[0] == '"' && d.data[offset] == '\\':
		return offset + 1 // an unknown escape
	case offset == d.nextOffset(whitespace) && d.data[offset] == ',' && d.acceptsComma():
		return len(d.data) - len(bytes.TrimLeft(d.data[offset+1:], whitespace)) // the bracket after a trailing comma
	default:
		return offset
	}
}

// acceptsComma reports whether the last token completed an element or a field.
func (d *decoder) acceptsComma() bool {
	kind, length := d.StackIndex(d.StackDepth())

	return length > 0 && (kind == jsontext.KindBeginArray || length%2 == 0)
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
	d := newDecoder(valid)
	defer d.release()

	for {
		if _, err := d.ReadToken(); err != nil {
			break
		}
	}

	if d.StackDepth() < 2 {
		return 0, false
	}

	// length counts the elements that have begun. The mistake is in the last of them, unless a comma follows it.
	kind, length := d.StackIndex(2)
	unread := valid[d.nextOffset(whitespace):]
	if d.StackDepth() == 2 && bytes.HasPrefix(unread, []byte(",")) {
		length++
	}

	return max(int(length)-1, 0), kind == jsontext.KindBeginArray
}
