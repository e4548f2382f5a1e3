package recipients

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

func storeWithNestedEntries(t *testing.T) *Store {
	kinds, err := ParseCatalogue([]byte(`[{"kind":"comment.*"},{"kind":"comment.reply"}]`))
	if err != nil {
		t.Fatal(err)
	}

	s := NewStore(redistest.Start(t).Client(), redisx.Keyspace{}, time.Minute)
	s.SetCatalogue(kinds)

	return s
}

// emailed reports whether a user gets email for a kind in a workspace.
func emailed(t *testing.T, s *Store, userID, workspace, kind string) bool {
	t.Helper()

	choice, err := s.ReadWhole(t.Context(), userID)
	if err != nil {
		t.Fatal(err)
	}

	return choice.forbids(notify.Labels{Workspace: workspace, Kind: kind}, Email) == ""
}

func emailSwitchBody(pattern, value string) string {
	return fmt.Sprintf(`{"channels":{%q:{"email":%s}}}`, pattern, value)
}

func TestNoSequenceOfBackendWritesEndsAnUnsubscribe(t *testing.T) {
	t.Parallel()

	s := storeWithNestedEntries(t)
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(list ...string) string { return list[random.IntN(len(list))] }

	write := func(actions ...string) string {
		var switches []string
		for _, pattern := range []string{"*", "c*", "comment.*", "comment.n*", "comment.new", "comment.reply", "tips"} {
			if random.IntN(4) == 0 {
				switches = append(switches, fmt.Sprintf(`%q:{"email":%s}`, pattern, pick("true", "true", "false", "null")))
			}
		}

		return pick(actions...) + pick("", "@acme") + ` {"channels":{` + strings.Join(switches, ",") + `}}`
	}

	for i := range 300 {
		userID := fmt.Sprint("user", i)
		unsubscribe := []struct{ step, kind string }{
			{"complain", "tips"}, {"unsubscribe", "comment.reply"}, {"unsubscribe@acme", "comment.new"},
			{"unsubscribe from tips", "tips"}, {"unsubscribe from tips@acme", "tips"},
			{"unsubscribe from comment.*", "comment.new"}, {"unsubscribe from comment.*@acme", "comment.new"},
		}[i%7]

		steps := []string{write("user PATCH", "backend PATCH"), write("user PATCH", "backend PATCH"), unsubscribe.step}
		for range 8 {
			steps = append(steps, write("backend PATCH", "backend PATCH", "backend PUT", "import"))
		}

		for n, step := range steps {
			err := perform(t, s, userID, step)
			if err != nil {
				t.Fatalf("%s: %v", step, err)
			}

			if n >= 2 && emailed(t, s, userID, "acme", unsubscribe.kind) {
				t.Fatalf("%s is emailed after:\n%s", unsubscribe.kind, strings.Join(steps[:n+1], "\n"))
			}
		}
	}
}

func TestWhatStillChangesAfterAnUnsubscribe(t *testing.T) {
	t.Parallel()

	s := storeWithNestedEntries(t)
	on := func(pattern string) string { return " " + emailSwitchBody(pattern, "true") }
	off := func(pattern string) string { return " " + emailSwitchBody(pattern, "false") }

	const comments = "unsubscribe from comment.*"

	for name, c := range map[string]struct {
		steps []string
		kind  string
		want  bool
	}{
		"the user ends it":           {[]string{"complain", "user PATCH" + on("*")}, "tips", true},
		"the user opts in":           {[]string{"complain", "user PATCH@acme" + on("tips"), "backend PATCH@acme" + on("tips")}, "tips", true},
		"the route ends it":          {[]string{"unsubscribe@acme", "backend PATCH@acme" + on("*"), "resubscribe"}, "tips", true},
		"the backend's own switch":   {[]string{"backend PATCH" + off("*"), "backend PATCH" + on("*")}, "tips", true},
		"the user's other switch":    {[]string{comments, "user PATCH" + off("tips"), "backend PATCH" + on("tips")}, "tips", true},
		"a nested entry":             {[]string{comments, "backend PATCH" + off("comment.reply"), "backend PATCH" + on("comment.reply")}, "comment.reply", true},
		"a nested entry that is off": {[]string{comments, "backend PATCH" + off("*"), "backend PATCH" + on("comment.reply")}, "comment.reply", true},

		"off and on again":     {[]string{comments, "backend PUT" + off("comment.new"), "backend PUT" + on("comment.new")}, "comment.new", false},
		"off and a wide on":    {[]string{comments, "backend PUT" + off("comment.new"), "backend PUT@acme" + on("*")}, "comment.new", false},
		"an ignored on is off": {[]string{"unsubscribe", "user PATCH" + off("tips"), "backend PATCH" + on("tips"), "resubscribe"}, "tips", false},
	} {
		for _, step := range c.steps {
			err := perform(t, s, name, step)
			if err != nil {
				t.Fatalf("%s: %s: %v", name, step, err)
			}
		}

		if emailed(t, s, name, "acme", c.kind) != c.want {
			t.Errorf("%s: email for %s is not %t", name, c.kind, c.want)
		}
	}
}

func TestUnknownFieldErrorListsOnlyTheFieldsOfAWorkspace(t *testing.T) {
	_, err := ParseWorkspaceDocument([]byte(`{"mute":[]}`))
	if err == nil || !strings.HasSuffix(err.Error(), "(known: muted, channels, emailSchedule)") {
		t.Errorf("got %v", err)
	}
}
