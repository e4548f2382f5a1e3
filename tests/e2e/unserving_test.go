package e2e

import (
	"bytes"
	"context"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// unserving are the Redis servers that a gateway cannot use. begin makes a server unusable.
// It returns a client of the server, the URL for the gateway, and what makes the server
// usable again; nil: nothing does.
var unserving = []struct {
	name, cause string
	begin       func(t *testing.T) (admin *redis.Client, url string, end func())
}{
	{"a cluster given as redis://", "cluster mode", func(t *testing.T) (*redis.Client, string, func()) {
		bus := redistest.FreePort(t)
		r := redistest.StartAlone(t, "--cluster-enabled", "yes", "--cluster-port", strconv.Itoa(bus))
		return r.Client(), r.URL(), nil
	}},
	{"a replica", "replica", func(t *testing.T) (*redis.Client, string, func()) {
		primary := redistest.StartAlone(t)
		r := redistest.StartAlone(t)
		host, port, _ := strings.Cut(primary.Addr, ":")
		admin := r.Client()
		if err := admin.Do(t.Context(), "REPLICAOF", host, port).Err(); err != nil {
			t.Fatal(err)
		}
		return admin, r.URL(), func() { admin.Do(context.Background(), "REPLICAOF", "NO", "ONE") }
	}},
	{"no clients left", "maxclients", func(t *testing.T) (*redis.Client, string, func()) {
		r := redistest.StartAlone(t)
		admin := r.Client()
		admin.Ping(t.Context())
		if err := admin.ConfigSet(t.Context(), "maxclients", "1").Err(); err != nil {
			t.Fatal(err)
		}
		return admin, r.URL(), func() { admin.ConfigSet(context.Background(), "maxclients", "1000") }
	}},
	{"version 6.0", "new in Redis 6.2", func(t *testing.T) (*redis.Client, string, func()) {
		r := redistest.StartAlone(t)
		return r.Client(), "redis://" + olderRedis(t, r.Addr), nil
	}},
	{"a wrong password", "password", func(t *testing.T) (*redis.Client, string, func()) {
		r := redistest.StartAlone(t)
		admin := r.Client()
		admin.Do(t.Context(), "ACL", "SETUSER", "app", "on", ">right", "~*", "&*", "+@all")
		return admin, "redis://app:wrong@" + r.Addr, func() { admin.Do(context.Background(), "ACL", "SETUSER", "app", ">wrong") }
	}},
}

// TestARedisThatCannotServeIsReportedAndNoStreamHangs: not ready with the cause, one line in
// the log, no flood of dials, and each new stream gets 503 at once instead of a silent 101.
func TestARedisThatCannotServeIsReportedAndNoStreamHangs(t *testing.T) {
	t.Parallel()
	for _, c := range unserving {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			admin, url, end := c.begin(t)
			g := gatewaytest.Launch(t, gatewaytest.Build(t), gatewaytest.Settings(url, patientWithRedis)...) // after a timeout it dials again
			eventually(t, "the cause is in /health/ready", func() bool {
				a, err := g.Try("GET", "/health/ready", "")
				return err == nil && a.Status == 503 && strings.Contains(a.Body, c.cause)
			})
			dialled := -1
			eventually(t, "the calls of the start have their connections", func() bool {
				before := dialled
				g.Ready()
				dialled = dials(t, admin)
				return dialled == before
			})
			began := time.Now()
			for n := range 40 {
				user := bearer("user" + strconv.Itoa(n))
				if a := g.Do("GET", "/ws", "", append([]string{user}, upgrading...)...); a.Status != 503 || a.Header.Get("Retry-After") == "" {
					t.Errorf("a WebSocket: %d %s", a.Status, a.Body)
				}
				if a := g.Do("GET", "/events", "", user, "Accept: text/event-stream"); a.Status != 200 || !strings.Contains(a.Body, "event: bye") {
					t.Errorf("an event stream: %d %s", a.Status, a.Body)
				}
				if g.Ready() != 503 {
					t.Error("ready meanwhile")
				}
				time.Sleep(100 * time.Millisecond)
			}
			// One a second, and the connections of calls that a busy machine runs at the same time.
			if n, most := dials(t, admin)-dialled, int(time.Since(began)/time.Second)+12; n > most {
				t.Errorf("%d dials, at most %d are expected", n, most)
			}
			named := 0
			for line := range strings.Lines(g.Log()) {
				if strings.Contains(line, `"WARN"`) && strings.Contains(line, "cannot serve") && strings.Contains(line, c.cause) {
					named++
				}
			}
			if named != 1 || strings.Contains(g.Log(), "broken pipe") {
				t.Errorf("the cause is named %d times:\n%s", named, g.Log())
			}
			if end == nil {
				return
			}
			end()
			g.AwaitRecovery()
			connectAs(t, g, "alice")
		})
	}
}

// TestAReadOnlyRedisTurnsAServingNodeRed: a primary is demoted while clients are connected.
func TestAReadOnlyRedisTurnsAServingNodeRed(t *testing.T) {
	t.Parallel()
	primary, r := redistest.StartAlone(t), redistest.StartAlone(t)
	g := gatewaytest.Start(t, gatewaytest.Settings(r.URL())...)
	open := connectAs(t, g, "alice")
	host, port, _ := strings.Cut(primary.Addr, ":")
	admin := r.Client()
	if err := admin.Do(t.Context(), "REPLICAOF", host, port).Err(); err != nil {
		t.Fatal(err)
	}
	g.AwaitNotReady()
	if a := g.Backend("POST", "/notify", `{"userId":"alice","message":1,"ephemeral":true}`); a.Status != 503 {
		t.Errorf("an ephemeral publish: %d %s", a.Status, a.Body)
	}
	if err := admin.Do(t.Context(), "REPLICAOF", "NO", "ONE").Err(); err != nil {
		t.Fatal(err)
	}
	g.AwaitRecovery()
	g.Publish("alice", `"after"`)
	open.expect(t, "notification")
}

// TestARedisUserWithoutPublishTurnsANodeRed: publishes are stored and acknowledged.
func TestARedisUserWithoutPublishTurnsANodeRed(t *testing.T) {
	t.Parallel()
	r := redistest.StartAlone(t)
	admin := r.Client()
	admin.Do(t.Context(), "ACL", "SETUSER", "app", "on", ">pw", "~*", "&*", "+@all", "-publish")
	g := gatewaytest.Launch(t, gatewaytest.Build(t), gatewaytest.Settings("redis://app:pw@"+r.Addr)...)
	eventually(t, "the cause is in /health/ready", func() bool {
		a, err := g.Try("GET", "/health/ready", "")
		return err == nil && a.Status == 503 && strings.Contains(a.Body, "PUBLISH")
	})
	for range 3 {
		if p := g.Publish("alice", `1`); p.ID == 0 || p.Nodes != 0 {
			t.Errorf("receipt %+v", p)
		}
	}
	if n := admin.XLen(t.Context(), "user:{alice}:log").Val(); n != 3 {
		t.Errorf("%d stored, want 3", n)
	}
	if g.Ready() != 503 {
		t.Error("ready again")
	}
	admin.Do(t.Context(), "ACL", "SETUSER", "app", "+publish")
	g.AwaitReady()
}

// dials returns how many connections a server has been offered.
func dials(t *testing.T, admin *redis.Client) (n int) {
	t.Helper()
	info, err := admin.Info(t.Context(), "stats").Result()
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(info) {
		for _, name := range []string{"total_connections_received:", "rejected_connections:"} {
			if value, ok := strings.CutPrefix(strings.TrimSpace(line), name); ok {
				v, _ := strconv.Atoi(value)
				n += v
			}
		}
	}
	return n
}

// olderRedis is a proxy in front of a server that makes it reject an exclusive range as an invalid
// id, as version 6.0 does.
func olderRedis(t *testing.T, addr string) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer client.Close()
				server, err := net.Dial("tcp", addr)
				if err != nil {
					return
				}
				defer server.Close()
				go func() { _, _ = io.Copy(client, server); _ = client.Close() }()
				for b := make([]byte, 64<<10); ; {
					n, err := client.Read(b)
					if _, werr := server.Write(bytes.ReplaceAll(b[:n], []byte("(0-0"), []byte("?0-0"))); err != nil || werr != nil {
						return
					}
				}
			}()
		}
	}()
	return l.Addr().String()
}
