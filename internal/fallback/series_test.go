package fallback

import (
	"testing"

	"herald/internal/notify"
	"herald/internal/notify/via"
)

func TestStoredWebhooksOfASeriesSendTheNewestOnce(t *testing.T) {
	inOffices(t, func(o *office) {
		const fields = `"collapseKey":"k","fallback":{"after":"1h","unless":"read","via":["webhook"]}`

		code := "3600r20" + via.SeriesMark + notify.SeriesName("", "k")
		o.due(code, o.publish("alice", "first", fields))
		o.due(code, o.publish("alice", "second", fields))

		stored := o.hook.take()
		newest := o.publish("alice", "third", fields)

		for i, want := range []bool{true, false} {
			m, ok, err := o.f.Refresh(o.Context(), notify.ViaWebhook, "alice", stored[i].EventID(), stored[i].Frame)
			if err != nil || ok != want || (ok && m.ID != newest) {
				o.Fatalf("webhook %d is %+v, %t, %v", i, m, ok, err)
			}
		}

		o.due(code, newest)

		if extra := o.hook.take(); len(extra) > 0 {
			o.Errorf("the newest got a webhook of its own: %+v", extra)
		}

		o.f.Tried(o.Context(), notify.ViaWebhook, Attempt{UserID: "alice", ID: stored[0].EventID(), GivenUp: true})
		o.expectReceipt(newest, ":given_up")
	})
}

func TestAnEntryThatHasClaimedAMessageSendsItAfterACrash(t *testing.T) {
	inOffices(t, func(o *office) {
		const fields = `"collapseKey":"k","fallback":{"after":"1h","unless":"read","via":["pager"]}`

		code := "3600r00+pager" + via.SeriesMark + notify.SeriesName("", "k")
		first := o.publish("alice", "first", fields)
		newest := o.publish("alice", "second", fields)

		// After a crash, the queue hands out the same entry again.
		for _, c := range []struct {
			entry notify.ID
			want  int
		}{{first, 1}, {newest, 0}, {first, 1}} {
			o.due(code, c.entry)

			if got := o.pager.take(); len(got) != c.want || (c.want == 1 && got[0].ID != newest) {
				o.Errorf("the entry of %d has sent %+v", c.entry, got)
			}
		}
	})
}
