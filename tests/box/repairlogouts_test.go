package box

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func TestIntegrationRepairKeepsLogoutsAndUsersWhoCameBack(t *testing.T) {
	t.Parallel()

	issue := func(userID string) string {
		now := time.Now().Unix()

		return "Authorization: Bearer " + gatewaytest.Token(gatewaytest.Claims{"sub": userID, "iat": now, "exp": now + 3600})
	}

	// These keys expire after 30 days.
	expire := func(server *redistest.Server) {
		rdb := server.Client()
		rdb.Del(t.Context(), append(rdb.Keys(t.Context(), "*:logout1").Val(), "logouts1")...)
	}

	original := redistest.StartAlone(t)
	env := gatewaytest.Settings(original.URL())
	g := gatewaytest.Start(t, env...)
	earlier := map[string]string{"early": issue("early"), "late": issue("late"), "returned": issue("returned")}

	backend(t, g, "POST", "/users/early/logout", "")
	backend(t, g, "DELETE", "/users/returned", "")
	expire(original)

	for _, userID := range []string{"returned", "back", "same"} {
		g.Publish(userID, `{"title":"Before"}`)
	}

	check(t, original.Client().Save(t.Context()).Err())
	snapshot, err := os.ReadFile(filepath.Join(original.Dir(), "dump.rdb"))
	check(t, err)

	backend(t, g, "DELETE", "/users/back", "")
	later := map[string]string{"back": issue("back"), "returned": issue("returned")}
	g.Publish("back", `{"title":"After"}`)
	backend(t, g, "POST", "/users/late/logout", "")
	g.Stop()

	for _, exporter := range []string{gatewaytest.Build(t), gatewaytest.LastRelease(t).Build(t, "cmd/gateway")} {
		files := t.TempDir()
		export := filepath.Join(files, "export.jsonl")
		shell(t, env, exporter+" export --repair "+export)

		check(t, os.WriteFile(filepath.Join(files, "dump.rdb"), snapshot, 0o600))
		restored := redistest.StartAlone(t, "--dir", files, "--dbfilename", "dump.rdb")
		restoredEnv := gatewaytest.Settings(restored.URL())

		command(t, restoredEnv, 0, "1 erasure", "import", "--repair", export)
		expire(restored)
		g = gatewaytest.Start(t, restoredEnv...)

		for userID, token := range earlier {
			if status := g.Do("GET", "/inbox", "", token).Status; status != 401 {
				t.Errorf("%s: the earlier token of %s gets %d", exporter, userID, status)
			}
		}

		for userID, token := range later {
			response := g.Do("GET", "/inbox", "", token)
			if response.Status != 200 || strings.Contains(response.Body, "Before") != (userID == "returned") {
				t.Errorf("%s: the later token of %s gets %d %s", exporter, userID, response.Status, response.Body)
			}
		}
	}
}

func TestIntegrationRunningNodeLearnsOfTheLogoutsOfARepair(t *testing.T) {
	t.Parallel()
	now := time.Now().Unix()
	token := "Authorization: Bearer " + gatewaytest.Token(gatewaytest.Claims{"sub": "ana", "iat": now, "exp": now + 3600})

	original := redistest.StartAlone(t)
	env := gatewaytest.Settings(original.URL())
	g := gatewaytest.Start(t, env...)
	g.Publish("ana", "1")

	files := t.TempDir()
	check(t, original.Client().Save(t.Context()).Err())
	snapshot, err := os.ReadFile(filepath.Join(original.Dir(), "dump.rdb"))
	check(t, err)
	check(t, os.WriteFile(filepath.Join(files, "dump.rdb"), snapshot, 0o600))

	backend(t, g, "POST", "/users/ana/logout", "")
	g.Stop()

	export := filepath.Join(files, "export.jsonl")
	shell(t, env, gatewaytest.Build(t)+" export --repair "+export)

	env = gatewaytest.Settings(redistest.StartAlone(t, "--dir", files, "--dbfilename", "dump.rdb").URL())
	g = gatewaytest.Start(t, env...)

	command(t, env, 0, "", "import", "--repair", export)
	await.True(t, "the token is rejected", func() bool { return g.Do("GET", "/inbox", "", token).Status == 401 })
}
