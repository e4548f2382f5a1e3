package retention

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
)

// Store reads and writes the Policy that a deployment has recorded in Redis.
type Store struct {
	Redis   redisx.Commands
	Keys    redisx.Keyspace
	Timeout time.Duration // for one round trip
}

// recordKeys returns the keys that hold the Record as JSON. They never expire. A Redis Cluster has a second copy in a
// distant hash slot, which is likely to be on another shard, so that nodes can start while one shard is down.
func (s Store) recordKeys() []string {
	key := recordFamily.Key(s.Keys)
	if !redisx.Clustered(s.Redis) {
		return []string{key}
	}

	tag := redisx.SlotTag((redisx.Slot(key) + redisx.Slots/2) % redisx.Slots)

	return []string{key, recordCopyFamily.Key(s.Keys, tag)}
}

const recordVersion = 1

// Record is the stored form of a deployment's Policy. Each node holds a copy, and when two copies differ, the more
// recent setting wins. So the nodes agree again after Redis has lost the key, or has been restored from a backup.
type Record struct {
	Version   int             `json:"v"`         // 0 if Redis has no record
	Retention recordedSetting `json:"retention"` // ms
	Length    recordedSetting `json:"length"`

	// These fields are set only if the record was inferred from a scan of all logs.
	IsNew      bool `json:"-"` // the deployment has stored nothing yet
	isInferred bool
	longestLog int64
}

type recordedSetting struct {
	Value int64 `json:"value"` // 0 means the default
	Auto  bool  `json:"auto,omitempty"`
	At    int64 `json:"at"` // when a node started with this value, in Unix ms; 0 if it was inferred
}

// merge returns the more recent setting. If both are equally old, it returns the one that keeps more history.
func (c recordedSetting) merge(other recordedSetting) recordedSetting {
	if other.At > c.At || (other.At == c.At && other.Value > c.Value) {
		return other
	}

	return c
}

func (r Record) merge(other Record) Record {
	return Record{
		Version:   max(r.Version, other.Version),
		Retention: r.Retention.merge(other.Retention),
		Length:    r.Length.merge(other.Length),
	}
}

// Policy returns the recorded policy. A field is zero if the deployment has only ever used its default.
func (r Record) Policy() Policy {
	return Policy{
		Duration: time.Duration(r.Retention.Value) * time.Millisecond,
		Auto:     r.Retention.Auto,
		Length:   int(r.Length.Value),
	}
}

// Inherited returns the policy of a node that has no settings: the recorded values, but at least the defaults.
func (r Record) Inherited() Policy {
	p := r.Policy()
	p.Duration = max(p.Duration, Week)
	p.Length = max(p.Length, DefaultLength)

	return p
}

// With returns r with the retention and the length from explicit, each stamped with the current time. It skips a field
// that explicit leaves unset.
func (r Record) With(explicit Policy) Record {
	// The new setting must win a merge even if the old one came from a node whose clock is ahead.
	at := max(time.Now().UnixMilli(), r.Retention.At+1, r.Length.At+1)

	if explicit.Duration > 0 {
		r.Retention = recordedSetting{Value: explicit.Duration.Milliseconds(), Auto: explicit.Auto, At: at}
	}
	if explicit.Length > 0 {
		r.Length = recordedSetting{Value: int64(explicit.Length), At: at}
	}

	return r
}

// AfterStart returns r updated with the explicit settings of a node that is starting. A setting that is lower than the
// recorded one is normally not recorded yet, because Decide must wait for Grace before history is deleted. A lower
// setting is recorded at once only if a scan of all users' logs has found no history that the setting could delete.
func (r Record) AfterStart(explicit Policy) Record {
	kept := r.Policy().OrDefault()
	hasLogs := !r.isInferred || r.longestLog > 0
	hasLongerLog := !r.isInferred || r.longestLog > int64(explicit.Length)

	if hasLogs && explicit.Duration < kept.Duration {
		explicit.Duration = 0
	}
	if hasLongerLog && explicit.Length < kept.Length {
		explicit.Length = 0
	}

	return r.With(explicit)
}

// Load returns the stored record, or infers one from the data. If Redis has no data yet, the record gets the retention
// of a new deployment. Load writes nothing.
func (s Store) Load(ctx context.Context) (Record, error) {
	var stored Record
	var failure error

	for _, key := range s.recordKeys() {
		r, err := readJSON[Record](ctx, s, key)
		stored = stored.merge(r)
		failure = cmp.Or(failure, err)
	}

	switch {
	case stored.Version != 0:
		return s.withRollback(ctx, stored), nil
	case failure != nil:
		return Record{}, failure
	}

	return s.infer(ctx)
}

// Sync merges r with the stored record, and stores the result. It works when Redis is full. The returned record is
// valid even if there is an error.
func (s Store) Sync(ctx context.Context, r Record) (Record, error) {
	r.Version = max(r.Version, recordVersion)

	var failure error
	if r.IsNew { // once the record is stored, the deployment no longer looks new
		failure = s.noteCreated(ctx)
	}

	for _, key := range s.recordKeys() {
		var err error
		r, err = s.syncKey(ctx, key, r)
		failure = cmp.Or(failure, err)
	}

	return r, failure
}

func (s Store) noteCreated(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()

	return redisinfo.NoteCreated(ctx, s.Redis, s.Keys)
}

func (s Store) syncKey(ctx context.Context, key string, r Record) (Record, error) {
	stored, err := readJSON[Record](ctx, s, key)
	if err != nil {
		return r, err
	}

	merged := stored.merge(r)
	if merged == stored {
		return merged, nil
	}

	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()

	text, _ := json.Marshal(merged) // numbers and booleans always encode

	return merged, redisx.Insist(ctx, s.Redis, s.Redis.Set(ctx, key, string(text), 0))
}

// readJSON reads one copy of the record, or the pending change. A damaged value counts as missing, and the result is then
// the zero value.
func readJSON[T any](ctx context.Context, s Store, key string) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()

	var value, missing T

	text, err := s.Redis.Get(ctx, key).Bytes()
	if isFailure(err) {
		return missing, err
	}

	if json.Unmarshal(text, &value) != nil {
		return missing, nil
	}

	return value, nil
}

// isFailure reports whether err is a real failure, and not just a key that is missing or has another type.
func isFailure(err error) bool {
	return err != nil && !errors.Is(err, redis.Nil) && !redis.HasErrorPrefix(err, "WRONGTYPE")
}
