package notify

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"sync"
	"unicode/utf8"
)

// Errors of the JSON reader. It accepts exactly RFC 8259, and nothing before or after the
// text. It returns parts of its input, unchanged.
var (
	errSyntax = errors.New("is not valid JSON")
	errUTF8   = errors.New("is not valid UTF-8")
	errDepth  = fmt.Errorf("is nested deeper than %d levels", MaxNesting)
	errObject = errors.New("must be a JSON object")
	errArray  = errors.New("must be a JSON array")
	errString = errors.New("must be a string")
	errHalf   = errors.New("contains half of a UTF-16 surrogate pair")
)

// envelopeDepth is how many levels a body, a frame or a line of a file may nest. It leaves room for a
// message of MaxNesting levels, which is checked again by itself. No field has a lower limit, because
// errDepth would then hide that the value has the wrong type.
const envelopeDepth = MaxNesting + 4

// FieldError names the field of a request or frame that was wrong, as a path
// such as notifications[3].userId, and says what it must be. An empty Field
// means the whole text.
type FieldError struct {
	Field   string
	Problem string
	Size    bool // too large rather than wrong: HTTP 413 instead of 400
}

func (e *FieldError) Error() string {
	if e.Field == "" {
		return "the body " + e.Problem
	}
	return e.Field + " " + e.Problem
}

// CheckJSON reports why data is not one JSON text (RFC 8259) in valid UTF-8,
// nested at most MaxNesting levels, and where; nil if it is. It allocates nothing for a valid text.
func CheckJSON(data []byte) error { return check(data, MaxNesting) }

// Members calls f for each member of the JSON object that data holds, in order, with the
// member's decoded name and the bytes of its value, which are part of data. It returns f's
// error unchanged, and another one if data is not one JSON object (RFC 8259) in valid UTF-8.
// The object may be nested a few levels deeper than MaxNesting, so that it can hold any message.
// f may be called before a later mistake is found.
func Members(data []byte, f func(name string, value []byte) error) error {
	if !utf8.Valid(data) {
		return errUTF8
	}
	return members(data, f)
}

// members is Members for data that is valid UTF-8. Values are only scanned: f must validate
// those that it uses.
func members(data []byte, f func(name string, value []byte) error) error {
	d := newDecoder(data)
	defer d.release()

	if d.PeekKind() != jsontext.KindBeginObject {
		if _, err := d.readValue(envelopeDepth); err != nil {
			return err
		}

		return errObject
	}

	return d.readItems(jsontext.KindEndObject, func() error {
		token, err := d.ReadValue()
		if err != nil {
			return errSyntax
		}

		name, err := decodeString(token)
		if err != nil {
			return err
		}

		value, err := d.readValue(envelopeDepth)
		if err != nil {
			return err
		}

		return f(name, value)
	})
}

// elements calls f for each element of the JSON array that data holds, in order. data must be a value from members,
// which has checked its nesting.
func elements(data []byte, f func(index int, value []byte) error) error {
	d := newDecoder(data)
	defer d.release()

	if d.PeekKind() != jsontext.KindBeginArray {
		return errArray
	}

	index := -1

	return d.readItems(jsontext.KindEndArray, func() error {
		value, err := d.ReadValue()
		if err != nil {
			return errSyntax
		}

		index++

		return f(index, value)
	})
}

// checkNesting returns errDepth if a valid JSON value is nested deeper than MaxNesting.
func checkNesting(value []byte) error {
	if countBrackets(value) <= MaxNesting {
		return nil
	}

	d := newDecoder(value)
	defer d.release()

	return d.skipValue(MaxNesting)
}

// countBrackets returns an upper bound for the nesting of a JSON text. It also counts the brackets in strings.
func countBrackets(data []byte) int {
	return bytes.Count(data, []byte("[")) + bytes.Count(data, []byte("{"))
}

// decoder reads a JSON text in place. Its values are parts of the text, and stay valid after release.
type decoder struct {
	jsontext.Decoder
	input    bytes.Buffer // jsontext copies the bytes of any other reader
	data     []byte
	brackets int
}

var decoders = sync.Pool{New: func() any { return new(decoder) }}

// A message may repeat a name or contain half a surrogate pair, which jsontext counts as invalid UTF-8. The callers
// check the encoding themselves.
var decoderOptions = []jsontext.Options{jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)}

func newDecoder(data []byte) *decoder {
	d := decoders.Get().(*decoder)
	d.input = *bytes.NewBuffer(data)
	d.data = data
	d.brackets = countBrackets(data)
	d.Reset(&d.input, decoderOptions...)

	return d
}

func (d *decoder) release() { decoders.Put(d) }

// readItems reads an object or array that is the whole text, and calls readItem until the closing bracket.
func (d *decoder) readItems(closing jsontext.Kind, readItem func() error) error {
	if _, err := d.ReadToken(); err != nil {
		return errSyntax
	}

	for d.PeekKind() != closing {
		if err := readItem(); err != nil {
			return err
		}
	}

	if _, err := d.ReadToken(); err != nil || d.nextOffset(whitespace) != len(d.data) {
		return errSyntax
	}

	return nil
}

// readValue returns the next value, or errSyntax or errDepth. maxDepth counts from the top of the text.
func (d *decoder) readValue(maxDepth int) ([]byte, error) {
	// ReadValue is faster than reading tokens, but it has no limit below 10,000 levels.
	if d.brackets <= maxDepth {
		value, err := d.ReadValue()
		if err != nil {
			return nil, errSyntax
		}

		return value, nil
	}

	start := d.nextOffset(separators)

	err := d.skipValue(maxDepth)
	if errors.Is(err, errDepth) {
		return nil, err
	}

	if err != nil {
		return nil, errSyntax
	}

	return d.data[start:d.InputOffset()], nil
}

// skipValue reads the tokens of the next value. It returns jsontext's error, or errDepth after the first bracket
// that is too deep.
func (d *decoder) skipValue(maxDepth int) error {
	outer := d.StackDepth()

	for {
		if _, err := d.ReadToken(); err != nil {
			return err
		}

		switch depth := d.StackDepth(); {
		case depth > maxDepth:
			return errDepth
		case depth == outer:
			return nil
		}
	}
}

const (
	whitespace = " \t\r\n"
	separators = whitespace + ",:"
)

// nextOffset returns the offset of the first unread byte that is not in skipped.
func (d *decoder) nextOffset(skipped string) int {
	return len(d.data) - len(bytes.TrimLeft(d.data[d.InputOffset():], skipped))
}

// isNull reports whether a JSON value is null.
func isNull(value []byte) bool { return string(value) == "null" }

// decodeString returns the text of a JSON string token. It rejects half a surrogate pair, because replacing it with
// U+FFFD would make different texts equal.
func decodeString(token []byte) (string, error) {
	if len(token) < 2 || token[0] != '"' {
		return "", errString
	}

	if bytes.IndexByte(token, '\\') < 0 {
		return string(token[1 : len(token)-1]), nil
	}

	text, err := jsontext.AppendUnquote(nil, token)

	switch {
	case err == nil:
		return string(text), nil
	case !utf8.Valid(token):
		return "", errUTF8
	case jsontext.Value(token).IsValid(decoderOptions...):
		return "", errHalf
	default:
		return "", errString
	}
}
