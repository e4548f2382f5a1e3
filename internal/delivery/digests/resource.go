package digests

import (
	"context"
	"strings"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

const (
	resourceMark = "#"
	// maxResourceWindows is how many resources can have their own open digest window at once, for each user, channel
	// and workspace. Notifications about further resources share the workspace's ordinary window.
	maxResourceWindows = 10
)

var mergeScript = lua.Script("digest", "merge.lua")

// OrShared returns the lane that a notification really joins, given the user's windows on its channel. That is normally
// l. If l is for a resource without an open window, and maxResourceWindows others have one, it is the workspace's shared
// lane.
func (l Lane) OrShared(windows []*LiveWindow) Lane {
	if l.Resource.About == "" || l.Resource == InOrder.Resource {
		return l
	}

	ordinary := Lane{Workspace: l.Workspace, Length: l.Length}
	others := 0

	for _, w := range windows {
		if w.Open && w.lane == l.name() {
			return l
		}
		if w.Open && strings.HasPrefix(w.lane, ordinary.name()+resourceMark) {
			others++
		}
	}

	if others >= maxResourceWindows {
		return ordinary
	}

	return l
}

// Merge moves the notifications in w, which is a resource's own digest window, to the workspace's shared window. The
// shared window then closes no later than length from now.
func (s *Store) Merge(ctx context.Context, w Window, length time.Duration) (Timer, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	keep := length + keptAfterClosing
	args := redisx.Values{"channel": w.Channel, "window": decimal(w.ID), "length": decimal(length.Milliseconds()), "keep": decimal(keep.Milliseconds())}

	reply, err := s.run(ctx, mergeScript, w.UserID, args).Int64Slice()
	if err != nil || len(reply) < 2 {
		return Timer{}, failure("merge two digests", err)
	}

	w.ID = notify.ID(reply[0])

	return Timer{Window: w, Closes: reply[1]}, nil
}
