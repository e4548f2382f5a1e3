package fallback

import (
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/queue/delayed"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
)

func TestStoredPreferencesDecideWhenAFallbackIsDue(t *testing.T) {
	broken := miniredis.RunT(t)
	broken.SetError("LOADING")
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: broken.Addr()}, time.Minute))
	defer rdb.Close()
	const quiet = `{"quietHours":{"from":"00:00","to":"24:00"}}`
	for _, c := range []struct {
		document, want string
		unreadable     bool
	}{
		{document: `{"channels":{"*":{"pager":false},"order.*":{"pager":true,"email":false}}}`, want: "sent pager_sent"},
		{document: `{"channels":{"order.*":{"pager":false}}}`, want: "turned_off needless"},
		{document: `{"channels":{"order.*":{"inbox":false,"pager":true}}}`, want: "muted needless"},
		{document: `{"muted":["order.shipped"]}`, want: "muted needless"},
		{document: quiet, want: "quiet"},
		{document: `{}`, unreadable: true, want: "1s"},
	} {
		w := newWorld(t, 7)
		d, err := recipients.ParseDocument([]byte(c.document))
		if errs := w.b.Preferences().PutEach(t.Context(), []string{"alice"}, []recipients.Document{d}); err != nil || errs[0] != nil {
			t.Fatal(err, errs)
		}
		f := w.nodeWith(Deps{Broker: w.b, Channels: []delivery.Channel{fixed{pager, []delivery.Outcome{{Result: delivery.Sent}}}}})
		if c.unreadable {
			f.sources.Preferences = recipients.NewStore(rdb, redisx.Keyspace{}, time.Minute)
		}
		later := f.handle(t.Context(), delayed.Entry{UserID: "alice", Text: "1a00+pager f:7"})
		var got []string
		for _, d := range w.deliveries("alice", 7) {
			got = append(got, string(d.Outcome))
		}
		for outcome, n := range f.Outcomes() {
			if n > 0 {
				got = append(got, outcome)
			}
		}
		for _, next := range later {
			got = append(got, next.After.String())
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
