package inbox

import (
	"fmt"
	"strings"
	"time"

	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

func isBesideLog(f *keyschema.Family) bool { return f.FollowsLog() && f != logKey }

// familySettings returns the settings that tell the Lua scripts about the per-user keys that all packages have
// declared. Except for HAS_OTHER_ITEMS, each setting is a space-separated list of pairs. A pair is a key's suffix,
// followed by either a duration in ms or the command that removes a notification from that key.
func familySettings(retention time.Duration) redisx.Settings {
	margin := func(f *keyschema.Family) any { return f.Life.Milliseconds() }
	lifetime := func(f *keyschema.Family) any { return f.Lifetime(retention).Milliseconds() }
	removal := func(f *keyschema.Family) any {
		if f.Type == keyschema.Hash {
			return "HDEL"
		}

		return "ZREM"
	}

	expires := func(f *keyschema.Family) bool { return f.Lifetime(retention) > 0 && f != logKey }
	hasItems := func(f *keyschema.Family) bool { return f.Ends == keyschema.WithItem }
	// hasOtherItems selects the keys from which remove.lua always tries to delete a notification. It leaves out
	// editsKey and expiringKey, because the script knows whether a notification is in those, and deletes it only if so.
	hasOtherItems := func(f *keyschema.Family) bool { return hasItems(f) && f != editsKey && f != expiringKey }

	others := pairs(hasOtherItems, removal)

	return redisx.Settings{
		"BESIDE_LOG":      pairs(isBesideLog, margin),
		"KEY_LIFETIMES":   pairs(expires, lifetime),
		"ITEM_KEYS":       pairs(hasItems, removal),
		"OTHER_ITEM_KEYS": others,
		"HAS_OTHER_ITEMS": others != "",
	}
}

func pairs(keep func(*keyschema.Family) bool, value func(*keyschema.Family) any) string {
	var words []string
	for _, f := range keyschema.OfUsers(keep) {
		words = append(words, f.Suffix(), fmt.Sprint(value(f)))
	}

	return strings.Join(words, " ")
}
