package backup

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/membership"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// userRecord says that a user had data, and so was not erased, or has come back since.
type userRecord struct {
	Type   string `json:"type"`
	UserID string `json:"userId"`
	// HistoryFrom is the ID of the user's very first notification, 0 if that has been trimmed, or noHistory. A backup
	// that has an earlier notification is from before an erasure.
	HistoryFrom int64 `json:"historyFrom"`
	ExportedAt  int64 `json:"exportedAt"` // in Unix ms
	Newest      int64 `json:"newest"`     // the ID of the user's last notification; missing in files of release 0.14.0
}

const noHistory = math.MaxInt64

// keyRecord is a copy of a key, or of a part of it. Only a copy keeps all that an ordinary record leaves out, such as a
// suppression or the time of an unsubscribe.
type keyRecord struct {
	Type      string   `json:"type"`
	Key       string   `json:"key"`    // without the key prefix
	Values    [][]byte `json:"values"` // as entries.read returns them
	ExpiresAt int64    `json:"expiresAt"`
}

// maxPartBytes is the size from which a key continues in another record.
const maxPartBytes = 64 << 10

// The records of an export for a repair. They belong to no family, and an ordinary import ignores them.
var (
	userKind = kind{
		name: "user", noun: "user", optional: true,
		owner: noOwner, key: noKey, warnings: noWarnings,
		parse: func(l *line) any {
			r := userRecord{UserID: l.id("userId"), HistoryFrom: l.count("historyFrom"), ExportedAt: l.count("exportedAt")}
			if l.has("newest") {
				r.Newest = l.count("newest")
			}

			return r
		},
	}
	keyKind = kind{
		name: "key", noun: "copied key", optional: true,
		owner: noOwner, key: noKey, warnings: noWarnings,
		parse: parseKeyRecord,
	}
)

func noOwner(string) (string, bool) { return "", false }
func noKey(any) string              { return "" }
func noWarnings(any) []string       { return nil }

func parseKeyRecord(l *line) any {
	r := keyRecord{Key: l.text("key"), ExpiresAt: l.count("expiresAt")}
	r.Values = take(l, "values", func(text []byte) (values [][]byte, _ error) {
		err := json.Unmarshal(text, &values)
		if err != nil || len(values) == 0 || len(values)%2 != 0 {
			return nil, errors.New("must be pairs of strings in Base64")
		}

		return values, nil
	})

	if l.err == nil && copiedFamily(r.Key, "") == nil {
		l.err = errors.New("key is not one that a repair copies")
	}

	return r
}

// copiedFamily returns the family of a key that an export for a repair copies, and otherwise nil.
func copiedFamily(key, prefix string) *keyschema.Family {
	f, found := keyschema.Find(key)
	if f == nil || found != prefix || (!f.Repaired && f != marksFamily && f != membership.OriginFamily) {
		return nil
	}

	return f
}

// copiedKeys returns the keys that an export for a repair copies. It checks their types, because another program's
// sessions can have the same names as ours.
func (b *Backup) copiedKeys(ctx context.Context, keys []string) (copied []string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()

	keys = slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return copiedFamily(key, b.o.Keys.Prefix) == nil })
	types := make([]*redis.StatusCmd, len(keys))
	redisx.PipelineEach(ctx, b.rdb, keys, func(p redisx.Pipeline, i int) { types[i] = p.Type(ctx, keys[i]) })

	for i, key := range keys {
		if types[i].Err() != nil {
			return nil, redisx.Unavailable("check keys", types[i].Err())
		}

		if types[i].Val() == string(copiedFamily(key, b.o.Keys.Prefix).Type) {
			copied = append(copied, key)
		}
	}

	return copied, nil
}

// userHistory is what Redis has of a user's notifications.
type userHistory struct {
	userID string
	oldest int64 // the ID of the oldest stored notification, or 0
	newest int64 // see userRecord.Newest
	from   int64 // see userRecord.HistoryFrom
}

// newUsers returns the histories of the users who own one of the keys and are not in seen, and adds them to seen.
func (b *Backup) newUsers(ctx context.Context, keys []string, seen map[string]bool) (users []userHistory, _ error) {
	names := inbox.Keys{Keyspace: b.o.Keys}

	var logs []string
	for _, key := range keys {
		userID, _, ofUser := b.o.Keys.CutUserKey(key)
		if !ofUser || seen[userID] || !showsUser(key) {
			continue
		}

		seen[userID] = true
		users = append(users, userHistory{userID: userID})
		logs = append(logs, names.Log(userID))
	}

	ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()

	oldest := make([]*redis.XMessageSliceCmd, len(users))
	newest := make([]*redis.SliceCmd, len(users))
	redisx.PipelineEach(ctx, b.rdb, logs, func(p redisx.Pipeline, i int) {
		oldest[i] = p.XRangeN(ctx, logs[i], "-", "+", 1)
		newest[i] = p.HMGet(ctx, names.State(users[i].userID), "last")
	})

	for i := range users {
		var state struct {
			Last int64 `redis:"last"`
		}
		_ = newest[i].Scan(&state) // 0 if it is missing
		users[i].newest = state.Last

		err := errors.Join(oldest[i].Err(), newest[i].Err())
		switch {
		case redis.HasErrorPrefix(err, "WRONGTYPE"): // damage proves no erasure
		case err != nil:
			return nil, redisx.Unavailable("read a user's history", err)
		case len(oldest[i].Val()) > 0:
			users[i].read(oldest[i].Val()[0])
		case newest[i].Val()[0] == nil:
			users[i].from = noHistory
		}
	}

	return users, nil
}

func (h *userHistory) read(oldest redis.XMessage) {
	h.oldest, _ = strconv.ParseInt(strings.TrimSuffix(oldest.ID, "-0"), 10, 64) // Redis has checked the ID

	frame, _ := oldest.Values["f"].(string)
	var head struct{ Prev int64 }
	err := json.Unmarshal([]byte(frame), &head)
	if err == nil && head.Prev == 0 {
		h.from = h.oldest
	}
}

// showsUser reports whether a user's key would be gone after an erasure.
func showsUser(key string) bool {
	f, _ := keyschema.Find(key)

	return f != nil && !f.Housekeeping && f.Suffix() != "logout1"
}

// exportForRepair writes the user records and key records for one page of a scan.
func (e *exporter) exportForRepair(ctx context.Context, keys []string) error {
	users, err := e.newUsers(ctx, keys, e.users)
	if err != nil {
		return err
	}

	for _, u := range users {
		_ = e.write(userKind, "", userRecord{userKind.name, u.userID, u.from, time.Now().UnixMilli(), u.newest}) // Flush reports errors
	}

	keys, err = e.copiedKeys(ctx, keys)
	if err != nil {
		return err
	}

	ends, _, err := entries{e.Backup, nil}.readEnds(ctx, keys)
	if err != nil {
		return err
	}

	byFamily := map[*keyschema.Family][]string{}
	for _, key := range keys {
		family := copiedFamily(key, e.o.Keys.Prefix)
		byFamily[family] = append(byFamily[family], key)
	}

	for family, keys := range byFamily {
		err := entries{e.Backup, family}.readEach(ctx, keys, maxReadEntries, func(i int, words []string) error {
			e.writeCopy(keys[i], words, ends[keys[i]])
			return nil
		})
		if err != nil {
			return err
		}
	}

	return nil
}

// writeCopy writes the key records of one key. Flush reports errors.
func (e *exporter) writeCopy(key string, words []string, expiresAt int64) {
	record := keyRecord{Type: keyKind.name, Key: strings.TrimPrefix(key, e.o.Keys.Prefix), ExpiresAt: expiresAt}
	size := 0
	for i := 0; i < len(words); i += 2 {
		record.Values = append(record.Values, []byte(words[i]), []byte(words[i+1]))
		size += len(words[i]) + len(words[i+1])

		if size >= maxPartBytes || i+2 == len(words) {
			_ = e.write(keyKind, key, record)
			record.Values, size = nil, 0
		}
	}
}
