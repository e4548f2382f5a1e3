package inbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

var importScript = Lua.Script("import", "import.lua")

// ErrImportLost means that Redis has lost notifications that it had acknowledged earlier in the import.
var ErrImportLost = errors.New("imported notifications are gone from Redis, as after a failover or restart")

// ImportRow is a notification to import, which another system has already sent.
type ImportRow struct {
	Draft          notify.Draft // its message must not contain a line feed
	ID             notify.ID
	SentAt         int64 // Unix ms
	Read, Archived bool
}

func (r *ImportRow) mark() int {
	switch {
	case r.Read && r.Archived:
		return int(markArchivedRead)
	case r.Archived:
		return int(markArchived)
	case r.Read:
		return int(markRead)
	}

	return int(markNone)
}

// ImportCounts counts the imported rows by their result.
type ImportCounts struct {
	Stored    int64
	Present   int64 // already stored by an earlier import
	Overtaken int64 // not stored, because the user has already had a notification with this or a higher ID
}

// Importer appends imported notifications to users' logs. It is not safe for concurrent use.
type Importer struct {
	Counts ImportCounts // the totals of all calls, including calls that partly failed

	rdb    redisx.Commands
	o      Options
	script *redisx.Script
	boxes  *Boxes // only for Trim
	users  map[string]importProgress
}

// importProgress tracks one user's import. sent is the ID of the last row that Redis has acknowledged, whether or not
// the row was new. stored is the ID of the last row that Redis has actually added to the log.
type importProgress struct{ sent, stored notify.ID }

// NewImporter returns an Importer. Of the options, it uses only LogLength, LogRetention, Keys and Budget.
func NewImporter(rdb redisx.Commands, o Options) *Importer {
	// A node that reports expired notifications needs each user's log to outlive its entries by reportMargin. Always
	// add that margin here. The node's next publish might not add it, because a publish that comes soon after the
	// newest imported row does not extend the log's lifetime.
	lasting := o
	lasting.LogRetention += o.reportMargin()

	settings := lasting.Settings()
	settings["LIFETIME"] = o.LogRetention.Milliseconds()

	return &Importer{rdb: rdb, o: o, script: importScript.With(settings), boxes: New(rdb, Node{}, lasting), users: map[string]importProgress{}}
}

// Store appends rows, whose IDs must ascend for each user. It is safe to retry. After an error, the caller must not
// skip to later rows: a log accepts only IDs above its newest, so the failed rows could then never be stored. If Redis
// has lost a user's earlier rows, Store fails with ErrImportLost instead of leaving a hole in the log.
func (im *Importer) Store(ctx context.Context, rows []*ImportRow) error {
	tooLong, err := im.appendRows(ctx, rows)
	for _, userID := range tooLong {
		err = cmp.Or(err, im.boxes.Trim(ctx, userID))
	}

	return err
}

// appendRows stores rows, and returns the users whose logs are now too long.
func (im *Importer) appendRows(ctx context.Context, rows []*ImportRow) (tooLong []string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, im.o.Budget)
	defer cancel()

	lastIDs := map[string]notify.ID{}
	for _, row := range rows {
		lastIDs[row.Draft.UserID] = row.ID
	}

	var userIDs, logs []string
	var cmds []*redis.Cmd
	for userID, lines := range linesByUser(rows) {
		call := importCall{keys: im.o.Keys, userID: userID, lines: string(lines), prior: im.users[userID].sent}
		userIDs = append(userIDs, userID)
		logs = append(logs, call.Value("log"))
		cmds = append(cmds, redisx.Command(ctx, im.script, nil, call))
	}

	redisx.EachShard(ctx, im.rdb, logs, func(indexes []int) {
		var ofShard []*redis.Cmd
		for _, i := range indexes {
			ofShard = append(ofShard, cmds[i])
		}
		redisx.Send(ctx, im.rdb, ofShard...)
	})

	var failure error
	for i, cmd := range cmds {
		counts, err := cmd.Int64Slice()
		if err != nil {
			failure = cmp.Or(failure, redisx.Unavailable("store notifications", err))
			continue
		}
		if len(counts) == 0 {
			failure = cmp.Or(failure, ErrImportLost)
			continue
		}

		user := im.users[userIDs[i]]
		user.sent = lastIDs[userIDs[i]]
		if counts[0] > 0 {
			user.stored = user.sent
		}
		im.users[userIDs[i]] = user

		im.Counts.Stored += counts[0]
		im.Counts.Present += counts[1]
		im.Counts.Overtaken += counts[2]

		if counts[3] > int64(im.boxes.currentLimits().LogLength) {
			tooLong = append(tooLong, userIDs[i])
		}
	}

	return tooLong, failure
}

// verifyBatch is how many users Verify reads in one round trip.
const verifyBatch = 500

// Verify fails with ErrImportLost unless Redis still has each user's last row. It is needed because Store notices a
// loss only when it adds another row for the same user.
func (im *Importer) Verify(ctx context.Context) error {
	for userIDs := range slices.Chunk(slices.Collect(maps.Keys(im.users)), verifyBatch) {
		ends, err := im.LogEnds(ctx, userIDs)
		if err != nil {
			return err
		}

		for i, end := range ends {
			user := im.users[userIDs[i]]

			// Checking end.Taken is not enough: if Redis has lost the imported rows, any later publish to the user
			// raises end.Taken again. So also check that the last stored row is among the ID ranges that Redis has
			// recorded as imported.
			if end.Taken < user.sent || (user.stored > 0 && !inRanges(end.imported, user.stored)) {
				return ErrImportLost
			}
		}
	}

	return nil
}

// LogEnd says where an import can continue a user's log.
type LogEnd struct {
	Taken    notify.ID // only higher IDs can be stored; 0 if the user has never had a notification
	imported string
}

// LogEnds returns the end of each user's log. It writes nothing.
func (im *Importer) LogEnds(ctx context.Context, userIDs []string) ([]LogEnd, error) {
	ctx, cancel := context.WithTimeout(ctx, im.o.Budget)
	defer cancel()

	states := make([]string, len(userIDs))
	for i, userID := range userIDs {
		states[i] = Keys{im.o.Keys}.State(userID)
	}

	replies := make([]*redis.SliceCmd, len(states))
	redisx.PipelineEach(ctx, im.rdb, states, func(p redisx.Pipeline, i int) {
		replies[i] = p.HMGet(ctx, states[i], "last", "undone", "imported")
	})

	ends := make([]LogEnd, len(states))
	for i, reply := range replies {
		fields, err := reply.Result()
		if err != nil {
			return nil, redisx.Unavailable("read users' newest ids", err)
		}

		for _, field := range fields[:2] {
			text, _ := field.(string)
			id, _ := strconv.ParseInt(text, 10, 64) // 0 if the field is missing
			ends[i].Taken = max(ends[i].Taken, notify.ID(id))
		}
		ends[i].imported, _ = fields[2].(string)
	}

	return ends, nil
}

// WasImported reports whether a notification in the user's log came from an import (see imported.lua).
func (b *Boxes) WasImported(ctx context.Context, userID string, id notify.ID) (bool, error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()

	ranges, err := b.rdb.HGet(ctx, b.keys.State(userID), "imported").Result()
	if err != nil && !isNil(err) {
		return false, redisx.Unavailable("read a user's imported ids", err)
	}

	return inRanges(ranges, id), nil
}

func inRanges(ranges string, id notify.ID) bool {
	for text := range strings.SplitSeq(ranges, ";") {
		var from, upTo notify.ID
		_, err := fmt.Sscanf(text, "%d-%d", &from, &upTo)
		if err == nil && from <= id && id <= upTo {
			return true
		}
	}

	return false
}

// linesByUser encodes rows for import.lua. The frames are marked as quiet, because a browser page that was open before
// the import receives them when it reconnects, and must not show toasts for them.
func linesByUser(rows []*ImportRow) map[string][]byte {
	users := map[string][]byte{}
	for _, row := range rows {
		lines := users[row.Draft.UserID]
		lines = fmt.Appendf(lines, "%d %d %d %s", row.ID, row.SentAt, row.mark(), notify.QuietField)
		lines = notify.AppendTail(lines, &row.Draft)
		users[row.Draft.UserID] = append(lines, '\n')
	}

	return users
}

// importCall holds the arguments for one run of import.lua.
type importCall struct {
	keys          redisx.Keyspace
	userID, lines string
	prior         notify.ID
}

// Value implements redisx.Named.
func (c importCall) Value(name string) string {
	switch name {
	case "presence":
		return ""
	case "lines":
		return c.lines
	case "prior":
		return strconv.FormatInt(int64(c.prior), 10)
	}

	return Keys{c.keys}.Named(c.userID, name)
}
