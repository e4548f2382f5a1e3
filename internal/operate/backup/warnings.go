package backup

import (
	"fmt"
	"slices"

	"herald/internal/recipients/topics"
)

// maxWarnings is how many different warnings of an import are kept.
const maxWarnings = 10

// doubts are the warnings of an import.
type doubts struct {
	ofFile []string // each stands for many records
	first  []string // each once
	more   int
}

func (d *doubts) add(warnings []string) {
	for _, text := range warnings {
		switch {
		case slices.Contains(d.first, text):
		case len(d.first) < maxWarnings:
			d.first = append(d.first, text)
		default:
			d.more++
		}
	}
}

// Warnings returns what the last Import or DryRun has accepted, but is probably a mistake, such as the
// user id " ana ".
func (b *Backup) Warnings() []string {
	all := slices.Concat(b.doubts.ofFile, b.doubts.first)
	if b.doubts.more > 0 {
		all = append(all, fmt.Sprintf("and %d more", b.doubts.more))
	}

	return all
}

// aboutUser returns the warning about a user id, and those about the user's record with that id in front.
func aboutUser(userID string, ofRecord []string) []string {
	all := topics.Doubts("userId", userID)
	for _, text := range ofRecord {
		all = append(all, fmt.Sprintf("user %q: %s", userID, text))
	}
	return all
}
