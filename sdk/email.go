package sdk

import (
	"errors"
	"maps"
	"slices"
)

// Email is the content of a notification's e-mail. All of it is optional, and none of it reaches a page or a push.
type Email struct {
	HTML     string            `json:"html,omitzero"` // a fragment of up to 256 KiB, which the gateway cleans
	Text     string            `json:"text,omitzero"` // up to 64 KiB; default: written from HTML
	Subject  string            `json:"subject,omitzero"`
	FromName string            `json:"fromName,omitzero"` // the author
	ReplyTo  string            `json:"replyTo,omitzero"`
	Headers  map[string]string `json:"headers,omitempty"` // see HERALD_EMAIL_HEADER_PREFIXES

	Readers map[string]EmailReader `json:"readers,omitempty"` // by user id; the only place for personal tokens
}

// EmailReader has one recipient's values, which take precedence over those of the Email.
type EmailReader struct {
	Subject  string            `json:"subject,omitzero"`
	FromName string            `json:"fromName,omitzero"`
	ReplyTo  string            `json:"replyTo,omitzero"`
	Headers  map[string]string `json:"headers,omitempty"`
}

// MessageWithEmail is a message for UpdateNotification, UpdateAbout or UpdateBroadcast that also replaces the e-mail's
// HTML, Text and Subject. Any other message drops them.
type MessageWithEmail struct {
	Message any
	Email   Email
}

func editBody(message any) Notification {
	switch both := message.(type) {
	case MessageWithEmail:
		return Notification{Message: both.Message, Email: &both.Email}
	case *MessageWithEmail:
		return editBody(*both)
	default:
		return Notification{Message: message}
	}
}

// MarshalJSON fails, because as the message of a publish the e-mail would reach pages.
func (MessageWithEmail) MarshalJSON() ([]byte, error) {
	return nil, errors.New("MessageWithEmail is only for edits: use Notification.Email")
}

// forChunk leaves out the readers of other chunks. One who is no recipient at all stays, for the gateway to reject.
func (e *Email) forChunk(chunk []string, recipients map[string]bool) *Email {
	if e == nil {
		return nil
	}

	part := *e
	part.Readers = maps.Clone(e.Readers)
	maps.DeleteFunc(part.Readers, func(id string, _ EmailReader) bool { return recipients[id] && !slices.Contains(chunk, id) })

	return &part
}
