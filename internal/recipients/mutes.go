package recipients

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// MaxMutes is how many resources a user can mute.
const MaxMutes = 10_000

var muteScript = Lua.Script("preferences", "mute.lua")

// Mute is a resource that a user has muted.
type Mute struct {
	notify.Thing
	At int64 `json:"mutedAt"` // Unix ms
}

// MuteMember returns a resource's member in the sorted set of a user's mutes. Neither the workspace nor the name can
// contain a tab.
func MuteMember(t notify.Thing) string { return t.Workspace + "\t" + t.About }

func muteOf(member string, score float64) Mute {
	workspace, about, _ := strings.Cut(member, "\t")

	return Mute{About: about, Workspace: workspace, At: int64(score)}
}

// SetMute mutes or unmutes a resource, and announces the change to the user's open connections. Muting fails with a
// *notify.FieldError if the user has already muted MaxMutes resources.
func (s *Store) SetMute(ctx context.Context, userID string, t notify.Thing, muted bool) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	frame, _ := json.Marshal(struct { // strings and a boolean always encode
		Type string `json:"type"`
		notify.Thing
		Muted bool `json:"muted"`
	}{"mute", t, muted})
	channel, message := s.told(userID, string(frame))

	keys := []string{MutesFamily.Of(s.Keys.Keyspace, userID)}
	done, err := muteScript.Run(ctx, s.rdb, keys, MuteMember(t), muted, MaxMutes, channel, message).Bool()
	if err != nil {
		return redisx.Unavailable("store a mute", err)
	}
	if !done {
		return &notify.FieldError{Field: "about", Problem: fmt.Sprintf("cannot be muted: the user has %d mutes, which is the limit; end some first", MaxMutes)}
	}

	return nil
}

// MutesAmong returns the user's mutes for the given resources.
func (s *Store) MutesAmong(ctx context.Context, userID string, resources []notify.Thing) ([]Mute, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	p := redisx.NewPipeline(s.rdb)
	reply := s.queueMutes(ctx, p, userID, resources)
	_, _ = p.Exec(ctx) // each command has its own error

	return reply()
}

// queueMutes adds the commands of MutesAmong to a pipeline. Call reply after the pipeline has run, to get the mutes.
func (s *Store) queueMutes(ctx context.Context, p redisx.Pipeline, userID string, resources []notify.Thing) (reply func() ([]Mute, error)) {
	var members []string
	scores := map[string]*redis.FloatCmd{}
	for _, t := range resources {
		if member := MuteMember(t); scores[member] == nil {
			members = append(members, member)
			scores[member] = p.ZScore(ctx, MutesFamily.Of(s.Keys.Keyspace, userID), member)
		}
	}

	return func() (mutes []Mute, _ error) {
		for _, member := range members {
			score, err := scores[member].Result()
			if err == nil {
				mutes = append(mutes, muteOf(member, score))
			} else if !errors.Is(err, redis.Nil) {
				return nil, redisx.Unavailable("read mutes", err)
			}
		}

		return mutes, nil
	}
}

// muteCursor is a position in a user's list of mutes, which is sorted newest first. Unlike an offset, it stays valid if
// the user unmutes resources between two pages, which is common in a preferences panel.
type muteCursor struct {
	score  float64
	member string
}

// mutesAtOnce is how many mutes ListMutes reads in one command.
const mutesAtOnce = 500

var errMuteCursor = &notify.FieldError{Field: "after", Problem: "must be the next of the previous page"}

// ListMutes returns up to limit of a user's mutes that match sel, newest first. Pass "" as after to get the first page,
// and the returned next to get the following page. next is "" on the last page. If after is invalid, ListMutes fails
// with a *notify.FieldError.
func (s *Store) ListMutes(ctx context.Context, userID string, sel *notify.Selection, after string, limit int) (mutes []Mute, next string, _ error) {
	from, err := parseMuteCursor(after)
	if err != nil {
		return nil, "", err
	}

	bounds := redis.ZRangeBy{Min: "-inf", Max: strconv.FormatFloat(from.score, 'f', -1, 64), Count: mutesAtOnce}
	for last := from; ; bounds.Offset += mutesAtOnce {
		within, cancel := context.WithTimeout(ctx, s.budget)
		page, err := s.rdb.ZRevRangeByScoreWithScores(within, MutesFamily.Of(s.Keys.Keyspace, userID), &bounds).Result()
		cancel()
		if err != nil {
			return nil, "", redisx.Unavailable("read mutes", err)
		}

		for _, z := range page {
			member, _ := z.Member.(string)
			mute := muteOf(member, z.Score)
			if (z.Score == from.score && member >= from.member) || !sel.Matches(notify.Labels{Workspace: mute.Workspace}) {
				continue
			}
			if len(mutes) == limit {
				return mutes, last.String(), nil
			}

			mutes = append(mutes, mute)
			last = muteCursor{z.Score, member}
		}

		if len(page) < mutesAtOnce {
			return mutes, "", nil
		}
	}
}

func (c muteCursor) String() string { return fmt.Sprintf("%.0f-%x", c.score, c.member) }

func parseMuteCursor(text string) (c muteCursor, _ error) {
	if text == "" {
		return muteCursor{score: float64(notify.MaxID)}, nil
	}

	var at int64
	if _, err := fmt.Sscanf(text, "%d-%x", &at, &c.member); err != nil {
		return c, errMuteCursor
	}
	c.score = float64(at)

	return c, nil
}
