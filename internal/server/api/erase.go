package api

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"herald/auth"
	"herald/internal/inbox"
	"herald/internal/publishing/broker"
	"herald/internal/queue/delayed"
	"herald/internal/server/api/module"
)

// An erasure removes the user's id from every job's recipients and except. It finds their queued messages, retries,
// timers and Expo tickets by indexes, and pending fallbacks by the times in their log. Where neither can show that
// the user has no entry, it reads other users' entries too, at most 2,000 per command:
//
//   - pending fallbacks: for the periods where a notification was removed, and before the newest 100; on a Cluster,
//     all
//   - pending checks of a ttl: with notification.expired: a sixteenth, or on a Cluster all, because they are added
//     before their publish
//   - a shard's timers and retries: once after a slot migration has changed them, or when a delay is new to the
//     node
//   - a channel's whole queue: after it was added to without its index, as during a slot migration, until it has
//     been empty
//
// Limit: An erasure can be slow when many fallbacks are pending, because it sometimes has to read other users'
// entries. It does so in small steps, between which Redis serves other requests.

// Eraser returns a function that runs the modules' erase steps stage by stage, and then removes the user's other
// declared keys.
func Eraser(b *broker.Broker, modules []module.Module) func(ctx context.Context, userID string) error {
	log := module.Module{EraseStage: module.Log, Erase: func(ctx context.Context, userID string) error {
		return eraseLog(ctx, b.Boxes(), modules, userID)
	}}
	byStage := func(a, b module.Module) int { return cmp.Compare(a.EraseStage, b.EraseStage) }
	others := module.Module{EraseStage: module.Remains, Erase: b.Boxes().EraseOthers}
	steps := slices.SortedStableFunc(slices.Values(append(slices.Clip(modules), log, others)), byStage)

	return func(ctx context.Context, userID string) error {
		for _, m := range steps {
			if m.Erase == nil {
				continue
			}
			if err := m.Erase(ctx, userID); err != nil {
				return err
			}
		}
		return nil
	}
}

// Erasure serves DELETE /users/<id>.
func Erasure(b *broker.Broker, modules []module.Module) module.Module {
	eraseUser := Eraser(b, modules)
	erase := func(r module.Request, userID string) (any, error) {
		if err := eraseUser(r.Context(), userID); err != nil {
			return nil, err
		}
		return struct {
			Erased bool `json:"erased"`
			warned
		}{true, warnOfUser(userID)}, nil
	}
	return module.Module{Routes: []module.Route{{
		Pattern: "DELETE /users/:user", Guard: module.Backend(auth.ScopeSessions), Handle: module.OfUser(erase), Audit: "erase",
		Advice: "this route erases the whole user; for a part, use DELETE /users/:user/inbox?workspace=, or the routes for devices, sessions or the contact",
		Slots:  module.AllSlots, // it changes the queues of all shards
	}}}
}

// eraseLog removes a user's log, and what queues have about it. The log tells where to search, so it stays until the
// first search has succeeded. The second search finds what was added in between; see delayed.While.
func eraseLog(ctx context.Context, boxes *inbox.Boxes, modules []module.Module, userID string) error {
	forget := func(where delayed.Trace) (err error) {
		for _, m := range modules {
			if m.Forget != nil {
				err = errors.Join(err, m.Forget(ctx, userID, where))
			}
		}
		return err
	}
	past, future, err := boxes.Trace(ctx, userID)
	if err != nil {
		return err
	}
	if err := forget(past); err != nil {
		return err
	}
	if found, err := boxes.EraseIfAny(ctx, userID); !found {
		return err
	}
	return forget(future)
}
