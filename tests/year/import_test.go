package year

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"herald/internal/notify"
)

// importHistory gives a newcomer the rows of an old table. The oldest are beyond the retention.
func (y *year) importHistory(u *user) {
	lines := []string{`{"type":"herald","version":1}`}

	for age := 150; age > 0; age -= 14 {
		sentAt := y.now().AddDate(0, 0, -age).UnixMilli()

		e := y.newEntry("imported")
		e.ID = notify.ID(sentAt)
		e.Read = age%3 == 0
		e.Archived = age%5 == 0
		u.inbox.Publish(e, "", y.now())

		lines = append(lines, encode(y.t, object{
			"type": "notification", "userId": u.name, "sentAt": sentAt, "kind": e.Kind,
			"message": message(e.Text), "read": e.Read, "archived": e.Archived,
		}))
	}
	u.inbox.Forget(y.now().Add(-days(y.retention)))

	lines = append(lines, `{"type":"end"}`, "")
	file := filepath.Join(y.t.TempDir(), "rows.jsonl")
	must(y.t, os.WriteFile(file, []byte(strings.Join(lines, "\n")), 0o600))

	cmd := exec.Command(y.program, "import", file)
	cmd.Env = append(y.settings(), "HERALD_REDIS_TIMEOUT=10s")
	if out, err := cmd.CombinedOutput(); err != nil {
		y.t.Fatalf("day %d: import: %v\n%s", y.day, err, out)
	}
}
