package topics

import (
	"context"
	"embed"

	"herald/internal/redis/redisx"
)

//go:embed *.lua
var luaFiles embed.FS

var (
	lua         = &redisx.Lua{Name: "topics", Files: luaFiles}
	leaveScript = lua.Script("topic_leave", "leave.lua")
)

// Delete removes all members of a topic in small steps, also if Redis is full. A user who is added
// meanwhile may remain a member.
func (s *Store) Delete(ctx context.Context, topic string) error {
	existed := false
	err := s.walk(ctx, s.keys.Members(topic), "", func(userIDs []string) error {
		existed = true
		if err := s.leave(ctx, topic, userIDs); err != nil {
			return err
		}
		return s.release(ctx, topic, userIDs)
	})
	if err == nil {
		err = s.releaseLeftovers(ctx, topic)
	}
	if err == nil && existed {
		s.deleted.Add(1)
	}
	return err
}

// release updates the indexes of users who are leaving.
func (s *Store) release(ctx context.Context, topic string, userIDs []string) error {
	list := Of(topic, userIDs)
	if err := s.unindex(ctx, list, s.keys.Topics); err != nil {
		return err
	}

	_, err := s.drop(ctx, list, s.keys.Leaving)

	return err
}

// releaseLeftovers completes what failed deletions have left.
func (s *Store) releaseLeftovers(ctx context.Context, topic string) error {
	return s.walk(ctx, s.keys.Leaving(topic), "", func(userIDs []string) error { return s.release(ctx, topic, userIDs) })
}

func (s *Store) leave(ctx context.Context, topic string, userIDs []string) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()
	args := []any{leavingLife.Milliseconds()}
	args = redisx.AppendArgs(args, userIDs)
	n, err := leaveScript.Run(ctx, s.rdb, []string{s.keys.Members(topic), s.keys.Leaving(topic)}, args...).Uint64()
	if err != nil {
		return redisx.Unavailable("delete a topic", err)
	}
	s.removed.Add(n)
	return nil
}
