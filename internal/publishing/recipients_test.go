package publishing_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"

	"herald/internal/notify"
	"herald/internal/publishing"
	"herald/internal/publishing/broker"
	"herald/internal/testing/brokertest"
	"herald/limiter"
)

// directory fails open for every notification.
type directory struct {
	overloaded bool
	forgotten  []string
}

func (*directory) Apply(context.Context, []notify.Draft) []bool { return []bool{true} }

func (d *directory) Overloaded() bool { return d.overloaded }

func (d *directory) Forget(_ context.Context, userID string) error {
	d.forgotten = append(d.forgotten, userID)
	return nil
}

// advising accepts every broadcast with two warnings.
type advising struct{}

func (advising) Accept(context.Context, *notify.Draft, *notify.Audience, notify.When, broker.Idempotency) (string, bool, error) {
	return "b1", false, nil
}

func (advising) RecordOwner() string { return "jobs" }

func (advising) Warnings(context.Context, *notify.Draft, *notify.Audience) []string {
	return []string{"one", "two"}
}

func newBarePublisher(t *testing.T) *publishing.Publisher {
	rdb := brokertest.Client(t, miniredis.RunT(t).Addr())

	return &publishing.Publisher{
		Broker: broker.New(rdb, broker.Options{Budget: brokertest.Patience}),
		Limit:  limiter.New(rdb, "publish", limiter.Limit{}, limiter.Options{}),
	}
}

func publishOne(t *testing.T, p *publishing.Publisher, body string) (receipt publishing.Receipt, _ error) {
	t.Helper()

	one, err := notify.ParseRequest([]byte(body))
	r := &publishing.Request{Items: []notify.BatchItem{{Request: one}}}
	if err := errors.Join(err, r.Check(time.Now())); err != nil {
		t.Fatal(err)
	}

	r.Render = func(receipts []publishing.Receipt) ([]byte, error) {
		receipt = receipts[0]
		return nil, nil
	}
	_, err = p.Publish(t.Context(), "client", r)

	return receipt, err
}

func TestPublisherConsultsTheRecipientDirectory(t *testing.T) {
	const body = `{"userId":"ana","message":1}`
	p := newBarePublisher(t)

	if err := p.ForgetPreferences(t.Context(), "ana"); err != nil {
		t.Errorf("forgetting without Recipients: %v", err)
	}

	d := &directory{}
	p.Recipients = d
	r, err := publishOne(t, p, body)
	if err != nil || r.ID == 0 || !r.FailedOpen {
		t.Errorf("with Apply: %+v, %v", r, err)
	}

	err = p.ForgetPreferences(t.Context(), "ana")
	if err != nil || !slices.Equal(d.forgotten, []string{"ana"}) {
		t.Errorf("forgot %q, %v", d.forgotten, err)
	}

	d.overloaded = true
	if r, err := publishOne(t, p, body); err == nil {
		t.Errorf("published while overloaded: %+v", r)
	}
}

func TestBroadcastWarningsAreJoinedInTheReceipt(t *testing.T) {
	p := newBarePublisher(t)
	p.Broadcasts = advising{}

	r, err := publishOne(t, p, `{"topics":["news"],"message":1}`)
	if err != nil || r.Broadcast != "b1" || r.Warning != "one; two" {
		t.Errorf("%+v, %v", r, err)
	}
}
