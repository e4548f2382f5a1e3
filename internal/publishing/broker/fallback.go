package broker

import (
	"context"
	"crypto/rand"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
)

// A notification with a fallback has an entry for each step in a queue (internal/queue/delayed):
// "<notify.Fallback's code> <reference>". The reference says which notification it is. On a single
// server it is the difference between the notification's id and the time of the entry, "" for 0. The
// script that stores the notification adds the entry, so there is none without the other.
//
// On a Redis Cluster the queue is in another slot, so the entry is added before the notification is
// stored. Its reference is random. The script then writes the reference, with the id, into the user's
// state. A reference that is not there after a while belongs to a publish that has failed.
//
// Of the events of a group, only the first since the group's last fallback has an entry, or on a Cluster a
// reference that is written, and those that ask for an earlier message. Its code ends with via.GroupMark.

// Fallbacks names the keys of that queue.
func Fallbacks(keys redisx.Keyspace) delayed.Keys {
	return delayed.Keys{Keyspace: keys, Queue: "fallback"}
}

// planned reports whether a draft will have an entry.
func planned(d *notify.Draft) bool { return d.Fallback != nil && !d.Ephemeral && d.Skip == 0 }

// urges reports whether a planned draft may make a message urgent that is waiting already, and its own entry would
// come too late for that. It then gets an entry with via.UrgeMark, a second later. On a single server group.lua adds it.
func urges(d *notify.Draft) bool {
	return d.Group != nil && d.Urgency == notify.UrgencyHigh && lastSend(d.Fallback) > time.Second
}

// lastSend returns how long after its publish a fallback's last message is due, with its digest.
func lastSend(f *notify.Fallback) (last time.Duration) {
	for step := range f.Steps {
		last = max(last, step.After+step.Digest)
	}

	return last
}

func seconds(d time.Duration) string { return strconv.Itoa(int(math.Ceil(d.Seconds()))) }

// codeOf returns the start of the queue entry for a draft's step.
func codeOf(d *notify.Draft, step *notify.Fallback) string {
	code := step.AppendCode(nil, d.Urgency)
	if d.Group != nil {
		code = append(code, via.GroupMark...)
	}

	if series := d.Series(); series != "" {
		return string(code) + via.SeriesMark + series
	}

	return string(code)
}

// stepOf returns the nth step of a draft from 0. It is nil if there is no such step, or nothing is planned.
func stepOf(d *notify.Draft, n int) *notify.Fallback {
	switch {
	case !planned(d) || n > len(d.Fallback.Later):
		return nil
	case n == 0:
		return d.Fallback
	}

	return &d.Fallback.Later[n-1]
}

func anyPlanned(drafts []notify.Draft) bool {
	return slices.ContainsFunc(drafts, func(d notify.Draft) bool { return planned(&d) })
}

// refer adds the entries of the drafts on a Redis Cluster, and returns the references of each one's steps. Each draft
// has its own error.
func (b *Broker) refer(ctx context.Context, drafts ...*notify.Draft) (references [][]string, errs []error) {
	references, errs = make([][]string, len(drafts)), make([]error, len(drafts))
	var list []delayed.Addition
	var places []int
	for i, d := range drafts {
		for step := range stepOf(d, 0).Steps {
			reference := referenceMark + rand.Text()[:12]
			if d.Group != nil { // group.lua needs the delay in seconds
				reference += ":" + seconds(step.After)
			}

			references[i] = append(references[i], reference)
			list = append(list, delayed.Addition{UserID: d.UserID, Text: codeOf(d, step) + " " + reference, Delay: step.After})
			places = append(places, i)
		}

		if planned(d) && urges(d) {
			// The script has yet to choose between the group's two possible keys.
			for _, suffix := range []string{"", notify.KindMark + inbox.NoteOf(d).Kind} {
				text := via.UrgeMark + inbox.CollapseName(d.Replaces()) + suffix
				list = append(list, delayed.Addition{UserID: d.UserID, Text: text, Delay: time.Second})
				places = append(places, i)
			}
		}
	}
	if len(list) == 0 {
		return references, errs
	}
	ctx, cancel := b.budget(ctx)
	defer cancel()
	for i, err := range b.fallbacks.Add(ctx, b.rdb, list) {
		if err != nil {
			errs[places[i]] = redisx.Unavailable("plan a fallback", err)
		}
	}
	return references, errs
}

// referenceMark begins a reference. No other field of a user's state begins with it.
const referenceMark = "f:"

// ErrNotYet means that a notification may still be published.
var ErrNotYet = errors.New("broker: not published yet")

// FallbackID returns which notification an entry of the queue is about, 0 if it was not published.
// Errors: ErrNotYet, redisx.ErrUnavailable.
func (b *Broker) FallbackID(ctx context.Context, e delayed.Entry, reference string) (notify.ID, error) {
	if !strings.HasPrefix(reference, referenceMark) {
		return offsetID(e, reference), nil
	}
	ctx, cancel := b.budget(ctx)
	defer cancel()
	id, err := b.rdb.HGet(ctx, b.stateKey(e.UserID), reference).Int64()
	switch {
	case errors.Is(err, redis.Nil) && e.Age < inbox.PublishTime:
		return 0, ErrNotYet
	case err != nil && !errors.Is(err, redis.Nil):
		return 0, redisx.Unavailable("read a fallback", err)
	}
	return notify.ID(id), nil
}

// DropNeedless finds the entries whose notification was removed, or for which needless accepts what the
// user has done, and drops their references. It takes a few round trips for all of them, and may miss
// some: needless gets only Read, Archived, Seen and the acks of Devices, and perhaps not all that hold.
func (b *Broker) DropNeedless(ctx context.Context, entries []delayed.Entry, references []string, needless func(i int, n inbox.Notification) bool) (dropped []bool) {
	questions := make([]inbox.Question, len(entries))
	for i, e := range entries {
		questions[i].UserID = e.UserID
		if strings.HasPrefix(references[i], referenceMark) {
			questions[i].Field = references[i]
		} else {
			questions[i].ID = offsetID(e, references[i])
		}
	}
	dropped = b.boxes.DealtWith(ctx, questions, needless)
	var keys, fields []string
	for i, q := range questions {
		if dropped[i] && q.Field != "" {
			keys, fields = append(keys, b.stateKey(q.UserID)), append(fields, q.Field)
		}
	}
	ctx, cancel := b.budget(context.WithoutCancel(ctx)) // the entries end, so nothing would drop them later
	defer cancel()
	redisx.PipelineEach(ctx, b.rdb, keys, func(p redisx.Pipeline, i int) { p.HDel(ctx, keys[i], fields[i]) }) // errors: see DropFallback
	return dropped
}

// offsetID returns the id that a reference without referenceMark means.
func offsetID(e delayed.Entry, reference string) notify.ID {
	offset, _ := strconv.ParseInt(reference, 10, 64)
	return notify.ID(e.Added + offset)
}

// KnownReference returns a reference for an entry whose notification is known. DropFallback does not
// affect it.
func KnownReference(e delayed.Entry, id notify.ID) string {
	return strconv.FormatInt(int64(id)-e.Added, 10)
}

// DropFallback removes a reference from the user's state. If Redis does not answer, it stays there
// until the state expires.
func (b *Broker) DropFallback(ctx context.Context, userID, reference string) {
	if strings.HasPrefix(reference, referenceMark) {
		ctx, cancel := b.budget(ctx)
		defer cancel()
		_ = b.rdb.HDel(ctx, b.stateKey(userID), reference).Err()
	}
}
