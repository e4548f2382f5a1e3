package api

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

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

// confirmationWait is how long an erasure waits for other nodes before it goes on without them.
const confirmationWait = 100 * time.Millisecond

// ErasureLogout stores the logout with which an erasure begins. confirm then applies it on all nodes. After confirm has
// returned, finish waits until a new token works.
type ErasureLogout func(ctx context.Context, userID string) (confirm func() error, finish func(), _ error)

// Eraser runs the modules' erase steps stage by stage, and then removes the user's other declared keys.
type Eraser struct {
	access []module.Module // the steps that end the user's access, which may wait for other nodes
	data   []module.Module
}

// NewEraser returns the Eraser of the modules.
func NewEraser(b *broker.Broker, modules []module.Module) Eraser {
	log := module.Module{EraseStage: module.Log, Erase: func(ctx context.Context, userID string) error {
		return eraseLog(ctx, b.Boxes(), modules, userID)
	}}
	byStage := func(a, b module.Module) int { return cmp.Compare(a.EraseStage, b.EraseStage) }
	others := module.Module{EraseStage: module.Remains, Erase: b.Boxes().EraseOthers}

	steps := slices.SortedStableFunc(slices.Values(append(slices.Clip(modules), log, others)), byStage)
	steps = slices.DeleteFunc(steps, func(m module.Module) bool { return m.Erase == nil })
	split := slices.IndexFunc(steps, func(m module.Module) bool { return m.EraseStage > module.Connections })

	return Eraser{access: steps[:split], data: steps[split:]}
}

// Erase erases a user without a logout.
func (e Eraser) Erase(ctx context.Context, userID string) error {
	return e.erase(ctx, userID, func() error { return nil })
}

// erase removes the user's data even if a node is silent, so that nothing is sent until the caller retries.
func (e Eraser) erase(ctx context.Context, userID string, confirmLogout func() error) error {
	var logoutErr, accessErr error
	var ending sync.WaitGroup
	ending.Go(func() { logoutErr = confirmLogout() })
	ending.Go(func() { accessErr = runSteps(ctx, e.access, userID) })

	ended := make(chan struct{})
	go func() {
		ending.Wait()
		close(ended)
	}()

	select {
	case <-ended:
	case <-time.After(confirmationWait):
		// A late node's connections can still store something, so these steps run again below.
		err := runSteps(ctx, e.data, userID)
		<-ended

		if err != nil {
			return err
		}
	}

	dataErr := runSteps(ctx, e.data, userID)

	return cmp.Or(dataErr, accessErr, logoutErr)
}

// runSteps stops at the first error, unless that only reports a silent node.
func runSteps(ctx context.Context, steps []module.Module, userID string) (silent error) {
	for _, m := range steps {
		err := m.Erase(ctx, userID)
		if err != nil && !errors.Is(err, ErrSilentNode) {
			return err
		}

		silent = cmp.Or(silent, err)
	}

	return silent
}

// eraseAfterLogout is Erase with a logout as its first step. logOut may be nil.
func (e Eraser) eraseAfterLogout(ctx context.Context, userID string, logOut ErasureLogout) error {
	if logOut == nil {
		return e.Erase(ctx, userID)
	}

	confirm, finish, err := logOut(ctx, userID)
	if err != nil {
		return err
	}

	err = e.erase(ctx, userID, confirm)
	if err != nil {
		return err
	}

	finish()

	return nil
}

// Erasure serves DELETE /users/<id>.
func Erasure(b *broker.Broker, modules []module.Module, logOut ErasureLogout) module.Module {
	eraser := NewEraser(b, modules)
	erase := func(r module.Request, userID string) (any, error) {
		if err := eraser.eraseAfterLogout(r.Context(), userID, logOut); err != nil {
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
