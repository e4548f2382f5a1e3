package email

import (
	"fmt"
	"maps"
	"mime"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"herald/internal/delivery/display"
	"herald/internal/notify"
)

var headerPrefix = regexp.MustCompile(`^[Xx]-\w[\w.-]{0,60}$`)

// ParseHeaderPrefixes parses a list such as "X-App-, X-Shop-".
func ParseHeaderPrefixes(text string) ([]string, error) {
	prefixes := strings.Fields(strings.NewReplacer(",", " ", ";", " ").Replace(text))

	for _, prefix := range prefixes {
		if !headerPrefix.MatchString(prefix) {
			return nil, fmt.Errorf("%.70q must be X- and your app's name, such as X-App-: other headers can add recipients or steer your provider", prefix)
		}
	}

	return prefixes, nil
}

// Validate checks the reply addresses and the names of the headers in a publish. Its error is a *notify.FieldError.
func Validate(e *notify.Email, prefixes []string) error {
	if err := validateFields("email", e.EmailFields, prefixes); err != nil {
		return err
	}

	for _, userID := range slices.Sorted(maps.Keys(e.Readers)) {
		if err := validateFields(fmt.Sprintf("email.readers.%.128s", userID), e.Readers[userID], prefixes); err != nil {
			return err
		}
	}

	return nil
}

func validateFields(path string, f notify.EmailFields, prefixes []string) error {
	addresses := f.ReplyAddresses()
	for i, address := range addresses {
		field := path + ".replyTo"
		if len(addresses) > 1 {
			field += fmt.Sprintf("[%d]", i)
		}

		_, err := ParseReplyTo(address)
		if err != nil && strings.Count(address, "@") > 1 {
			err = fmt.Errorf("%w; for several, send a JSON list", err)
		}
		if err != nil {
			return &notify.FieldError{Field: field, Problem: err.Error()}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(f.Headers)) {
		if !allowsHeader(name, prefixes) {
			return &notify.FieldError{
				Field:   path + ".headers." + name,
				Problem: "must be List-Id, List-Archive or List-Post, or begin with one of HERALD_EMAIL_HEADER_PREFIXES, such as X-App-",
			}
		}
	}

	return nil
}

// allowsHeader reports whether a publisher may set a header.
func allowsHeader(name string, prefixes []string) bool {
	name = strings.ToLower(name)
	begins := func(prefix string) bool { return strings.HasPrefix(name, strings.ToLower(prefix)) }

	return name == "list-id" || name == "list-archive" || name == "list-post" || slices.ContainsFunc(prefixes, begins)
}

// headerLines holds encoded header lines. If a name is added twice, the first value wins.
type headerLines string

func (h *headerLines) add(name, value string) {
	if value != "" && !strings.Contains("\n"+strings.ToLower(string(*h)), "\n"+strings.ToLower(name)+":") {
		*h += headerLines(name + ": " + value + "\r\n")
	}
}

// extraHeaders returns the header lines that Herald writes without the gomail library, which would join the values of a
// repeated header name. The argument app holds the headers that the publisher has set, and listID is the workspace's
// List-Id, or "". If locked is true, the user cannot turn this email off, so the email gets no List-Id.
func (c *Channel) extraHeaders(app map[string]string, listID string, locked bool) string {
	lines := headerLines(c.o.Headers)
	lines.add("X-Auto-Response-Suppress", "OOF, AutoReply") // for Exchange; the value All would suppress bounces too

	for _, name := range slices.Sorted(maps.Keys(app)) {
		if !locked || !strings.EqualFold(name, "List-Id") {
			lines.add(name, encodeHeader(name, app[name]))
		}
	}

	if !locked {
		lines.add("List-Id", listID)
	}

	return string(lines)
}

// maxHeaderValue limits an encoded value, in bytes. With any header name, the line then fits into maxHeaderLine.
const maxHeaderValue = 900

var (
	outsideASCII   = regexp.MustCompile(`[^ -~]+`)
	unbracketed    = regexp.MustCompile(`^[^<> ]+[.:][^<> ]+$`)
	listIdentifier = regexp.MustCompile(`<[^<>]{1,255}>$`)

	// phrase matches the description that may precede the <identifier> in a List-Id header: either words without
	// special characters, or a quoted string (RFC 2919 and RFC 5322). Text in RFC 2047 encoding matches too, because it
	// has no special characters.
	phrase      = regexp.MustCompile(`^([^()<>\[\]:;@\\,."]*|"([^"\\]|\\.)*")$`)
	quotedPairs = strings.NewReplacer(`\`, `\\`, `"`, `\"`)
)

// encodeHeader encodes user-supplied text as a header's value. Filters and mail programs read the part in the angle
// brackets of a List- header, so that part is neither shortened nor put into an encoded word.
func encodeHeader(name, value string) string {
	value = display.OneLine(value, maxHeaderValue)
	identifier := ""

	if strings.HasPrefix(strings.ToLower(name), "list-") && unbracketed.MatchString(value) {
		value = "<" + value + ">"
	}

	switch strings.ToLower(name) {
	case "list-archive", "list-post":
		urls := outsideASCII.ReplaceAllStringFunc(value, url.PathEscape)
		if len(urls) > maxHeaderValue {
			return ""
		}

		return urls

	case "list-id":
		identifier = listIdentifier.FindString(value)
		value = strings.TrimSuffix(value, identifier)
		identifier = outsideASCII.ReplaceAllStringFunc(identifier, url.PathEscape)
	}

	for length := maxHeaderValue; length > 0; length = length * 3 / 4 {
		words := mime.BEncoding.Encode("utf-8", asText(display.OneLine(value, length)))
		words = strings.ReplaceAll(words, "?= =?", "?=\r\n =?")
		if identifier != "" && !phrase.MatchString(words) {
			words = `"` + quotedPairs.Replace(words) + `"`
		}

		if encoded := strings.TrimSpace(words + " " + identifier); len(encoded) <= maxHeaderValue {
			return encoded
		}
	}

	return ""
}
