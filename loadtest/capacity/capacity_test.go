package capacity

import (
	"math"
	"strings"
	"testing"
	"time"
)

func TestFit(t *testing.T) {
	l := Fit(map[int]float64{1: 50, 2: 60, 4: 80, 8: 120})
	if math.Abs(l.One-50) > 1e-9 || math.Abs(l.Further-10) > 1e-9 || math.Abs(l.At(3)-70) > 1e-9 {
		t.Errorf("%+v", l)
	}
	if l := Fit(map[int]float64{1: 60, 8: 50}); l.Further != 0 || l.One < 50 || l.One > 60 {
		t.Errorf("a falling cost: %+v", l)
	}
	if l := Fit(map[int]float64{2: 60}); l.Further != 0 || math.Abs(l.One-60) > 1e-9 {
		t.Errorf("one point: %+v", l)
	}
}

// costs are round numbers: a message takes 100 µs, and 10 µs on each further gateway that
// hears it.
var costs = Costs{
	Gateways: 8, Users: 1000, Rate: 500, Machine: "a machine", Connection: 2048, ConnectionCPU: 1e-6, RedisUser: 1000, RedisMessage: 500,
	Routing: map[string]Routing{
		"pattern": {Message: Line{100e-6, 10e-6}, RedisMessage: Line{50e-6, 5e-6}, Connect: Line{200e-6, 0}, RedisConnect: Line{100e-6, 0}},
		"user":    {Message: Line{100e-6, 0}, RedisMessage: Line{50e-6, 0}, Connect: Line{200e-6, 0}, RedisConnect: Line{100e-6, 0}},
	},
}

func TestMoreLoadNeedsMoreGateways(t *testing.T) {
	l := Load{Users: 36000, Publishes: 20000, Message: 200, Stored: 10, Cores: 2, Busy: 0.5}
	for routing, want := range map[string]int{"pattern": 3, "user": 3} {
		// 20,000 × 100 µs + 10 × 200 µs + 36,000 × 1 µs = 2.04 processors, and 10 µs × 20,000 for each further gateway.
		n, err := costs.For(l, routing)
		if err != nil || n.Gateways != want || n.Extrapolated || n.Redis != map[string]int{"pattern": 3, "user": 3}[routing] {
			t.Errorf("%s: %+v, %v", routing, n, err)
		}
	}
	l.Spare, l.Publishes = 1, 80000
	if n, err := costs.For(l, "user"); err != nil || n.Gateways != 10 || !n.Extrapolated {
		t.Errorf("%+v, %v", n, err)
	}
	if n, err := costs.For(l, "pattern"); err != nil || n.Gateways < 30 {
		t.Errorf("%+v, %v", n, err)
	}
	l.Publishes = 200000 // 2 processors for each gateway that only listens
	if _, err := costs.For(l, "pattern"); err == nil || !strings.Contains(err.Error(), "no number of them is enough") {
		t.Errorf("%v", err)
	}
	if text := costs.Explain(l); !strings.Contains(text, "no number") || !strings.Contains(text, "more than 8 gateways") {
		t.Error(text)
	}
}

func TestBadLoad(t *testing.T) {
	good := Load{Users: 1, Publishes: 1, Message: 1, Cores: 1, Busy: 1}
	if err := good.Check(); err != nil {
		t.Error(err)
	}
	for name, change := range map[string]func(*Load){
		"--users": func(l *Load) { l.Users = 0 }, "--message": func(l *Load) { l.Message = 0 }, "--busy": func(l *Load) { l.Busy = 1.5 },
		"--publishes": func(l *Load) { l.Publishes = math.NaN() }, "--idempotency-ttl": func(l *Load) { l.IdempotencyTTL = 9999 * time.Hour },
		"--shard-memory": func(l *Load) { l.ShardMemory = -1 },
		"--stored":       func(l *Load) { l.Stored = -2 },
		"--login":        func(l *Load) { l.Login = -time.Second },
		"--auth-ttl":     func(l *Load) { l.Login = time.Second },
		"--emails":       func(l *Load) { l.Emails = math.Inf(1) },
	} {
		bad := good
		change(&bad)
		if err := bad.Check(); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestStoredCosts(t *testing.T) {
	c, err := Measured()
	if err != nil {
		t.Fatal(err)
	}
	for _, routing := range []string{"pattern", "user"} {
		if r := c.Routing[routing]; r.Message.One <= 0 || r.RedisMessage.One <= 0 || r.Connect.One <= 0 || r.RedisConnect.One <= 0 {
			t.Errorf("%s: %+v", routing, r)
		}
	}
	if c.Machine == "" || c.Gateways < 2 || c.Connection <= 0 || c.ConnectionCPU <= 0 || c.RedisUser <= 0 || c.RedisMessage <= 0 || c.RedisRecord <= 0 || c.ClusterRecord <= 0 || len(c.Inboxes) != 3 {
		t.Errorf("%+v", c)
	}
}
