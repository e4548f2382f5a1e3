// Package email is the delivery channel that sends notifications and digests over SMTP.
package email

import "herald/internal/via"

// Via is the channel's registration.
var Via = via.Register(via.Spec{
	Name: "email", Personal: true,
	Sent:    via.Report{Label: "emailed", Text: "the mail server accepted an e-mail to the user"},
	Refused: via.Report{Label: "email_refused", Text: "the mail server rejected the e-mail to the user for good (the receipt has its status)"},
})
