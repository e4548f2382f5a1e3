package pubsub

import (
	"errors"
	"fmt"

	"herald/internal/redis/redisx"
)

// errNoPattern means that Redis rejected the subscription to the pattern of all users' channels.
var errNoPattern = errors.New("the pattern is rejected")

// giveUpPattern reports whether err made a node with RouteAuto change to the users' own channels. It
// keeps them until it stops.
func (r *receiver) giveUpPattern(err error) bool {
	if r.o.Routing != RouteAuto || r.noPattern || !errors.Is(err, errNoPattern) || !redisx.Forbidden(err) {
		return false
	}
	r.noPattern = true
	r.routes.cover(RouteUser.coverage())
	r.o.Log.Info("Redis does not permit PSUBSCRIBE; subscribing for each user instead", "error", err)
	return true
}

// explain returns the error that ended a subscription. If Redis forbids the subscription, it adds what
// to change, and records that for Cause.
func (r *receiver) explain(err error) error {
	if !redisx.Forbidden(err) {
		return err
	}
	cause := r.deniedText(err)
	r.sub.denied.Store(&cause)
	return fmt.Errorf("%s: %w", cause, err)
}

// deniedText says what Redis requires. It compares the pattern of a PSUBSCRIBE literally with the
// user's channel rules, so &* allows it and &user:* does not.
func (b *Bus) deniedText(err error) string {
	const denied = "the Redis user of REDIS_URL may not subscribe: its rules need &"
	switch command := redisx.ForbiddenCommand(err); {
	case command == "PSUBSCRIBE":
		return missingText(command) + ": set HERALD_ROUTING=user or auto"
	case command != "":
		return missingText(command)
	case errors.Is(err, errNoPattern):
		return denied + b.names.pattern + ", or set HERALD_ROUTING=user or auto"
	}
	return denied + b.o.Keys.Channel("*") + " and &" + b.names.pattern
}

// forbidden logs, once, a pattern that Redis forbids.
func (b *Bus) forbidden(pattern string, err error) {
	if !b.sub.forbade.Swap(true) {
		b.o.Log.Warn("Redis forbids a subscription", "pattern", pattern, "error", err)
	}
}
