package e2e

import (
	"crypto/x509"
	"fmt"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// publishInParallel fills the gateway's pool of connections: Redis is paused while the publishes arrive.
func publishInParallel(t *testing.T, g *gatewaytest.Gateway, admin *redis.Client, n int) {
	t.Helper()
	admin.Do(t.Context(), "CLIENT", "PAUSE", 100)
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() {
			a, err := g.Try("POST", "/notify", `{"userIds":["alice","bob"],"message":1}`, "Authorization: Bearer "+gatewaytest.Key, "Content-Type: application/json")
			if err != nil || a.Status != http.StatusOK {
				t.Errorf("publish %d: %d %s, %v", i, a.Status, a.Body, err)
			}
		})
	}
	all.Wait()
}

// TestTLSConnectionsThatRedisClosedAreNotUsed: after its idle timeout, and after a restart.
func TestTLSConnectionsThatRedisClosedAreNotUsed(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	a.issue("server", &x509.Certificate{DNSNames: []string{"redis.internal"}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}})
	port := redistest.FreePort(t)
	r := redistest.StartAlone(t, "--tls-port", strconv.Itoa(port), "--tls-auth-clients", "no",
		"--tls-cert-file", a.file("server.pem"), "--tls-key-file", a.file("server.key"))
	g := gatewaytest.Start(t, gatewaytest.Settings(fmt.Sprint("rediss://127.0.0.1:", port), "HERALD_REDIS_TIMEOUT=10s",
		"HERALD_REDIS_CA="+a.file("ca.pem"), "HERALD_REDIS_SERVER_NAME=redis.internal")...)
	admin := r.Client()
	publishInParallel(t, g, admin, 8)
	admin.ConfigSet(t.Context(), "timeout", "1")
	eventually(t, "Redis closes the idle connections", func() bool {
		list, err := admin.ClientList(t.Context()).Result()
		return err == nil && !strings.Contains(list, "cmd=eval")
	})
	admin.ConfigSet(t.Context(), "timeout", "0")
	publishInParallel(t, g, admin, 8)

	r.Restart()
	eventually(t, "the node has subscribed again", func() bool { return g.Metric("herald_subscriptions_total") > 1 && g.Ready() == http.StatusOK })
	publishInParallel(t, g, admin, 8)
}

func TestPoolSizeLimitsTheConnectionsToRedis(t *testing.T) {
	t.Parallel()
	r := redistest.StartAlone(t)
	g := gatewaytest.Start(t, gatewaytest.Settings(r.URL()+"?pool_size=4&read_timeout=1s", "HERALD_REDIS_TIMEOUT=10s")...)
	admin := r.Client()
	publishInParallel(t, g, admin, 24)
	if list := admin.ClientList(t.Context()).Val(); strings.Count(list, "\n") > 4+2 { // the subscription, and this test
		t.Errorf("too many connections:\n%s", list)
	}
	if !strings.Contains(g.Log(), "ignoring read_timeout") {
		t.Errorf("no warning names the option that has no effect:\n%s", g.Log())
	}
}

// TestNewConnectionsUseTheCurrentPassword: from each kind of file that can hold one.
func TestNewConnectionsUseTheCurrentPassword(t *testing.T) {
	t.Parallel()
	for _, setting := range []string{"REDIS_PASSWORD_FILE", "REDIS_URL_FILE"} {
		t.Run(setting, func(t *testing.T) {
			t.Parallel()
			r, file := redistest.StartAlone(t), filepath.Join(t.TempDir(), "secret")
			admin := r.Client()
			url, form := "redis://app@"+r.Addr, "%s"
			if setting == "REDIS_URL_FILE" {
				url, form = "", "redis://app:%s@"+r.Addr
			}
			rotate := func(password string) {
				rewrite(t, file, fmt.Sprintf(form, password))
				admin.Do(t.Context(), "ACL", "SETUSER", "app", "on", "resetpass", ">"+password, "~*", "&*", "+@all")
			}
			rotate("first")
			g := gatewaytest.Start(t, gatewaytest.Settings(url, patientWithRedis, setting+"="+file)...)
			open := connectAs(t, g, "alice")
			reconnect := func() {
				before := g.Metric("herald_subscriptions_total")
				admin.Do(t.Context(), "CLIENT", "KILL", "USER", "app")
				eventually(t, "the node has subscribed again", func() bool { return g.Metric("herald_subscriptions_total") > before })
				g.Publish("alice", "1")
				open.expect(t, "notification")
			}
			rotate("second")
			reconnect()
			rewrite(t, file, "") // the last good password stays
			reconnect()
			if log := g.Log(); strings.Contains(log, "WRONGPASS") || strings.Contains(log, "before a restart") {
				t.Errorf("the log:\n%s", log)
			}
		})
	}
}

// TestReadinessAndTheDoctorNameWhatRedisLacks: whether the command was renamed or an ACL denies it.
func TestReadinessAndTheDoctorNameWhatRedisLacks(t *testing.T) {
	t.Parallel()
	without := func(commands ...string) (args []string) {
		for _, c := range commands {
			args = append(args, "--rename-command", c, "")
		}
		return args
	}
	bus := redistest.FreePort(t)
	for name, c := range map[string]struct {
		args  []string
		acl   []any
		cause string
		shape string // in the scheme of the URL
	}{
		"no EVAL":       {args: without("EVAL"), cause: "EVAL"},
		"no EVALSHA":    {acl: []any{"-evalsha"}, cause: "EVALSHA"},
		"no XADD":       {args: without("XADD", "COMMAND"), cause: "XADD"},
		"no TIME":       {acl: []any{"-time"}, cause: "TIME"},
		"no PSUBSCRIBE": {args: without("PSUBSCRIBE"), cause: "HERALD_ROUTING"},
		"no SUBSCRIBE":  {acl: []any{"-subscribe"}, cause: "SUBSCRIBE"},
		"no PUBLISH":    {args: without("PUBLISH"), cause: "PUBLISH"},
		"other keys":    {acl: []any{"resetkeys", "~shop:*"}, cause: "~*"},
		"no cluster":    {shape: "+cluster", cause: "does not run in cluster mode"},
		"a cluster of one, without INFO": {
			args: []string{"--cluster-enabled", "yes", "--cluster-port", strconv.Itoa(bus)}, acl: []any{"-info"}, cause: "cluster mode",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := redistest.StartAlone(t, c.args...)
			admin := r.Client()
			admin.Do(t.Context(), append([]any{"ACL", "SETUSER", "app", "on", ">pw", "~*", "&*", "+@all"}, c.acl...)...)
			if admin.ClusterAddSlotsRange(t.Context(), 0, 16383).Err() == nil {
				eventually(t, "the cluster is up", func() bool { return strings.Contains(admin.ClusterInfo(t.Context()).Val(), "state:ok") })
			}
			url := "redis" + c.shape + "://app:pw@" + r.Addr
			g := gatewaytest.Launch(t, gatewaytest.Build(t), gatewaytest.Settings(url, patientWithRedis)...)
			eventually(t, "the cause is in /health/ready", func() bool {
				a := g.Do("GET", "/health/ready", "")
				if a.Status == http.StatusOK {
					t.Fatal("the node is ready")
				}
				return strings.Contains(a.Body, c.cause)
			})
			if code, out, _ := doctor(t, nil, "REDIS_URL="+url); code != 1 || !strings.Contains(out, c.cause) {
				t.Errorf("the doctor's exit code is %d:\n%s", code, out)
			}
		})
	}
}

func TestReadinessNoticesThatACommandWasTakenAway(t *testing.T) {
	t.Parallel()
	r := redistest.StartAlone(t)
	g := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), patientWithRedis)...)
	admin := r.Client()
	admin.Do(t.Context(), "ACL", "SETUSER", "default", "-xadd")
	expectStatus(t, "a publish", g.Backend("POST", "/notify", `{"userId":"alice","message":1}`), 503)
	eventually(t, "the cause is in /health/ready", func() bool { return strings.Contains(g.Do("GET", "/health/ready", "").Body, "XADD") })
	admin.Do(t.Context(), "ACL", "SETUSER", "default", "+xadd")
	g.AwaitReady()
}

// TestARedisWithoutTheOptionalCommandsServes: these are the commands that providers take away.
func TestARedisWithoutTheOptionalCommandsServes(t *testing.T) {
	t.Parallel()
	var args []string
	for _, c := range strings.Fields("PSUBSCRIBE PUNSUBSCRIBE CONFIG CLIENT COMMAND INFO SLOWLOG SCRIPT HELLO WAIT PUBSUB KEYS") {
		args = append(args, "--rename-command", c, "")
	}
	r := redistest.StartAlone(t, args...)
	r.Client().Do(t.Context(), "ACL", "SETUSER", "app", "on", ">pw", "~*", "&*", "+@all")
	url := "redis://app:pw@" + r.Addr
	for _, more := range [][]string{{"HERALD_ROUTING=auto"}, {"HERALD_ROUTING=user", "HERALD_SESSION_FORMAT=json"}} {
		g := gatewaytest.Start(t, append(gatewaytest.Settings(url, patientWithRedis), more...)...)
		open := connectAs(t, g, "alice")
		g.Publish("alice", "1")
		open.expect(t, "notification")
		if code, out, _ := doctor(t, nil, append(more, "REDIS_URL="+url)...); code != 0 {
			t.Errorf("%s: the doctor's exit code is %d:\n%s", more, code, out)
		}
	}
	if code, out, _ := doctor(t, nil, "REDIS_URL="+url, "HERALD_ROUTING=user", "HERALD_WAIT_REPLICAS=1"); code != 1 || !strings.Contains(out, "allow WAIT") {
		t.Errorf("the doctor's exit code is %d:\n%s", code, out)
	}
}
