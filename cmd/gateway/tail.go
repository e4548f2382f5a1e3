package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"herald/internal/app"
	"herald/internal/app/config"
	"herald/sdk"
)

// Limit: gateway tail can miss a notification that is removed between two of its reads, a quarter of a second
// apart. One that is archived in that time appears only with the next. Open a stream to see everything.

// tailCommand is `gateway tail`. It polls the inbox as a backend. A stream would need a session, make the
// user appear online, and could displace one of their connections.
type tailCommand struct {
	User   config.Verbatim `arg:"" help:"The ID of the user whose notifications you want to see."`
	Lines  int             `name:"lines" short:"n" env:"-" default:"10" help:"Start by printing this many recent notifications, from 0 to 100."`
	Remote remoteFlags     `embed:""`
	JSON   bool            `name:"json" env:"-" help:"Print JSON, even on a terminal."`
}

// Help implements kong.HelpProvider.
func (tailCommand) Help() string {
	return `The command reads the user's inbox four times a second, until you press Ctrl-C or the pipe that it writes to is closed. It needs an API key with the "publish" or "support" scope. If the gateway restarts, the command continues where it left off.

Watching an inbox does not acknowledge notifications or mark them as read, does not cancel fallbacks, and does not make the user appear online. It does count as a visit, so the user receives any announcements to everyone.

In JSON, each line is the notification frame with the fields "read" and "archived". The command does not show ephemeral notifications, updates, recalls, or changes to the read or archived state. To see those, open a stream with a token.`
}

const (
	maxRecent    = 100
	pollInterval = 250 * time.Millisecond
)

// run returns the exit code: 0 after a signal or when its pipe is closed.
func (c tailCommand) run(cfg *app.Config) int {
	if err := checkName("the user id", c.User.Text); err != nil {
		return complain(err, 2)
	}
	if c.Lines < 0 || c.Lines > maxRecent {
		return complain(fmt.Errorf("--lines: must be from 0 to %d", maxRecent), 2)
	}
	gateway, err := c.Remote.open(cfg, "publish", "support")
	if err != nil {
		return complain(err, 2)
	}
	ctx, stop := untilSignal()
	defer stop()
	signal.Ignore(syscall.SIGPIPE) // so that a write returns EPIPE
	t := tail{gateway: gateway, user: c.User.Text, readable: !c.JSON && onTerminal(os.Stdout)}
	if err = t.start(ctx, c.Lines); err == nil {
		err = t.follow(ctx)
	}
	switch {
	case err == nil || ctx.Err() != nil || errors.Is(err, syscall.EPIPE):
		return 0
	case failure(err).Code == "":
		return complain(err, 1)
	}
	return gateway.complain(err)
}

// tail prints one user's notifications in order, each once.
type tail struct {
	gateway  remote
	user     string
	readable bool
	last     int64 // the newest id that was printed or passed over
}

// start prints the newest n notifications.
func (t *tail) start(ctx context.Context, n int) error {
	var recent []sdk.InboxItem
	for _, archived := range []bool{true, false} { // in this order, no id below the newest is passed over
		count := 0
		for item, err := range t.gateway.once.ListInbox(ctx, t.user, sdk.InboxFilter{Archived: archived}) {
			if err != nil {
				return err
			}
			recent, t.last = append(recent, item), max(t.last, item.ID)
			if count++; count >= n {
				break
			}
		}
	}
	if t.readable {
		note("Notifications of %s at %s. Press Ctrl-C to stop.", t.user, t.gateway.url)
	}
	slices.SortFunc(recent, func(a, b sdk.InboxItem) int { return cmp.Compare(a.ID, b.ID) })
	recent = slices.CompactFunc(recent, func(a, b sdk.InboxItem) bool { return a.ID == b.ID })
	for _, item := range recent[max(0, len(recent)-n):] {
		if err := t.print(item); err != nil {
			return err
		}
	}
	return nil
}

// follow prints new notifications. Of the gateway's errors only a rejected key ends it: while a gateway
// restarts, its proxy may respond with anything.
func (t *tail) follow(ctx context.Context) error {
	for down, wait := false, pollInterval; !readerGone(os.Stdout); {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(wait):
		}
		err := t.catchUp(ctx)
		if err == nil {
			if down {
				note("gateway: connected again")
			}
			down, wait = false, pollInterval
			continue
		}
		e := failure(err)
		if ctx.Err() != nil || e.Code == "" || e.Status == http.StatusUnauthorized || e.Status == http.StatusForbidden {
			return err
		}
		if !down {
			note("gateway: %s is unavailable (%s); retrying", t.gateway.url, e.Detail)
		}
		down, wait = true, max(time.Second, min(e.RetryAfter, retryFor))
	}
	return nil
}

// catchUp prints what is newer than t.last.
func (t *tail) catchUp(ctx context.Context) error {
	for item, err := range t.gateway.once.ListInbox(ctx, t.user, sdk.InboxFilter{After: new(t.last)}) {
		if err == nil && item.Prev > t.last {
			err = t.printArchived(ctx, item.ID)
		}
		if err == nil {
			err = t.print(item)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// printArchived prints what the user archived before it was seen here, between t.last and an id.
func (t *tail) printArchived(ctx context.Context, before int64) error {
	for item, err := range t.gateway.once.ListInbox(ctx, t.user, sdk.InboxFilter{After: new(t.last), Archived: true}) {
		if err != nil || item.ID >= before {
			return err
		}
		if err := t.print(item); err != nil {
			return err
		}
	}
	return nil
}

func (t *tail) print(item sdk.InboxItem) error {
	t.last = max(t.last, item.ID)
	if !t.readable {
		return printJSON(os.Stdout, item)
	}
	_, err := fmt.Println(itemText(item))
	return err
}

// itemText returns one line with the local time, the id, the kind and the message.
func itemText(item sdk.InboxItem) string {
	parts := []string{time.UnixMilli(item.TS).Format(time.DateTime), fmt.Sprint(item.ID), item.Kind, messageText(item.Message)}
	if item.Group != nil && item.Group.Count > 1 {
		parts = append(parts, fmt.Sprintf("(group of %d)", item.Group.Count))
	}
	return printable(strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), "  "))
}

// messageText returns a message's title and text, or its JSON if it has neither.
func messageText(message json.RawMessage) string {
	var m struct{ Title, Text string }
	if json.Unmarshal(message, &m.Text) == nil || json.Unmarshal(message, &m) == nil {
		if m.Title != "" && m.Text != "" {
			return m.Title + ": " + m.Text
		}
		if text := m.Title + m.Text; text != "" {
			return text
		}
	}
	line, _ := jsonLine(message) // it was decoded from JSON
	return strings.TrimSpace(string(line))
}
