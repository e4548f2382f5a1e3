package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

var aclUser = []string{"REDIS_USERNAME=herald", "REDIS_PASSWORD=a-long-password", "HERALD_KEY_PREFIX=shop:", patientWithRedis}

// applyManualsACL creates the user of docs/redis.md.
func applyManualsACL(t *testing.T, servers ...*redistest.Server) {
	t.Helper()

	page, err := os.ReadFile("../../docs/redis.md")
	if err != nil {
		t.Fatal(err)
	}

	command := regexp.MustCompile(`(?s)ACL SETUSER herald (.*?)\nredis-cli`).FindSubmatch(page)
	addRules(t, servers, strings.Fields(strings.NewReplacer("'", "", `\`, "").Replace(string(command[1])))...)
}

func addRules(t *testing.T, servers []*redistest.Server, rules ...string) {
	t.Helper()

	args := []any{"ACL", "SETUSER", "herald"}
	for _, rule := range rules {
		args = append(args, rule)
	}

	for _, server := range servers {
		if err := server.Client().Do(t.Context(), args...).Err(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestIntegrationManualsACLServesEveryTopologyAndCommand(t *testing.T) {
	t.Parallel()

	for name, start := range map[string]func(*testing.T) (settings []string, servers []*redistest.Server){
		"one server": func(t *testing.T) ([]string, []*redistest.Server) {
			server := redistest.StartAlone(t)
			return gatewaytest.Settings(server.URL()), []*redistest.Server{server}
		},
		"Sentinel": func(t *testing.T) ([]string, []*redistest.Server) {
			s := redistest.StartSentinels(t, 1)
			return gatewaytest.Settings(s.URL(), "HERALD_WAIT_REPLICAS=1", "HERALD_WAIT_TIMEOUT=5s"), []*redistest.Server{s.Current(t)}
		},
		"Cluster": func(t *testing.T) ([]string, []*redistest.Server) {
			c := redistest.StartCluster(t, 3, false)
			return gatewaytest.Settings(c.URL(), "HERALD_ROUTING=user"), c.Primaries
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			settings, servers := start(t)
			settings = append(settings, aclUser...)
			applyManualsACL(t, servers...)

			g := gatewaytest.Start(t, settings...)
			s, _ := connect(t, g, dialOptions{header: []string{g.CreateSession("ana").Cookie()}})
			g.Backend("POST", "/topics/t/members", `{"add":["ana"]}`)
			for _, audience := range []string{`"userId":"ana","delay":1`, `"topics":["t"],"about":"issue:1"`, `"everyone":true`} {
				g.Backend("POST", "/notify", `{`+audience+`,"message":1}`)
				s.expect(t, "notification")
			}

			file := filepath.Join(t.TempDir(), "export.jsonl")
			for _, args := range [][]string{{"export", file}, {"import", file}, {"trim"}, {"doctor"}} {
				newSubcommand(t, args...).with(settings...).start().exits(0)
			}
			if a := g.Backend("DELETE", "/users/ana", ""); a.Status != 200 {
				t.Errorf("erasure: %d %s", a.Status, a.Body)
			}

			expectOnlyDiagnosticsDenied(t, servers)
		})
	}
}

func expectOnlyDiagnosticsDenied(t *testing.T, servers []*redistest.Server) {
	t.Helper()

	for _, server := range servers {
		denials, err := server.Client().ACLLog(t.Context(), 128).Result()
		if err != nil {
			t.Fatal(err)
		}

		for _, denial := range denials {
			if !slices.Contains([]string{"config|get", "slowlog|get", "client|list"}, denial.Object) {
				t.Errorf("Redis has denied the %s %s", denial.Reason, denial.Object)
			}
		}
	}
}

func TestIntegrationDoctorNamesAMissingPermissionOnACluster(t *testing.T) {
	t.Parallel()

	c := redistest.StartCluster(t, 3, false)
	settings := append(gatewaytest.Settings(c.URL(), aclUser...), "HERALD_ROUTING=user")
	if _, out, _ := doctor(t, nil, settings...); !strings.Contains(out, "correct the user and password") {
		t.Errorf("before the user exists, doctor says:\n%s", out)
	}

	applyManualsACL(t, c.Primaries...)
	addRules(t, c.Primaries[1:2], "resetchannels")
	if _, out, _ := doctor(t, nil, settings...); !strings.Contains(out, "&shop:* on "+c.Primaries[1].Addr) {
		t.Errorf("without channels on one server, doctor says:\n%s", out)
	}
	applyManualsACL(t, c.Primaries...)

	for _, command := range []string{"cluster|slots", "cluster|nodes", "asking", "spublish", "hscan"} {
		addRules(t, c.Primaries, "-"+command)

		code, out, _ := doctor(t, nil, settings...)
		named := regexp.MustCompile(`missing or not permitted: (\S+)`).FindStringSubmatch(out)
		if code != 1 || named == nil || strings.Contains(out, "start it") {
			t.Fatalf("without %s, doctor exits with %d:\n%s", command, code, out)
		}

		addRules(t, c.Primaries, "+"+named[1])
		if code, out, _ := doctor(t, nil, settings...); code != 0 {
			t.Errorf("after its advice on %s, doctor exits with %d:\n%s", command, code, out)
		}
	}
}

func TestIntegrationGatewayNamesAMissingPermissionOnACluster(t *testing.T) {
	t.Parallel()

	c := redistest.StartCluster(t, 3, false)
	applyManualsACL(t, c.Primaries...)
	addRules(t, c.Primaries, "-cluster|slots")

	g := gatewaytest.Launch(t, gatewaytest.Build(t), gatewaytest.Settings(c.URL(), aclUser...)...)
	eventually(t, "the log to name the command", func() bool { return strings.Contains(strings.ToUpper(g.Log()), "CLUSTER|SLOTS") })

	addRules(t, c.Primaries, "+cluster|slots")
	g.AwaitReady()
}
