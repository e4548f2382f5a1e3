package delivery

import (
	"hash/maphash"

	"herald/notify"
)

// EmailContent is the field email of a publish, as one reader gets it. None of it is clean.
type EmailContent struct {
	HTML, Text string
	notify.EmailFields

	Gone  bool // it has expired, or was lost
	Stale bool // the message was edited without its body, which is therefore left out
}

// HasBody reports whether it replaces the message's text.
func (c EmailContent) HasBody() bool { return c.HTML != "" || c.Text != "" }

// EmailPreview is an e-mail that is not sent, as a mail program would show it.
type EmailPreview struct{ From, Subject, Text, HTML string }

// Fingerprint is equal for two contents with the same body.
func (c EmailContent) Fingerprint() [2]uint64 {
	return [2]uint64{maphash.String(fingerprintSeed, c.HTML), maphash.String(fingerprintSeed, c.Text)}
}

var fingerprintSeed = maphash.MakeSeed()
