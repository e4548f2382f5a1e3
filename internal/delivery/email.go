package delivery

import (
	"hash/maphash"
	"net/url"

	"herald/internal/notify"
)

// EmailContent is the "email" field of a publish request, with the values that apply to one recipient. The values have
// not been sanitized.
type EmailContent struct {
	HTML, Text string
	notify.EmailFields
	Attachments []notify.Attachment

	Gone  bool // the stored content has expired, or was lost
	Stale bool // the notification was edited without a new email body, so the outdated body is left out

	BeingEdited bool // with Stale: an edit has just replaced the body, and is likely to reach the notification soon
}

// HasBody reports whether there is a body, which then replaces the message's text in the email.
func (c EmailContent) HasBody() bool { return c.HTML != "" || c.Text != "" }

// EmailPreview is an email as a mail program would show it, built without being sent.
type EmailPreview struct {
	From, Subject, Text, HTML string
	AppURL                    *url.URL // the base of its relative links; nil if they are left out
}

// Fingerprint returns a hash of the body, for recognizing identical bodies within this process.
func (c EmailContent) Fingerprint() [2]uint64 {
	return [2]uint64{maphash.String(fingerprintSeed, c.HTML), maphash.String(fingerprintSeed, c.Text)}
}

var fingerprintSeed = maphash.MakeSeed()
