package app_test

import (
	"crypto/rand"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/app"
	"herald/internal/app/commands"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// bodyLoop is a mailroom on a real Redis, whose topic "five" has five members and whose topic "many" has thirty.
type bodyLoop struct {
	*mailroom
	rdb  *redis.Client
	url  string
	many string // the members of that topic, as a JSON array
}

func newBodyLoop(t *testing.T, settings ...string) *bodyLoop {
	t.Parallel()

	server := redistest.Start(t)
	l := &bodyLoop{rdb: server.Client(), url: server.URL()}
	l.mailroom = newMailroom(t, append(settings, "REDIS_URL="+l.url)...)

	var members []string
	for i := range 30 {
		members = append(members, fmt.Sprintf(`"u%d"`, i))
	}
	l.many = "[" + strings.Join(members, ",") + "]"

	succeed(t, l.g, "POST", "/topics/five/members", `{"add":[`+strings.Join(members[:5], ",")+`]}`)
	succeed(t, l.g, "POST", "/topics/many/members", `{"add":`+l.many+`}`)

	return l
}

// loopRequest has a body of 4 KB that does not compress well, and an email that is due in an hour.
func loopRequest(fields string) string {
	var words strings.Builder
	for words.Len() < 4000 {
		words.WriteString(rand.Text() + " ")
	}

	return fmt.Sprintf(`{%s,"message":"Short","email":{"html":%q},"fallback":{"after":3600,"via":["email"]}}`, fields, words.String())
}

func (l *bodyLoop) send(n int, fields string) {
	l.t.Helper()

	for range n {
		succeed(l.t, l.g, "POST", "/notify", loopRequest(fields))
	}
}

func (l *bodyLoop) bodies() int { return len(l.rdb.Keys(l.t.Context(), "email1:{*}").Val()) }

func (l *bodyLoop) awaitBodies(n int) {
	l.t.Helper()
	await.True(l.t, fmt.Sprint(n, " stored bodies"), func() bool { return l.bodies() <= n })

	if got := l.bodies(); got != n {
		l.t.Fatalf("%d bodies are left, want %d", got, n)
	}
}

// config has the settings of a command, which lack the kinds file.
func (l *bodyLoop) config() *app.Config {
	cfg, err := app.Parse(nil, gatewaytest.Settings(l.url, gatewaytest.PatientWithRedis))
	if err != nil {
		l.t.Fatal(err)
	}

	return cfg
}

func (l *bodyLoop) trim(confirmed bool) string {
	l.t.Helper()

	text, err := commands.Trim(l.t.Context(), l.config(), confirmed)
	if err != nil {
		l.t.Fatal(err)
	}

	return text
}

func TestIntegrationADiscardFreesOnlyItsBodies(t *testing.T) {
	l := newBodyLoop(t)
	audiences := []string{`"userId":"ana"`, `"userIds":["ana","bo"]`, `"userIds":` + l.many, `"topics":["five"]`, `"topics":["many"]`}

	for _, to := range audiences {
		l.send(1, to+`,"workspace":"acme","kind":"loop","delay":3600`)
		l.send(1, to+`,"workspace":"acme","kind":"security"`)
		l.send(1, to+`,"workspace":"acme","kind":"export","inbox":false`)
		l.send(1, to+`,"workspace":"globex","kind":"loop"`)
		l.send(3, to+`,"workspace":"acme","kind":"loop","about":"issue:1"`)
	}
	id := l.notify(`"workspace":"acme","kind":"loop","message":"The short text","email":{"html":"The long text"}`)

	succeed(t, l.g, "POST", "/sending/discard", `{"workspace":"acme","allKinds":true}`)
	for _, to := range audiences {
		l.send(1, to+`,"workspace":"acme","kind":"loop"`)
	}

	l.awaitBodies(5 * len(audiences))

	if text := l.trim(true); !strings.HasPrefix(text, "Nothing to delete") || l.bodies() != 5*len(audiences) {
		t.Errorf("%d bodies are left after: %s", l.bodies(), text)
	}
	if lists := l.rdb.Keys(t.Context(), "email1:of:*").Val(); len(lists) > 0 {
		t.Error("the resource still lists bodies:", lists)
	}

	succeed(t, l.g, "POST", "/users/ana/notifications/"+id+"/resend", `{"via":["email"]}`)
	await.True(t, "the resend with the message", func() bool { return l.count("The short text") > 0 })
}

func TestIntegrationTheBodiesOfALoopLevelOff(t *testing.T) {
	l := newBodyLoop(t, "HERALD_LOG_LENGTH=100")

	l.send(1, `"userId":"ana","delay":3600`)
	l.send(1, `"userId":"bo","kind":"mention","group":{"key":"g"}`)
	l.send(1, `"userIds":["ana","cy"]`)
	l.send(200, `"userId":"bo","kind":"loop","group":{"key":"g"}`)
	l.send(400, `"userId":"ana","kind":"loop"`)
	l.send(400, `"topics":["five"],"kind":"loop"`)

	// Each inbox may have a few more than its length, and the last bodies may wait for the next sweep.
	await.True(t, "a sweep", func() bool { return l.bodies() < 800 })
	l.trim(true)

	if n := l.bodies(); n < 203 || n > 300 {
		t.Errorf("%d bodies are left", n)
	}

	held := map[string]bool{}
	for _, userID := range []string{"ana", "bo", "cy", "u0"} {
		stored := l.g.Backend("GET", "/users/"+userID+"/inbox?limit=100", "").Body
		stored += fmt.Sprint(l.rdb.ZRange(t.Context(), "user:{"+userID+"}:changes", 0, -1).Val())

		for _, part := range strings.Split(stored, `"emailId":"`)[1:] {
			held[part[:strings.Index(part, `"`)]] = true
		}
	}

	for id := range held {
		if l.rdb.Exists(t.Context(), "email1:{"+id+"}").Val() == 0 {
			t.Errorf("the body %s of a stored notification is gone", id)
		}
	}
	if len(held) < 200 {
		t.Errorf("only %d notifications name a body", len(held))
	}
}

func TestIntegrationTheDoctorsAdviceFreesARedisThatBodiesFill(t *testing.T) {
	l := newBodyLoop(t)
	l.send(400, `"userId":"ana","workspace":"acme","kind":"loop"`)
	l.send(400, `"topics":["five"],"workspace":"acme","kind":"loop","inbox":false`)

	used := l.rdb.InfoMap(t.Context(), "memory").Item("Memory", "used_memory")
	l.rdb.ConfigSet(t.Context(), "maxmemory", used)
	await.True(t, "a full Redis", func() bool { return l.g.Backend("POST", "/notify", loopRequest(`"userId":"bo"`)).Status == 503 })

	advice := func() string {
		for _, f := range commands.Diagnose(l.config()).Findings {
			if f.Name == "email bodies" {
				return f.Advice
			}
		}

		return ""
	}
	if got := advice(); !strings.Contains(got, "gateway sending discard") || !strings.Contains(got, "gateway trim --yes") {
		t.Fatalf("the advice is %q", got)
	}

	succeed(t, l.g, "POST", "/sending/discard", `{"workspace":"acme","kind":"loop"}`)
	l.g.Stop()
	l.trim(true)

	if n := l.bodies(); n > 100 || advice() != "" {
		t.Errorf("%d bodies are left, and the advice is %q", n, advice())
	}
}

func TestIntegrationADiscardFreesTheBodiesOfTheLastRelease(t *testing.T) {
	l := newBodyLoop(t)
	l.send(2, `"userId":"ana","kind":"loop"`)
	l.send(2, `"topics":["five"],"kind":"loop"`)
	l.send(1, `"userId":"ana","kind":"comment"`)

	for _, key := range l.rdb.Keys(t.Context(), "email1:{*}").Val() {
		l.rdb.HDel(t.Context(), key, "m")
	}

	succeed(t, l.g, "POST", "/sending/discard", `{"workspace":null,"kind":"loop"}`)
	l.awaitBodies(1)
}

func TestAutoFreesBodiesBeforeAnyHistory(t *testing.T) {
	a := newArchive(t, "HERALD_LOG_RETENTION=auto")

	for range 400 { // a group keeps only a few of its events
		succeed(t, a.g, "POST", "/notify", loopRequest(`"userId":"bo","group":{"key":"g"}`))
	}

	used, _ := strconv.Atoi(a.rdb.InfoMap(t.Context(), "memory").Item("Memory", "used_memory"))
	a.rdb.ConfigSet(t.Context(), "maxmemory", strconv.Itoa(used*97/100))

	await.True(t, "the bodies to go", func() bool { return len(a.rdb.Keys(t.Context(), "email1:{*}").Val()) < 20 })
	a.awaitPolls()

	a.expectWhole()
	succeed(t, a.g, "POST", "/notify", `{"userId":"cy","message":"There is room again"}`)
}
