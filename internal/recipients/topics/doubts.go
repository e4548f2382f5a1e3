package topics

import (
	"fmt"

	"herald/internal/notify"
)

// maxDoubts is how many names of a list get a warning of their own.
const maxDoubts = 3

// Doubts returns warnings about the names in a field that are valid, but probably come from a list that was
// split badly.
func Doubts(field string, names ...string) (warnings []string) {
	doubtful := 0
	for _, name := range names {
		if notify.NameWarning(field, name) == "" {
			continue
		}
		if doubtful++; doubtful <= maxDoubts {
			warnings = append(warnings, notify.NameWarning(fmt.Sprintf("%s: %q", field, name), name))
		}
	}
	if doubtful > maxDoubts {
		warnings = append(warnings, fmt.Sprintf("%s has %d more such names", field, doubtful-maxDoubts))
	}
	return warnings
}
