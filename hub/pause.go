package hub

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"herald/internal/notify"
)

// A node that has lost its subscription may have missed a revocation. Until it has checked a user's credentials again,
// the user is paused: frames wait in the user's fanout, whose goroutine does not run.

// errCheckedBeforePause is returned by Join for a socket that Pause could not find, because it was still connecting.
var errCheckedBeforePause = errors.New("hub: the subscription was interrupted while connecting")

// checksAtOnce is how many batches Unpause checks at the same time. On a Redis Cluster, every batch has to wait for the
// timeout of a shard that hangs.
const checksAtOnce = 16

// Pause makes the frames for all users who have a socket wait, until Unpause has checked each user. Join rejects the
// sockets that were authenticated before. Pause never blocks.
func (h *Hub) Pause() {
	h.pausedAt.Store(new(time.Now()))
	pause := h.pauses.Add(1)

	for userID := range h.UserIDs {
		h.withUser(userID, func(u *user) {
			if len(u.sockets) > 0 { // otherwise the user has just left, and Unpause would not find them
				u.pause = pause
			}
		})
	}
}

// Paused reports whether the user is paused. A socket that reads the log must not send what it has read meanwhile.
func (h *Hub) Paused(userID string) (paused bool) {
	h.withUser(userID, func(u *user) { paused = u.pause != 0 })

	return paused
}

func (h *Hub) pausedSince(t time.Time) bool {
	at := h.pausedAt.Load()

	return at != nil && at.After(t)
}

// Unpause calls check with the sockets of the paused users, for at most batchSize users in each call. check must close
// the sockets whose credentials have ended, and return the users whom it could not check. Those users stay paused, and
// Unpause reports whether there were none. The calls are concurrent, and no lock is held during them.
func (h *Hub) Unpause(batchSize int, check func(sockets map[string][]*Socket) (unchecked []string)) (done bool) {
	var incomplete atomic.Bool
	var batches errgroup.Group
	batches.SetLimit(checksAtOnce)

	for userIDs := range slices.Chunk(slices.Collect(h.UserIDs), batchSize) {
		batches.Go(func() error {
			if !h.unpauseBatch(userIDs, check) {
				incomplete.Store(true)
			}

			return nil
		})
	}

	_ = batches.Wait() // no batch returns an error

	return !incomplete.Load()
}

func (h *Hub) unpauseBatch(userIDs []string, check func(map[string][]*Socket) []string) (done bool) {
	pauses := map[string]uint32{}
	sockets := map[string][]*Socket{}

	for _, userID := range userIDs {
		h.withUser(userID, func(u *user) {
			if u.pause != 0 {
				pauses[userID] = u.pause
				sockets[userID] = slices.Clone(u.sockets)
			}
		})
	}

	if len(pauses) == 0 {
		return true
	}

	unchecked := check(sockets)
	for _, userID := range unchecked {
		delete(pauses, userID)
	}

	for userID, pause := range pauses {
		h.withUser(userID, func(u *user) {
			if u.pause == pause { // after a later Pause, the check may be out of date
				h.unpauseLocked(u)
			}
		})
	}

	return len(unchecked) == 0
}

func (h *Hub) unpauseLocked(u *user) {
	u.pause = 0

	if u.fan != nil {
		h.startFanoutLocked(u)
	}

	h.tellMissedLocked(u)
}

var missedFrame = notify.Frame{Event: "missed", JSON: `{"type":"missed"}`}

// TellMissed tells the sockets of these users, nil for all, that they may have missed ephemeral notifications. A paused
// user is told at the end of the pause, which saves a fanout for each user of the node. TellMissed never blocks.
func (h *Hub) TellMissed(userIDs []string) {
	if userIDs == nil {
		userIDs = slices.Collect(h.UserIDs)
	}

	for _, userID := range userIDs {
		h.withUser(userID, func(u *user) {
			u.untold = true
			h.tellMissedLocked(u)
		})
	}
}

func (h *Hub) tellMissedLocked(u *user) {
	if !u.untold || u.pause != 0 {
		return
	}

	u.untold = false

	sent := h.sendLocked(nil, u, ephemeral, missedFrame)
	if !sent { // the fanout is full, and drops ephemeral notifications too
		u.fan.addLocked(ephemeral, missedFrame)
	}
}

// withUser calls f with user.mu held, if the user has a socket on this node.
func (h *Hub) withUser(userID string, f func(*user)) {
	u := h.user(userID)
	if u == nil {
		return
	}

	u.mu.Lock()
	defer u.mu.Unlock()

	f(u)
}
