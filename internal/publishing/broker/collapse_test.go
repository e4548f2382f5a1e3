package broker

import (
	"slices"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/testing/brokertest"
)

// Release 0.13.0 indexes a collapse key without its workspace.
func TestAnOlderItemIsReplacedOnlyInItsWorkspace(t *testing.T) {
	t.Parallel()

	brokertest.OnBoth(t, func(t *testing.T, rdb redis.UniversalClient) {
		b := New(rdb, Options{Budget: patience})

		for user, later := range map[string][]string{
			"same": {"acme"}, "other first": {"beta", "acme"}, "none first": {"", "acme"}, "both first": {"beta", "", "acme"},
		} {
			send := func(workspace string) notify.ID {
				d := brokertest.Collapsing("build")
				d.UserID = user
				d.Workspace = workspace

				return publish(t, b, d)[0].ID
			}

			send("acme")

			changes := inbox.Keys{}.Changes(user)
			index := rdb.ZPopMin(t.Context(), changes).Val()[0]
			rdb.ZAdd(t.Context(), changes, redis.Z{Score: index.Score, Member: "kbuild"})

			var got, want []notify.ID
			for _, workspace := range later {
				want = append(want, send(workspace))
			}

			for _, frame := range brokertest.ReadAll(t, b.Boxes(), user) {
				if frame.JSON != "" { // a removed one leaves an empty frame
					got = append(got, frame.ID)
				}
			}

			if !slices.Equal(got, want) {
				t.Errorf("%s: the inbox has %v, want %v", user, got, want)
			}
		}
	})
}

func TestACollapseKeyWorksInAWorkspaceWithAnyName(t *testing.T) {
	t.Parallel()

	workspaces := []string{"", `a`, `a"`, `a",`, `a","message":`, `a\`, `"`, `<a&b>`, "a\u2028b", "é", "%a"}

	brokertest.OnBoth(t, func(t *testing.T, rdb redis.UniversalClient) {
		b := New(rdb, Options{Budget: patience})
		names := map[notify.ID]string{}

		for _, workspace := range slices.Concat(workspaces, workspaces) {
			d := brokertest.Collapsing("build")
			d.UserID = "ana"
			d.Workspace = workspace

			names[publish(t, b, d)[0].ID] = workspace
		}

		var got []string
		for _, frame := range brokertest.ReadAll(t, b.Boxes(), "ana") {
			if frame.JSON != "" {
				got = append(got, names[frame.ID])
			}
		}

		if !slices.Equal(got, workspaces) {
			t.Errorf("the inbox has items for %q, want %q", got, workspaces)
		}
	})
}
