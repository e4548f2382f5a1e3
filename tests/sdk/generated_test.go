package sdk_test

import (
	"os"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

const printEmptyPatches = `package main

import (
	"encoding/json"
	"os"

	"generated/herald"
)

func main() {
	json.NewEncoder(os.Stdout).Encode([]any{herald.PreferencesPatch{}, herald.WorkspacePreferencesPatch{}, herald.Preferences{}})
}
`

func TestIntegrationGeneratedGoClient(t *testing.T) {
	t.Parallel()
	const user = "/users/auth0%7C5f"

	g := gatewaytest.Start(t, gatewaytest.Settings(redistest.StartAlone(t).URL())...)
	g.Backend("PATCH", user+"/preferences", `{"muted":["tips"]}`)

	guide := page("other-languages")

	p := newProject(t)
	p.env = []string{"url=" + g.URL, "key=" + gatewaytest.Key, "GOFLAGS=-buildvcs=false"}
	p.copy("testdata/generated", ".")
	p.write("openapi-portable.yaml", string(must(os.ReadFile(portableFile))))
	p.write("herald.yaml", fenced(t, guide, "yaml")[0])

	p.run("sh", "-c", fenced(t, guide, "sh")[0])
	p.prints("200 true\n200\n", "go", "run", ".")

	// Without the option nullable-type, unset fields are omitted too.
	p.write("herald.yaml", "{package: herald, output: herald/client.go, generate: {models: true}}")
	p.write("main.go", printEmptyPatches)
	p.run("sh", "-c", fenced(t, guide, "sh")[0])
	p.prints("[{},{},{}]\n", "go", "run", ".")

	requireOneItem(t, g.Backend("GET", user+"/inbox", ""), "Order 17 has shipped")

	preferences := g.Backend("GET", user+"/preferences", "").Body
	if !strings.Contains(preferences, "Asia/Tokyo") || !strings.Contains(preferences, "tips") {
		t.Errorf("after a PATCH of the time zone, the preferences are %s", preferences)
	}
}
