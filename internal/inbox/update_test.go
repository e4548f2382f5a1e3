package inbox_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/publishing/broker"
)

// Fields and messages may look like the fields that the scripts read, and like JSON that cjson rejects.
func TestAnUpdateChangesOnlyTheMessageAndTheRevision(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := newNode(rdb, broker.Options{Budget: patience})
		d := draft("u", `{"prev":1,"rev":7,"message":1e400}`)
		d.Kind, d.CollapseKey, d.TTL = `"rev":9,"message":`, "\t\n\"é\\", time.Hour
		publish(t, b, d)
		id := publish(t, b, d)[0].ID
		log := readAll(t, b, "u")
		if len(log) != 2 || log[0].JSON != "" {
			t.Fatalf("the first was not replaced: %+v", log)
		}
		head, details, _ := strings.Cut(strings.TrimSuffix(log[1].JSON, string(d.Message)+"}"), `,"expiresAt":`)
		_, ts, _ := strings.Cut(head, notify.StoredTS)
		for rev := 2; rev <= 3; rev++ {
			message := fmt.Sprintf(`{"rev":1,"message": "\ud800 %d"}`, rev)
			if got, err := b.update(t.Context(), "u", id, []byte(message)); got != rev || err != nil {
				t.Fatalf("revision %d, %v; want %d", got, err, rev)
			}
			rest := `,"expiresAt":` + details + message + "}"
			if got, want := readAll(t, b, "u")[1].JSON, fmt.Sprintf(`%s,"rev":%d%s`, head, rev, rest); got != want {
				t.Errorf("stored %s, want %s", got, want)
			}
			c, err := b.Changes(t.Context(), "u", id, 1)
			want := fmt.Sprintf(`{"type":"update","id":%d,"rev":%d,"ts":%s%s`, id, rev, ts, rest)
			if err != nil || len(c.Frames) != 2 || c.Frames[1].JSON != want {
				t.Errorf("changes %+v, %v; want a recall and %s", c, err, want)
			}
		}
	})
}
