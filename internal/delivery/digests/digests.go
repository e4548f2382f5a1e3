// Package digests stores which notifications a user's digests are about. Package fallback decides what
// they list, and sends them.
//
// A user has at most one open window for each channel and lane. A notification joins it in one script, and stays a
// member after the window has ended, so joining again changes nothing. Sealing fixes a window's members;
// the next notification opens another. A window is named after the notification that opened it.
//
// Every method is safe to retry, and fails with redisx.ErrUnavailable.
package digests

import (
	"context"
	"embed"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// MaxFailingTime is for how long the attempts at a message may fail.
const MaxFailingTime = 24 * time.Hour

const (
	// longestWait is how long a window may wait in the queue of its channel (delivery.LongestWait).
	longestWait = 7 * 24 * time.Hour
	// staleAfter is how long an overdue window takes members, as it does in quiet hours. One that joined
	// later would be given up too soon.
	staleAfter = MaxFailingTime - 4*time.Hour
	// mostFields limits the groups that a user's windows follow. A later event of any other group is left to
	// its own fallback.
	mostFields = 1000
)

//go:embed *.lua
var luaFiles embed.FS

var (
	lua = &redisx.Lua{Name: "digests", Files: luaFiles, Uses: []*redisx.Lua{inbox.Lua}, Defaults: redisx.Settings{
		"MOST_FIELDS": mostFields, "MOST_THINGS": maxResourceWindows, "STALE_AFTER": staleAfter.Milliseconds(), "WIDTH": inbox.Lua.Defaults["WIDTH"],
	}}

	joinScript   = lua.Script("digest", "join.lua")
	sealScript   = lua.Script("digest", "seal.lua")
	settleScript = lua.Script("digest", "settle.lua")
)

// Store has the windows of all users. It is safe for concurrent use.
type Store struct {
	// OldAge returns the age from which a notification is near the end of the retention. Such members of a waiting
	// window are never pruned, so that their failure can be recorded. It may be nil, or set before the first join.
	OldAge func() time.Duration

	rdb    redisx.Commands
	keys   inbox.Keys
	budget time.Duration
}

// New returns a Store. budget is the timeout of one call to Redis.
func New(rdb redisx.Commands, keys redisx.Keyspace, budget time.Duration) *Store {
	return &Store{rdb: rdb, keys: inbox.Keys{Keyspace: keys}, budget: budget}
}

// windowsKey: hash; "<channel>", or "<channel>/<lane>" → its open window; "<channel> <window> l" → that lane;
// "<channel> <window>" → when it closes, Unix ms;
// "<channel> <window> g<collapse key>" → the id and code of a group's member; "<channel> <window> r" → the
// receivers that wait for another attempt; "<channel> <window> s" → the end and holder of that attempt's lock;
// "<channel> <window> d" exists if the window is due as the summary of a pause;
// "<channel> <window> o" → State.Oldest.
// A window's fields exist until it ends.
func (s *Store) windowsKey(userID string) string { return WindowsKey(s.keys.Keyspace, userID) }

// WindowsKey returns the key that exists while a user has a pending digest.
func WindowsKey(keys redisx.Keyspace, userID string) string { return windowsFamily.Of(keys, userID) }

// membersKey: zset; "<channel> <window> <id> <the fallback's code>" → id. Both keys expire when no entry of
// the queue and no attempt of a queued channel can refer to them any more: After, Digest and 193 hours
// after the last member.
func (s *Store) membersKey(userID string) string { return membersFamily.Of(s.keys.Keyspace, userID) }

// run runs a script on a user's keys.
func (s *Store) run(ctx context.Context, script *redisx.Script, userID string, args redisx.Values) *redis.Cmd {
	keys := redisx.Values{"windows": s.windowsKey(userID), "members": s.membersKey(userID), "log": s.keys.Log(userID), "changes": ""}
	keys["state"] = s.keys.State(userID) // unlike the log, it outlasts the retention
	if args["events"] != "" || script == mergeScript {
		keys["changes"] = s.keys.Changes(userID)
	}

	return redisx.Run(ctx, s.rdb, script, args, keys)
}

func decimal[N ~int64](n N) string { return strconv.FormatInt(int64(n), 10) }

// Window identifies a window.
type Window struct {
	UserID, Channel string
	ID              notify.ID
}

func (w Window) name() string { return w.Channel + " " + strconv.FormatInt(int64(w.ID), 10) }

// Member is a notification in a window.
type Member struct {
	ID   notify.ID
	Code string // of its fallback (notify.Fallback.AppendCode); after JoinEvents, a space and the group's origin follow
}

// parseMember reads "<id> <code>", which join.lua has written.
func parseMember(text string) Member {
	number, code, _ := strings.Cut(text, " ")
	id, _ := notify.ParseID(number)
	return Member{id, code}
}

// Group is the group of a notification. The zero value is none.
type Group struct {
	Key    string    // its collapse key
	Origin notify.ID // its first item; 0 if that is not known
}

// join adds a notification to the user's open window, which then closes after the fallback's digest at the latest.
// If w has an ID, the notification joins no other window. The timer's Closes is 0 if the window has ended or the
// notification is gone.
func (s *Store) join(ctx context.Context, w Window, m Member, group Group, lane Lane, events ...notify.ID) (Timer, error) {
	opener := m.ID
	if len(events) > 0 {
		opener = events[0]
	}

	return s.joinFrom(ctx, w, 0, opener, m, group, lane, events)
}

// Add makes a notification a member of a window that may be sealed, unless it has joined a window before. A series'
// notification is added in any case, because its own entry may have opened the next window meanwhile.
func (s *Store) Add(ctx context.Context, w Window, m Member) error {
	_, err := s.join(ctx, w, m, Group{}, Lane{})

	return err
}

// joinFrom is join for a notification that leaves the window from, or 0.
func (s *Store) joinFrom(ctx context.Context, w Window, from, opener notify.ID, m Member, group Group, lane Lane, events []notify.ID) (Timer, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	code, _, _ := strings.Cut(m.Code, " ")
	code, _, _ = strings.Cut(code, "@") // a resend's number or a series may follow
	f, urgency, _ := notify.ParseFallbackCode(code)
	if lane.Length > 0 {
		f.Digest = lane.Length
	}
	if !lane.Hour.IsZero() {
		f.Digest = longestSchedule
	}
	if lane.Pause != NoPause {
		f.Digest = time.Until(time.UnixMilli(lane.Closes))
	}
	keep := f.Digest + f.After + keptAfterClosing
	only := ""
	if w.ID != 0 {
		only = decimal(w.ID)
	}

	oldAge := keep
	if s.OldAge != nil {
		oldAge = s.OldAge()
	}

	v, err := s.run(ctx, joinScript, w.UserID, redisx.Values{
		"events": inbox.EventList(events), "opener": decimal(opener), "leaves": decimal(from), "oldAge": decimal(oldAge.Milliseconds()),
		"channel": w.Channel, "id": decimal(m.ID), "code": m.Code, "group": group.Key, "origin": decimal(group.Origin), "only": only,
		"length": decimal(f.Digest.Milliseconds()), "keep": decimal(keep.Milliseconds()), "lane": lane.name(), "at": decimal(lane.Closes),
		"inOrder": redisx.Flag(lane.Resource == InOrder.Resource), "urgent": redisx.Flag(urgency == notify.UrgencyHigh),
	}).Int64Slice()
	if err != nil || len(v) < 3 {
		return Timer{Window: w}, failure("join a digest", err)
	}
	w.ID = notify.ID(v[0])
	return Timer{Window: w, Closes: v[1], Scheduled: v[2] == 1}, nil
}

// State is how far a window has got.
type State struct {
	Closes  int64    // Unix ms by Redis's clock; 0: it has ended
	Open    bool     // notifications can still join
	Waiting []string // after an attempt: the receivers that get another

	Groups map[string]Member // by collapse key

	Hour    time.Time // as in Lane
	OfThing bool      // its lane has a thing

	InOrder   bool      // its lane is InOrder
	Continued bool      // Carry has made it
	Oldest    notify.ID // its oldest member at the last Advance; 0 without one

	Interval time.Duration // as in Lane

	Pause   PauseLane
	Part    int  // as in Lane
	Summary bool // a pause does not hold its notifications, because they are due as a summary, or continue one
}

// InSequence reports whether the window keeps what it cannot send now, instead of passing it to another window.
func (s State) InSequence() bool { return s.InOrder || s.Continued }

// State returns the state of a window.
func (s *Store) State(ctx context.Context, w Window) (State, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	fields, err := s.rdb.HGetAll(ctx, s.windowsKey(w.UserID)).Result()

	return stateIn(fields, w), failure("read a digest", err)
}

func stateIn(fields map[string]string, w Window) State {
	name := w.name()
	lane := fields[name+" l"]
	open := fields[strings.TrimSuffix(w.Channel+"/"+lane, "/")]

	state := State{Open: w.Channel+" "+open == name, Groups: map[string]Member{}, Hour: hourOf(lane), OfThing: strings.Contains(lane, resourceMark)}
	state.Interval = intervalOf(lane)
	state.Pause, state.Part = pauseOf(lane)
	state.InOrder = lane == inOrderName
	state.Continued = strings.HasPrefix(lane, continuedMark)
	state.Summary = fields[name+" d"] != "" || state.Part > 0
	state.Closes, _ = strconv.ParseInt(fields[name], 10, 64) // 0 without the field
	state.Oldest, _ = notify.ParseID(fields[name+" o"])      // 0 without the field
	if receivers, ok := fields[name+" r"]; ok {
		state.Waiting = strings.Split(receivers, " ")
	}
	for field, member := range fields {
		if key, ok := strings.CutPrefix(field, name+" g"); ok {
			state.Groups[key] = parseMember(member)
		}
	}
	return state
}

// FollowGroups adds the items that have replaced those of state.Groups, to the window and to that map. Their
// own fallbacks then find that they are members already.
func (s *Store) FollowGroups(ctx context.Context, w Window, state State) error {
	for key, m := range state.Groups {
		id, err := s.itemOf(ctx, w.UserID, key, m)
		if id > m.ID {
			state.Groups[key] = Member{id, m.Code}
			err = s.Add(ctx, w, state.Groups[key])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Following returns when the windows close that have a group and have not been tried, in Unix ms.
func (s *Store) Following(ctx context.Context, userID, key string) (map[Window]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	fields, err := s.rdb.HGetAll(ctx, s.windowsKey(userID)).Result()
	closes := map[Window]int64{}
	for field := range fields {
		name, ours := strings.CutSuffix(field, " g"+key)
		if _, tried := fields[name+" r"]; ours && !tried && fields[name] != "" {
			channel, window, _ := strings.Cut(name, " ")
			closes[Window{userID, channel, parseMember(window).ID}], _ = strconv.ParseInt(fields[name], 10, 64)
		}
	}
	return closes, failure("read a digest", err)
}

// Newest returns the newest item of the group that a member was an item of, or 0 if that group is gone.
func (s *Store) Newest(ctx context.Context, userID, key string, member notify.ID) (notify.ID, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	for last := notify.ID(0); ; { // an event between the two commands removes the record of the item before it
		score, err := s.rdb.ZScore(ctx, s.keys.Changes(userID), inbox.CollapseMember(key)).Result()
		id := inbox.CollapsedID(score)
		if err != nil {
			return 0, failure("follow a group", err)
		}
		about, err := s.rdb.ZRangeByScore(ctx, s.keys.Changes(userID), &redis.ZRangeBy{Min: inbox.GroupScore(id), Max: inbox.GroupScore(id)}).Result()
		switch origin := inbox.GroupOrigin(about); {
		case err != nil:
			return 0, failure("follow a group", err)
		case origin > member || (origin == 0 && id == last):
			return s.earlierItem(ctx, userID, key, member, id)
		case origin != 0:
			return id, nil
		}
		last = id
	}
}

// Members returns the members of a window, newest first, also after it has ended.
func (s *Store) Members(ctx context.Context, w Window) (list []Member, _ error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	all, err := s.rdb.ZRevRange(ctx, s.membersKey(w.UserID), 0, -1).Result()
	prefix := w.name() + " "
	for _, member := range all {
		if rest, ok := strings.CutPrefix(member, prefix); ok {
			list = append(list, parseMember(rest))
		}
	}
	return list, failure("read a digest", err)
}

// WindowOf returns the window that has a notification on a channel, or 0, and the notification as its member.
func (s *Store) WindowOf(ctx context.Context, userID, channel string, id notify.ID) (notify.ID, Member, error) {
	within, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	members, err := s.rdb.ZRangeByScore(within, s.membersKey(userID), &redis.ZRangeBy{Min: decimal(id), Max: decimal(id)}).Result()
	for _, member := range members {
		if rest, ok := strings.CutPrefix(member, channel+" "); ok {
			window := parseMember(rest)
			return window.ID, parseMember(window.Code), nil
		}
	}
	return 0, Member{}, failure("read a digest", err)
}

// Seal fixes the members of a window.
func (s *Store) Seal(ctx context.Context, w Window) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	return failure("seal a digest", s.run(ctx, sealScript, w.UserID, redisx.Values{"channel": w.Channel, "window": decimal(w.ID)}).Err())
}

// SettleAs records which receivers of a sealed window get another attempt. Without any the window ends. It releases
// the lock of LockRetry if holder has it.
func (s *Store) SettleAs(ctx context.Context, w Window, waiting []string, holder string) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	args := redisx.Values{"name": w.name(), "ends": redisx.Flag(len(waiting) == 0), "waiting": strings.Join(waiting, " "), "holder": holder}
	return failure("settle a digest", s.run(ctx, settleScript, w.UserID, args).Err())
}

// Erase removes a user's windows.
func (s *Store) Erase(ctx context.Context, userID string) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	return failure("erase digests", s.rdb.Unlink(ctx, s.windowsKey(userID), s.membersKey(userID)).Err())
}

func failure(operation string, err error) error {
	if err == nil || errors.Is(err, redis.Nil) {
		return nil
	}
	return redisx.Unavailable(operation, err)
}
