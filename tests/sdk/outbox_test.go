package sdk_test

import (
	"io"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/childtest"
	"herald/internal/testing/gatewaytest"
)

// TestOutbox runs examples/backend/outbox.py and the code of docs/outbox.md through each failure that they name.
func TestOutbox(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.write("outbox.py", backendExample("outbox.py"))
	p.write("shop.py", fenced(t, page("outbox"), "python")[0])
	p.env = pythonSDK()
	s := newScene(t, nil, gatewaytest.Start(t, gatewaytest.Settings("", "HERALD_PUBLISH_LIMIT=500/1m")...))
	s.allowInvalid()

	app := func(script string) string {
		t.Helper()
		const head = "import outbox, shop, sqlite3, unittest\ndb = outbox.connect('shop.db')\n"
		return strings.TrimSpace(p.run(python(t), "-c", head+script))
	}
	pending := func() string {
		return app("print(*db.execute('SELECT count(*) FROM outbox WHERE error IS NULL').fetchone())")
	}
	relay := func() *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), python(t), "outbox.py", "shop.db")
		cmd.Dir, cmd.Env = p.dir, append(pythonSDK(), "GATEWAY_URL=http://"+s.proxy.Addr, "GATEWAY_KEY="+gatewaytest.Key)
		return cmd
	}

	app(`
db.execute("CREATE TABLE shipments (order_id INTEGER PRIMARY KEY)")
shop.ship(db, 1, "ana")
with unittest.TestCase().assertRaises(sqlite3.IntegrityError):  # rolls back after notify
    shop.ship(db, 1, "ana")
shop.ship(db, 2, "")
shop.ship(db, 3, "ana")`)

	first := relay()
	s.stub(problem(401, "unauthorized"), problem(503, "unavailable"),
		problem(200, ""), // a proxy's page
		func(w http.ResponseWriter, _ *http.Request) { // as on a Cluster without one of its shards
			_, _ = io.WriteString(w, `{"ok":false,"error":"unavailable","results":[]}`)
		},
		func(_ http.ResponseWriter, r *http.Request) { // the relay dies between sending and deleting
			body, key := string(must(io.ReadAll(r.Body))), "Idempotency-Key: "+r.Header.Get("Idempotency-Key")
			await.Within(time.Minute, func() bool {
				a, _ := s.g.Try("POST", "/notify", body, gatewaytest.BearerKey, key)
				return a.Status == http.StatusOK
			})
			_ = first.Process.Kill()
		})
	_, lines := childtest.Start(t, first)
	if !lines.Scan() || !strings.Contains(lines.Text(), "will retry") {
		t.Fatalf("with a rejected key, the relay printed %q", lines.Text())
	}
	for lines.Scan() {
		t.Log(lines.Text())
	}
	_ = first.Wait()
	s.stored("ana").is(list{"Order 1 has shipped"})
	if n := pending(); n != "3" {
		t.Fatalf("%s rows are pending after the crash, want all 3", n)
	}

	second := relay()
	childtest.Start(t, second)
	t.Cleanup(func() { _ = second.Wait() })
	drained := func() { await.True(t, "no row to be pending", func() bool { return pending() == "0" }) }
	drained()
	app(`shop.ship(db, 4, "ana")`) // reuses the id of a deleted row
	drained()
	s.stub(problem(409, "schedule_full"))
	app(`shop.ship(db, 5, "ana")`)
	app(`
with db:
    outbox.notify(db, userId="ben", message="x" * 70000)
    outbox.notify(db, userIds=list(range(501)), message="crowd")
    outbox.notify(db, userIds="ben", message="no list")
    outbox.notify(db, userId="ben", message="я" * 30000)  # too large if it is escaped`)
	drained()
	s.stored("ben").is(list{strings.Repeat("я", 30000)})

	s.stored("ana").is(list{"Order 1 has shipped", "Order 3 has shipped", "Order 4 has shipped"})
	left := app(`print(db.execute("SELECT substr(json_extract(body, '$.message'), 1, 7), substr(error, 1, 13) FROM outbox ORDER BY id").fetchall())`)
	if want := "[('Order 2', 'bad_request: '), ('Order 5', 'schedule_full'), ('xxxxxxx', 'too_large: me'), ('crowd', 'rate_limited:'), ('no list', 'user ids must')]"; left != want {
		t.Errorf("the table has %s, want %s", left, want)
	}
}
