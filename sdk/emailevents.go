package sdk

import "context"

// EmailEvent is a permanent bounce or a spam complaint, for [Client.ReportEmailEvent].
type EmailEvent struct {
	// The recipient's address.
	Email string `json:"email"`

	// Either "bounce" or "complaint".
	Type string `json:"type"`

	// The receiving server's reply. Herald suppresses the address if the reply blames it. If the
	// reply blames the domain or nothing, Herald waits for a second bounce.
	Detail string `json:"detail,omitzero"`
}

// ReportEmailEvent reports a permanent bounce or a spam complaint.
//
// Use it if Herald can't read your email provider's webhooks. Herald ignores the event if it has
// sent no email to the address in the last seven days, or 90 days for a complaint.
//
// The API key needs the scope "publish".
func (c *Client) ReportEmailEvent(ctx context.Context, event EmailEvent) error {
	return c.do(ctx, to("POST", "email", "events"), event)
}
