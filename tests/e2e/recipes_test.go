package e2e

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// runRecipe runs the shell block of docs/operating.md that uses jq and a route, and reports whether it succeeded.
func runRecipe(t *testing.T, g *gatewaytest.Gateway, route string) bool {
	t.Helper()
	redistest.Require(t, "jq")

	text, err := os.ReadFile("../../docs/operating.md")
	if err != nil {
		t.Fatal(err)
	}

	for _, b := range blocks(string(text)) {
		if !strings.Contains(b.text, " jq ") || !strings.Contains(b.text, route) {
			continue
		}

		shell := exec.CommandContext(t.Context(), "sh", "-c", strings.ReplaceAll(b.text, "http://127.0.0.1:3000", g.URL))
		shell.Env = []string{"PATH=" + os.Getenv("PATH")}

		return shell.Run() == nil
	}

	t.Fatalf("docs/operating.md has no block with jq and %s", route)
	return false
}

func TestCommonMistakesNameTheirCause(t *testing.T) {
	t.Parallel()

	text, err := os.ReadFile("testdata/mistakes.md")
	if err != nil {
		t.Fatal(err)
	}

	list := blocks(string(text))
	if want := strings.Count(string(text), "```sh\n"); len(list) != want {
		t.Fatalf("%d shell blocks, %d of them understood", want, len(list))
	}

	runPage(t, list)
}

func TestIntegrationDocumentedHealthCheckNoticesAFullRedis(t *testing.T) {
	t.Parallel()
	server := redistest.StartAlone(t)
	g := gatewaytest.Start(t, gatewaytest.Settings(server.URL())...)

	awaitCheck := func(what string, healthy bool) {
		await.True(t, what, func() bool {
			g.Backend("POST", "/notify", `{"userId":"ana","message":1}`)
			return runRecipe(t, g, "/health") == healthy
		})
	}

	awaitCheck("the check passes", true)

	server.Client().ConfigSet(t.Context(), "maxmemory", "1000")
	awaitCheck("the check fails in a full Redis", false)

	server.Client().ConfigSet(t.Context(), "maxmemory", "0")
	awaitCheck("the check passes again", true)
}
