package digests

import (
	"context"
	"strconv"
	"strings"

	"herald/internal/inbox"
	"herald/internal/notify"
)

// Leave takes a group out of the windows that were opened after its newest remaining event. They had it only
// for events that were recalled, and would repeat what an earlier digest has said. After JoinEvents a window lists a
// group only for the events that have joined, so it needs nothing.
func (s *Store) Leave(ctx context.Context, userID string, g inbox.Rewound) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	fields, err := s.rdb.HGetAll(ctx, s.windowsKey(userID)).Result()
	for field, member := range fields {
		name, ours := strings.CutSuffix(field, " g"+g.CollapseKey)
		_, number, _ := strings.Cut(name, " ")
		if window, _ := notify.ParseID(number); !ours || window <= g.Newest || parseMember(member).Origin() != 0 {
			continue
		}
		if err = s.rdb.HDel(ctx, s.windowsKey(userID), field).Err(); err == nil {
			item := name + " " + strconv.FormatInt(int64(g.Item), 10) + " " + parseMember(member).Code
			err = s.rdb.ZRem(ctx, s.membersKey(userID), item).Err()
		}
		if err != nil {
			break
		}
	}
	return failure("leave a digest", err)
}
