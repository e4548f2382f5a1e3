package live

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"herald/internal/notify"
	"herald/internal/pubsub"
	"herald/internal/redis/redisx"
	"herald/limiter"
)

var (
	grantScript = lua.Script("live_grant", "grant.lua")
	denyScript  = lua.Script("live_deny", "deny.lua")
	userScript  = lua.Script("live_user", "user.lua")
)

// refusalTime is how long a denial refuses new grants, so that a page request that was already under way cannot undo it.
const refusalTime = 10 * time.Second

// allWorkspaces stands for every workspace, and none. No escaped workspace has this name.
const allWorkspaces = "*"

// AccessResult is the result of Allow.
type AccessResult struct {
	Decision limiter.Decision
	Seq      int64    // of the stored update
	Refused  []string // the users who got no grant, because they were denied just now
}

// Deny ends the access of one or more users, and waits for the replicas. It returns the seq of the stored update.
func (s *Store) Deny(ctx context.Context, t notify.Thing, userIDs []string) (seq int64, _ error) {
	return s.deny(ctx, []string{Tag(t)}, userIDs)
}

// Allow grants access to the users in a.Allow, and waits for the replicas. client is the API key whose rate limit the
// grants count toward. Besides the errors of Redis, it fails with ErrLimited or ErrFull.
func (s *Store) Allow(ctx context.Context, client string, a notify.LiveAccess) (result AccessResult, err error) {
	result.Decision = s.o.Limiter.Allow(ctx, client, len(a.Allow))
	if !result.Decision.Allowed {
		return result, ErrLimited
	}

	result.Seq, result.Refused, err = s.allow(ctx, Tag(a.Thing), a)

	return result, err
}

func (s *Store) allow(ctx context.Context, tag string, a notify.LiveAccess) (seq int64, refused []string, _ error) {
	room, reserve := s.room(ctx)
	room -= int64(len(a.Allow) * indexBytes(tag))

	// Check first when memory is short, or rejected requests would still fill the users' indexes.
	if room < 2*reserve {
		_, err := s.grant(ctx, s.call(tag, a.Allow, 0, room, reserve, 0, 0))
		if err != nil {
			return 0, nil, err
		}
	}

	// A denial that finds the resource in the index refuses the grant only for a while.
	deadline := s.deadline(refusalTime * 9 / 10)

	waits, written, err := s.askUsers(ctx, a.Allow, "index", redisx.Escape(a.Workspace), tag, a.TTL.Milliseconds())
	if err == nil && redisx.Clustered(s.rdb) { // a failover must not leave a grant that no index lists
		err = s.awaitReplicas(ctx, written)
	}
	if err != nil {
		return 0, nil, err
	}

	var allowed []string
	for i, userID := range a.Allow {
		if waits[i] > 0 {
			refused = append(refused, userID)
		} else {
			allowed = append(allowed, userID)
		}
	}

	var viewers any = ""
	if a.Viewers != nil {
		viewers = *a.Viewers
	}

	call := s.call(tag, allowed, deadline, room, reserve, a.TTL.Milliseconds(), viewers)

	reply, err := s.grant(ctx, call)
	if err != nil {
		return 0, nil, err
	}

	s.mark(ctx, s.appendMark(nil, a.Thing, reply[2:6]))

	for _, position := range reply[6:] {
		refused = append(refused, allowed[position])
	}
	slices.Sort(refused)

	return reply[1], refused, s.awaitReplicas(ctx, call.Keys[:1])
}

// indexBytes returns about the most that a grant adds to its user's index. user.lua has the exact rule.
func indexBytes(tag string) int {
	if len(tag) > 64 {
		return len(tag) + 1200
	}

	return len(tag) + 250
}

func (s *Store) grant(ctx context.Context, call redisx.Call) ([]int64, error) {
	reply, err := s.run(ctx, grantScript, call).Int64Slice()
	if err != nil {
		return nil, redisx.Unavailable("grant access", err)
	}
	if reply[0] == outcomeFull {
		return nil, ErrFull
	}

	s.ledger.replace(reply[2:6])

	return reply, nil
}

// askUsers runs user.lua for each user. It returns how much longer each is refused, and a key in each user's hash slot.
func (s *Store) askUsers(ctx context.Context, userIDs []string, args ...any) (waits []time.Duration, keys []string, _ error) {
	calls := make([]redisx.Call, len(userIDs))

	for i, userID := range userIDs {
		// The refusals outlast an erasure, so their key must not show the ID.
		index := s.indexKey(userID)
		hash := sha256.Sum256([]byte(userID))
		refusals := refusedFamily.Key(s.o.Keys, redisx.SlotTag(redisx.Slot(index)), hex.EncodeToString(hash[:12]))

		calls[i] = redisx.Call{Keys: []string{index, refusals}, Args: args}
		keys = append(keys, index)
	}

	for _, cmd := range s.runEach(ctx, userScript, calls) {
		reply, err := cmd.Int64Slice()
		if err != nil {
			return nil, nil, redisx.Unavailable("look up a user's live grants", err)
		}

		waits = append(waits, time.Duration(reply[0])*time.Millisecond)
		s.ledger.replace(reply[1:])
	}

	return waits, keys, nil
}

func (s *Store) indexKey(userID string) string { return indexFamily.Of(s.o.Keys, userID) }

// Remove removes a resource's update, denies everybody, and waits for the replicas.
func (s *Store) Remove(ctx context.Context, t notify.Thing) error {
	_, err := s.deny(ctx, []string{Tag(t)}, nil)

	return err
}

// deny denies the users, or everybody if there are none, each of the resources, and waits for the replicas. It returns the
// seq of the last resource. If some resources fail, the others are still denied.
func (s *Store) deny(ctx context.Context, tags, userIDs []string) (seq int64, failure error) {
	bytes := 0
	for _, userID := range userIDs {
		bytes += len(userID) * len(tags)
	}

	// A denial waits only briefly for room. At worst, a node loses its subscription and reads its grants again.
	waiting, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()

	release, err := s.o.Bus.Reserve(waiting, bytes)
	if err == nil {
		defer release()
	}

	calls := make([]redisx.Call, len(tags))
	keys := make([]string, len(tags))

	for i, tag := range tags {
		calls[i] = s.call(tag, userIDs)
		keys[i] = calls[i].Keys[0]
	}

	for _, cmd := range s.runEach(ctx, denyScript, calls) {
		reply, err := cmd.Int64Slice()
		if err != nil {
			failure = redisx.Unavailable("deny access", err)
			continue
		}

		seq = reply[1]
		s.denials.Add(1)
		s.ledger.replace(reply[2:6])

		if removed := reply[6:]; len(removed) > 0 {
			s.ledger.replace([]int64{removed[0], removed[1], 0, 0})
		}
	}

	if failure != nil {
		return 0, failure
	}

	return seq, s.awaitReplicas(ctx, keys)
}

// scanCount is about how many of a user's resources are denied in one round trip.
const scanCount = 200

// DenyUser denies a user every resource of a workspace, or every resource at all if workspace is "". It is safe to repeat.
// The caller must wait for the replicas of the user's hash slot.
func (s *Store) DenyUser(ctx context.Context, userID, workspace string) error {
	scope := allWorkspaces
	if workspace != "" {
		scope = redisx.Escape(workspace)
	}

	_, _, failure := s.askUsers(ctx, []string{userID}, "refuse", scope)
	if failure != nil {
		return failure
	}

	for cursor := uint64(0); ; {
		scanning, cancel := context.WithTimeout(ctx, s.o.Timeout)
		entries, next, err := redisx.ZScan(scanning, s.rdb, s.indexKey(userID), cursor, "", scanCount)
		cancel()

		if err != nil {
			return redisx.Unavailable("list a user's live grants", err)
		}

		var tags []string
		for entry := range slices.Chunk(entries, 2) {
			if workspace == "" || strings.HasPrefix(entry[0], scope+pubsub.TagSeparator) {
				tags = append(tags, entry[0])
			}
		}

		if len(tags) > 0 {
			_, err = s.deny(ctx, tags, []string{userID})
			failure = cmp.Or(failure, err)
		}

		cursor = next
		if cursor == 0 {
			return failure
		}
	}
}
