package email

import (
	"context"
	"crypto/rand"

	"herald/internal/delivery"
)

const testFrame = `{"kind":"test","message":{"title":"Test message from Herald","text":"The gateway can send email to this address."}}`

// Check logs in and sends a test message to an address. Without an address it sends nothing, and names the
// sender as the recipient too, because Postfix reports most problems only then. It reports whether TLS was used.
// The error is a *Failure if the server was tried.
func (c *Channel) Check(ctx context.Context, address string) (encrypted bool, err error) {
	e := envelope{from: c.o.From.Address, to: c.o.From.Address}
	if address != "" { // a random user gives each test its own Message-ID, or Gmail would hide a second one
		if e, err = c.compose(ctx, delivery.Message{UserID: rand.Text(), Frame: testFrame}, Contact{Email: address}); err != nil {
			return false, err
		}
	}
	conn, f := c.o.Server.dial(ctx, e.from)
	if f != nil {
		return false, f
	}
	defer conn.quit()
	if f := conn.send(ctx, e, dialTimeout); f != nil && (address != "" || !f.AboutTheMessage()) { // a sender needs no mailbox
		return conn.encrypted(), f
	}
	return conn.encrypted(), nil
}
