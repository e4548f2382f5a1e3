package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"herald/internal/app"
	"herald/internal/app/config"
	"herald/sdk"
)

// sendCommand is `gateway send`.
type sendCommand struct {
	User    config.Verbatim `arg:"" optional:"" help:"The ID of the user to notify. Leave it out if you use --topic."`
	Message config.Verbatim `arg:"" optional:"" help:"The message, as text or as a JSON object or array. If it starts with -, put -- before it. Give - alone to read up to 1 MiB from standard input, in UTF-8 or in UTF-16 with a byte order mark. Line breaks in that input become LF, and those at its end are removed."`

	Topic          []string       `name:"topic" env:"-" sep:"none" placeholder:"TOPIC" help:"Send to the members of this topic. Repeat the flag for several topics. The API key needs the \"broadcast\" scope instead of \"publish\"."`
	Kind           string         `name:"kind" env:"-" placeholder:"KIND" help:"The kind (type) of the notification, such as order.shipped."`
	About          *string        `name:"about" env:"-" placeholder:"RESOURCE" help:"Your name for the resource that the notification is about, such as issue:17."`
	Ref            *string        `name:"ref" env:"-" placeholder:"EVENT" help:"Your name for this event within the resource, such as comment:9. It requires --about."`
	TTL            *time.Duration `name:"ttl" env:"-" placeholder:"TIME" help:"Remove the notification after this time, such as 10m or 2d."`
	IdempotencyKey string         `name:"idempotency-key" env:"-" placeholder:"KEY" help:"Send the notification only once, however often you run the command with this key."`
	Text           bool           `name:"text" env:"-" help:"Send the message as text, even if it looks like JSON."`
	Remote         remoteFlags    `embed:""`
	JSON           bool           `name:"json" env:"-" help:"Print JSON, even on a terminal."`
}

// Help implements kong.HelpProvider.
func (sendCommand) Help() string {
	return `If the message is a JSON object or array, it is sent as it is. Anything else is sent as {"text":…}. A message that looks like a JSON object but is not valid JSON is an error.

  gateway send ana "Your order has shipped"
  gateway send --topic project:7 '{"title":"Released","url":"/releases/3"}'

After a temporary failure, the command retries for up to 15 seconds, without creating duplicates. If a rate limit would make it wait longer than that, it fails at once.`
}

// run returns the exit code: 1 if the gateway did not confirm the notification, 2 for a bad argument.
func (c sendCommand) run(cfg *app.Config) int {
	n, message, err := c.address()
	if err != nil {
		return complain(err, 2)
	}
	scope := "publish"
	if len(n.Topics) > 0 {
		scope = "broadcast"
	}
	gateway, err := c.Remote.open(cfg, scope)
	if err != nil {
		return complain(err, 2)
	}
	if n.Message, err = c.read(message); err != nil {
		return complain(err, 2)
	}
	receipt, code := c.publish(gateway, n)
	if code != 0 {
		return code
	}
	if c.JSON || !onTerminal(os.Stdout) {
		err = printJSON(os.Stdout, receipt)
	} else {
		_, err = fmt.Print(receiptText(n, receipt))
	}
	if err != nil {
		return complain(fmt.Errorf("it was sent, but the result was not printed: %w", err), 1)
	}

	note("Asked the gateway at %s.", gateway.url)
	return 0
}

// address returns the notification without its message, and the argument that is the message.
func (c sendCommand) address() (n sdk.Notification, message string, _ error) {
	n = sdk.Notification{Topics: c.Topic, Kind: c.Kind}
	if c.About != nil {
		n.About = *c.About
	}
	if c.Ref != nil {
		n.Ref = *c.Ref
	}
	if (c.About != nil && n.About == "") || (c.Ref != nil && n.Ref == "") {
		return n, "", errors.New("--about and --ref must not be empty")
	}

	if c.TTL != nil {
		if *c.TTL < time.Second {
			return n, "", errors.New("--ttl: must be at least 1s")
		}
		n.TTL = sdk.Duration(*c.TTL)
	}
	switch {
	case len(c.Topic) > 0 && (!c.User.Given || c.Message.Given):
		return n, "", errors.New(`send --topic needs only the message, in quotes if it has spaces: gateway send --topic news "Hello, all"`)
	case len(c.Topic) > 0:
		return n, c.User.Text, nil
	case !c.Message.Given:
		return n, "", errors.New(`send needs a user and a message: gateway send ana "Hello, Ana"`)
	}
	n.UserID = c.User.Text
	return n, c.Message.Text, checkName("the user id", n.UserID)
}

// read returns the message that an argument stands for.
func (c sendCommand) read(argument string) (_ any, err error) {
	data := []byte(argument)
	if argument == "-" {
		if onTerminal(os.Stdin) {
			note("Type the message, then press Ctrl-D on an empty line.")
		}
		if data, err = readInput(os.Stdin); err != nil {
			return nil, err
		}
	}
	return messageOf(data, c.Text)
}

// publish retries only once it has reached a gateway, so that a wrong address fails at once. If the exit
// code is not 0, it has reported why.
func (c sendCommand) publish(gateway remote, n sdk.Notification) (_ sdk.Receipt, code int) {
	o := sdk.NotifyOptions{IdempotencyKey: c.IdempotencyKey}
	receipt, err := gateway.once.Notify(context.Background(), n, o)
	if err == nil {
		return receipt, 0
	}
	first := failure(err)
	if !first.Retryable || first.RetryAfter > retryFor || gateway.unreachable(err) != "" {
		return receipt, gateway.complain(err)
	}
	note("gateway: %s; retrying", first.Detail)
	time.Sleep(first.RetryAfter)
	if o.IdempotencyKey == "" { // the SDK takes a key that it gets back for the caller's own
		o.IdempotencyKey = first.IdempotencyKey
		gateway.header.Set("Idempotency-Unique", "true")
	}
	if receipt, err = gateway.patient.Notify(context.Background(), n, o); err == nil {
		return receipt, 0
	}
	code = gateway.complain(err)
	if first.Status != http.StatusTooManyRequests || failure(err).Status != first.Status {
		note("It may have been stored. To send it at most once, run the command again with --idempotency-key %s", o.IdempotencyKey)
	}
	return receipt, code
}

// receiptText says what became of a notification, with a line for each warning.
func receiptText(n sdk.Notification, r sdk.Receipt) string {
	var text string
	switch {
	case r.Broadcast != "":
		text = fmt.Sprintf("Sending to the members of %s (broadcast %s).", strings.Join(n.Topics, ", "), r.Broadcast)
	case r.Skipped != "":
		text = fmt.Sprintf("Not sent to %s, because of their preferences: %s.", n.UserID, r.Skipped)
	case r.Online:
		text = fmt.Sprintf("Sent to %s, who is online (id %d).", n.UserID, r.ID)
	default:
		text = fmt.Sprintf("Sent to %s, who is offline and will find it in the inbox (id %d).", n.UserID, r.ID)
	}
	return withWarnings(text, r.Warnings)
}
