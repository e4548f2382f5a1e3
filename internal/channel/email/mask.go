package email

import (
	"fmt"
	"regexp"
	"strings"
)

// mailbox matches a local part with its '@', which links and bounce addresses encode.
var mailbox = regexp.MustCompile(`(?i)("[^"]*"|[^\s<>()\[\],;:"]+)(@|%(?:25)?40|&#64;)`)

// mask hides the local part of every address. It hides that of the recipient wherever it stands, also percent-encoded
// or without its +tag.
func mask(text, recipient string) string {
	text = mailbox.ReplaceAllString(text, "***$2")
	local, _ := splitAddress(recipient)
	untagged, _, _ := strings.Cut(local, "+")
	for _, name := range []string{strings.Trim(local, `"`), untagged} {
		if name == "" {
			continue
		}
		before, after := `(^|[^\pL\pN])`, `($|[^\pL\pN])`
		if len(name) <= 2 { // it may be a word of the sentence
			before, after = `([<"'(]|: )`, `([>"')]|$)`
		}
		if alone, err := regexp.Compile("(?i)" + before + anyEncoding(name) + after); err == nil {
			text = alone.ReplaceAllString(text, "${1}***${2}")
		}
	}
	return text
}

// anyEncoding returns a pattern for a string in which any character may be percent-encoded.
func anyEncoding(s string) string {
	var pattern strings.Builder
	for _, r := range s {
		pattern.WriteString("(?:" + regexp.QuoteMeta(string(r)) + "|")
		for _, b := range []byte(string(r)) {
			fmt.Fprintf(&pattern, "%%(?:25)?%02x", b)
		}
		pattern.WriteString(")")
	}
	return pattern.String()
}

// hint returns enough of an address for its owner to recognize it: a***@example.com.
func hint(address string) string {
	if address == "" {
		return ""
	}

	local, domain := splitAddress(address)
	letters := []rune(local)

	return string(letters[:min(1, len(letters)/2)]) + "***@" + domain
}
