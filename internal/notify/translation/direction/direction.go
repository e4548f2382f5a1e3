// Package direction decides whether a text is drawn left to right or right to left. A direction is "ltr", "rtl", or
// "" if it is unknown.
package direction

import (
	"slices"
	"strings"

	"golang.org/x/text/language"
	"golang.org/x/text/unicode/bidi"
)

// Isolates (Unicode's UAX #9) keep a name from affecting the text around it.
const (
	firstIsolate = '\u2066'
	anyIsolate   = '\u2068' // takes the direction of its content
	endIsolate   = '\u2069'

	isolates = "\u2066\u2067\u2068\u2069"
)

// rightToLeft has the scripts of that direction that are in use (ISO 15924).
var rightToLeft = []string{"Adlm", "Arab", "Aran", "Hebr", "Mand", "Mend", "Nkoo", "Rohg", "Samr", "Syrc", "Thaa", "Yezi"}

var marks = map[string]string{"ltr": "\u200e", "rtl": "\u200f"}

// Of returns the direction of a text in a language, which may be "". The language's script decides, and otherwise
// the first letter outside isolates. Without a language or isolates it is "", because any program finds that letter.
func Of(text, lang string) string {
	switch script, _ := language.Make(lang).Script(); {
	case lang != "" && slices.Contains(rightToLeft, script.String()):
		return "rtl"
	case lang != "":
		return "ltr"
	case strings.ContainsAny(text, isolates):
		return FirstLetter(text)
	}
	return ""
}

// FirstLetter returns the direction of the first letter outside isolates, as rule P2 of UAX #9 does.
func FirstLetter(text string) string {
	depth := 0
	for _, r := range text {
		switch p, _ := bidi.LookupRune(r); {
		case r == endIsolate:
			depth = max(0, depth-1)
		case firstIsolate <= r && r < endIsolate:
			depth++
		case depth > 0:
		case p.Class() == bidi.L:
			return "ltr"
		case p.Class() == bidi.R, p.Class() == bidi.AL:
			return "rtl"
		}
	}
	return ""
}

// misleads reports whether a text's first letter has the other direction.
func misleads(text, dir string) bool {
	first := FirstLetter(text)
	return dir != "" && first != "" && first != dir
}

// Mark gives plain text a direction. It puts an invisible mark before each line whose first letter would mislead.
func Mark(text, dir string) string {
	return eachLine(text, func(line string) string {
		if misleads(line, dir) {
			return marks[dir] + line
		}
		return line
	})
}

// Isolate returns a name for use in a text of a direction.
func Isolate(name, dir string) string {
	if misleads(name, dir) {
		return string(anyIsolate) + name + string(endIsolate)
	}
	return name
}

// Balance makes each line end the isolates that it begins, and no others, so that it cannot affect what surrounds
// it. A text of only isolates and spaces becomes "".
func Balance(text string) string {
	if strings.Trim(text, isolates+" \n") == "" {
		return ""
	}
	return eachLine(text, func(line string) string {
		depth := 0
		line = strings.Map(func(r rune) rune {
			switch {
			case r == endIsolate && depth == 0:
				return -1
			case r == endIsolate:
				depth--
			case firstIsolate <= r && r < endIsolate:
				depth++
			}
			return r
		}, line)
		return line + strings.Repeat(string(endIsolate), depth)
	})
}

func eachLine(text string, change func(string) string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = change(line)
	}
	return strings.Join(lines, "\n")
}
