//go:build unix

package app_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/faultproxy"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// accessOutage is the state of the users' node while their credentials end.
type accessOutage string

const (
	noOutage     accessOutage = "subscribed"
	unsubscribed accessOutage = "unsubscribed" // only its subscription is gone
	cutOff       accessOutage = "cut off"      // it cannot reach Redis at all
)

const (
	accessTimeout = 2 * time.Minute // only a failing cell waits this long

	expressSecret = "the secret of express-session"
	oldKeyID      = "old"
	oldKeySecret  = "fedcba9876543210fedcba9876543210"
	currentKey    = gatewaytest.JWTKeyID + "=HS256:" + gatewaytest.JWTSecret
)

// accessRun takes all cells of a deployment through the same steps together, so that they can share one outage.
type accessRun struct {
	accessDeployment

	t      *testing.T
	outage accessOutage
	down   bool // the outage has begun, and has not ended

	rdb     *redis.Client
	proxy   *faultproxy.Proxy // between node and Redis
	backend *apptest.Gateway  // gets the requests that publish and that end credentials
	node    *apptest.Gateway  // has the users' connections

	logins       sync.Map // the app's user ID for each value of its login cookie
	removeOldKey func() error
	issuer       *gatewaytest.Issuer // nil unless the deployment has a provider

	cells   []*accessCell
	witness *accessCell // see startWitness; may be nil
}

func startAccessRun(t *testing.T, deployment accessDeployment, outage accessOutage) *accessRun {
	r := &accessRun{accessDeployment: deployment, t: t, outage: outage}

	server := redistest.Start(t)
	r.rdb = server.Client()
	r.proxy = faultproxy.Start(t, r.rdb.Options().Addr)
	r.command("ACL", "SETUSER", "node", "on", ">password", "~*", "&*", "+@all")

	if r.events {
		r.command("CONFIG", "SET", "notify-keyspace-events", "Kgx$")
	}

	settings := slices.Concat(r.cookieSettings(), r.keySettings(), r.settings, []string{"HERALD_JWT_LEEWAY=0s", "HERALD_LOG_LEVEL=warn"})
	r.backend = apptest.Start(t, append(settings, "REDIS_URL="+server.URL())...)
	r.node = apptest.Start(t, append(settings, "REDIS_URL=redis://node:password@"+r.proxy.Addr)...)

	for _, ending := range r.endings {
		for _, credential := range accessCredentials {
			_, applies := ending.want[credential.kind]
			if !applies || !slices.Contains(r.kinds, credential.kind) {
				continue
			}

			for _, transport := range credential.transports {
				r.cells = append(r.cells, r.newCell(ending, credential, transport))
			}
		}
	}

	return r
}

func (r *accessRun) newCell(ending accessEnding, credential accessCredential, transport string) *accessCell {
	return &accessCell{
		run: r, ending: ending, credential: credential, transport: transport, want: ending.want[credential.kind],
		userID: fmt.Sprintf("%s/%d é+%%41", gatewaytest.UserID, len(r.cells)), lifetime: time.Hour,
	}
}

func (r *accessRun) cookieSettings() []string {
	switch r.cookies {
	case "express":
		return []string{"HERALD_SESSION_FORMAT=express", "HERALD_SESSION_SECRETS=" + expressSecret}
	case "json":
		return []string{"HERALD_SESSION_FORMAT=json"}
	case "login":
		app := httptest.NewServer(http.HandlerFunc(r.whoAmI))
		r.t.Cleanup(app.Close)

		return []string{"HERALD_AUTH_URL=" + app.URL}
	}

	return nil
}

func (r *accessRun) whoAmI(w http.ResponseWriter, req *http.Request) {
	userID, ok := r.logins.Load(strings.TrimPrefix(req.Header.Get("Cookie"), "login="))
	if !ok {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}

	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(map[string]any{"userId": userID}) // the gateway reports a broken response
}

// keySettings gives the nodes a file with two signing keys, and sets removeOldKey.
func (r *accessRun) keySettings() []string {
	if r.provider {
		return r.providerSettings()
	}

	file := filepath.Join(r.t.TempDir(), "jwt-keys")

	err := os.WriteFile(file, []byte(currentKey+"\n"+oldKeyID+"=HS256:"+oldKeySecret), 0o600)
	if err != nil {
		r.t.Fatal(err)
	}

	r.removeOldKey = sync.OnceValue(func() error {
		err := os.WriteFile(file+".new", []byte(currentKey), 0o600)
		if err != nil {
			return err
		}

		err = os.Rename(file+".new", file)
		r.backend.Reload()
		r.node.Reload()

		return err
	})

	return []string{"HERALD_JWT_KEYS=", "HERALD_JWT_KEYS_FILE=" + file}
}

// providerSettings is keySettings for a provider that publishes two keys. The nodes notice that it has replaced the old
// key when they see a token of the next one.
func (r *accessRun) providerSettings() []string {
	r.issuer = gatewaytest.StartIssuer(r.t, r.keyIDs)
	r.issuer.Publish("current", oldKeyID)

	r.removeOldKey = sync.OnceValue(func() error {
		r.issuer.Publish("current", "next")
		header := "Authorization: Bearer " + r.issuer.Token("next", gatewaytest.Claims{"sub": "scout"})

		for _, g := range []*apptest.Gateway{r.backend, r.node} {
			accepted := await.Within(accessTimeout, func() bool {
				response, _ := g.Try("GET", "/inbox", "", header)
				return response.Status == http.StatusOK
			})
			if !accepted {
				return errors.New("a node never accepted the provider's next key")
			}
		}

		return nil
	})

	return r.issuer.Settings()
}

func (r *accessRun) command(args ...any) {
	r.t.Helper()

	err := r.rdb.Do(r.t.Context(), args...).Err()
	if err != nil {
		r.t.Fatalf("%v: %v", args, err)
	}
}

// each runs a step of all cells at the same time. A cell that has failed takes no further steps.
func (r *accessRun) each(step func(*accessCell) error) {
	var steps sync.WaitGroup

	for _, c := range r.cells {
		if c.err == nil {
			steps.Go(func() { c.err = step(c) })
		}
	}

	steps.Wait()
}

// report closes the connections, and makes a subtest of each cell's result.
func (r *accessRun) report() {
	for _, c := range r.cells {
		if c.conn != nil {
			c.conn.Close()
		}

		r.t.Run(c.ending.name+"/"+c.credential.name+"/"+c.transport, func(t *testing.T) {
			if c.err != nil {
				t.Errorf("user %q: %v", c.userID, c.err)
			}
		})
	}
}

// connect logs all users in, and opens their connections.
func (r *accessRun) connect() {
	r.each((*accessCell).logIn)

	// A waiting poll sends nothing, so only the number of connections shows that it has arrived.
	r.awaitConnections(0)

	polls := 0
	for _, c := range r.cells {
		if c.transport == "poll" && c.err == nil {
			c.conn = r.node.Connect(c.transport, c.presented)
			polls++
		}
	}

	r.awaitConnections(polls)

	if r.events && r.outage == noOutage {
		r.startWitness()
	}

	r.each((*accessCell).checkAccess)

	if r.witness != nil {
		r.command("CONFIG", "SET", "notify-keyspace-events", "")
		r.command("DEL", r.witness.appSessionKey())
		r.command("CONFIG", "SET", "notify-keyspace-events", "Kgx$")
	}
}

func (r *accessRun) awaitConnections(n int) {
	line := fmt.Sprintf("\nherald_connections %d\n", n)

	await.True(r.t, fmt.Sprint(n, " open connections"), func() bool { return strings.Contains(r.node.Metrics(), line) })
}

// startWitness opens a connection whose session will be deleted without a keyspace event. For as long as it stays open,
// the periodic check has not run, and so cannot have closed the other connections in place of the events.
func (r *accessRun) startWitness() {
	r.witness = r.newCell(byNothing, accessCredential{kind: appSession, present: inHeader("Cookie: ")}, "ws")

	err := r.witness.logIn()
	if err != nil {
		r.t.Fatal(err)
	}

	err = r.witness.checkAccess()
	r.t.Cleanup(r.witness.conn.Close)

	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *accessRun) checkWitness() {
	if r.witness == nil {
		return
	}

	ended, _, _ := r.witness.conn.Ended()
	if ended {
		r.t.Error("keyspace events did not close the connections before the periodic check did")
	}
}

func (r *accessRun) beginOutage() {
	switch r.outage {
	case noOutage:
		return
	case unsubscribed:
		r.command("ACL", "SETUSER", "node", "-subscribe", "-psubscribe")
		r.command("CLIENT", "KILL", "USER", "node", "TYPE", "pubsub")
	case cutOff:
		r.proxy.Refuse()
	}

	await.True(r.t, "the node to lose its subscription", func() bool { return !r.node.Subscribed() })
	r.down = true
}

// endOutage lets the node subscribe again, and publishes right afterwards.
func (r *accessRun) endOutage() {
	switch r.outage {
	case noOutage:
		return
	case unsubscribed:
		// Without GET the node cannot look logouts up, so the next notifications reach it before it knows of them.
		r.command("ACL", "SETUSER", "node", "+subscribe", "+psubscribe", "-get")
	case cutOff:
		r.proxy.Pass()
	}

	await.True(r.t, "the node to subscribe again", r.node.Subscribed)
	r.down = false

	r.each(func(c *accessCell) error { return c.publish("after the outage") })
	r.command("ACL", "SETUSER", "node", "+get")
}
