// Package wakeup tells a background goroutine that there is work for it, without waiting for that goroutine.
package wakeup

import (
	"context"
	"time"
)

// Send puts a token into c unless c is full or nil, so it never blocks. c should have a capacity of one: then a wake-up
// is not lost while the receiver is busy, and several wake-ups count as one.
func Send(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Wait returns when it has received from c, when limit has passed, or when ctx ends.
func Wait(ctx context.Context, limit time.Duration, c <-chan struct{}) {
	select {
	case <-c:
	case <-time.After(limit):
	case <-ctx.Done():
	}
}

// Next waits until it has received from c. It reports false if ctx ends first.
func Next[T any](ctx context.Context, c <-chan T) bool {
	select {
	case <-c:
		return true
	case <-ctx.Done():
		return false
	}
}

// Every calls f at once, and then at each interval until ctx ends. Calls do not overlap.
func Every(ctx context.Context, interval time.Duration, f func()) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()

	f()
	for Next(ctx, ticker.C) {
		f()
	}
}
