// Package backup exports and imports the data that never expires, as JSON Lines. The format depends on
// neither Redis's topology nor the key prefix:
//
//	{"type":"herald","version":1}
//	{"type":"workspace","id":"acme","workspace":{"name":"Acme"}}
//	{"type":"workspacePreferences","userId":"ana","workspace":"acme","preferences":{"emailSchedule":{"*":"daily"}}}
//	{"type":"preferences","userId":"ana","preferences":{"muted":["marketing.*"]}}
//	{"type":"contact","userId":"ana","contact":{"email":"ana@example.com"},"linkKey":"4TQ7ZP2MXW6KD3HRB5NYJCVAEL"}
//	{"type":"member","topic":"project:7","userId":"ana"}
//	{"type":"mutes","userId":"ana","field":"acme\tissue:17","value":"1767225600000"}
//	{"type":"end","records":6}
//
// The file is in UTF-8, or in UTF-16 with a byte order mark. A line has at most 1 MiB, and ends with LF
// or CRLF. The first and last lines are required, unless the file has only notifications, and the
// records between them may be in any order. "records" is optional, for files that are written or
// filtered by hand. Unknown types and fields are rejected, so that an older gateway never drops part of
// a newer export.
//
// A mute has its workspace, which may be empty, a tab and the thing's name, and its time in Unix ms. An
// import stops if a user would have more than 10,000.
//
// A record of a key that expires has that end in "expiresAt", as Unix ms. An import leaves it out once
// that time has passed.
//
// An import keeps an emailSchedule or digestAt that a record leaves out. What it turns off in general,
// it also turns off in workspaces that the file has no record for. After an OOM error it can be
// repeated once there is room.
//
// On a Cluster an export reads all shards. It fails instead of replacing an earlier file if a shard has
// no records, but the file has some for five users or topics that belong there.
//
// After a restore, an export and an import can repair the data (repair.go, repairpending.go).
//
// An import also takes notifications from another system (history.go).
//
// The package also counts what the server of a data directory holds (census.go).
package backup

import (
	"context"
	"strings"
	"time"

	"herald/internal/base/plural"
	"herald/internal/redis/redisx"
)

// The types of the first and the last line, and the version of the format.
const (
	typeHeader = "herald"
	typeEnd    = "end"
	version    = 1
)

// batch is the most keys or records in one round trip.
const batch = 500

// Options configures a Backup.
type Options struct {
	Keys   redisx.Keyspace
	Budget time.Duration // timeout of one round trip; required

	// Retention returns how long notifications are stored, and how many for each user. It is called before the
	// file is read, and must write nothing. Default: 7 days and 1,000.
	Retention func(context.Context) (_ time.Duration, length int, _ error)
	// Checked is called when an import has read the whole file and has its Warnings, before it stores. Optional.
	Checked func()
	// Admit may keep an import from storing its notifications. The file's other records are stored by then.
	// Optional.
	Admit func(context.Context, *Plan) error
	// Remember makes the deployment keep what Retention has returned. An import calls it before its first write,
	// and may call it again. Optional.
	Remember func(context.Context) error
	// Yield is called before an import stores a batch, and may delay it. Optional.
	Yield func(context.Context) error

	// AwaitReplicas returns when the replicas of the slots have all earlier writes. Default: an import does
	// not wait for them.
	AwaitReplicas func(context.Context, redisx.SlotRange) error
	// Progress is called after every few hundred keys or records. Optional.
	Progress func(Progress)
}

// Progress says how far a phase has come.
type Progress struct {
	Phase       string // such as exporting, checking or importing
	Done, Total int64  // keys or bytes; Total is an estimate, and 0 if it is unknown
	Records     int64
}

// Backup exports and imports one deployment's data. It is not safe for concurrent use.
type Backup struct {
	// ForRepair makes Export add the records that Repair needs.
	ForRepair bool
	// ListPending makes Export add what is pending, so that Repair can stop the rest. Optional.
	ListPending Lister

	rdb     redisx.Commands
	o       Options
	kinds   []kind
	doubts  doubts
	leftOut []string

	// During an import.
	retention time.Duration
	imported  map[userWorkspace]bool // whose preferences it has stored
}

// New returns the Backup of a Redis. rdb must obey contexts.
func New(rdb redisx.Commands, o Options) *Backup {
	if o.Progress == nil {
		o.Progress = func(Progress) {}
	}
	if o.Retention == nil {
		o.Retention = func(context.Context) (time.Duration, int, error) { return 7 * 24 * time.Hour, 1000, nil }
	}
	if o.Checked == nil {
		o.Checked = func() {}
	}
	if o.Admit == nil {
		o.Admit = func(context.Context, *Plan) error { return nil }
	}
	if o.Remember == nil {
		o.Remember = func(context.Context) error { return nil }
	}
	if o.Yield == nil {
		o.Yield = func(context.Context) error { return nil }
	}

	b := &Backup{rdb: rdb, o: o}
	b.kinds = b.ownKinds()
	b.addEntryKinds()
	b.kinds = append(b.kinds, userKind, keyKind, pendingKind, pendingEndKind)

	return b
}

// Summary counts records by their type.
type Summary map[string]int64

// Describe returns a summary for people, such as "1 preference document, 20 memberships".
func (b *Backup) Describe(s Summary) string {
	var parts []string
	notifications, hasHistory := s[typeNotification]
	if hasHistory {
		parts = append(parts, plural.Count(notifications, typeNotification))
	}

	for _, k := range b.kinds {
		if s[k.name] == 0 && (k.optional || hasHistory) {
			continue
		}
		parts = append(parts, plural.Count(s[k.name], k.noun))
	}

	return strings.Join(parts, ", ")
}
