package recipients

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

// perform carries out a step such as "user PATCH {…}" or "backend PUT@acme {…}", where acme is a workspace.
func perform(t *testing.T, s *Store, userID, step string) (err error) {
	t.Helper()

	ctx := t.Context()
	action, body, _ := strings.Cut(step, " {")
	action, workspace, _ := strings.Cut(action, "@")
	text := []byte("{" + body)

	apply := (*Document).Patch
	if strings.HasSuffix(action, "PUT") {
		apply = (*Document).Replace
	}

	switch action {
	case "backend PUT", "backend PATCH":
		_, err = s.UpdateForBackend(ctx, userID, workspace, text, apply)
	case "user PUT", "user PATCH":
		err = s.updateIn(ctx, userID, workspace, choosing, func(d *Document) error { return apply(d, text) })
	case "unsubscribe":
		_, err = s.UnsubscribeFrom(ctx, userID, UnsubscribeScope{Workspace: workspace})
	case "unsubscribe from tips", "unsubscribe from comment.*":
		kind := strings.TrimPrefix(action, "unsubscribe from ")
		_, err = s.UnsubscribeFrom(ctx, userID, UnsubscribeScope{Workspace: workspace, Kind: kind})
	case "complain":
		err = s.UnsubscribeBy(ctx, userID, ByComplaint)
	case "unsubscribe and undo":
		token, failed := s.UnsubscribeFrom(ctx, userID, UnsubscribeScope{})
		err = errors.Join(failed, s.Undo(ctx, userID, token))
	case "resubscribe":
		_, _, err = s.Resubscribe(ctx, userID, Resubscription{})
	case "import":
		err = importText(t, s, userID, workspace, text)
	case "move": // to an empty gateway
		exported, failed := s.Export(ctx, userID, workspace, storedIn(t, s, userID, workspace))
		text, _ = json.Marshal(exported)
		err = errors.Join(failed, s.Erase(ctx, userID), s.rdb.Del(ctx, s.workspacesKey(userID)).Err(), importText(t, s, userID, workspace, text))
	default:
		t.Fatalf("unknown step %q", step)
	}

	return err
}

func importText(t *testing.T, s *Store, userID, workspace string, text []byte) error {
	if workspace != "" {
		d, err := ParseWorkspaceDocument(text)

		return errors.Join(err, s.ImportWorkspaces(t.Context(), []WorkspaceImport{{userID, workspace, d}}))
	}

	d := mustParse(t, string(text))
	err := s.ClearOptInsForImport(t.Context(), userID, &d, []string{"acme"})

	return errors.Join(err, s.PutEach(t.Context(), []string{userID}, []Document{d})[0])
}

func storedIn(t *testing.T, s *Store, userID, workspace string) Document {
	t.Helper()

	d, err := s.Get(t.Context(), userID)
	if workspace != "" {
		d, err = s.GetWorkspace(t.Context(), userID, workspace)
	}
	if err != nil {
		t.Fatal(err)
	}

	return d
}

func TestReplacementKeepsWhatTheUserHasSet(t *testing.T) {
	t.Parallel()

	const (
		night    = `"quietHours":{"from":"22:00","to":"07:00","timezone":"Asia/Tokyo"}`
		all      = `{"muted":["ads"],` + night + `,"channels":{"*":{"webpush":false},"tips":{"email":false}}}`
		scoped   = `{"muted":["ads"],"channels":{"tips":{"email":false}}}`
		tipsOff  = `{"channels":{"tips":{"email":false}}}`
		tipsOn   = `{"channels":{"tips":{"email":true}}}`
		emailOff = `{"channels":{"*":{"email":false}}}`
		emailOn  = `{"channels":{"*":{"email":true}}}`
	)

	s := NewStore(redistest.Start(t).Client(), redisx.Keyspace{}, time.Minute)

	for name, c := range map[string]struct {
		steps           []string
		general, inAcme string // "" for none
	}{
		"omitted":               {[]string{"user PATCH " + all, "backend PUT {}", "backend PUT {}"}, all, ""},
		"empty or null":         {[]string{"user PUT " + all, `backend PUT {"muted":[],"channels":null,"quietHours":null}`}, all, ""},
		"imported":              {[]string{"user PATCH " + all, "import {}", "backend PUT {}"}, all, ""},
		"in a workspace":        {[]string{"user PATCH@acme " + scoped, "backend PUT@acme {}", "import@acme {}"}, "", scoped},
		"the backend's":         {[]string{"backend PUT " + all, "backend PUT {}"}, "", ""},
		"both":                  {[]string{`backend PUT {"muted":["a"]}`, `user PATCH {"muted":["a","b"]}`, `backend PUT {"muted":["c"]}`}, `{"muted":["c","b"]}`, ""},
		"echoed by the backend": {[]string{"user PATCH " + all, "backend PUT " + all, "import " + all, "backend PUT {}"}, all, ""},
		"echoed by the user":    {[]string{"backend PUT " + all, "user PUT " + all, "backend PUT {}"}, "", ""},
		"all email, echoed":     {[]string{"backend PUT " + emailOff, "user PUT " + emailOff, "backend PUT {}"}, "", ""},
		"confirmed by the user": {[]string{"backend PUT " + tipsOff, "user PATCH " + tipsOff, "backend PUT {}"}, tipsOff, ""},
		"named by the backend":  {[]string{"user PATCH " + tipsOff, "backend PUT " + tipsOn}, tipsOn, ""},
		"taken over":            {[]string{"user PATCH " + tipsOff, "backend PATCH " + tipsOn, "backend PUT {}"}, "", ""},
		"removed by a PATCH":    {[]string{"user PATCH " + all, `backend PATCH {"muted":null,"channels":null,"quietHours":null}`}, "", ""},
		"removed by the user":   {[]string{"user PATCH " + all, "user PUT {}", "backend PUT " + all, "backend PUT {}"}, "", ""},

		"moved":                {[]string{"user PATCH " + all, `backend PUT {"muted":["a"]}`, "move", "backend PUT {}"}, all, ""},
		"moved in a workspace": {[]string{"user PATCH@acme " + scoped, `backend PUT@acme {"muted":["a"]}`, "move@acme", "backend PUT@acme {}"}, "", scoped},
		"all email, moved":     {[]string{"backend PUT " + emailOff, "move", "backend PUT {}"}, "", ""},

		"a workspace's opt-in":         {[]string{"user PATCH@acme " + tipsOn, "backend PUT " + tipsOff, "backend PUT {}", "import " + tipsOff}, tipsOff, tipsOn},
		"a workspace's wider opt-in":   {[]string{"user PATCH@acme " + emailOn, "backend PUT " + tipsOff}, tipsOff, emailOn},
		"the backend's opt-in":         {[]string{"backend PUT@acme " + tipsOn, "backend PUT " + tipsOff}, tipsOff, ""},
		"an opt-in and a PATCH":        {[]string{"user PATCH@acme " + tipsOn, "backend PATCH " + tipsOff}, tipsOff, ""},
		"an imported unsubscribe":      {[]string{"user PATCH@acme " + tipsOn, "import " + emailOff}, emailOff, ""},
		"an exception from an opt-in":  {[]string{"backend PUT@acme " + emailOn, "user PATCH " + tipsOff, "backend PUT@acme {}"}, tipsOff, tipsOff},
		"the backend's such exception": {[]string{"backend PUT@acme " + emailOn, "backend PATCH " + tipsOff, "backend PUT@acme {}"}, tipsOff, ""},

		"unsubscribed":              {[]string{"unsubscribe", "backend PUT " + emailOn, "user PUT " + emailOn}, emailOff, ""},
		"unsubscribed, narrower":    {[]string{"unsubscribe", "backend PUT " + tipsOn, "backend PUT@acme " + emailOn}, emailOff, ""},
		"unsubscribed from a kind":  {[]string{"unsubscribe from tips", "backend PUT " + tipsOn}, `{"channels":{"tips":{"email":false}},"unsubscribed":["tips"]}`, ""},
		"unsubscribed in acme":      {[]string{"unsubscribe@acme", "backend PUT@acme " + emailOn}, "", `{"channels":{"*":{"email":false}},"unsubscribed":["*"]}`},
		"kept by a PATCH":           {[]string{"unsubscribe", "backend PATCH " + emailOn}, emailOff, ""},
		"resubscribed":              {[]string{"user PATCH " + tipsOff, "user PATCH@acme " + tipsOn, "unsubscribe", "resubscribe", "backend PUT {}", "backend PUT@acme {}"}, tipsOff, tipsOn},
		"resubscribed after a move": {[]string{"user PATCH " + tipsOff, "unsubscribe", "move", "resubscribe", "backend PUT {}"}, tipsOff, ""},
		"undone":                    {[]string{"backend PUT {\"channels\":{\"a\":{\"email\":true}}}", "user PATCH " + tipsOff, "unsubscribe and undo", "backend PUT {}"}, tipsOff, ""},
	} {
		for _, step := range c.steps {
			err := perform(t, s, name, step)
			if err != nil {
				t.Fatalf("%s: %s: %v", name, step, err)
			}
		}

		for workspace, want := range map[string]string{"": c.general, "acme": c.inAcme} {
			d := storedIn(t, s, name, workspace)
			if got := string(d.json()); got != want && (want != "" || !d.Empty()) {
				t.Errorf("%s: the preferences for %q are %s, want %s", name, workspace, got, want)
			}
		}
	}
}

func TestReplacementFailsIfTheUsersEntriesDoNotFitBesideIt(t *testing.T) {
	t.Parallel()

	s := NewStore(redistest.Start(t).Client(), redisx.Keyspace{}, time.Minute)

	err := perform(t, s, "ana", `user PUT {"muted":[`+patterns(maxPatterns, `"kind%d"`)+`]}`)
	if err != nil {
		t.Fatal(err)
	}

	for _, step := range []string{`backend PUT {"muted":["ads"]}`, `import {"muted":["ads"]}`} {
		err = perform(t, s, "ana", step)
		if err == nil || len(storedIn(t, s, "ana", "").Muted) != maxPatterns {
			t.Errorf("%s: %v", step, err)
		}
	}
}
