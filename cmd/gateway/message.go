package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"unicode/utf8"

	"herald/internal/base/input"
	"herald/internal/notify"
)

// maxInput is the most that `gateway send` reads from standard input, in bytes. A message shrinks when it
// is converted from UTF-16 or loses its indentation, so this is more than the gateway accepts.
const maxInput = 1 << 20

// readInput returns the text in r as UTF-8, with plain line breaks and none at its end.
func readInput(r io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, maxInput+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("read standard input: %w", err)
	case len(data) > maxInput:
		return nil, fmt.Errorf("standard input has more than %d MiB; a message has at most %d KiB", maxInput>>20, notify.MaxMessageBytes>>10)
	}
	return bytes.TrimRight(lineBreak.ReplaceAll(input.Text(data), []byte("\n")), "\n"), nil
}

var (
	lineBreak = regexp.MustCompile(`\r\n?`)
	// meantAsJSON matches the start of an object, or of an array of objects, also as shells and editors
	// spoil it: with other quotes, with none, with comments, or in a Markdown fence. It does not match
	// "{name} has joined".
	meantAsJSON = regexp.MustCompile(`^(\s*(//.*\n|/\*(?s:.*?)\*/|\x60{3}json\n))*['\s\x{a0}]*(\[\s*)?\{[\s\x{a0}]*(["'“”„‘\\#]|/[/*]|[\w$-]+\s*:|$)`)
)

// messageOf returns a JSON object or array as it is, and anything else as {"text":…}. With asText,
// nothing counts as JSON.
func messageOf(data []byte, asText bool) (json.RawMessage, error) {
	data = bytes.TrimPrefix(data, []byte("\ufeff")) // of "$(cat file)"
	start := bytes.TrimSpace(data)
	switch {
	case len(start) == 0:
		return nil, errors.New("the message is empty")
	case !utf8.Valid(data) || bytes.IndexByte(data, 0) >= 0:
		return nil, errors.New("the message is not UTF-8 text: convert it, for example with iconv")
	}
	if !asText {
		err := notify.CheckJSON(data)
		if err == nil && (start[0] == '{' || start[0] == '[') {
			return start, nil
		}
		if err != nil && meantAsJSON.Match(data) {
			return nil, fmt.Errorf("the message %w; if it is meant as text, add --text", err)
		}
	}
	line, err := jsonLine(map[string]string{"text": string(data)})
	return bytes.TrimSpace(line), err
}

// checkName fails unless name follows the rules of a user id, as a topic's must too.
func checkName(what, name string) error {
	if !notify.ValidUserID(name) {
		return fmt.Errorf("%s %w", what, notify.ErrUserID)
	}
	return nil
}
