package e2e

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	neturl "net/url"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"herald/internal/testing/childtest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/openapi"
	"herald/internal/testing/redistest"
)

const webhookSecret = "whsec_c2VjcmV0IG9mIHRoZSBkb2N1bWVudGF0aW9u"

// startDocumentedReceiver runs the receiver of docs/webhooks.md, which verifies with the official
// library. It prints a line for each event.
func startDocumentedReceiver(t *testing.T) (url string, lines *bufio.Scanner) {
	t.Helper()
	installNode(t)
	page, err := os.ReadFile("../../docs/webhooks.md")
	if err != nil {
		t.Fatal(err)
	}
	program := regexp.MustCompile("(?ms)^```js\n(import \\{ createServer .*?)^```$").FindSubmatch(page)
	if program == nil || strings.Count(string(program[1]), "\n") > 20 {
		t.Fatalf("docs/webhooks.md has no receiver in 20 lines: %s", program)
	}
	port := redistest.FreePort(t)
	cmd := exec.Command("node", "--input-type=module", "--eval", string(program[1]))
	cmd.Dir = "node" // which has the library
	cmd.Env = append(os.Environ(), "WEBHOOK_SECRET="+webhookSecret, "PORT="+strconv.Itoa(port))
	_, lines = childtest.Start(t, cmd)
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	addr := net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
	eventually(t, "the receiver to listen", func() bool {
		c, err := net.Dial("tcp", addr)
		if err == nil {
			_ = c.Close()
		}
		return err == nil
	})
	return checkEvents(t, "http://"+addr) + "/hook", lines
}

// checkEvents passes requests on to a receiver, and checks the signed ones against docs/openapi.yaml.
func checkEvents(t *testing.T, receiver string) (url string) {
	target, err := neturl.Parse(receiver)
	if err != nil {
		t.Fatal(err)
	}
	pass := httputil.NewSingleHostReverseProxy(target)
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return // the gateway was killed
		}
		if r.Header.Get("webhook-signature") != "" {
			if err := checkEvent(r.Header, string(body)); err != nil {
				t.Errorf("the event %s: %v", body, err)
			}
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		pass.ServeHTTP(w, r)
	}))
	t.Cleanup(front.Close)
	return front.URL
}

// checkEvent checks a webhook against the document's.
func checkEvent(header http.Header, body string) error {
	var event struct{ Type string }
	if err := json.Unmarshal([]byte(body), &event); err != nil {
		return err
	}
	described := documented().Root.Child("webhooks", event.Type, "post")
	if described.Value == nil {
		return errors.New("it is not documented")
	}
	for _, p := range described.Child("parameters").Elements() {
		if err := openapi.ValidateText(p.Child("schema"), header.Get(p.Child("name").Text())); err != nil {
			return err
		}
	}
	return described.Child("requestBody", "content", "application/json", "schema").ValidateJSON(body)
}

func TestWebhooksOfUsersWhoComeAndGo(t *testing.T) {
	t.Parallel()
	url, lines := startDocumentedReceiver(t)
	resp, err := http.Post(url, "application/json", strings.NewReader(`{"type":"user.online","data":{"userId":"forged"}}`))
	if err != nil || resp.StatusCode != http.StatusUnauthorized {
		t.Fatalf("an event without a signature: %v, %v", resp, err)
	}
	_ = resp.Body.Close()
	r := redistest.Start(t)
	settings := gatewaytest.Settings(r.URL(), patientWithRedis, "HERALD_WEBHOOK_URL="+url, "HERALD_WEBHOOK_EVENTS=user.online, user.offline",
		"HERALD_WEBHOOK_SECRET=whsec_"+strings.Repeat("bmV3", 8)+","+webhookSecret)
	a, b := gatewaytest.Start(t, settings...), gatewaytest.Start(t, settings...)
	connectAs(t, a, "auth0|1")
	expectLine(t, lines, "user.online auth0|1")
	if health := b.Do("GET", "/health", "").Body; !strings.Contains(health, `"webhook":{"status":"ok"}`) {
		t.Errorf("/health: %s", health)
	}
	eventually(t, "the event in the metrics", func() bool { // it can be sent before it is counted
		return a.Metric(`herald_outbox_items_total{outbox="webhook",outcome="added"}`) >= 1
	})
	checkMetric(t, a, "herald_webhook_disabled", 0)
	// The node notes the event after it has queued it, and user.offline follows only one that is noted.
	rdb := r.Client()
	eventually(t, "the note of the event", func() bool { return len(rdb.Keys(t.Context(), "user:*:reported").Val()) == 1 })
	a.Kill() // the other gateway notices that the user is gone
	expectLine(t, lines, "user.offline auth0|1")
}

func expectLine(t *testing.T, lines *bufio.Scanner, want string) {
	t.Helper()
	if !lines.Scan() || lines.Text() != want {
		t.Fatalf("the receiver printed %q, %v; want %q", lines.Text(), lines.Err(), want)
	}
}

// TestWebhooksOfWhatIsReadOrExpires: the gateway dies before the backend has answered it. Each event has
// its own Redis, because a lease delays the one about as long as the other takes to become due.
func TestWebhooksOfWhatIsReadOrExpires(t *testing.T) {
	t.Parallel()
	for want, cause := range map[string]func(lossy){
		"notification.read alice": func(g lossy) {
			g.done(g.Do("POST", "/inbox/read", `{"upTo":`+g.publish("alice", "")+`}`, bearer("alice")))
		},
		"notification.expired bob": func(g lossy) { g.publish("bob", `,"ttl":1`) },
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			silent, err := net.Listen("tcp", "127.0.0.1:0") // takes connections, and never answers
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = silent.Close() }()
			r := redistest.Start(t)
			settings := func(url string) []string {
				return gatewaytest.Settings(r.URL(), quickToGiveUp, "HERALD_WEBHOOK_URL="+url, "HERALD_WEBHOOK_EVENTS=notification.read,notification.expired",
					"HERALD_WEBHOOK_SECRET="+webhookSecret)
			}
			a := gatewaytest.Start(t, settings("http://"+silent.Addr().String()+"/")...)
			cause(lossy{t: t, Gateway: a})
			a.Kill()
			url, lines := startDocumentedReceiver(t)
			gatewaytest.Start(t, settings(url)...)
			expectLine(t, lines, want)
		})
	}
}
