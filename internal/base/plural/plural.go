// Package plural puts numbers into English messages for operators.
package plural

import "fmt"

// Count returns a number with its noun, such as "1 contact" or "2 contacts". The noun's plural must add only an s.
func Count(n int64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}

	return fmt.Sprintf("%d %ss", n, noun)
}
