package inbox

import (
	"strconv"
	"strings"

	"herald/notify"
)

// GroupScore returns the score of the members of Keys.Changes that describe the group whose newest item has this id.
func GroupScore(id notify.ID) string { return strconv.FormatInt(sortGroup<<sortBits+int64(id), 10) }

// NamesFallback reports whether such a member says that an event of the group has planned a fallback.
func NamesFallback(member string) bool { return strings.HasPrefix(member, "f") }
