package inbox

import (
	"strconv"
	"strings"

	"herald/internal/notify"
)

// GroupScore returns the score of the members of Keys.Changes that describe the group whose newest item has this id.
func GroupScore(id notify.ID) string { return strconv.FormatInt(sortGroup<<sortBits+int64(id), 10) }

// GroupOrigin returns the id of the group's first item, given those members; 0 if they do not tell.
func GroupOrigin(members []string) notify.ID {
	for _, member := range members {
		if number, ok := strings.CutPrefix(member, "o"); ok {
			id, _ := notify.ParseID(number) // internal/publishing/broker/group.lua wrote it
			return id
		}
	}
	return 0
}
