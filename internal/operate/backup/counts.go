package backup

import (
	"fmt"
	"slices"
	"strings"

	"herald/internal/redis/keyschema"
)

// Counts holds the number of records or pending messages in each category. It is stored beside a backup, so the
// categories' names must not change.
type Counts map[string]int64

type category struct{ name, one, many string }

// stored returns the categories of stored records, which Contents.Missing compares between backups. All but the last
// are named after the suffix of a user's key. The notifications and the inboxes come first.
func stored() []category {
	families := []*keyschema.Family{keyschema.WithSuffix("log"), keyschema.WithSuffix("state")}
	families = append(families, keyschema.OfUsers(func(f *keyschema.Family) bool { return isCounted(f) && !slices.Contains(families, f) })...)

	var all []category
	for _, f := range families {
		all = append(all, category{f.Suffix(), f.Counted.One, f.Counted.Many})
	}

	return append(all, registered)
}

// registered is the only stored category that does not belong to a user.
var registered = category{"registered", "registered workspace", "registered workspaces"}

// pending lists the categories of messages that a gateway would send without any further request.
var pending = []category{
	{"emails", "email", "emails"},
	{"pushes", "push notification", "push notifications"},
	{"messages", "message on a custom channel", "messages on custom channels"},
	{"webhooks", "webhook", "webhooks"},
	{"fallbacks", "fallback", "fallbacks"},
	{"schedule", "scheduled notification", "scheduled notifications"},
	{"broadcasts", "unfinished broadcast", "unfinished broadcasts"},
}

func (c Counts) describe(kind category) string {
	if c[kind.name] == 1 {
		return "1 " + kind.one
	}

	return fmt.Sprint(c[kind.name], " ", kind.many)
}

// NothingPending is what Counts.Pending returns if no message is pending.
const NothingPending = "nothing"

// Pending lists the messages that a gateway would send, such as "2 emails, 1 webhook", or returns NothingPending.
func (c Counts) Pending() string {
	var parts []string
	for _, kind := range pending {
		if c[kind.name] > 0 {
			parts = append(parts, c.describe(kind))
		}
	}
	if parts == nil {
		return NothingPending
	}

	return strings.Join(parts, ", ")
}

// records returns the total number of stored records. It does not count inboxes, because an inbox's state key remains
// after its notifications are gone.
func (c Counts) records() (n int64) {
	for _, kind := range stored() {
		if kind.name != "state" {
			n += c[kind.name]
		}
	}

	return n
}

// Contents describes a backup. Size and Checksum identify the file that the counts belong to.
type Contents struct {
	Size     int64  `json:"size"`
	Checksum uint64 `json:"checksum,string"`
	Keys     int64  `json:"keys"`
	Counts   Counts `json:"counts"`
}

// String returns a human-readable summary.
func (c Contents) String() string {
	size := fmt.Sprintf("%.1f MiB", float64(c.Size)/(1<<20))
	if c.Size < 1<<20 {
		size = fmt.Sprintf("%.1f KiB", float64(c.Size)/(1<<10))
	}

	return fmt.Sprintf("%s in %s (%d keys, %s)", c.Counts.describe(stored()[0]), c.Counts.describe(stored()[1]), c.Keys, size)
}

// Contents.Missing ignores a category that has lost fewer than manyRecords records, because that may be an ordinary
// deletion, such as removing one of two phones. It does report such a small loss if half of all the backup's records
// are gone. It also ignores a file that has shrunk by less than manyBytes, because a small file consists mostly of
// housekeeping keys.
const (
	manyRecords = 10
	manyBytes   = 32 << 10
)

// Missing describes what has shrunk by half since an earlier backup, or returns "" if nothing has.
func (c Contents) Missing(earlier Contents) string {
	least := int64(manyRecords)
	if halved(earlier.Counts.records(), c.Counts.records(), 1) {
		least = 1
	}

	var missing []string
	for _, kind := range stored() {
		before, now := earlier.Counts[kind.name], c.Counts[kind.name]
		if halved(before, now, least) {
			missing = append(missing, fmt.Sprintf("%s (%d before, %d now)", kind.many, before, now))
		}
	}
	if missing == nil && halved(earlier.Size, c.Size, manyBytes) {
		return fmt.Sprintf("half of the data (%d bytes before, %d now)", earlier.Size, c.Size)
	}

	return strings.Join(missing, " and ")
}

func halved(before, now, least int64) bool { return now <= before/2 && before-now >= least }
