package schedule

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

var editScript = lua.Script("schedule", "edit.lua")

// MayHaveEntries filters users down to those who may have a scheduled notification. The result can include some who
// have none. It fails with redisx.ErrUnavailable.
func (s *Scheduler) MayHaveEntries(ctx context.Context, userIDs []string) (found []string, _ error) {
	const commandsPerTrip = 500

	usersPerCommand := 8
	if redisx.Clustered(s.rdb) {
		usersPerCommand = 1
	}

	groups := slices.Collect(slices.Chunk(userIDs, usersPerCommand))
	for some := range slices.Chunk(groups, commandsPerTrip) {
		for i, count := range s.countSchedules(ctx, some) {
			if err := count.Err(); err != nil {
				return nil, redisx.Unavailable("list scheduled", err)
			}
			if count.Val() > 0 {
				found = append(found, some[i]...)
			}
		}
	}

	return found, nil
}

// countSchedules returns how many users in each group have a scheduled notification. All users of a group must be in
// one Cluster slot.
func (s *Scheduler) countSchedules(ctx context.Context, groups [][]string) []*redis.IntCmd {
	ctx, cancel := s.budget(ctx)
	defer cancel()

	keys := make([][]string, len(groups))
	firstKeys := make([]string, len(groups))
	for i, group := range groups {
		for _, userID := range group {
			keys[i] = append(keys[i], s.userKey(userID))
		}
		firstKeys[i] = keys[i][0]
	}

	counts := make([]*redis.IntCmd, len(groups))
	redisx.PipelineEach(ctx, s.rdb, firstKeys, func(p redisx.Pipeline, i int) { counts[i] = p.Exists(ctx, keys[i]...) })

	return counts
}

// Find returns the labels of a user's scheduled notifications that match a selection, by ID. It fails with
// redisx.ErrUnavailable.
//
// The schedule has no index by resource, so Redis looks through all of the user's entries. But it returns only those
// that mention the selected resource or workspace.
func (s *Scheduler) Find(ctx context.Context, userID string, sel *notify.Selection) (map[string]notify.Labels, error) {
	name := sel.About
	if name == "" && sel.Exact {
		name = sel.Workspace
	}

	return s.find(ctx, userID, name, func(d *notify.Draft) bool { return sel.Matches(d.Labels()) })
}

// HasKeyInWorkspace reports whether a user has a scheduled notification with a scheduleKey in any workspace. It fails with
// redisx.ErrUnavailable.
func (s *Scheduler) HasKeyInWorkspace(ctx context.Context, userID, key string) (bool, error) {
	found, err := s.find(ctx, userID, key, func(d *notify.Draft) bool { return d.ScheduleKey == key && d.Workspace != "" })

	return len(found) > 0, err
}

// find returns the labels of the user's entries that match, by ID. Unless name is "", Redis returns only the entries that
// mention it.
func (s *Scheduler) find(ctx context.Context, userID, name string, matches func(*notify.Draft) bool) (map[string]notify.Labels, error) {
	const page = 1000

	var text []byte
	if name != "" {
		text, _ = json.Marshal(name) // as notify.AppendPacked stores it; a string cannot fail
	}

	found := map[string]notify.Labels{}

	for after := ""; ; {
		list, next, err := s.listContaining(ctx, userID, after, page, string(text))
		if err != nil {
			return nil, err
		}

		for _, e := range list {
			if matches(&e.Draft) {
				found[e.ID] = e.Draft.Labels()
			}
		}

		if next == "" {
			return found, nil
		}
		after = next
	}
}

// Withdraw is like Scheduler.Cancel, but also returns the notification's labels.
func (s *Scheduler) Withdraw(ctx context.Context, id string) (notify.Labels, error) {
	_, userID, ok := ParseID(id)
	if !ok {
		return notify.Labels{}, ErrNotFound
	}

	within, cancel := s.budget(ctx)
	defer cancel()

	packed, err := s.rdb.HGet(within, s.userKey(userID), id).Result()
	if errors.Is(err, redis.Nil) {
		return notify.Labels{}, ErrNotFound
	}
	if err != nil {
		return notify.Labels{}, redisx.Unavailable("cancel", err)
	}

	e, _ := unpack(id, packed) // ignore the error, so that a damaged entry can be canceled too

	return e.Draft.Labels(), s.Cancel(ctx, id)
}

// AcceptedUntil filters IDs down to the notifications that were accepted no later than until, which is a time on this
// process's clock.
func (s *Scheduler) AcceptedUntil(ctx context.Context, ids []string, until time.Time) ([]string, error) {
	age := time.Since(until)
	if age <= 0 || len(ids) == 0 {
		return ids, nil
	}

	ctx, cancel := s.budget(ctx)
	defer cancel()

	now, err := s.rdb.Time(ctx).Result()
	if err != nil {
		return nil, redisx.Unavailable("read the time", err)
	}

	return slices.DeleteFunc(ids, func(id string) bool {
		accepted := time.UnixMilli(acceptedAt(id))
		return accepted.After(now.Add(-age)) && !accepted.After(now)
	}), nil
}

// Edit replaces the message of a scheduled notification that is about a resource. The new message is published even if
// a worker has already read the old one for delivery (see internal/publishing/broker/tickets.lua). Edit fails with ErrNotFound or
// redisx.ErrUnavailable.
func (s *Scheduler) Edit(ctx context.Context, id string, message []byte) error {
	_, userID, ok := ParseID(id)
	if !ok {
		return ErrNotFound
	}

	ctx, cancel := s.budget(ctx)
	defer cancel()

	found, err := editScript.Run(ctx, s.rdb, []string{s.userKey(userID)}, id, message).Bool()
	if err != nil {
		return redisx.Unavailable("edit a scheduled notification", err)
	}
	if !found {
		return ErrNotFound
	}

	return nil
}
