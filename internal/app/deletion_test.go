package app_test

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/app"
	"herald/internal/app/commands"
	"herald/internal/base/duration"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// archive is a deployment in which each of 100 users has got 3 KB on each of the last 30 days. Of u0's three oldest
// notifications one is read, one archived and one edited.
type archive struct {
	t      *testing.T
	server *redistest.Server
	clock  *redistest.Clock
	rdb    *redis.Client
	url    string
	g      *apptest.Gateway
	ids    []string // of u0
}

const archiveDays = 30

func newArchive(t *testing.T, settings ...string) *archive {
	t.Parallel()

	a := &archive{t: t}
	a.server, a.clock = redistest.StartWithClock(t)
	a.rdb = a.server.Client()
	a.url = a.server.URL()
	a.g = a.start(settings...)

	var others []string
	for i := 1; i < 100; i++ {
		others = append(others, fmt.Sprintf(`"u%d"`, i))
	}

	message := strings.Repeat("x", 3000)
	for day := range archiveDays {
		a.clock.Set(time.Duration(day-archiveDays)*duration.Day + 12*time.Hour)
		a.ids = append(a.ids, publishID(t, a.g, fmt.Sprintf(`{"userId":"u0","kind":"k","message":%q}`, message)))
		succeed(t, a.g, "POST", "/notify", fmt.Sprintf(`{"userIds":[%s],"message":%q}`, strings.Join(others, ","), message))
	}
	a.clock.Set(0)

	succeed(t, a.g, "POST", "/users/u0/inbox/state", `{"read":true,"ids":[`+a.ids[0]+`]}`)
	succeed(t, a.g, "POST", "/users/u0/inbox/state", `{"archived":true,"ids":[`+a.ids[1]+`]}`)
	succeed(t, a.g, "PATCH", "/users/u0/notifications/"+a.ids[2], `{"message":"edited"}`)

	return a
}

func (a *archive) start(settings ...string) *apptest.Gateway {
	return apptest.Start(a.t, append(settings, "REDIS_URL="+a.url)...)
}

func (a *archive) restart(settings ...string) {
	a.g.Stop()
	a.g = a.start(settings...)
}

func (a *archive) config(settings ...string) *app.Config {
	cfg, err := app.Parse(nil, gatewaytest.Settings(a.url, append(settings, gatewaytest.PatientWithRedis)...))
	if err != nil {
		a.t.Fatal(err)
	}

	return cfg
}

func (a *archive) trim(confirmed bool, want string) {
	a.t.Helper()

	if got, err := commands.Trim(a.t.Context(), a.config(), confirmed); err != nil || !strings.Contains(got, want) {
		a.t.Errorf("trim: %q, %v; want %q", got, err, want)
	}
}

// awaitVerdict waits until a node's dashboard has a text, and checks that the doctor has it too.
func (a *archive) awaitVerdict(g *apptest.Gateway, text string) (advice string) {
	a.t.Helper()

	await.True(a.t, "the dashboard says "+text, func() bool {
		response, err := http.Get(g.AdminURL + "/stats.json")
		if err != nil {
			return false
		}
		defer response.Body.Close()

		stats, _ := io.ReadAll(response.Body)

		return bytes.Contains(stats, []byte(text))
	})

	for _, f := range commands.Diagnose(a.config()).Findings {
		if f.Name == "deletion" && strings.Contains(f.Text, text) {
			return f.Advice
		}
	}
	a.t.Fatalf("the doctor does not say %q", text)

	return ""
}

func (a *archive) stored() (notifications int64) {
	for i := range 100 {
		notifications += a.rdb.XLen(a.t.Context(), fmt.Sprintf("user:{u%d}:log", i)).Val()
	}

	return notifications
}

// awaitPolls waits for three polls of the memory, each of which ends with a ZSCORE.
func (a *archive) awaitPolls() {
	a.rdb.ConfigResetStat(a.t.Context())

	thrice := regexp.MustCompile(`cmdstat_zscore:calls=([3-9]|\d\d)`)
	await.True(a.t, "three polls", func() bool { return thrice.MatchString(a.rdb.Info(a.t.Context(), "commandstats").Val()) })
}

func (a *archive) expectInbox(g *apptest.Gateway, items, unread int) (body string) {
	a.t.Helper()

	for _, query := range []string{"", "&kind=k"} { // the second uses the index
		var page struct {
			Unread int
			Items  []struct{}
		}
		response := g.Backend("GET", "/users/u0/inbox?limit=100"+query, "")
		response.Decode(a.t, &page)
		body = response.Body

		if len(page.Items) != items || page.Unread != unread {
			a.t.Errorf("%q: %d items and %d unread, want %d and %d", query, len(page.Items), page.Unread, items, unread)
		}
	}

	return body
}

// expectWhole checks that nothing is missing, with its marks and edits.
func (a *archive) expectWhole() {
	a.t.Helper()

	if body := a.expectInbox(a.g, archiveDays-1, archiveDays-2); !strings.Contains(body, "edited") {
		a.t.Error("the edit is undone")
	}
	if got := a.stored(); got < 100*archiveDays {
		a.t.Errorf("%d notifications are stored", got)
	}
}

func TestATypoInMaxmemoryDeletesNothing(t *testing.T) {
	a := newArchive(t, "HERALD_LOG_RETENTION=auto")

	redistest.Fill(t, a.rdb, 200)
	advice := a.awaitVerdict(a.g, "limit was lowered")
	a.clock.Set(time.Hour)
	a.awaitPolls()
	a.trim(false, "gateway trim --yes would delete")

	a.rdb.ConfigSet(t.Context(), "maxmemory", regexp.MustCompile(`\d+mb`).FindString(advice))
	succeed(t, a.g, "POST", "/notify", `{"userId":"ana","message":1}`)
	a.trim(true, "Nothing to delete")
	a.expectWhole()
}

func TestTrimMakesRoomUnderALoweredLimit(t *testing.T) {
	a := newArchive(t, "HERALD_LOG_RETENTION=auto")

	redistest.Fill(t, a.rdb, 150)
	a.awaitVerdict(a.g, "limit was lowered")
	a.trim(true, "Deleted")

	succeed(t, a.g, "POST", "/notify", `{"userId":"ana","message":1}`)
	if got := a.stored(); got < 100*7 || got > 100*20 {
		t.Errorf("%d notifications are left", got)
	}
}

func TestAStagingNodeDeletesNothing_Race(t *testing.T) {
	a := newArchive(t, "HERALD_LOG_RETENTION=1y")

	staging := a.start("HERALD_LOG_RETENTION=1h", "HERALD_LOG_LENGTH=2", "HERALD_JANITOR=00:00")
	a.expectInbox(staging, 0, 0)
	succeed(t, staging, "POST", "/notify", `{"userId":"u1","message":1}`)
	await.True(t, "its cleanup", func() bool { return strings.Contains(staging.Metrics(), `janitor_runs_total{result="done"} 1`) })

	a.awaitVerdict(staging, "none are deleted")
	a.trim(true, "nothing that gateway trim can delete")
	staging.Stop()

	a.restart()
	expectRetentionDays(t, a.g, 365)
	a.expectWhole()
}

func TestANodeWithoutSettingsKeepsWhatWasRaised_Race(t *testing.T) {
	a := newArchive(t, "HERALD_LOG_RETENTION=30d")
	a.restart()

	a.start("HERALD_LOG_RETENTION=1y").Stop()
	a.rdb.ClientKillByFilter(t.Context(), "TYPE", "pubsub") // a node reads the record after it reconnects
	await.True(t, "the node stores for a year", func() bool {
		user := fmt.Sprint("new", time.Now().UnixNano())
		a.g.Backend("POST", "/notify", `{"userId":"`+user+`","message":1}`)

		return a.rdb.TTL(t.Context(), "user:{"+user+"}:log").Val() > 364*duration.Day
	})

	a.trim(true, "Nothing to delete: the deployment keeps 365 days")
}

func TestAShorterRetentionOnlyHidesUntilItIsCorrected(t *testing.T) {
	a := newArchive(t, "HERALD_LOG_RETENTION=1y")
	extra := publishID(t, a.g, `{"userId":"u0","workspace":"left","message":1}`)
	a.clock.Set(duration.Day)

	a.restart("HERALD_LOG_RETENTION=1h")
	a.awaitVerdict(a.g, "older than 1 hour in 24 hours")
	a.expectInbox(a.g, 0, 0)

	// What is hidden can still be changed.
	recent := publishID(t, a.g, `{"userId":"u0","kind":"k","message":1}`)
	succeed(t, a.g, "PATCH", "/users/u0/notifications/"+extra, `{"message":2}`)
	expectAnswer(t, a.g.Backend("DELETE", "/users/u0/inbox?workspace=left", ""), 200, `"recalled":1`)
	a.expectInbox(a.g, 1, 1)
	succeed(t, a.g, "DELETE", "/users/u0/notifications/"+recent, "")

	// The days on which no node runs do not count.
	a.g.Stop()
	a.clock.Set(4 * duration.Day)
	a.g = a.start("HERALD_LOG_RETENTION=1h")
	advice := a.awaitVerdict(a.g, "in 24 hours")

	a.restart(regexp.MustCompile(`HERALD_LOG_RETENTION=\w+`).FindString(advice))
	a.expectWhole()
}

func TestAShorterRetentionDeletesAfterADayWithoutALongerNode_Race(t *testing.T) {
	a := newArchive(t, "HERALD_LOG_RETENTION=1y")

	a.restart("HERALD_LOG_RETENTION=10d")
	a.awaitVerdict(a.g, "in 24 hours")
	a.clock.Set(20 * time.Hour)
	a.awaitVerdict(a.g, "in 4 hours")

	longer := a.start("HERALD_LOG_RETENTION=1y")
	a.awaitVerdict(longer, "none are deleted")
	longer.Stop()
	a.awaitVerdict(a.g, "in 24 hours")

	a.clock.Set(44*time.Hour + time.Minute)
	await.True(t, "eight days are left", func() bool { return a.stored() == 100*8 })

	succeed(t, a.g, "POST", "/notify", `{"userId":"ana","message":1}`)
	if left := a.rdb.TTL(t.Context(), "user:{ana}:log").Val(); left > 11*duration.Day {
		t.Errorf("without a restart, a new log lives for %v", left)
	}

	a.restart()
	expectRetentionDays(t, a.g, 10)
}

func TestALowerLengthWaitsForTrim(t *testing.T) {
	a := newArchive(t, "HERALD_LOG_RETENTION=1y")

	a.restart("HERALD_LOG_LENGTH=5")
	a.awaitVerdict(a.g, "newest 5 notifications in 24 hours")
	succeed(t, a.g, "POST", "/notify", `{"userId":"u1","message":1}`)
	a.trim(false, "would delete 2501 notifications of 100 users")
	a.expectWhole()

	a.trim(true, "Deleted 2501 notifications")
	a.expectInbox(a.g, 5, 5)
}

func TestAutoWaitsTenMinutesAndDeletesNoMoreThanNeeded(t *testing.T) {
	a := newArchive(t, "HERALD_LOG_RETENTION=auto")
	redistest.AddBallast(t, a.rdb, 30<<20) // so that clients' buffers hardly change the share

	limit := redistest.Fill(t, a.rdb, 90)
	a.awaitVerdict(a.g, "within 10 minutes")
	a.clock.Set(9 * time.Minute)
	a.awaitPolls()
	a.expectWhole()

	a.clock.Set(11 * time.Minute)
	await.True(t, "history is deleted", func() bool { return a.stored() < 100*archiveDays })
	a.awaitPolls()

	if percent := redistest.StoredBytes(t, a.rdb) * 100 / limit; percent < 78 || percent > 84 {
		t.Errorf("%d%% are in use", percent)
	}
	first, last := a.rdb.XLen(t.Context(), "user:{u1}:log").Val(), a.rdb.XLen(t.Context(), "user:{u99}:log").Val()
	if max(first-last, last-first) > 1 {
		t.Errorf("users have %d and %d days", first, last)
	}
}

func TestAnotherClientsBufferDeletesNothing(t *testing.T) {
	a := newArchive(t, "HERALD_LOG_RETENTION=auto")
	ctx := t.Context()

	limit := redistest.Fill(t, a.rdb, 60)
	a.rdb.ConfigSet(ctx, "client-output-buffer-limit", "pubsub 0 0 0")

	stalled, err := net.Dial("tcp", a.server.Addr)
	if err != nil {
		t.Fatal(err)
	}
	defer stalled.Close()

	fmt.Fprint(stalled, "SUBSCRIBE other\r\n")
	await.True(t, "the subscription", func() bool { return a.rdb.PubSubNumSub(ctx, "other").Val()["other"] == 1 })

	withBuffers := func() int {
		used, _ := strconv.Atoi(a.rdb.InfoMap(ctx, "memory").Item("Memory", "used_memory"))
		return used
	}

	// Well beyond the limit, because the socket takes a part of the buffer later, and idle clients' buffers shrink.
	for i := 0; i < 1000 && withBuffers() < limit*3/2; i++ {
		a.rdb.Publish(ctx, "other", strings.Repeat("x", 100_000))
	}
	if withBuffers() < limit {
		t.Fatal("the buffer has not filled Redis")
	}

	a.awaitPolls()
	a.clock.Set(time.Hour)
	a.awaitPolls()

	a.rdb.ClientKillByFilter(ctx, "ADDR", stalled.LocalAddr().String())
	a.expectWhole()
}

// hideLimit returns the URL of a relay that renames the fields of INFO which a managed Redis leaves out.
func hideLimit(t *testing.T, server string) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	var relays sync.WaitGroup
	t.Cleanup(func() {
		_ = listener.Close()
		relays.Wait()
	})

	relay := func(client net.Conn) {
		defer client.Close()

		conn, err := net.Dial("tcp", server)
		if err != nil {
			return
		}
		relays.Go(func() {
			_, _ = io.Copy(conn, client)
			_ = conn.Close()
		})

		buffer := make([]byte, 1<<20)
		for err == nil {
			var n int
			n, err = conn.Read(buffer)
			_, _ = client.Write(bytes.ReplaceAll(buffer[:n], []byte("\nmaxmemory"), []byte("\nsomething")))
		}
	}

	relays.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			relays.Go(func() { relay(client) })
		}
	})

	return "redis://" + listener.Addr().String()
}

func TestIntegrationAutoMakesRoomOnAServerThatHidesItsLimit(t *testing.T) {
	a := newArchive(t, "HERALD_LOG_RETENTION=auto")
	a.url = hideLimit(t, a.server.Addr)
	a.restart()

	if found := fmt.Sprint(commands.Diagnose(a.config()).Findings); strings.Contains(found, "SET maxmemory") || !strings.Contains(found, "hides its limit") {
		t.Errorf("the doctor says %s", found)
	}

	isAccepted := func() bool {
		return a.g.Backend("POST", "/notify", `{"userId":"ana","message":"`+strings.Repeat("x", 30_000)+`"}`).Status == http.StatusOK
	}

	redistest.Fill(t, a.rdb, 100)
	await.True(t, "the oldest day is deleted", func() bool {
		isAccepted()

		return a.stored() < 100*archiveDays
	})
	await.True(t, "a publish is accepted", isAccepted)

	redistest.Fill(t, a.rdb, 200)
	a.awaitVerdict(a.g, "a tenth of the history")
	if got := a.stored(); got != 100*(archiveDays-3) {
		t.Errorf("%d notifications are left", got)
	}
}
