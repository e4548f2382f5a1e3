package email

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net/mail"
	"regexp"
	"slices"
	"strings"

	gomail "github.com/wneessen/go-mail"

	"herald/internal/delivery"
	"herald/internal/notify"
)

// Limit: Threading is tested only by checking the headers, and not in real mail programs. Try it in the programs that
// your users have.

// Limits, in bytes, on the email headers that the operator configures.
const (
	maxHeaders    = 3000 // small enough that headers and body stay within Gmail's size limit
	maxHeaderLine = 998  // RFC 5322, 2.1.1
	maxReplyTo    = 500
)

var (
	// nextHeader matches a separator together with the header name that follows it. It also matches quoted strings, so
	// that separators inside them are skipped.
	nextHeader = regexp.MustCompile(`"(?:[^"\\\n]|\\.)*"|[,;] *(?:[Xx]-[\w.-]+ *[:=]|[A-Za-z][\w-]*: )`)
	headerLine = regexp.MustCompile(`^([\w.-]+)\s*[:=]\s*(.*)$`)
)

// ParseHeaders parses "X-Name: value" entries, separated by commas or line breaks, and returns them as header lines. A
// value may contain commas, and a name may be repeated.
func ParseHeaders(text string) (string, error) {
	if len(text) > maxHeaders {
		return "", fmt.Errorf("must have at most %d bytes, not %d", maxHeaders, len(text))
	}

	text = nextHeader.ReplaceAllStringFunc(strings.ReplaceAll(text, "\r", "\n"), func(match string) string {
		if match[0] == '"' {
			return match
		}
		return "\n" + match[1:]
	})

	var lines strings.Builder
	for entry := range strings.Lines(text) {
		entry = strings.Trim(entry, ", \t\n")
		if entry == "" {
			continue
		}

		line, err := parseHeader(entry)
		if err != nil {
			return "", err
		}
		lines.WriteString(line + "\r\n")
	}

	return lines.String(), nil
}

func parseHeader(entry string) (string, error) {
	match := headerLine.FindStringSubmatch(entry)
	if match == nil {
		return "", errors.New("must be headers such as X-PM-Message-Stream: outbound, separated by commas or line breaks")
	}

	name, value := match[1], match[2]
	line := name + ": " + value
	switch {
	case strings.EqualFold(name, "Reply-To"):
		return "", errors.New("cannot set Reply-To: use HERALD_EMAIL_REPLY_TO")
	case !strings.HasPrefix(strings.ToUpper(name), "X-"):
		return "", fmt.Errorf("cannot set %s: a name must begin with X-", name)
	case value == "":
		return "", fmt.Errorf("%s has no value", name)
	case strings.ContainsFunc(value, func(r rune) bool { return r < ' ' || r > '~' }):
		return "", fmt.Errorf("the value of %s must be printable ASCII", name)
	case len(line) > maxHeaderLine:
		return "", fmt.Errorf("%s must have at most %d bytes, not %d", name, maxHeaderLine, len(line))
	}

	return line, nil
}

// ParseReplyTo parses a reply address, which has the same syntax as in ParseSender.
func ParseReplyTo(text string) (*mail.Address, error) {
	address, err := ParseSender(text)
	switch {
	case err != nil || len(text) > maxReplyTo:
		return nil, fmt.Errorf("must be one address of at most %d bytes, such as help@example.com, with or without a name", maxReplyTo)
	case !isASCII(address.Address):
		return nil, errors.New("must have only ASCII before the @, or every recipient's server would need SMTPUTF8")
	}

	return address, nil
}

// listID returns the List-Id header (RFC 2919) for a registered workspace. Each workspace has its own List-Id, because
// Gmail asks for one per subscription, and a one-click unsubscribe applies to one workspace. The identifier is a hash
// of the workspace's ID, so it survives a rename and does not reveal the ID.
//
// Email that users cannot turn off gets no List-Id. A user who has unsubscribed may filter out mail with that header,
// and would then miss such email.
func (c *Channel) listID(id string, w Workspace, b brandingLevel) string {
	sum := sha256.Sum256([]byte(id))
	_, domain := splitAddress(c.o.From.Address)
	identifier := fmt.Sprintf("<%x.workspace.%s>", sum[:16], domain)
	if b >= bodyBranding {
		return identifier
	}

	// The workspace's name becomes the list's description, and is encoded like the name in From. It must have no angle
	// brackets, because mail filters treat the first "<" as the start of the list's identifier.
	name := strings.NewReplacer("<", "", ">", "").Replace(w.DisplayName())
	description, _, _ := strings.Cut(namedAddress(name, c.o.From.Address).String(), "<")

	return description + identifier
}

// aboutOneResource reports whether all of the email's notifications are about the same resource. That includes the
// notifications that a digest counts but does not list.
func (l Letter) aboutOneResource() bool {
	if len(l.Frames) == 0 || (l.Count > len(l.Frames) && !l.OneThing) {
		return false
	}

	resource := notify.LabelsOf(l.Frames[0]).Thing()
	differs := func(frame string) bool { return notify.LabelsOf(frame).Thing() != resource }

	return resource.About != "" && !slices.ContainsFunc(l.Frames[1:], differs)
}

// threadOf returns the key that the emails of a thread share. If all of the letter's notifications are about one
// resource, the key names that resource. Otherwise, for a single notification, it is the collapse key, under which a
// newer notification replaces an older one. It returns "" if the letter belongs to no thread.
func threadOf(l Letter) string {
	if l.aboutOneResource() {
		resource := notify.LabelsOf(l.Frames[0]).Thing()

		// No collapse key can begin with a NUL, so this key never equals a collapse key.
		return "\x00" + resource.Workspace + "\x00" + resource.About
	}
	if len(l.Frames) != 1 || l.Count > 1 {
		return ""
	}

	// Ignore a damaged frame here, because Render reports it.
	content, _ := delivery.Message{Frame: l.Frames[0]}.Content()
	if content.Group != nil { // the groups of all kinds with one key share a thread, as they do with a resource
		key, _, _ := strings.Cut(content.CollapseKey, notify.KindMark)
		return key
	}

	return content.ScopedKey()
}

// setThread makes all emails of a thread refer to the same root Message-ID. No email actually has that ID, so Herald
// need not store the IDs of sent emails, and threading works even if a provider replaces them. Gmail accepts such a
// thread if the subjects are the same:
// https://workspaceupdates.googleblog.com/2019/03/threading-changes-in-gmail-conversation-view.html
func (c *Channel) setThread(msg *gomail.Msg, userID string, l Letter) {
	thread := threadOf(l)
	if thread == "" {
		return
	}

	sum := sha256.Sum256([]byte(thread + "\x00" + userID))
	_, domain := splitAddress(c.o.From.Address)
	root := fmt.Sprintf("<thread.%x@%s>", sum[:16], domain)

	msg.SetGenHeaderPreformatted(gomail.HeaderInReplyTo, root)
	msg.SetGenHeaderPreformatted(gomail.HeaderReferences, root)
}
