package push

import (
	"testing"

	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

func TestASuspendedSubscriptionGetsNothingUntilItIsRenewed(t *testing.T) {
	t.Parallel()
	rdb, ctx := redistest.Start(t).Client(), t.Context()
	t.Cleanup(func() { _ = rdb.Close() })
	s, service := newSender(t, rdb, Options{}), pushtest.Start(t)
	laptop := service.Subscribe()
	sub := subscribeWith(t, s, "ann", laptop, Login{Session: "laptop"})
	if err := s.Suspend(ctx, "ann", "laptop"); err != nil {
		t.Fatal(err)
	}
	subscribeWith(t, s, "ann", service.Subscribe(), Login{Session: "phone"})
	if list, _ := s.subscriptions(ctx, "ann"); len(list) != 1 || list[0].Login.Session != "phone" {
		t.Errorf("messages go to %+v", list)
	}
	if !rdb.HExists(ctx, s.subscriptionsKey("ann"), sub.ID()).Val() {
		t.Error("the suspended subscription is gone")
	}
	subscribeWith(t, s, "ann", laptop, Login{Session: "laptop"})
	if n, _ := s.Browsers(ctx, "ann"); n != 2 {
		t.Errorf("messages go to %d browsers", n)
	}
}
