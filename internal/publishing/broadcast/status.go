package broadcast

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/retry"
	"herald/internal/redis/redisx"
)

// ErrNotFound means that there is no such broadcast, or for an edit that it was recalled.
var ErrNotFound = errors.New("this broadcast does not exist: it is older than the retention, was ephemeral, or was recalled before this edit")

// States of a broadcast.
const (
	Scheduled = "scheduled"
	Running   = "running"
	Paused    = "paused"
	Done      = "done"
	Recalled  = "recalled"
)

// Reasons for which a job is paused.
const (
	ReasonMemory      = "memory"
	ReasonUnavailable = "unavailable"
)

var reasons = map[string]string{
	ReasonMemory:      "its remaining copies would take Redis beyond 90% of its maxmemory; the job continues when there is room",
	ReasonUnavailable: "Redis did not store a member's copy; the job keeps trying",
}

// Status is the response of GET /broadcasts/<id>.
type Status struct {
	ID        string `json:"id"`
	State     string `json:"state"`
	Delivered int64  `json:"delivered"`
	Skipped   int64  `json:"skipped"`          // by their preferences
	Failed    int64  `json:"failed,omitempty"` // another program has put something else under a key of theirs

	Workspace string   `json:"workspace,omitempty"`
	Kind      string   `json:"kind,omitempty"`
	About     string   `json:"about,omitempty"`
	Ref       string   `json:"ref,omitempty"`
	Topics    []string `json:"topics,omitempty"`
	Everyone  bool     `json:"everyone,omitempty"`
	Members   int64    `json:"members,omitempty"`  // when the job began; a member of two topics counts twice
	Reason    string   `json:"reason,omitempty"`   // why it is paused
	Changing  string   `json:"changing,omitempty"` // "edit" or "recall" while that has not reached all copies

	DeliverAt  time.Time `json:"deliverAt"`
	FinishedAt time.Time `json:"finishedAt,omitzero"`
	ExpiresAt  time.Time `json:"expiresAt,omitzero"` // of one to everyone

	Warnings []string `json:"warnings,omitempty"` // about an edit

	EmailID string `json:"-"`
}

func (r *record) status() Status {
	s := Status{
		ID: r.id, State: Running, Delivered: r.delivered, Skipped: r.skipped, Failed: r.failed, Topics: r.audience.Topics,
		Workspace: r.thing.Workspace, Kind: r.kind, About: r.thing.About, Ref: r.ref, EmailID: r.emailID,
		Everyone: r.audience.Topics == nil, Members: r.members, DeliverAt: time.UnixMilli(r.at).UTC(),
	}
	switch {
	case r.finished != 0 && r.recalled:
		s.State = Recalled
	case r.finished != 0:
		s.State = Done
	case r.begun == 0:
		s.State = Scheduled
	case r.paused != "":
		s.State, s.Reason = Paused, reasons[r.paused]
	}
	if r.finished != 0 {
		s.FinishedAt = time.UnixMilli(r.finished).UTC()
	} else if r.recalled {
		s.Changing = "recall"
	} else if r.applied != r.rev {
		s.Changing = "edit"
	}
	if r.mode == modeEveryone && r.begun != 0 {
		s.ExpiresAt = time.UnixMilli(r.begun + r.lasts).UTC()
	}
	return s
}

// Status returns the status of a broadcast. It fails with ErrNotFound or redisx.ErrUnavailable.
func (b *Broadcasts) Status(ctx context.Context, id string) (Status, error) {
	r, err := b.readOne(ctx, id)
	if err != nil {
		return Status{}, err
	}
	return r.status(), nil
}

func (b *Broadcasts) readOne(ctx context.Context, id string) (*record, error) {
	if !ValidID(id) {
		return nil, ErrNotFound
	}
	list, err := b.read(ctx, statusFields, id)
	if err != nil {
		return nil, err
	}
	if len(list) == 0 {
		return nil, ErrNotFound
	}
	return list[0], nil
}

// Unfinished returns up to most jobs, first those that have begun in their order and then scheduled ones,
// and how many there are in all.
func (b *Broadcasts) Unfinished(ctx context.Context, most int) (list []Status, all int64, _ error) {
	ids, err := b.oldest(ctx, most)
	if err != nil {
		return nil, 0, err
	}
	if all, err = b.CountUnfinished(ctx); err != nil {
		return nil, 0, err
	}
	records, err := b.read(ctx, statusFields, ids[:min(most, len(ids))]...)
	list = make([]Status, len(records))
	for i, r := range records {
		list[i] = r.status()
	}
	return list, all, err
}

// CountUnfinished returns how many jobs are not finished. It fails with redisx.ErrUnavailable.
func (b *Broadcasts) CountUnfinished(ctx context.Context) (int64, error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	n, err := b.rdb.ZCard(ctx, b.openKey()).Result()
	if err != nil {
		return 0, redisx.Unavailable("count broadcasts", err)
	}
	return n, nil
}

// oldest returns the ids of up to most unfinished jobs that have begun, and then of as many scheduled ones.
func (b *Broadcasts) oldest(ctx context.Context, most int) ([]string, error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	var begun, scheduled *redis.StringSliceCmd
	if _, err := redisx.Pipelined(ctx, b.rdb, func(p redisx.Pipeline) error {
		begun = p.ZRangeByScore(ctx, b.openKey(), &redis.ZRangeBy{Min: "1", Max: "+inf", Count: int64(most)})
		scheduled = p.ZRangeByScore(ctx, b.openKey(), &redis.ZRangeBy{Min: "0", Max: "0", Count: int64(most)})
		return nil
	}); err != nil {
		return nil, redisx.Unavailable("list broadcasts", err)
	}
	return append(begun.Val(), scheduled.Val()...), nil
}

// changeWait is how long an edit or a recall waits for the copies to follow.
const changeWait = 3 * time.Second

// Edit replaces the message of a broadcast and of all its copies. It returns when the copies of a job have followed,
// or after changeWait; the status tells which. It fails with ErrNotFound or redisx.ErrUnavailable.
func (b *Broadcasts) Edit(ctx context.Context, id string, message []byte) (Status, error) {
	return b.change(ctx, id, message, "")
}

// Recall removes a broadcast's copies, and returns as Edit does. A copy's group keeps its other events, unless
// wholeGroup is set. If the broadcast is already recalled, the first recall's choice stands.
func (b *Broadcasts) Recall(ctx context.Context, id string, wholeGroup bool) (Status, error) {
	if wholeGroup {
		return b.change(ctx, id, nil, "group")
	}

	return b.change(ctx, id, nil, "event")
}

func (b *Broadcasts) change(ctx context.Context, id string, message []byte, only string) (Status, error) {
	if !ValidID(id) {
		return Status{}, ErrNotFound
	}

	rev, err := b.beginChange(ctx, id, message, only)
	if err != nil {
		return Status{}, err
	}

	return b.awaitChange(ctx, id, rev, time.Now().Add(changeWait))
}

// beginChange changes the record, and returns the revision that the copies will get.
func (b *Broadcasts) beginChange(ctx context.Context, id string, message []byte, only string) (rev int64, _ error) {
	for {
		verdict, reply, err := b.eval(ctx, changeScript, b.keysOf(id), id, message, only, shortTitle(message))
		if err != nil {
			return 0, err
		}

		switch verdict {
		case "changed":
			b.changed(ctx, reply[0])
			rev, _ = strconv.ParseInt(reply[1], 10, 64)

			return rev, nil
		case "recalled":
			return 0, ErrNotFound
		}

		if err := b.bringBack(ctx, id); err != nil {
			return 0, err
		}
	}
}

// awaitChange returns when the copies have a revision, or at a time.
func (b *Broadcasts) awaitChange(ctx context.Context, id string, rev int64, until time.Time) (Status, error) {
	backoff := retry.Backoff{Initial: time.Millisecond, Max: 50 * time.Millisecond}

	for attempt := 1; ; attempt++ {
		r, err := b.readOne(ctx, id)
		if err != nil {
			return Status{}, err
		}

		waits := r.applied < rev && (r.recalled || r.paused == "")
		if !waits || time.Now().After(until) || !redisx.Sleep(ctx, backoff.Delay(attempt)) {
			return r.status(), nil
		}
	}
}
