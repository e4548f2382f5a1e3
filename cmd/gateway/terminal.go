package main

import (
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/term"

	"herald/internal/base/plainjson"
)

func onTerminal(f *os.File) bool { return term.IsTerminal(int(f.Fd())) }

// printable returns text as one line that cannot control a terminal: control characters appear as
// escapes such as \n and \x1b.
func printable(text string) string {
	var b strings.Builder
	for _, r := range text {
		if unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp) {
			b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// note tells the user something on standard error.
func note(format string, a ...any) {
	fmt.Fprintln(os.Stderr, printable(fmt.Sprintf(format, a...)))
}

// jsonLine returns v as compact JSON and a line break.
func jsonLine(v any) ([]byte, error) {
	text, err := plainjson.Marshal(v)
	return append(text, '\n'), err
}

// printJSON writes v as one line. It escapes all control characters, because a pipe may end at a terminal.
func printJSON(w io.Writer, v any) error {
	line, err := jsonLine(v)
	if err == nil {
		_, err = controlEscaper{w}.Write(line)
	}
	return err
}

// screen collects lines for a terminal.
type screen struct{ strings.Builder }

// line adds one line, whatever its arguments contain.
func (s *screen) line(format string, a ...any) {
	s.WriteString(printable(fmt.Sprintf(format, a...)) + "\n")
}

// withWarnings returns a line of text, and a line for each warning.
func withWarnings(text string, warnings []string) string {
	var s screen
	s.line("%s", text)
	for _, warning := range warnings {
		s.line("Warning: %s", warning)
	}

	return s.String()
}
