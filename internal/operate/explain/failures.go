package explain

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
)

// Limit: The list of failures does not count people. Each device has its own entry, with its last failure. Of
// webhooks, only notification.unacked is listed. Addresses are masked there, but a user id that is an address is not.

// failuresKey: zset with all scores 0; a channel's last FailuresKept failures, each as its cursor, a tab and its JSON.
// Lives for the retention after the last one.
func (j *Journal) failuresKey(channel string) string {
	return failuresFamily.Key(j.keys, channel)
}

// missedKey: zset; the hashes of the users who may be in failuresKey, by their last failure (Unix ms). It spares the
// erasure of any other user a search, so it is written first and keeps more. Lives for Journal.life.
func (j *Journal) missedKey(channel string) string { return missedFamily.Key(j.keys, channel) }

// FailuresKept is how many failures are listed for each channel.
const FailuresKept = 1000

// Two more kinds of lists are stored like a channel's, so that their entries cannot push its failures out. suppressedList
// has the emails that were skipped because their address had bounced. resentList has the resends that were sent.
const (
	suppressedList = "email_suppressed"
	resentSuffix   = "_resent"
)

func resentList(channel string) string { return channel + resentSuffix }

// listsOf returns the names of all lists of some channels.
func listsOf(channels []string) []string {
	lists := append(slices.Clone(channels), suppressedList)
	for _, channel := range channels {
		lists = append(lists, resentList(channel))
	}

	return lists
}

// keptIn returns how many entries a list keeps.
func keptIn(list string) int {
	if strings.HasSuffix(list, resentSuffix) {
		return 2 * FailuresKept // for the failures and the suppressed emails
	}

	return FailuresKept
}

// list returns the name of the list that an entry belongs to.
func (f Failure) list() string {
	switch f.Reason {
	case delivery.Suppressed:
		return suppressedList
	case string(Sent):
		return resentList(f.Channel)
	default:
		return f.Channel
	}
}

// Failure is a message that has failed for good, at one receiver.
type Failure struct {
	UserID       string    `json:"userId"`
	Notification notify.ID `json:"notification"`
	Channel      string    `json:"channel"`
	At           int64     `json:"at"`     // Unix ms
	Reason       string    `json:"reason"` // as in a Step
	Detail       string    `json:"detail"` // the service's words, without addresses; "" if there are none

	Notifications []notify.ID `json:"notifications,omitempty"` // all that a digest has, newest first

	message string // see messageHash
}

// FailurePage is the response of GET /failures.
type FailurePage struct {
	Failures []Failure `json:"failures"` // the newest first
	Next     *string   `json:"next"`     // the before of the next page; null on the last

	Partial bool `json:"-"` // a list is full, so older failures may have been dropped
}

// FailureQuery selects a page of failures.
type FailureQuery struct {
	Channel string // default: all
	Before  string // ValidCursor must accept it; default: the page is the newest
	Limit   int    // at least 1

	Suppressed bool // include the emails that were skipped because their address had bounced
}

// ValidCursor reports whether a string could be FailurePage.Next, or is a time in Unix ms.
func ValidCursor(s string) bool { return cursorForm.MatchString(s) }

var cursorForm = regexp.MustCompile(`^(\d{1,13}|\d{13}-[0-9a-f]{32})$`)

// cursor is unique and sorts as missedKey does: by time, then by user. A retried write has the same one.
func (f Failure) cursor() string {
	return fmt.Sprintf("%013d-%s%s", f.At, shortHash(f.UserID), f.message)
}

// messageHash tells a user's messages apart. All attempts of a message have the same one.
func messageHash(id notify.ID, channel, receiver string) string {
	return shortHash(fmt.Sprintln(id, channel, receiver))
}

// members returns the message's notifications, beginning with the one under which it is listed.
func (f Failure) members() []notify.ID {
	others := slices.DeleteFunc(slices.Clone(f.Notifications), func(id notify.ID) bool { return id == f.Notification })

	return append([]notify.ID{f.Notification}, others...)
}

func (f Failure) wasFor(receiver string) bool {
	return f.message == messageHash(f.Notification, f.Channel, receiver)
}

func shortHash(s string) string {
	sum := sha256.Sum256([]byte(s))
	return hex.EncodeToString(sum[:8])
}

// failuresOf returns the entries that an event adds to the lists.
func failuresOf(e history.Event) (list []Failure) {
	add := func(channel, receiver, reason, detail string) {
		if !e.Message.ListAs(e.ID) {
			return
		}

		f := Failure{UserID: strings.Clone(e.UserID), Notification: e.ID, Channel: channel, At: e.At.UnixMilli(), Reason: reason, Detail: detail}
		f.message = messageHash(e.ID, channel, receiver)
		if e.Message != nil {
			f.Notifications = e.Message.Digest
		}

		list = append(list, f)
	}

	switch {
	case e.What == history.Outcome && e.Why != string(inbox.DeliverySent):
		d := recordOf(e).Delivery
		if s := attempted(d); s.State == Failed {
			add(e.Ref, d.Subscription, s.Reason, serviceWords(d))
		}
	case e.What == history.Outcome && e.Resent:
		add(e.Ref, resentSuffix, string(Sent), "") // one entry for all receivers
	case e.What != history.Channel:
	case e.Why == delivery.NoReceiver && e.Detail == sendpolicy.EmailOnlyNote:
		add(e.Ref, "", e.Why, "no email address is stored for the user, and the notification is not in the inbox")
	case e.Why == delivery.Suppressed:
		add(e.Ref, "", e.Why, "not tried, because the address was blocked after an earlier email bounced")
	case e.Why == delivery.GivenUp:
		for channel := range strings.SplitSeq(e.Ref, "+") {
			add(channel, "", e.Why, "")
		}
	}

	return list
}

// serviceWords returns the last response, beginning with its status if that is an error.
func serviceWords(d inbox.Delivery) string {
	if d.Status < 300 {
		return d.Detail
	}
	status := strconv.Itoa(d.Status)
	if _, quoted, ok := strings.Cut(d.Detail, ": "+status+" "); ok {
		return status + " " + quoted
	}
	return strings.TrimSpace(status + " " + strings.TrimPrefix(d.Detail, status+" "))
}

// unlisted are the failures that are not in Redis yet, by list and oldest first.
type unlisted map[string][]Failure

// add drops those that Redis would not keep either.
func (u unlisted) add(failures ...Failure) {
	for _, f := range failures {
		name := f.list()
		list := append(u[name], f)
		u[name] = list[max(0, len(list)-keptIn(name)):]
	}
}

func (u unlisted) forget(userID string) {
	for channel, list := range u {
		if u[channel] = slices.DeleteFunc(list, func(f Failure) bool { return f.UserID == userID }); len(u[channel]) == 0 {
			delete(u, channel)
		}
	}
}

// writeFailures removes from u what needs no further attempt.
func (j *Journal) writeFailures(u unlisted) error {
	if len(u) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), j.budget)
	defer cancel()
	channels := slices.Collect(maps.Keys(u))
	errs := make([]error, len(channels))
	redisx.EachShard(ctx, j.rdb, j.failuresKeys(channels), func(indexes []int) {
		for _, i := range indexes {
			errs[i] = j.list(ctx, channels[i], u[channels[i]])
		}
	})
	for i, err := range errs {
		if j.finished(err) {
			delete(u, channels[i])
		}
	}
	return errors.Join(errs...)
}

func (j *Journal) failuresKeys(channels []string) (keys []string) {
	for _, channel := range channels {
		keys = append(keys, j.failuresKey(channel))
	}
	return keys
}

// list adds failures to those of their channel.
func (j *Journal) list(ctx context.Context, channel string, failures []Failure) error {
	var users, entries []redis.Z
	for _, f := range failures {
		text, _ := json.Marshal(f) // strings and numbers cannot fail
		users = append(users, redis.Z{Score: float64(f.At), Member: shortHash(f.UserID)})
		entries = append(entries, redis.Z{Member: f.cursor() + "\t" + string(text)})
	}
	key, missed := j.failuresKey(channel), j.missedKey(channel)
	kept := int64(keptIn(channel))
	_, err := redisx.Pipelined(ctx, j.rdb, func(p redisx.Pipeline) error {
		p.ZAddGT(ctx, missed, users...)
		redisx.Renew(ctx, p, missed, j.life())
		p.ZRemRangeByRank(ctx, missed, 0, -2*kept-1)
		return nil
	})
	if err != nil {
		return err
	}
	_, err = redisx.Pipelined(ctx, j.rdb, func(p redisx.Pipeline) error {
		p.ZAdd(ctx, key, entries...)
		redisx.Renew(ctx, p, key, j.retention())
		p.ZRemRangeByRank(ctx, key, 0, -kept-1)
		p.ZRemRangeByLex(ctx, key, "-", "("+j.oldestCursor())
		p.ZRemRangeByScore(ctx, missed, "-inf", fmt.Sprint(time.Now().Add(-j.life()).UnixMilli()))
		return nil
	})
	return err
}

// oldestCursor is where the retention begins.
func (j *Journal) oldestCursor() string {
	return fmt.Sprintf("%013d", time.Now().Add(-j.retention()).UnixMilli())
}

// listing is what a list holds.
type listing struct {
	entries []string // newest first
	full    bool
}

// listed reads some lists. A message that has failed again, after a crash or a resend, has only its last entry in the
// first list that has it.
func (j *Journal) listed(ctx context.Context, names []string) (map[string]listing, error) {
	ctx, cancel := context.WithTimeout(ctx, j.budget)
	defer cancel()

	keys := j.failuresKeys(names)
	bounds := redis.ZRangeBy{Min: "[" + j.oldestCursor(), Max: "+"}
	replies := make([]*redis.StringSliceCmd, len(keys))
	redisx.PipelineEach(ctx, j.rdb, keys, func(p redisx.Pipeline, i int) { replies[i] = p.ZRevRangeByLex(ctx, keys[i], &bounds) })

	lists := map[string]listing{}
	seen := map[string]bool{}
	for i, reply := range replies {
		if err := reply.Err(); err != nil {
			return nil, redisx.Unavailable("read the failures", err)
		}

		list := listing{full: len(reply.Val()) >= keptIn(names[i])}
		for _, entry := range reply.Val() {
			cursor, _, _ := strings.Cut(entry, "\t")
			_, hashes, _ := strings.Cut(cursor, "-")
			if !seen[hashes] {
				seen[hashes] = true
				list.entries = append(list.entries, entry)
			}
		}
		lists[names[i]] = list
	}

	return lists, nil
}

func parseFailure(entry string) (f Failure) {
	cursor, text, _ := strings.Cut(entry, "\t")
	_ = json.Unmarshal([]byte(text), &f) // list has written it
	_, f.message, _ = strings.Cut(cursor, "-"+shortHash(f.UserID))

	return f
}

// Failures returns the newest final failures of all nodes. It fails with redisx.ErrUnavailable.
func (j *Journal) Failures(ctx context.Context, q FailureQuery) (FailurePage, error) {
	names := via.Names()
	if q.Channel != "" {
		names = []string{q.Channel}
	}
	if q.Suppressed && slices.Contains(names, recipients.Email) {
		names = append(slices.Clone(names), suppressedList)
	}

	j.Flush()
	lists, err := j.listed(ctx, names)
	if err != nil {
		return FailurePage{}, err
	}

	page := FailurePage{Failures: []Failure{}}

	var entries []string
	for _, list := range lists {
		entries = append(entries, list.entries...)
		page.Partial = page.Partial || list.full
	}

	if q.Before != "" {
		before := fmt.Sprintf("%013s", q.Before)
		entries = slices.DeleteFunc(entries, func(entry string) bool { return entry >= before })
	}
	slices.SortFunc(entries, func(a, b string) int { return cmp.Compare(b, a) })

	for _, entry := range entries[:min(q.Limit, len(entries))] {
		f := parseFailure(entry)

		page.Failures = append(page.Failures, f)
		if len(entries) > q.Limit {
			page.Next = new(f.cursor())
		}
	}

	return page, nil
}

// unlist removes a user's failures, and returns the channels whose missedKey has the user. That must stay so until
// no node is between the two writes of list.
func (j *Journal) unlist(ctx context.Context, userID string) (channels []string, _ error) {
	unknown, err := delivery.UnknownChannels(ctx, j.rdb, j.keys)
	if err != nil {
		return nil, err
	}

	all, user := listsOf(append(via.Names(), unknown...)), shortHash(userID)
	found := make([]*redis.FloatCmd, len(all))
	redisx.PipelineEach(ctx, j.rdb, j.failuresKeys(all), func(p redisx.Pipeline, i int) { found[i] = p.ZScore(ctx, j.missedKey(all[i]), user) })
	for i, channel := range all {
		if err := found[i].Err(); errors.Is(err, redis.Nil) {
			continue
		} else if err != nil {
			return nil, err
		}
		entries, err := j.rdb.ZRange(ctx, j.failuresKey(channel), 0, -1).Result()
		entries = slices.DeleteFunc(entries, func(entry string) bool {
			_, afterTime, _ := strings.Cut(entry, "-")
			return !strings.HasPrefix(afterTime, user)
		})
		if len(entries) > 0 {
			err = j.rdb.ZRem(ctx, j.failuresKey(channel), entries).Err()
		}
		if err != nil {
			return nil, err
		}
		channels = append(channels, channel)
	}
	return channels, nil
}

// eraseFailures removes all that the lists have about a user. No node may write about the user any more.
func (j *Journal) eraseFailures(ctx context.Context, userID string) error {
	channels, err := j.unlist(ctx, userID)
	for _, channel := range channels {
		err = cmp.Or(err, j.rdb.ZRem(ctx, j.missedKey(channel), shortHash(userID)).Err())
	}
	return err
}
