package fallback

import (
	"testing"
	"time"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
)

// A second timer has read the notification before the outcome, and records its decision afterwards.
func TestLateDecisionDoesNotReplaceAFinalOutcome(t *testing.T) {
	attempt := func(result delivery.Result) outcome {
		return outcome{attempts: []delivery.Outcome{{Result: result}}}
	}
	skip := func(reason string) outcome {
		return outcome{Action: delivery.Skip, Reason: reason, receivers: everyReceiver}
	}
	queued := outcome{Decision: waitsForTurn, receivers: everyReceiver}
	quiet := outcome{Action: delivery.Wait, Reason: delivery.QuietHours, receivers: everyReceiver}

	inOffices(t, func(o *office) {
		ch := named(o.f.channels, "pager")
		ch.Several = false

		for _, row := range []struct {
			final, late outcome
			resend      bool
			want        string
		}{
			{attempt(delivery.Sent), queued, false, ":sent"},
			{attempt(delivery.Sent), attempt(delivery.Retry), false, ":sent"},
			{attempt(delivery.Sent), skip("read"), false, ":sent"},
			{attempt(delivery.Sent), skip(delivery.GivenUp), false, ":sent"},
			{attempt(delivery.Sent), skip(delivery.NoReceiver), false, ":sent"},
			{attempt(delivery.Refused), queued, false, ":refused"},
			{skip(delivery.TurnedOff), queued, false, ":turned_off"},
			{skip(delivery.GivenUp), queued, false, ":given_up"},
			{attempt(delivery.Sent), attempt(delivery.Refused), false, ":refused"},
			{attempt(delivery.Refused), attempt(delivery.Retry), true, ":waiting"},
		} {
			scope := sendpolicy.DecisionScope{UserID: "alice", ID: o.publish("alice", "one", hourly)}
			read := func() []*sendpolicy.Verdict {
				cases, err := o.f.sources.EntryCandidates(o.Context(), scope, nil, ch.Spec)
				o.must(err)

				return cases[0].Decide()
			}

			o.f.record(o.Context(), read(), queued)
			stale := read()
			o.f.record(o.Context(), read(), row.final)

			if row.resend {
				stale[0].Resend = time.Now().UnixMilli() + 1
			}
			o.f.record(o.Context(), stale, row.late)
			o.expectReceipt(scope.ID, row.want)

			if row.want == ":sent" {
				o.f.record(o.Context(), read(), quiet)
				o.expectReceipt(scope.ID, row.want)
			}
		}
	})
}
