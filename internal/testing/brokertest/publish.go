package brokertest

import (
	"context"
	"testing"
	"time"

	"herald/internal/notify"
)

// Draft returns a notification without options. message is JSON.
func Draft(user, message string) notify.Draft {
	return notify.Draft{UserID: user, Message: []byte(message)}
}

// Collapsing returns a notification for the user "u" with a collapse key.
func Collapsing(key string) notify.Draft {
	d := Draft("u", `1`)
	d.CollapseKey = key
	return d
}

// Planned1s returns a notification with a Web Push fallback after one second.
func Planned1s(user, message string) notify.Draft {
	d := Draft(user, message)
	d.Fallback = &notify.Fallback{After: time.Second, Unless: notify.FallbackAcked, Via: []string{notify.ViaWebPush}}
	return d
}

// GroupEvent returns an event of a group.
func GroupEvent(user, key, actor string) notify.Draft {
	d := Draft(user, `1`)
	d.Group = &notify.Group{Key: key, Actor: notify.Actor{ID: actor}}
	return d
}

// Publisher is a broker.Broker, if I is broker.Idempotency and R is broker.Receipt.
type Publisher[I, R any] interface {
	Publish(context.Context, []notify.Draft, I) ([]R, bool, error)
}

// Publish publishes without an idempotency key, and ends the test on an error.
func Publish[I, R any](t testing.TB, b Publisher[I, R], drafts ...notify.Draft) []R {
	t.Helper()
	var noKey I
	receipts, _, err := b.Publish(t.Context(), drafts, noKey)
	if err != nil {
		t.Fatal(err)
	}
	return receipts
}
