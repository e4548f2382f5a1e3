package email

import (
	"cmp"
	"net/mail"
	"regexp"
	"strings"
	"unicode"

	"herald/internal/delivery/display"
	"herald/internal/notify"
)

// senders returns the From and Reply-To addresses for an email. Both arguments may be zero.
func (c *Channel) senders(w Workspace, app notify.EmailFields) (from *mail.Address, replyTo []*mail.Address) {
	name := senderName(w.DisplayName())

	if author := senderName(app.FromName); author != "" && !c.o.NoAuthorNames {
		_, domain := splitAddress(c.o.From.Address)
		if !strings.ContainsFunc(name, unicode.IsLetter) {
			name = cmp.Or(c.o.From.Name, domain)
		}

		name = display.OneLine(author, maxName) + " (" + display.OneLine(name, maxName) + ")"
	}

	from = c.o.From
	if own, err := ParseReplyTo(w.From); err == nil {
		from = &mail.Address{Name: from.Name, Address: own.Address}
	}
	if name != "" {
		from = namedAddress(name, from.Address)
	}

	app.ReplyTo = cmp.Or(app.ReplyTo, w.ReplyTo)
	for _, text := range app.ReplyAddresses() {
		if own, err := ParseReplyTo(text); err == nil {
			replyTo = append(replyTo, namedAddress(own.Name, own.Address))
		}
	}
	if len(replyTo) == 0 && c.o.ReplyTo != nil {
		replyTo = append(replyTo, c.o.ReplyTo)
	}

	return from, replyTo
}

// Gmail's sender guidelines forbid names that imitate its own interface: emoji, a thread's message count, and "Re:".
var (
	pictographs = regexp.MustCompile(`(?:[\x{2190}-\x{2BFF}\x{1F000}-\x{1FAFF}\x{E0020}-\x{E007F}\x{FE0F}\x{20E3}‼⁉ℹ]\x{200D}?)+`)
	threadMarks = regexp.MustCompile(`(?i)[(（\[]\s*\p{Nd}{1,3}\s*[)）\]]|^\s*((re|fwd?):\s*)+`)
)

// senderName returns the part of a user-chosen name that may appear in From, or "" if nothing is left.
func senderName(name string) string {
	name = pictographs.ReplaceAllString(display.OneLine(name, maxWorkspaceName), " ")
	for threadMarks.MatchString(name) {
		name = threadMarks.ReplaceAllString(name, " ")
	}

	if !strings.ContainsFunc(name, isAlphanumeric) {
		return ""
	}

	return display.OneLine(name, maxWorkspaceName)
}

func isAlphanumeric(r rune) bool { return unicode.IsLetter(r) || unicode.IsNumber(r) }
