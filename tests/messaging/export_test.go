package messaging_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/operate/backup"
	"herald/internal/recipients"
)

func (s site) backup() *backup.Backup { return backup.New(s.rdb, backup.Options{Budget: time.Minute}) }

// exportRecords returns an export without its first and last line.
func (s site) exportRecords() []string {
	s.t.Helper()

	var file strings.Builder
	if exported, err := s.backup().Export(s.t.Context(), &file); err != nil || exported.Skipped > 0 {
		s.t.Fatal(exported.Damaged, err)
	}
	lines := strings.Split(strings.TrimSpace(file.String()), "\n")

	return lines[1 : len(lines)-1]
}

func exportFile(records ...string) *strings.Reader {
	return strings.NewReader(`{"type":"herald","version":1}` + "\n" + strings.Join(records, "\n") + "\n" + `{"type":"end"}`)
}

func (s site) importRecords(records ...string) {
	s.t.Helper()

	if _, err := s.backup().Import(s.t.Context(), exportFile(records...)); err != nil {
		s.t.Fatal(err)
	}
}

func (s site) unsubscribeAnaFrom(scopes ...recipients.UnsubscribeScope) {
	s.t.Helper()

	for _, scope := range scopes {
		if _, err := s.preferences().UnsubscribeFrom(s.t.Context(), "ana", scope); err != nil {
			s.t.Fatal(err)
		}
	}
}

func TestWorkspacesSurviveAnExportButNotAnErasure(t *testing.T) {
	onEachRedis(t, func(s site) {
		const registered = "/workspaces/a%7B1%7D:%C3%BC"
		s.call("PUT", registered, `{"name":"Acme","accent":"#c00"}`)
		s.call("PUT", anasGeneral, `{"emailSchedule":{"a":"daily"},"digestAt":"07:30"}`)
		s.unsubscribeAnaFrom(recipients.UnsubscribeScope{}, recipients.UnsubscribeScope{Kind: "like"}, recipients.UnsubscribeScope{Workspace: "beta"})
		s.call("PUT", anasAcme, `{"channels":{"*":{"email":true}},"emailSchedule":{"b":"weekly"}}`) // after the unsubscribes

		before := map[string]string{}
		for _, path := range []string{registered, anasGeneral, anasAcme, anasBeta} {
			before[path] = s.call("GET", path, "")
		}

		records := s.exportRecords()
		anas := slices.DeleteFunc(slices.Clone(records), func(line string) bool { return !strings.Contains(line, `"ana"`) })
		if len(anas) != 3 || !strings.HasPrefix(anas[2], `{"type":"preferences"`) {
			s.t.Fatalf("want two workspaces' preferences and then the general ones: %q", anas)
		}

		// The order must not matter, even across batches.
		for range 500 {
			records = append(records, `{"type":"member","topic":"news","userId":"bo"}`)
		}
		records = slices.Concat(anas[2:], records[4:], records[:4])

		s.call("DELETE", "/users/ana", "")
		s.call("DELETE", registered, "")
		if left := s.exportRecords(); len(left) > 0 {
			s.t.Fatalf("after the erasure: %q", left)
		}

		for range 2 {
			s.importRecords(records...)
			for path, want := range before {
				s.has(path, want)
			}
		}
	})
}

func TestAnOlderFileEndsNoUnsubscribeOrSchedule(t *testing.T) {
	onEachRedis(t, func(s site) {
		const likes = `{"channels":{"like":{"email":true}}}`
		for _, path := range []string{anasGeneral, anasAcme, anasBeta} {
			s.call("PUT", path, likes)
		}
		older := s.exportRecords()

		s.call("PATCH", anasGeneral, `{"emailSchedule":{"a":"daily"},"digestAt":"07:30"}`)
		s.call("PATCH", anasBeta, `{"emailSchedule":{"b":"weekly"}}`)
		s.unsubscribeAnaFrom(recipients.UnsubscribeScope{Kind: "like"}, recipients.UnsubscribeScope{Workspace: "acme"})

		s.importRecords(older...)
		s.has(anasGeneral, `{"channels":{"like":{"email":false}},"emailSchedule":{"a":"daily"},"digestAt":"07:30","unsubscribed":["like"]}`)
		s.has(anasAcme, `{"channels":{"*":{"email":false}},"unsubscribed":["*"]}`)
		s.has(anasBeta, `{"emailSchedule":{"b":"weekly"}}`)

		// An imported unsubscribe also holds in a workspace that the file does not name.
		s.call("PATCH", anasBeta, `{"channels":{"tip":{"email":true}}}`)
		s.importRecords(`{"type":"preferences","userId":"ana","preferences":{"channels":{"*":{"email":false}}}}`)
		s.has(anasBeta, `{"emailSchedule":{"b":"weekly"}}`)
	})
}

func TestAnImportChecksWorkspacesBeforeItStores(t *testing.T) {
	onEachRedis(t, func(s site) {
		const (
			plain      = `{"type":"preferences","userId":"ana","preferences":{"muted":["ads"]}}`
			registered = `{"type":"workspace","id":" acme","workspace":{"name":"Acme"}}`
			chosen     = `{"type":"workspacePreferences","userId":"ana","workspace":7,"preferences":{"muted":["a,b"]}}`
		)

		b := s.backup()
		plan, err := b.DryRun(s.t.Context(), exportFile(plain, registered, chosen))
		if err != nil {
			s.t.Fatal(err)
		}
		if got := b.Describe(plan.Records); got != "1 workspace, 1 workspace preference document, 1 preference document, 0 memberships" {
			s.t.Error(got)
		}
		if got := fmt.Sprint(b.Warnings()); !strings.Contains(got, "the workspace's id") || !strings.Contains(got, "a,b") {
			s.t.Error(got)
		}

		for record, want := range map[string]string{
			`{"type":"workspace","id":"acme","workspace":{}}`:                                            "line 3: workspace.name is required",
			`{"type":"workspacePreferences","userId":"a","workspace":"b","preferences":{"digestAt":""}}`: "line 3: preferences.digestAt holds for the person",
		} {
			if _, err := b.Import(s.t.Context(), exportFile(plain, record)); !strings.Contains(fmt.Sprint(err), want) {
				s.t.Errorf("%s: got %v, want %q", record, err, want)
			}
		}

		if stored := s.exportRecords(); len(stored) > 0 {
			s.t.Errorf("stored: %q", stored)
		}
	})
}
