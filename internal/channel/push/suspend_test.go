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

func TestSuspensionWorksInAFullRedis(t *testing.T) {
	t.Parallel()
	rdb, ctx := redistest.StartAlone(t).Client(), t.Context()
	t.Cleanup(func() { _ = rdb.Close() })
	s := newSender(t, rdb, Options{})
	sub := subscribeWith(t, s, "ann", pushtest.Start(t).Subscribe(), Login{Session: "laptop"})

	rdb.ConfigSet(ctx, "maxmemory", "1")

	err := s.Suspend(ctx, "ann", "laptop")
	if err != nil {
		t.Fatal(err)
	}

	list, _ := s.subscriptions(ctx, "ann")
	if len(list) != 0 || !rdb.HExists(ctx, s.subscriptionsKey("ann"), sub.ID()).Val() {
		t.Errorf("the subscription is not suspended, and messages go to %+v", list)
	}
}
