// Package audit logs who has read or changed a user's data.
package audit

import (
	"context"
	"log/slog"
	"time"

	"herald/auth"
)

// Message is the log message of every audit line. A log handler must not drop such a record because of its level.
const Message = "audit"

// These actions are logged by routes of both the public and the admin listener. Any other action is named only in its
// route's module.Route.Audit.
const (
	Timeline = "timeline"
	Resend   = "resend"
)

// Entry is one audited action. It must not contain an address or a notification's text.
type Entry struct {
	Action string
	By     auth.Principal
	Users  []string // a search may find no user, or several
	Failed bool     // the action ended with a server error, and may have partly taken effect
}

// Log writes the entry's line, whatever the log's level.
func (e Entry) Log(log *slog.Logger) {
	user := ""
	if len(e.Users) > 0 {
		user = e.Users[0]
	}

	record := slog.NewRecord(time.Now(), slog.LevelInfo, Message, 0)
	record.Add("action", e.Action, "key", e.By.Name, "user", user)
	if len(e.Users) > 1 {
		record.Add("users", e.Users)
	}
	if e.By.Method == auth.MethodJWT {
		record.Add("jwt", true) // mark it, because a JWT's subject could equal an API key's name
	}
	if e.Failed {
		record.Add("failed", true)
	}

	_ = log.Handler().Handle(context.Background(), record) // there is nowhere else to report a broken log
}
