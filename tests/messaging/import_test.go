package messaging_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/operate/backup"
)

func TestExportAndImportKeepResources(t *testing.T) {
	onEachRedis(t, func(s site) {
		b := backup.New(s.rdb, backup.Options{Budget: time.Minute})
		load := func(file, wantErr string) {
			s.t.Helper()

			_, err := b.Import(s.t.Context(), strings.NewReader(file))
			if (err == nil) != (wantErr == "") || !strings.Contains(fmt.Sprint(err), wantErr) {
				s.t.Fatalf("got %v, want %q", err, wantErr)
			}
		}
		muteOf := func(field, value string) string {
			return fmt.Sprintf(`{"type":"herald","version":1}`+"\n"+`{"type":"mutes","userId":"bo","field":%q,"value":%q}`+"\n"+`{"type":"end"}`, field, value)
		}

		s.call("PUT", "/users/ana/inbox/mutes/issue:1?workspace=acme", "")
		before := s.call("GET", "/users/ana/inbox/mutes", "")

		var file strings.Builder
		if _, err := b.Export(s.t.Context(), &file); err != nil {
			s.t.Fatal(err)
		}
		s.call("DELETE", "/users/ana/inbox/mutes/issue:1?workspace=acme", "")
		load(file.String(), "")
		s.call("GET", "/users/ana/inbox/mutes", "", before)

		load(muteOf("issue:1", "1"), "line 2: field must be a workspace")
		load(muteOf("acme\t", "1"), "about must not be empty")
		load(muteOf("acme\ta\tb", "1"), "without control characters")
		load(muteOf("\tissue:1", "Inf"), "value must be the time")

		many := make([]redis.Z, 10_000)
		for i := range many {
			many[i] = redis.Z{Score: 1, Member: fmt.Sprint("\tissue:", i)}
		}
		s.rdb.ZAdd(s.t.Context(), "user:{bo}:mutes", many...)
		load(muteOf("\tissue:1", "1"), "")
		load(muteOf("\tnew", "1"), "more than 10000 mutes")
		s.call("DELETE", "/users/bo/inbox/mutes/issue:1", "")
		load(muteOf("\tnew", "1"), "")

		row := func(userID, message, labels string) string {
			return fmt.Sprintf(`{"type":"notification","userId":%q,"sentAt":%d,"message":%q,%s}`+"\n", userID, time.Now().Add(-time.Hour).UnixMilli(), message, labels)
		}
		load(row("cy", "a", `"ref":1`), "ref needs about")

		rows := row("cy", "a", `"about":17,"ref":1`) + row("cy", "b", `"about":17,"ref":2`) + row("di", "a", `"about":17,"ref":1`) + row("di", "c", `"about":null,"ref":null`)
		plan, err := b.DryRun(s.t.Context(), strings.NewReader(rows))
		if err != nil || !strings.Contains(strings.Join(plan.Preview, "\n"), "about 17, ref 2") {
			s.t.Fatal(plan, err)
		}

		load(rows, "")
		s.call("DELETE", "/notifications?about=17&ref=1", "", `"recalled":2`)
		s.lists("/users/cy/inbox?about=17", "b")
		s.lists("/users/di/inbox", "c")
	})
}
