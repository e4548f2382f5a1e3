package release

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

const (
	emailQueue    = "delivery1:{email}:items"
	sendingPaused = "HERALD_SENDING=paused"
)

// Each queue has several flows and ranks, and a retry.
func TestAnotherReleaseDrainsTheQueue(t *testing.T) {
	lastRelease(t, func(t *testing.T, r gatewaytest.Release) {
		old := r.Build(t, "cmd/gateway")
		today := gatewaytest.Build(t)

		for name, c := range map[string]struct {
			filler  string
			senders []string
		}{
			"update":                {old, []string{today}},
			"update side by side":   {old, []string{today, old}},
			"rollback":              {today, []string{old}},
			"rollback side by side": {today, []string{old, today}},
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()

				q := startMailQueue(t)
				q.addRetry(c.filler)
				q.addFlows(c.filler)

				q.clock.Set(time.Hour) // the retry is due
				q.drain(c.senders...)
			})
		}
	})
}

// Each node must take the other for one that obeys.
func TestPauseAndDiscardHoldOnANodeOfTheOtherRelease(t *testing.T) {
	bothWays(t, func(t *testing.T, asked, sender string) {
		q := startMailQueue(t)
		g := q.launch(asked, sendingPaused)
		other := q.launch(sender)
		await.True(t, "both nodes to register", func() bool { return q.redis.HLen(t.Context(), "herald:about").Val() == 2 })

		succeed(t, g, "POST", "/sending/pause", "")
		q.publish(other, "flooded", `"workspace":"acme","kind":"loop"`)
		q.publish(other, "mentioned", `"workspace":"acme","kind":"mention"`)
		q.awaitQueued()

		succeed(t, g, "POST", "/sending/discard", `{"workspace":"acme","kind":"loop"}`)
		succeed(t, g, "POST", "/sending/resume", "")
		await.True(t, "an empty queue", func() bool { return q.queued() == 0 })

		for user, reason := range map[string]string{"flooded": "discarded", "mentioned": "sent"} {
			await.True(t, "the e-mail to be "+reason, func() bool {
				return strings.Contains(g.Backend("GET", "/users/"+user+"/timeline", "").Body, `"reason":"`+reason+`"`)
			})
		}
	})
}

// mailQueue is a Redis and a mail server that gateways of any release use in turn.
type mailQueue struct {
	t        *testing.T
	redis    *redis.Client
	clock    *redistest.Clock // moves only while no gateway runs
	mail     *mailtest.Mock
	settings []string
	owed     []string // the addresses that must get one e-mail each
}

func startMailQueue(t *testing.T) *mailQueue {
	server, clock := redistest.StartWithClock(t)
	mail := mailtest.StartMock(t, mailtest.MockOptions{})
	settings := gatewaytest.Settings(server.URL(), gatewaytest.PatientWithRedis, noExitDelay, "HERALD_LOG_RETENTION=90d",
		"HERALD_SMTP_URL=smtp://"+mail.Addr, "HERALD_SMTP_CONNECTIONS=1", "HERALD_EMAIL_FROM=notify@example.com", "HERALD_PUBLIC_URL="+publicURL)

	return &mailQueue{t: t, redis: server.Client(), clock: clock, mail: mail, settings: settings}
}

func (q *mailQueue) launch(program string, more ...string) *gatewaytest.Gateway {
	g := gatewaytest.Launch(q.t, program, slices.Concat(q.settings, more)...)
	g.AwaitReady()

	return g
}

func (q *mailQueue) stop(g *gatewaytest.Gateway) {
	g.CloseIdleConnections()
	g.Stop()
}

// addReader gives a new user an address, which is then owed an e-mail.
func (q *mailQueue) addReader(g *gatewaytest.Gateway, userID string) {
	address := userID + "@example.com"
	succeed(q.t, g, "PUT", "/users/"+userID+"/contact", `{"email":"`+address+`"}`)
	q.owed = append(q.owed, address)
}

// publish sends a new user a notification with an e-mail and further fields.
func (q *mailQueue) publish(g *gatewaytest.Gateway, userID, fields string) {
	q.addReader(g, userID)
	q.notify(g, `"userId":"`+userID+`",`+fields)
}

func (q *mailQueue) notify(g *gatewaytest.Gateway, fields string) {
	a := g.Backend("POST", "/notify", `{`+fields+`,"message":{"title":"Hello"},"fallback":{"after":"1s","via":["email"]}}`)
	if a.Status >= http.StatusMultipleChoices {
		q.t.Fatalf("publish with %s: %d %s", fields, a.Status, a.Body)
	}
}

func (q *mailQueue) queued() int { return int(q.redis.ZCard(q.t.Context(), emailQueue).Val()) }

func (q *mailQueue) awaitQueued() {
	await.True(q.t, "all e-mails to be queued", func() bool { return q.queued() == len(q.owed) })
}

// addRetry has a program queue an e-mail whose first attempt fails.
func (q *mailQueue) addRetry(program string) {
	q.mail.Apply(mailtest.Rule{Verb: "RCPT", Reply: "450 4.2.0 <{to}>: mailbox busy"}, "retry")
	defer q.mail.Apply(mailtest.Rule{}, "")

	g := q.launch(program)
	q.publish(g, "retry", `"workspace":"acme","kind":"assigned"`)
	await.True(q.t, "the failed attempt", func() bool { return g.Metric(`herald_email_attempts_total{result="deferred"}`) > 0 })
	q.stop(g)
}

// addFlows has a paused program queue e-mails of several workspaces, kinds and ranks.
func (q *mailQueue) addFlows(program string) {
	g := q.launch(program, sendingPaused)

	for flow, fields := range []string{
		`"workspace":"acme","kind":"assigned"`,
		`"workspace":"acme","kind":"mention"`,
		`"workspace":"beta","kind":"mention"`,
		`"workspace":"beta","urgency":"high"`,
		`"urgency":"low"`,
	} {
		for i := range 3 {
			q.publish(g, fmt.Sprintf("reader-%d-%d", flow, i), fields)
		}
	}

	q.addReader(g, "watcher")
	succeed(q.t, g, "POST", "/topics/watchers/members", `{"add":["watcher"]}`)
	q.notify(g, `"topics":["watchers"],"workspace":"beta","kind":"comment"`)

	q.awaitQueued()
	q.stop(g)
}

// drain runs a node of each program until the queue is empty, and expects each e-mail once. Every node sends some.
func (q *mailQueue) drain(programs ...string) {
	var mu sync.Mutex
	var got []string
	received := func() []string {
		mu.Lock()
		defer mu.Unlock()

		return slices.Sorted(slices.Values(got))
	}

	// A node has one connection, which the mail server holds until all nodes are sending.
	released := make(chan struct{})
	release := sync.OnceFunc(func() { close(released) })
	defer release()

	q.mail.Intercept(func(verb, to string, usual func() string) string {
		if verb == "." {
			mu.Lock()
			got = append(got, to)
			mu.Unlock()

			<-released
		}

		return usual()
	})

	for i, program := range programs {
		q.launch(program)
		await.True(q.t, "the node's first e-mail", func() bool { return len(received()) > i })
	}

	release()
	await.True(q.t, "an empty queue", func() bool { return q.queued() == 0 })

	want := slices.Sorted(slices.Values(q.owed))
	if !slices.Equal(received(), want) {
		q.t.Errorf("the e-mails went to %q, want %q", received(), want)
	}
}
