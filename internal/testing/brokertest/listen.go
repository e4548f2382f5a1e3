package brokertest

import (
	"context"
	"strings"
	"testing"

	"herald/internal/notify"
	"herald/internal/pubsub"
)

// Ear collects what Listen hears.
type Ear struct {
	Messages   chan Addressed
	subscribed chan struct{}
	Other      chan string // the payloads of the channel "other"
}

// Addressed is a frame with its recipient.
type Addressed struct {
	User string
	notify.Frame
}

// Subscriber returns a client for Listen.
func Subscriber(t testing.TB, addr string) *pubsub.Subscriber {
	return pubsub.NewSubscriber(Client(t, addr).Options())
}

// Listen runs Listen until the test ends, and waits for the subscription. here may be nil.
func Listen(t testing.TB, b *pubsub.Bus, sub *pubsub.Subscriber, here pubsub.Users) *Ear {
	e := &Ear{Messages: make(chan Addressed, 10_000), subscribed: make(chan struct{}, 100), Other: make(chan string, 100)}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		b.Listen(ctx, sub, pubsub.Handlers{
			Deliver: func(user string, m notify.Frame) {
				m.JSON = strings.Clone(m.JSON)
				e.Messages <- Addressed{strings.Clone(user), m}
			},
			Subscribed: func() { e.subscribed <- struct{}{} }, Missed: func([]string) {},
			Channels: map[string]func(string){"other": func(p string) { e.Other <- p }},
			Users:    here,
		})
	}()
	t.Cleanup(func() { cancel(); <-done })
	<-e.subscribed
	return e
}
