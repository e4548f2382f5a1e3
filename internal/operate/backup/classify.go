package backup

import (
	"cmp"
	"strings"

	"herald/internal/recipients/workspaces"
	"herald/internal/redis/keyschema"
)

// isData reports whether a key holds stored data, and not just housekeeping that any running gateway writes. An unknown
// key counts as data.
func isData(key string) bool {
	f, _ := keyschema.Find(key)

	return f == nil || !f.Housekeeping
}

// isOnlyOurs reports whether no other program would choose a key's name, unlike session:… or lock:….
func isOnlyOurs(key string) bool {
	f, _ := keyschema.Find(key)

	return f != nil && strings.HasPrefix(f.Name, "herald:")
}

// counter says how to count a Redis key. The key adds base to the category's total. If command is set, it is run on the
// key, and its reply is added too.
type counter struct {
	category string
	command  string
	base     int64
}

// queueCategories maps each built-in channel to its category.
var queueCategories = map[string]string{"email": "emails", "webhook": "webhooks", "webpush": "pushes", "mobile": "pushes"}

// classify returns a key's deployment prefix, and how to count the key. The counter is zero for a key that is not
// counted.
func classify(key string) (prefix string, _ counter) {
	f, prefix := keyschema.Find(key)

	switch {
	case f == nil:
		return "", counter{}
	case isCounted(f) && f.Type == keyschema.Stream:
		return prefix, counter{category: f.Suffix(), command: "XLEN"}
	case isCounted(f):
		return prefix, counter{category: f.Suffix(), base: 1}
	case f == workspaces.Family:
		return prefix, counter{category: registered.name, base: 1}
	case f.Pending == "":
		return "", counter{}
	case f.Pending == keyschema.Messages:
		_, rest, _ := strings.Cut(key, "{")
		channel, _, _ := strings.Cut(rest, "}")

		return prefix, counter{category: cmp.Or(queueCategories[channel], "messages"), command: "ZCARD"}
	case f.Type == keyschema.List:
		// This is one of a delayed queue's lists. The list itself is also a member of the queue's sorted set of due
		// times, where it is counted as if it were a message, so subtract one here.
		return prefix, counter{category: string(f.Pending), command: "LLEN", base: -1}
	}

	return prefix, counter{category: string(f.Pending), command: "ZCARD"}
}

func isCounted(f *keyschema.Family) bool { return f.Counted != keyschema.Noun{} }
