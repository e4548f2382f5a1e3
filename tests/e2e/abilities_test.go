package e2e

import (
	"encoding/json"
	"slices"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// Beside a node that lacks one of these, release 0.10.0 turns the feature off.
func TestNodeAnnouncesTheAbilitiesThatTheLastReleaseAsksFor(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	rdb := server.Client()
	gatewaytest.Start(t, gatewaytest.Settings(server.URL())...)

	var records []string
	eventually(t, "the node to register", func() bool {
		records = rdb.HVals(t.Context(), "herald:about").Val()
		return len(records) > 0
	})

	var node struct{ Abilities []string }
	if err := json.Unmarshal([]byte(records[0]), &node); err != nil {
		t.Fatal(err)
	}

	for _, ability := range []string{"email1", "bystanders1", "spare1"} {
		if !slices.Contains(node.Abilities, ability) {
			t.Errorf("%s is not among %q", ability, node.Abilities)
		}
	}
}
