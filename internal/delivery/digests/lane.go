package digests

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"strconv"
	"strings"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

var moveScript = lua.Script("digest", "move.lua")

// longestSchedule is the longest time that the window of a daily or weekly digest stays open. It is a week, plus two
// days in case the user moves to a distant time zone.
const longestSchedule = 9 * 24 * time.Hour

// Lane decides which digest window a notification joins, because a user can have several windows open on one channel.
// Two lanes select the same window if Lane.name returns the same string for both, even if their fields differ. In
// particular, the name ignores Closes unless Pause is UntilExpiry. The zero value is the default lane.
type Lane struct {
	Workspace string // the ID of a workspace that has separate digests, or ""

	// If Resource.About is set, the notifications about that resource get their own digest window (see resource.go).
	Resource notify.Thing

	// Hour is set for a daily or weekly digest. It is the user's wall-clock time when the window closes, written as
	// UTC, so it stays the same if the user changes time zones. If Hour is zero and there is no pause, the digest
	// delays in the notifications' fallbacks decide when the window closes.
	Hour time.Time
	// Closes is when the window closes, in Unix ms. For a daily or weekly digest, it is Hour in the user's current time
	// zone. For a window that holds email during a pause, it is the latest time at which the window may close.
	Closes int64

	// Interval is set if the user has chosen an email interval. Each interval is a separate lane.
	Interval time.Duration
	// Length is how long the window may stay open from now on, unless Closes is set. The default is the digest delay of
	// the notification's fallback.
	Length time.Duration

	Pause PauseLane
	Part  int // for Continuation: how many emails have come before this one
}

// InOrder is the lane whose window sends its notifications one at a time. The window stays open until it is empty, so
// that a later notification cannot overtake. Release 0.12.0 takes it for the lane of a resource, and no real resource's
// name has a line break.
var InOrder = Lane{Resource: notify.Thing{About: "\ninvitations"}, Length: time.Second}

var inOrderName = InOrder.name()

// PauseLane says whether a digest window holds back email because the user has paused it, and if so, until when.
type PauseLane int

// The values of PauseLane.
const (
	NoPause  PauseLane = iota
	UntilEnd           // the window closes when the pause ends, or when a summary is due
	// UntilExpiry means that the window closes before the pause ends, because its notifications would otherwise expire.
	// Each closing time is a separate lane.
	UntilExpiry
	Continuation // the window has the notifications for which the email of an UntilEnd window had no room
)

const (
	pauseMark    = "!"
	partMark     = "p"
	intervalMark = "~"
)

// pauseOf returns Lane.Pause and Lane.Part for a lane's name.
func pauseOf(lane string) (_ PauseLane, part int) {
	_, rest, paused := strings.Cut(lane, pauseMark)
	number, isPart := strings.CutPrefix(rest, partMark)

	switch {
	case !paused || strings.HasPrefix(lane, continuedMark):
		return NoPause, 0
	case rest == "":
		return UntilEnd, 0
	case isPart:
		part, _ = strconv.Atoi(number) // Lane.name has written it

		return Continuation, part
	}

	return UntilExpiry, 0
}

func intervalOf(lane string) time.Duration {
	_, text, _ := strings.Cut(lane, intervalMark)
	interval, _ := time.ParseDuration(text) // 0 if the lane has no interval

	return interval
}

const hourLayout = "200601021504"

// name returns the lane's name in Redis. The name has no spaces, and consists of those of the following parts that
// apply:
//
//   - a hash of the workspace
//   - '#' and a hash of the resource
//   - '@' and the hour
//   - intervalMark and the interval
//   - pauseMark, which is followed by the closing time for UntilExpiry, or by partMark and Part for Continuation
func (l Lane) name() (name string) {
	if l.Workspace != "" {
		sum := sha256.Sum256([]byte(l.Workspace))
		name = hex.EncodeToString(sum[:12])
	}
	if l.Resource.About != "" {
		sum := sha256.Sum256([]byte(l.Resource.Workspace + "\n" + l.Resource.About))
		name += resourceMark + hex.EncodeToString(sum[:12])
	}
	if !l.Hour.IsZero() {
		name += "@" + l.Hour.Format(hourLayout)
	}
	if l.Interval > 0 {
		name += intervalMark + l.Interval.String()
	}
	if l.Pause != NoPause {
		name += pauseMark
	}
	if l.Pause == UntilExpiry {
		name += decimal(l.Closes)
	}
	if l.Pause == Continuation {
		name += partMark + strconv.Itoa(l.Part)
	}

	return name
}

func hourOf(lane string) time.Time {
	_, text, _ := strings.Cut(lane, "@")
	hour, _ := time.Parse(hourLayout, text) // zero if the lane has no hour

	return hour
}

// Timer says when a window closes.
type Timer struct {
	Window
	Closes    int64 // Unix ms by Redis's clock; 0: there is nothing to wait for
	Scheduled bool  // the window is for a daily or weekly digest, or holds back email during a pause
}

// JoinLane adds a notification to the user's open window of the given lane. A notification that has already joined a
// window stays there.
func (s *Store) JoinLane(ctx context.Context, userID, channel string, m Member, group Group, lane Lane) (Timer, error) {
	return s.join(ctx, Window{UserID: userID, Channel: channel}, m, group, lane)
}

// JoinEvents is like JoinLane, but adds only the given events of a notification group. m is the group's inbox item. The
// group's other events may be in other windows. If group.Origin is unknown (0), JoinEvents is the same as JoinLane.
func (s *Store) JoinEvents(ctx context.Context, userID, channel string, m Member, group Group, lane Lane, events []notify.ID) (Timer, error) {
	if group.Origin == 0 {
		return s.JoinLane(ctx, userID, channel, m, group, lane)
	}

	m.Code += " " + decimal(group.Origin) // release 0.7.0 ignores this suffix, and finds the group by its key

	return s.join(ctx, Window{UserID: userID, Channel: channel}, m, group, lane, events...)
}

// Rejoin moves the notification m from one digest window to the open window of the given lane. The argument from is the
// old window. If the lane has no open window, Rejoin opens one, and uses the
// argument opener as its ID. In all other respects it is like JoinEvents.
func (s *Store) Rejoin(ctx context.Context, from Window, opener notify.ID, m Member, group Group, lane Lane, events []notify.ID) (Timer, error) {
	if group.Origin == 0 {
		events = nil
	} else {
		m.Code += " " + decimal(group.Origin)
	}

	return s.joinFrom(ctx, Window{UserID: from.UserID, Channel: from.Channel}, from.ID, opener, m, group, lane, events)
}

// Origin returns the ID of the first inbox item of the notification group to which m belongs. It returns 0 unless m was
// added to its digest window by JoinEvents or Rejoin, because only they record that ID.
func (m Member) Origin() notify.ID {
	_, text, _ := strings.Cut(m.Code, " ")
	origin, _ := notify.ParseID(text) // 0 if the code has no origin

	return origin
}

// Hours returns the Lane.Hour of each of a user's open daily or weekly windows.
func (s *Store) Hours(ctx context.Context, userID string) (map[Window]time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	fields, err := s.rdb.HGetAll(ctx, s.windowsKey(userID)).Result()
	hours := map[Window]time.Time{}
	for field, window := range fields {
		channel, lane, hasLane := strings.Cut(field, "/")
		if hour := hourOf(lane); hasLane && !strings.Contains(field, " ") && !hour.IsZero() {
			hours[Window{userID, channel, parseMember(window).ID}] = hour
		}
	}

	return hours, failure("read a digest", err)
}

// Move changes when a scheduled digest window closes. byTimer must be true only if the caller is handling the window's
// own timer. Other callers cannot move a window that is about to close, because its timer may already be sending the
// digest.
func (s *Store) Move(ctx context.Context, w Window, to time.Time, byTimer bool) (Timer, error) {
	return s.move(ctx, w, to, redisx.Values{"byTimer": redisx.Flag(byTimer), "summary": redisx.Flag(false)})
}

// MoveAsSummary is like Move, but also sets State.Summary, so that the user's pause no longer holds the window's
// notifications.
func (s *Store) MoveAsSummary(ctx context.Context, w Window, to time.Time) (Timer, error) {
	return s.move(ctx, w, to, redisx.Values{"byTimer": redisx.Flag(false), "summary": redisx.Flag(true)})
}

func (s *Store) move(ctx context.Context, w Window, to time.Time, args redisx.Values) (Timer, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	args["name"] = w.name()
	args["at"] = decimal(to.UnixMilli())
	closes, err := s.run(ctx, moveScript, w.UserID, args).Int64()

	return Timer{Window: w, Closes: closes, Scheduled: true}, failure("move a digest", err)
}
