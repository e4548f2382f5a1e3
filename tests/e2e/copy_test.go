package e2e

import (
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// expectCopy runs `gateway copy`, which must print a text.
func expectCopy(t *testing.T, code int, text string, settings ...string) (out string) {
	t.Helper()

	c := newSubcommand(t, "copy").with(settings...).start()
	out = c.exits(code) + c.err.String()
	if !strings.Contains(out, text) {
		t.Fatalf("want %q in: %s", text, out)
	}

	return out
}

func TestIntegrationCopyOnlyReadsASharedServer(t *testing.T) {
	t.Parallel()
	ctx := t.Context()

	old := redistest.StartAlone(t)
	old.Client().Set(ctx, "shop:cart", "the app's", 0)
	old.Client().Copy(ctx, "shop:cart", "other:cart", 3, false)
	addRules(t, []*redistest.Server{old}, "on", ">with space", "~*", "+@read", "+@connection")

	cluster := redistest.StartCluster(t, 3, false)
	cluster.Client().Set(ctx, "neighbour", 1, 0)
	applyManualsACL(t, cluster.Primaries...)
	addRules(t, cluster.Primaries, "resetpass", ">ab%cd e")

	g := gatewaytest.Start(t, gatewaytest.Settings(old.URL()+"/3", "HERALD_KEY_PREFIX=shop:")...)
	g.Backend("PUT", "/users/u0/preferences", `{"muted":["tips"]}`)
	for i := range 300 { // more than a page of keys
		g.Publish(fmt.Sprint("u", i), `"kept"`)
	}

	target := append(gatewaytest.Settings(cluster.URL(), aclUser...), "REDIS_PASSWORD=ab%cd e")
	both := slices.Concat(target, []string{"OLD_REDIS_URL=" + old.URL() + "/3", "OLD_REDIS_USERNAME=herald", "OLD_REDIS_PASSWORD=with space"})

	expectCopy(t, 1, "stop all", both...)
	g.Stop()

	const passed = "shop:herald:durable1"
	old.Client().Copy(ctx, "shop:cart", passed, 3, false)

	for mistake, cause := range map[string]string{
		"OLD_REDIS_URL=":                                 "OLD_REDIS_URL",
		"OLD_REDIS_URL=" + old.URL():                     "no users",
		"HERALD_KEY_PREFIX=shoop:":                       "no users",
		"OLD_REDIS_PASSWORD=wrong":                       "WRONGPASS",
		"REDIS_PASSWORD=wrong":                           "WRONGPASS",
		"REDIS_URL=" + old.URL():                         "redis+cluster://",
		"OLD_REDIS_URL=redis://" + redistest.FreeAddr(t): "refused",
	} {
		expectCopy(t, 1, cause, append(both, mistake)...)
	}

	full := cluster.Primaries[0].Client()
	redistest.SetMaxMemory(t, full, 1)
	expectCopy(t, 1, "maxmemory", both...)

	redistest.SetMaxMemory(t, full, 0)
	expectCopy(t, 0, "Copied", both...)

	_, advice, _ := strings.Cut(expectCopy(t, 1, "has data", both...), "both places: ")
	for _, primary := range cluster.Primaries {
		run(t, ".", "sh", "-c", strings.ReplaceAll(advice, "redis-cli", "redis-cli -u redis://"+primary.Addr))
	}
	expectCopy(t, 0, "Copied", both...)

	rdb := cluster.Client()
	if rdb.Exists(ctx, "shop:cart").Val()+rdb.Exists(ctx, "other:cart").Val() > 0 {
		t.Error("the app's keys were copied")
	}
	if rdb.Exists(ctx, passed).Val() > 0 {
		t.Error("the Cluster counts as having passed the old server's check at startup")
	}
	if rdb.Exists(ctx, "neighbour").Val() == 0 {
		t.Error("the advice has deleted another program's key")
	}
	if log, preferences := rdb.TTL(ctx, "shop:user:{u0}:log").Val(), rdb.TTL(ctx, "shop:user:{u0}:preferences").Val(); log < 6*oneDay || preferences != -1 {
		t.Errorf("a log lasts for %v, and preferences for %v", log, preferences)
	}

	g = gatewaytest.Start(t, target...)
	for i := range 300 {
		if inbox := g.Backend("GET", fmt.Sprintf("/users/u%d/inbox", i), "").Body; !strings.Contains(inbox, "kept") {
			t.Fatalf("u%d has %s", i, inbox)
		}
	}
}

func TestIntegrationNoGatewayServesAnUnfinishedCopy(t *testing.T) {
	t.Parallel()
	ctx := t.Context()

	old := redistest.StartAlone(t)
	g := gatewaytest.Start(t, gatewaytest.Settings(old.URL())...)
	for i := range 300 {
		g.Publish(fmt.Sprint("u", i), `"kept`+strings.Repeat(rand.Text(), 400)+rand.Text()+`"`)
	}
	g.Stop()

	for _, policy := range []string{"volatile-lru", "allkeys-lru", "noeviction"} {
		t.Run(policy, func(t *testing.T) {
			cluster := redistest.StartCluster(t, 3, false)
			target := gatewaytest.Settings(cluster.URL())
			both := slices.Concat(target, []string{"OLD_REDIS_URL=" + old.URL()})

			small := cluster.Primaries[0].Client()
			small.ConfigSet(ctx, "maxmemory-policy", policy)
			redistest.SetMaxMemory(t, small, redistest.StoredBytes(t, small)+400_000)

			if out := expectCopy(t, 1, "unfinished", both...); !strings.Contains(out, "maxmemory") {
				t.Errorf("the cause is missing in: %s", out)
			}

			for _, command := range [][]string{nil, {"doctor"}, {"export", filepath.Join(t.TempDir(), "export.jsonl")}} {
				c := newSubcommand(t, command...).with(target...).with("HERALD_LISTEN=127.0.0.1:0", "HERALD_ADMIN_LISTEN=off").start()
				if out := c.exits(1) + c.err.String(); !strings.Contains(out, "unfinished copy") {
					t.Errorf("gateway %s: %s", command, out)
				}
			}

			// A gateway of release 0.10.0 has served it, so another attempt would delete new data.
			redistest.SetMaxMemory(t, small, 0)
			cluster.Client().HSet(ctx, "herald:nodes", "released", "dead")
			refusal := expectCopy(t, 1, "a gateway has used", both...)

			if policy == "allkeys-lru" { // this operator keeps the data, as the refusal offers
				for _, key := range regexp.MustCompile(`herald:copying1:\{\w+\}`).FindAllString(refusal, -1) {
					cluster.Client().Del(ctx, key)
				}

				gatewaytest.Start(t, target...).Publish("ana", `"served"`)

				return
			}

			cluster.Client().HDel(ctx, "herald:nodes", "released")

			// The operator follows the advice. Meanwhile the old server has lost a key, and another program has stored one.
			cluster.Client().Set(ctx, "user:{erased}:preferences", 1, 0)
			cluster.Client().Set(ctx, "cart:17", 1, 0)
			expectCopy(t, 0, "Copied", both...)

			if cluster.Client().Exists(ctx, "user:{erased}:preferences").Val() > 0 || cluster.Client().Exists(ctx, "cart:17").Val() == 0 {
				t.Error("the second attempt must remove Herald's keys, and only those")
			}

			g := gatewaytest.Start(t, target...)
			for i := range 300 {
				if inbox := g.Backend("GET", fmt.Sprintf("/users/u%d/inbox", i), "").Body; !strings.Contains(inbox, "kept") {
					t.Fatalf("u%d has %s", i, inbox)
				}
			}
		})
	}
}

func TestIntegrationCopyUsesEachServersOwnCertificates(t *testing.T) {
	t.Parallel()

	withTLS := func(side, scheme string) (args, settings []string) {
		a := newAuthority(t)
		a.issue("both", &x509.Certificate{IPAddresses: []net.IP{{127, 0, 0, 1}}})
		port := strconv.Itoa(redistest.FreePort(t))

		args = []string{"--tls-port", port, "--tls-ca-cert-file", a.file("ca.pem"), "--tls-cert-file", a.file("both.pem"), "--tls-key-file", a.file("both.key")}
		settings = []string{
			side + "REDIS_URL=" + scheme + "://127.0.0.1:" + port, side + "HERALD_REDIS_CA=" + a.file("ca.pem"),
			side + "HERALD_REDIS_CERT=" + a.file("both.pem"), side + "HERALD_REDIS_KEY=" + a.file("both.key"),
		}

		return args, settings
	}

	args, source := withTLS("OLD_", "rediss")
	g := gatewaytest.Start(t, gatewaytest.Settings(redistest.StartAlone(t, args...).URL())...)
	g.Publish("ana", `"kept"`)
	g.Stop()

	args, target := withTLS("", "rediss+cluster")
	redistest.StartCluster(t, 1, false, append(args, "--tls-cluster", "yes", "--cluster-announce-ip", "127.0.0.1")...)

	expectCopy(t, 1, "certificate", slices.Concat(source[:1], target)...)
	expectCopy(t, 1, "certificate", slices.Concat(source, target[:1])...)
	expectCopy(t, 0, "Copied", slices.Concat(source, target)...)

	g = gatewaytest.Start(t, gatewaytest.Settings("", target...)...)
	if inbox := g.Backend("GET", "/users/ana/inbox", "").Body; !strings.Contains(inbox, "kept") {
		t.Errorf("the inbox is %s", inbox)
	}
}
