// Package email is the delivery channel that sends notifications and digests over SMTP.
//
// A node dials one connection at a time, so a wrong password is tried once per pause. Each contact has its
// own key for unsubscribe links, which therefore need no shared secret and cannot store preferences
// for an erased user.
package email

import "herald/internal/notify/via"

// Via is the channel's registration.
var Via = via.Register(via.Spec{
	Name: "email", Personal: true, StoredAddress: true, Scheduled: true, FloodLimited: true, Standalone: true, Words: &timelineWords,
	Sent:    via.Report{Label: "emailed", Text: "the mail server accepted an email to the user"},
	Refused: via.Report{Label: "email_refused", Text: "the mail server rejected the email to the user permanently (the receipt has its status)"},
})
