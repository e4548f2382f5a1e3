package fallback

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

func (o *office) resend(id notify.ID) {
	o.Helper()
	if found, err := o.f.Resend(o.Context(), "alice", id, []string{pager.Name}); !found || err != nil {
		o.Fatalf("found: %v, error: %v", found, err)
	}
}

// resent waits until no resend is pending, and returns the pager's messages.
func (o *office) resent() []delivery.Message {
	o.Helper()
	await.True(o.T, "the end of the resend", func() bool {
		queued, err := named(o.f.channels, pager.Name).queue.Count(o.Context())
		return err == nil && queued == 0 && o.rdb.Exists(o.Context(), o.f.resendsKey("alice")).Val() == 0
	})

	return o.pager.take()
}

func TestResendIsPendingUntilItsLastReceiverHasIt(t *testing.T) { inOffices(t, resendToSeveral) }

func TestIntegrationResendOnACluster(t *testing.T) {
	t.Parallel()
	resendToSeveral(newOffice(t, redistest.StartCluster(t, 3, false).Client()))
}

func resendToSeveral(o *office) {
	id := o.publish("alice", "a", hourly)
	o.pager.respond = func(m delivery.Message) ([]delivery.Outcome, error) {
		_, err := o.f.Resend(o.Context(), "alice", id, []string{pager.Name})
		if m.Receiver != "" {
			return []delivery.Outcome{{Receiver: m.Receiver}}, err
		}

		return []delivery.Outcome{
			{Receiver: "x", Result: delivery.Retry, RetryAfter: time.Second},
			{Receiver: "y", Result: delivery.Retry, RetryAfter: 2 * time.Second},
		}, err
	}

	o.run(o.f)
	o.resend(id)

	got := o.resent()
	differs := func(m delivery.Message) bool { return m.Digest != nil || m.EventID() != got[0].EventID() }
	if len(got) != 3 || slices.ContainsFunc(got, differs) {
		o.Errorf("got %+v", got)
	}
	o.expectReceipt(id, "x:sent y:sent")
}

func TestRepeatedResendCompletesAnInterruptedRequest(t *testing.T) {
	inOffices(t, func(o *office) {
		id := o.publish("alice", "a", hourly)
		marker := fmt.Sprint("7 ", time.Now().UnixMilli(), " ?")
		o.must(o.rdb.HSet(o.Context(), o.f.resendsKey("alice"), fmt.Sprint("pager ", id), marker).Err())

		o.resend(id)
		o.run(o.f)

		if got := o.resent(); len(got) != 1 || got[0].Resend != 7 {
			o.Errorf("got %+v", got)
		}
	})
}

func TestGroupIsResentWeeksAfterItsMessage(t *testing.T) {
	t.Parallel()
	const week = 7 * 24 * time.Hour

	server, clock := redistest.StartWithClock(t)
	o := newOffice(t, server.Client())
	o.b = broker.New(o.rdb, broker.Options{Budget: time.Minute, LogRetention: 10 * week})
	o.f = o.node(Deps{}, o.pager)

	id := o.publish("alice", "a", `"group":{"key":"g"},`+byPager)
	o.run(o.f)
	await.True(t, "the first message", func() bool { return o.f.Outcomes()["pager_sent"] == 1 })
	first := o.pager.take()[0]

	clock.Set(5 * week)
	o.resend(id)

	got := slices.DeleteFunc(o.resent(), func(m delivery.Message) bool { return m.EventID() == first.EventID() })
	if len(got) != 1 || got[0].ID != id {
		t.Errorf("got %+v", got)
	}
}

func TestResendReplacesOneWhoseItemWasLost(t *testing.T) {
	inOffices(t, func(o *office) {
		id := o.publish("alice", "a", hourly)
		marker := fmt.Sprint("7 ", time.Now().UnixMilli(), " *")
		o.must(o.rdb.HSet(o.Context(), o.f.resendsKey("alice"), fmt.Sprint("pager ", id), marker).Err())

		o.resend(id)
		o.resend(id)

		queued, err := named(o.f.channels, pager.Name).queue.Count(o.Context())
		if err != nil || queued != 1 {
			o.Fatalf("queued: %d, error: %v", queued, err)
		}

		o.run(o.f)
		if got := o.resent(); len(got) != 1 {
			o.Errorf("got %+v", got)
		}
	})
}
