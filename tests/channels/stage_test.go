package channels

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// title is that of every notification.
const title = "Shipped"

// stage is a gateway with one channel, its own Redis and its own service.
type stage struct {
	channel
	t       *testing.T
	service *service
	redis   *redistest.Server
	env     []string
	g       *gatewaytest.Gateway
}

// newStage starts all three. Redis keeps its data through a kill.
func newStage(t *testing.T, c channel, settings ...string) *stage {
	t.Helper()
	s := &stage{channel: c, t: t, redis: redistest.StartAlone(t, "--appendonly", "yes", "--appendfsync", "no")}
	s.service = &service{addresses: map[string]string{}, users: map[string]string{}, met: map[string]int{}}
	c.start(t, s.service)
	s.env = gatewaytest.Settings(s.redis.URL(), slices.Concat(s.service.settings, settings)...)
	s.launch()
	return s
}

// launch starts a gateway, which the stage uses from now on.
func (s *stage) launch() {
	s.t.Helper()
	s.g = gatewaytest.Launch(s.t, program(s.t), s.env...)
	s.g.AwaitReady()
}

func (s *stage) must(a gatewaytest.Answer) gatewaytest.Answer {
	s.t.Helper()
	if a.Status/100 != 2 {
		s.t.Fatalf("%d %s", a.Status, a.Body)
	}
	return a
}

// await waits until check reports true, and otherwise shows what it has last seen.
func (s *stage) await(what string, check func() (seen any, ok bool)) {
	s.t.Helper()
	var seen any
	var ok bool
	defer func() {
		if s.t.Helper(); !ok {
			s.t.Logf("last seen: %+v", seen)
		}
	}()
	await.True(s.t, what, func() bool { seen, ok = check(); return ok })
}

// users returns new users with one receiver each.
func (s *stage) users(prefix string, n int) (users []string) {
	s.t.Helper()
	for i := range n {
		user := fmt.Sprintf("%s-%03d", prefix, i)
		address, a := s.service.add(s.g, user)
		s.must(a)
		s.service.mu.Lock()
		s.service.addresses[user], s.service.users[address] = address, user
		s.service.mu.Unlock()
		users = append(users, user)
	}
	return users
}

func list(users []string) string { return `["` + strings.Join(users, `","`) + `"]` }

// notify publishes to the recipients that a field names.
func (s *stage) notify(recipients string) gatewaytest.Answer {
	s.t.Helper()
	return s.must(s.g.Backend("POST", "/notify", fmt.Sprintf(`{%s,"message":{"title":%q},"fallback":{"after":1,"via":[%q]}}`, recipients, title, s.name)))
}

// publish gives new users one notification each.
func (s *stage) publish(prefix string, n int) (users []string) {
	s.t.Helper()
	users = s.users(prefix, n)
	s.notify(`"userIds":` + list(users))
	return users
}

// deliverOne sends a message that must arrive.
func (s *stage) deliverOne(prefix string) {
	s.t.Helper()
	users := s.publish(prefix, 1)
	s.awaitState(users, "sent")
	s.expectCopies(users, 1)
}

// step is what a timeline says about a channel.
type step struct{ State, Reason, Detail string }

// step returns that of a user's only notification.
func (s *stage) step(user string) step {
	s.t.Helper()
	var timeline struct {
		Notifications []struct{ Channels map[string]step }
	}
	if s.must(s.g.Backend("GET", "/users/"+user+"/timeline", "")).Decode(s.t, &timeline); len(timeline.Notifications) == 0 {
		return step{}
	}
	return timeline.Notifications[0].Channels[s.name]
}

// awaitState waits until each timeline has one of the states, and returns the users by state.
func (s *stage) awaitState(users []string, states ...string) map[string][]string {
	s.t.Helper()
	byState := map[string][]string{}
	for _, user := range users {
		var st step
		s.await(fmt.Sprint("the timeline of ", user, " to say ", states), func() (any, bool) { st = s.step(user); return st, slices.Contains(states, st.State) })
		byState[st.State] = append(byState[st.State], user)
	}
	return byState
}

// awaitArrivals waits for at least so many messages for each user. Unlike a timeline, it costs the gateway nothing.
func (s *stage) awaitArrivals(users []string, copies int) {
	s.t.Helper()
	s.await(fmt.Sprint(copies, " messages for each user"), func() (any, bool) {
		got := s.service.arrivals()
		return got, !slices.ContainsFunc(users, func(user string) bool { return len(got[user]) < copies })
	})
}

// awaitSent waits until all messages have arrived and are recorded, and none can follow.
func (s *stage) awaitSent(users []string) {
	s.t.Helper()
	s.awaitArrivals(users, 1)
	s.awaitState(users, "sent")
	s.awaitEmptyQueues()
}

// awaitEmptyQueues also waits for entries that are claimed, which are sent again when their lease ends.
func (s *stage) awaitEmptyQueues() {
	s.t.Helper()
	rdb := s.redis.Client()
	s.await("empty queues", func() (any, bool) {
		due, err := rdb.Keys(s.t.Context(), "fallback*:due").Result()
		waiting := s.dashboard().Waiting
		return fmt.Sprint(due, err, waiting), err == nil && len(due) == 0 && waiting == "0"
	})
}

func (s *stage) expectCopies(users []string, want int) {
	s.t.Helper()
	got := s.service.arrivals()
	if wrong := slices.DeleteFunc(slices.Clone(users), func(user string) bool { return len(got[user]) == want }); len(wrong) > 0 {
		s.t.Errorf("%d of %d users have not got %d messages, such as %s: %q", len(wrong), len(users), want, wrong[0], got[wrong[0]])
	}
}

// hold publishes to n users, and returns when the service has as many messages as the gateway sends at once. They
// end as c says when release is called.
func (s *stage) hold(n int, c conduct) (users []string, held int, release func()) {
	s.t.Helper()
	s.deliverOne("first") // APNs takes one message at a time until it has accepted one
	released := make(chan struct{})
	release = sync.OnceFunc(func() { s.service.behave(conduct{}); close(released) })
	s.t.Cleanup(release)
	c.wait = func() { <-released }
	s.service.behave(c)
	if users, held = s.publish("user", n), n; s.atOnce > 0 {
		held = s.atOnce
	}
	s.await("the service to hold the messages", func() (any, bool) { _, got := s.service.attempts(); return got, got == held })
	return users, held, release
}

// read decodes what operators see, which must not have the address of any user.
func (s *stage) read(a gatewaytest.Answer, v any) {
	s.t.Helper()
	a.Decode(s.t, v)
	for _, address := range s.service.addresses { // only this goroutine writes them
		if secret, _, _ := strings.Cut(address, "@"); strings.Contains(a.Body, secret) {
			s.t.Fatalf("%s is not masked: %s", address, a.Body)
		}
	}
}

// health is a channel's field of /health.
type health struct{ Status, Reply, At string }

func (s *stage) health() (h health) {
	s.t.Helper()
	var fields map[string]json.RawMessage
	s.read(s.g.Do("GET", "/health", ""), &fields)
	_ = json.Unmarshal(fields[s.name], &h) // without the field there is no status
	return h
}

// dashboardRow is a channel in /channels.json.
type dashboardRow struct {
	Name    string
	Waiting json.Number
	Listed  int
	Trouble struct {
		Reply string
		Run   bool
	}
}

func (s *stage) dashboard() dashboardRow {
	s.t.Helper()
	var page struct{ Channels []dashboardRow }
	s.read(s.g.Admin("/channels.json"), &page)
	return page.Channels[slices.IndexFunc(page.Channels, func(row dashboardRow) bool { return row.Name == s.name })]
}

type finding struct{ Name, Level, Text string }

// doctor returns the finding of that name, zero without one.
func (s *stage) doctor(name string) finding {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), program(s.t), "doctor", "--json")
	cmd.Env = append([]string{gatewaytest.PatientWithRedis}, s.env...)
	out, _ := cmd.Output() // it exits with 1 if something must be changed
	var diagnosis struct{ Findings []finding }
	s.read(gatewaytest.Answer{Body: string(out)}, &diagnosis)
	if i := slices.IndexFunc(diagnosis.Findings, func(f finding) bool { return f.Name == name }); i >= 0 {
		return diagnosis.Findings[i]
	}
	return finding{}
}

func (s *stage) awaitGauge(want float64) {
	s.t.Helper()
	s.awaitMetric(`herald_delivery_failing{channel="`+s.name+`"}`, want)
}

func (s *stage) awaitMetric(series string, want float64) {
	s.t.Helper()
	s.await(fmt.Sprint(series, " ", want), func() (any, bool) { got := s.g.Metric(series); return got, got == want })
}

// awaitTrouble waits until /health, the dashboard and a timeline show a fault. Readiness is not affected.
func (s *stage) awaitTrouble(f fault, users []string) {
	s.t.Helper()
	s.await("trouble in /health", func() (any, bool) {
		h := s.health()
		return h, (h.Status == "paused" || h.Status == "failing" && !f.pauses) && h.Reply != "" && strings.Contains(h.Reply, f.words) && h.At != ""
	})
	s.await("trouble on the dashboard", func() (any, bool) {
		row := s.dashboard()
		return row, row.Trouble.Reply != "" && strings.Contains(row.Trouble.Reply, f.words)
	})
	s.await("the failure in a timeline", func() (seen any, _ bool) {
		found := slices.ContainsFunc(users, func(user string) bool {
			st := s.step(user)
			seen = st
			return slices.Contains([]string{"retrying", "paused", "rejected"}, st.Reason) && strings.Contains(st.Detail, f.words)
		})
		return seen, found
	})
	s.g.AwaitReady()
}

// awaitAlarm is awaitTrouble for a run of refusals, which also fails the doctor. A channel that pauses at once
// tries too few recipients to raise the gauge.
func (s *stage) awaitAlarm(f fault, users []string) {
	s.t.Helper()
	if s.awaitTrouble(f, users); !f.pauses {
		s.awaitGauge(1)
	}
	s.await("the doctor to fail", func() (any, bool) {
		found := s.doctor(s.finding)
		return found, found.Level == "fail" && strings.Contains(found.Text, f.words)
	})
}

// awaitCalm waits until the gateway reports no trouble.
func (s *stage) awaitCalm() {
	s.t.Helper()
	s.await("ok in /health", func() (any, bool) { h := s.health(); return h, h == health{Status: "ok"} })
	s.await("no trouble on the dashboard", func() (any, bool) { row := s.dashboard(); return row, row.Trouble.Reply == "" })
	s.awaitGauge(0)
}

// awaitAllClear is awaitCalm after awaitAlarm.
func (s *stage) awaitAllClear() {
	s.t.Helper()
	s.awaitCalm()
	s.await("the doctor to be content", func() (any, bool) { found := s.doctor(s.finding); return found, found == finding{} })
}

// endFault lets the service accept messages again. Each that was kept must arrive once, and the others never.
func (s *stage) endFault(f fault, users []string) {
	s.t.Helper()
	switch f.final {
	case 0:
		s.service.behave(conduct{})
	case len(users):
		s.awaitState(users, "failed")
		s.service.behave(conduct{})
	default:
		s.service.recoverInAPause()
	}
	s.await("the messages that were kept", func() (any, bool) { n := len(s.service.arrivals()); return n, n >= len(users)-f.final })
	ended := s.awaitState(users, "sent", "failed")
	if s.awaitEmptyQueues(); len(ended["failed"]) != f.final {
		s.t.Errorf("it has failed for %q, want %d users", ended["failed"], f.final)
	}
	s.expectCopies(ended["sent"], 1)
	s.expectCopies(ended["failed"], 0)
}
