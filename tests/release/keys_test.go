package release

import (
	"context"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/gatewaytest"
)

// keyRow matches a row of the protocol's table of Redis keys.
var keyRow = regexp.MustCompile("(?m)^\\| `([^`]+)` \\| ((?:stream|hash|zset|string|set|list)[a-z, ]*) \\|(.*)")

// transient matches the documented keys that a stopped gateway leaves nothing of value in: proofs of
// life, presence, leases, locks, caches, pauses, refusals, the rest of a failed deletion, and what exists only inside a script.
var transient = regexp.MustCompile(`canary|presence|reported|reporting|^herald:|lease|^lock:|^fence:|^cron:|^cache:|\}:owner$|:paused:|:leaving$|:lock$|` +
	`:resendclaims$|:moving$|:gathered$|:viewers$|:refused:|^last-erasure$|:log:copy$|:scratch$`)

// retryList matches the lists of queues whose timers are in a sorted set. Only a retry passes through them.
var retryList = regexp.MustCompile(`^(mobile1:\w+|push:sessions|digests1|postponed2?|retention):\{shard\}:<delay>$`)

// inheritedQueue matches the keys that releases since 0.13.0 read but never fill. TestStoredFormats has older data.
var inheritedQueue = regexp.MustCompile(`^(fallback[23]:\{shard\}:<delay>|schedule:\{shard\}:due2)$`)

// lasting are the keys that transient matches, but that the next gateway needs.
var lasting = []string{"herald:retention:policy", "herald:retention:pending1"}

// clusterKey exists only on a Cluster. It is compared there, but not required.
const clusterKey = "idempotency:<client>:<sha256 of the key>:{<number>}<hash>"

// keyDoc is what the documentation says of a key.
type keyDoc struct {
	types       []string
	description string
}

// keyRows returns the release's documented keys, without transient ones.
func keyRows(t *testing.T, r gatewaytest.Release) map[string]keyDoc {
	t.Helper()
	page := "docs/reference/redis-keys.md"
	rows := map[string]keyDoc{}
	for _, m := range keyRow.FindAllStringSubmatch(readFile(t, filepath.Join(r.Dir(t), page)), -1) {
		if inheritedQueue.MatchString(m[1]) {
			continue
		}
		isTransient := transient.MatchString(m[1]) || retryList.MatchString(m[1])
		if !isTransient || slices.Contains(lasting, m[1]) {
			rows[m[1]] = keyDoc{word.FindAllString(m[2], -1), m[3]}
		}
	}
	if len(rows) == 0 {
		t.Fatalf("%s has no table of keys", page)
	}
	return rows
}

var placeholder = regexp.MustCompile(`<[^>]+>|\\\{\w+\\\}|…`)

// documentedKeys returns what other programs find under each documented name: the types of the keys,
// and for streams and hashes their documented fields.
func documentedKeys(t *testing.T, r gatewaytest.Release, rdb redis.UniversalClient) map[string]any {
	t.Helper()
	keys, found := keysLike(t, rdb, "*"), map[string]any{}
	for name, doc := range keyRows(t, r) {
		pattern := regexp.MustCompile("^" + placeholder.ReplaceAllString(regexp.QuoteMeta(name), ".+") + "$")
		facts := map[string]any{}
		for _, key := range keys {
			if !pattern.MatchString(key) {
				continue
			}
			kind := rdb.Type(t.Context(), key).Val()
			if !slices.Contains(doc.types, kind) {
				continue // it is another row's, such as a shard's short-lived owner, or has just been removed
			}

			var fields []string
			switch kind {
			case "stream":
				for _, entry := range rdb.XRange(t.Context(), key, "-", "+").Val() {
					if entry.Values["x"] == "0" {
						facts["x is 0 without a ttl"] = true
					}
					fields = slices.AppendSeq(fields, maps.Keys(entry.Values))
				}
			case "hash":
				fields = rdb.HKeys(t.Context(), key).Val()
			}
			facts[kind] = true
			for _, field := range fields {
				if strings.Contains(doc.description, "`"+field+"`") {
					facts["field "+field] = true
				}
			}
		}
		if len(facts) > 0 {
			found[name] = facts
		}
	}
	return found
}

func keysLike(t *testing.T, rdb redis.UniversalClient, pattern string) (keys []string) {
	t.Helper()
	var mu sync.Mutex
	list := func(ctx context.Context, server *redis.Client) error {
		some, err := server.Keys(ctx, pattern).Result()
		mu.Lock()
		defer mu.Unlock()
		keys = append(keys, some...)
		return err
	}
	var err error
	if cluster, ok := rdb.(*redis.ClusterClient); ok {
		err = cluster.ForEachMaster(t.Context(), list)
	} else {
		err = list(t.Context(), rdb.(*redis.Client))
	}
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

// requireEveryKey fails if the release documents a key that no scene has left for the next gateway.
func requireEveryKey(t *testing.T, r gatewaytest.Release, got recording) {
	t.Helper()
	for name := range keyRows(t, r) {
		if name != clusterKey && got.scenes["Redis keys"].(map[string]any)[name] == nil {
			t.Errorf("no scene stores %s: add one", name)
		}
	}
}
