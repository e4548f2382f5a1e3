package recipients

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

// withoutIndex returns a large record as release 0.3.0 writes it.
func withoutIndex(d Document, record string) string {
	return string(rune(plainRecord)) + strings.Replace(record[1:], string(indexOf(d.inboxPatterns())), "", 1)
}

// TestAnIndexDecidesLikeThePatterns also runs the search of release 0.3.0, which ignores the first byte.
func TestAnIndexDecidesLikeThePatterns(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		r, seen := rand.New(rand.NewPCG(3, 4)), map[string]int{}
		optIn := &Catalogue{defaults: map[string]Switches{"*": {Inbox: false}}}
		for round := range 12 {
			texts := []string{strings.Repeat("k", 127)}
			text := func() string { // it shares a beginning with an earlier one
				s := texts[r.IntN(len(texts))]
				s = s[:len(s)-r.IntN(len(s)+1)>>r.IntN(6)] + strings.Repeat([]string{"a", "b", "é"}[r.IntN(3)], r.IntN(4)<<r.IntN(6))
				texts = append(texts, strings.ToValidUTF8(s[:min(len(s), 127)], ""))
				return texts[len(texts)-1]
			}
			var d Document
			for range []int{10, 60, 200}[round%3] {
				if s := text(); s == "" || r.IntN(2) == 0 {
					d.set(s+"*", Inbox, r.IntN(2) == 0)
				} else {
					d.set(s, Inbox, r.IntN(2) == 0)
				}
			}
			if round%2 == 0 {
				d.QuietHours = &QuietHours{From: "04:00", To: "05:00", Timezone: "Africa/Casablanca"}
			}
			record := d.record(written)
			if record[0] != indexedRecord || strings.Contains(string(indexOf(d.inboxPatterns())), "\x01") {
				t.Fatalf("record %q", record)
			}
			for range 15 {
				draft, c := notify.Draft{Kind: text() + []string{"", "", "a"}[r.IntN(3)]}, []*Catalogue{nil, optIn}[r.IntN(2)]
				want := agree(t, rdb, d, c, draft, written.Add(-time.Hour), written)
				seen[want[:1]]++
				for _, old := range []string{string(rune(plainRecord)) + record[1:], withoutIndex(d, record)} {
					got, err := obeyEach.Run(t.Context(), rdb, []string{"record"}, old, draft.Kind, c.Policy(draft.Kind), false, written.UnixMilli()).Text()
					if err != nil || got != want[1:] {
						t.Fatalf("%s for %q without the index: %q, want %q, %v", d.json(), draft.Kind, got, want[1:], err)
					}
				}
			}
		}
		if min(seen["m"], seen["q"], seen["."]) < 10 {
			t.Errorf("the cases are one-sided: %v", seen)
		}
	})
}

func TestRenewIndexesTheLargeRecordsOfTheLastRelease(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client()
	ctx, s := t.Context(), NewStore(rdb, redisx.Keyspace{}, time.Minute)
	d := mustParse(t, fmt.Sprintf(`{"muted":[%s]}`, patterns(200, `"kind.%d"`)))
	rdb.Set(ctx, s.Keys.Record("ana"), withoutIndex(d, d.record(written)), 0)
	rdb.Set(ctx, s.Keys.Record("damaged"), strings.Repeat("\x01", headBytes), 0)
	if err := s.Renew(ctx, []string{"nobody", "damaged", "ana"}); err != nil || rdb.Get(ctx, s.Keys.Record("ana")).Val() != d.record(written) {
		t.Errorf("not renewed: %v", err)
	}
}
