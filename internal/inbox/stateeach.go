package inbox

import (
	"context"
	"fmt"
	"time"

	"herald/internal/redis/redisx"
)

// mostTidied is how many inboxes one run may tidy. That can take long, and Redis serves nobody else meanwhile.
const mostTidied = 4

// StateEach is State for several users at once, in the same order. On a Redis Cluster they must be in one
// slot. An element is nil if only State can tell, which is never so for the first.
func (b *Boxes) StateEach(ctx context.Context, userIDs []string) ([]*State, error) {
	states, places := make([]*State, len(userIDs)), make([]int, len(userIDs))
	for i := range places {
		places[i] = i
	}
	untidy, err := b.readStates(ctx, b.scripts.stateEach, userIDs, places, states)
	if len(untidy) > 0 {
		_, err = b.readStates(ctx, b.scripts.tidyingStateEach, userIDs, untidy[:min(len(untidy), mostTidied)], states)
	}
	if err != nil {
		b.node.Failed(err)
		return nil, redisx.Unavailable("state", err)
	}
	return states, nil
}

// readStates fills in the states at some places, and returns the places of those that the script could not read.
func (b *Boxes) readStates(ctx context.Context, script *redisx.Script, userIDs []string, places []int, states []*State) (untidy []int, _ error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	ops := make([]*operation, len(places))
	for i, place := range places {
		ops[i] = &operation{b: b, userID: userIDs[place]}
	}
	replies, err := redisx.Run(ctx, b.o.States, script, nil, ops...).Slice()
	if err == nil && len(replies) != len(ops) {
		err = fmt.Errorf("%d states for %d users", len(replies), len(ops))
	}
	if err != nil {
		return nil, err
	}
	for i, reply := range replies {
		values, ok := reply.([]any)
		if ok && len(values) == 0 && script == b.scripts.stateEach {
			untidy = append(untidy, places[i])
			continue
		}
		values, pausedUntil := cutPause(values)
		s, err := b.parseSummary(values)
		if err != nil {
			return nil, err
		}
		s.PausedUntil = pausedUntil
		states[places[i]] = &s.State
	}
	return untidy, nil
}

// cutPause splits a reply of stateeach.lua into the summary's values and the end of the user's pause, which may be zero.
func cutPause(values []any) ([]any, time.Time) {
	if len(values) == 0 {
		return values, time.Time{}
	}

	pause, _ := values[len(values)-1].([]any)
	if len(pause) == 0 {
		return values, time.Time{}
	}

	ms, _ := pause[0].(int64)

	return values[:len(values)-1], time.UnixMilli(ms).UTC()
}
