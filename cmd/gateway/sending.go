package main

import (
	"context"
	"fmt"

	"herald/internal/app"
	"herald/sdk"
)

// sendingCommand is `gateway sending`.
type sendingCommand struct {
	Action string `arg:"" optional:"" default:"show" help:"What to do: show (the default), pause, resume or discard."`

	Discard discardFlags `embed:""`
	Remote  remoteFlags  `embed:""`
	JSON    bool         `name:"json" env:"-" help:"Print the result as JSON."`
}

// Help implements kong.HelpProvider.
func (sendingCommand) Help() string {
	return `Use this command to see what is waiting to be sent, and to stop a flood of email or push notifications:

  gateway sending pause
  gateway sending discard --workspace acme --kind assigned --since 2h
  gateway sending resume

Without an action, it shows the largest sources of the last day, and the length, age and sources of each queue. A source is one kind of notification in one workspace. To see this, you need an API key with the "sending", "timeline" or "support" scope. The other actions need the "sending" scope.

The pause action holds email, push notifications and webhook fallbacks on all nodes, and stays in effect when they restart. The resume action ends the pause, but does not override a node's own HERALD_SENDING=paused. It also makes every channel that a failure has paused try again at once, unless that could lock an account.

The discard action drops messages that have not been sent yet. Give it one of the three workspace flags and one of the three kind flags. It tells you what it will discard, and asks you to confirm. You cannot undo a discard, but the notifications stay in the inbox, and you can still resend a notification.`
}

// run runs the action, and returns the exit code: 1 if the gateway did not confirm the action or the user declined it,
// and 2 for a bad argument.
func (c sendingCommand) run(cfg *app.Config, con console) int {
	scopes := []string{"sending"}
	var act func(remote, console) int

	switch c.Action {
	case "show":
		act = c.show
		scopes = append(scopes, "timeline", "support")
	case "pause":
		act = c.pause
	case "resume":
		act = c.resume
	case "discard":
		act = c.discard
	default:
		return complain(fmt.Errorf("sending has no action %q: use show, pause, resume or discard", c.Action), 2)
	}

	// Only discard uses discardFlags. If the other actions ignored them, "pause --workspace acme" would silently pause
	// all workspaces.
	if c.Action != "discard" && c.Discard != (discardFlags{}) {
		return complain(fmt.Errorf("sending %s applies to all messages: only discard takes a workspace, a kind, a time or --yes", c.Action), 2)
	}

	gateway, err := c.Remote.open(cfg, scopes...)
	if err != nil {
		return complain(err, 2)
	}

	code := act(gateway, con)
	if code == 0 {
		fmt.Fprintf(con.err, "Asked the gateway at %s.\n", printable(gateway.url))
	}

	return code
}

func (c sendingCommand) show(gateway remote, con console) int {
	state, err := callWithRetries(gateway, (*sdk.Client).GetSending)
	if err != nil {
		return gateway.complain(err)
	}

	return c.print(con, state, sendingText(state))
}

func (c sendingCommand) pause(gateway remote, con console) int {
	result, err := callWithRetries(gateway, (*sdk.Client).PauseSending)
	if err != nil {
		return gateway.complain(err)
	}

	return c.print(con, result, withWarnings(pausedText, result.Warnings))
}

func (c sendingCommand) resume(gateway remote, con console) int {
	result, err := callWithRetries(gateway, (*sdk.Client).ResumeSending)
	if err != nil {
		return gateway.complain(err)
	}

	return c.print(con, result, withWarnings("Sending has resumed.", result.Warnings))
}

// print writes the response as JSON with --json, and otherwise the text. It returns the exit code.
func (c sendingCommand) print(con console, response any, text string) int {
	var err error
	if c.JSON {
		err = printJSON(con.out, response)
	} else {
		_, err = fmt.Fprint(con.out, text)
	}
	if err != nil {
		return complain(fmt.Errorf("sending %s has succeeded, but the result was not printed: %w", c.Action, err), 1)
	}

	return 0
}

// callWithRetries makes an API call, which must be idempotent. It retries only if the first attempt reached a gateway,
// so that a wrong address fails at once.
func callWithRetries[T any](gateway remote, call func(*sdk.Client, context.Context) (T, error)) (T, error) {
	result, err := call(gateway.once, context.Background())
	if err == nil || !failure(err).Retryable || gateway.unreachable(err) != "" {
		return result, err
	}

	note("gateway: %s; retrying", failure(err).Detail)

	return call(gateway.patient, context.Background())
}
