package explain

import (
	"testing"
	"time"

	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
)

func TestEachChannelOfAGroupShowsItsEarliestFallback(t *testing.T) {
	e, _ := newExplainer(t, func(notify.ID) []Node { return nil })
	publish := func(after time.Duration, channels ...string) notify.ID {
		d := notify.Draft{UserID: "42", Message: []byte("1"), Group: &notify.Group{Key: "g"}}
		d.Fallback = &notify.Fallback{After: after, Unless: notify.FallbackRead, Via: channels}
		receipts, _, err := e.Broker.Publish(t.Context(), []notify.Draft{d}, broker.Idempotency{})
		if err != nil {
			t.Fatal(err)
		}
		return receipts[0].ID
	}
	first, second := publish(24*time.Hour, "webpush", "webhook"), publish(time.Hour, "webpush")
	item := publish(48*time.Hour, "webpush")

	f := e.ask(t.Context(), "42")
	f.searchTime = -time.Minute                                        // for a busy machine
	f.channels = map[string]channelFacts{"webpush": {}, "webhook": {}} // some node has them
	if err := e.load(t.Context(), f); err != nil {
		t.Fatal(err)
	}
	for channel, want := range map[string]time.Time{
		"webhook": time.UnixMilli(int64(first)).Add(24 * time.Hour), "webpush": time.UnixMilli(int64(second)).Add(time.Hour),
	} {
		event := map[string]notify.ID{"webhook": first, "webpush": item}[channel]
		if got := f.forecasts[event][channel].Due; got.Sub(want).Abs() > time.Second { // an id may be ahead of its time
			t.Errorf("%s is due at %v, want %v", channel, got, want)
		}
	}

	if via := f.forecasts[item]; len(via) != 1 {
		t.Errorf("the newest event names only webpush, and its row has %v", via)
	}
}

func TestAReadPositionExplainsNothingThatWasRecalledBefore(t *testing.T) {
	recalledAt := time.UnixMilli(1_800_000_000_000)
	recalled := trail{gone: Recalled, goneAt: recalledAt}

	for want, at := range map[string]time.Time{"recalled": recalledAt.Add(time.Minute), "seen": recalledAt.Add(-time.Minute)} {
		if s := recalled.noted("email", history.Event{Why: "seen", At: at}, channelFacts{}); s.Reason != want {
			t.Errorf("the reason is %q, want %q", s.Reason, want)
		}
	}
}
