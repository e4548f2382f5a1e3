package resources

import (
	"fmt"
	"hash/crc32"
	"math"
	"strconv"
)

// In a resource's list, each member's score is a time in Unix ms. For a broadcast, the score's three decimals hold a
// hash of the broadcast's ref. A recall of one ref can therefore skip all but about a thousandth of the broadcasts with
// other refs. This needs no extra key or write, and release 0.7.0 still reads the same time from such a score.
//
// A score without decimals matches any ref. Users always have such a score, and so do broadcasts that release 0.7.0 has
// added.

// refHash returns a number from 1 to 999. It is stored, so it must never change.
func refHash(ref string) int { return 1 + int(crc32.ChecksumIEEE([]byte(ref))%999) }

// fraction returns the decimals of the entry's score, or "" for a user.
func (e Entry) fraction() string {
	if e.UserID != "" {
		return ""
	}

	return fmt.Sprintf(".%03d", refHash(e.Ref))
}

// mayHaveRef reports whether the member with this score may have the given ref. Every member matches the ref "".
func mayHaveRef(score, ref string) bool {
	value, _ := strconv.ParseFloat(score, 64)
	_, fraction := math.Modf(value)

	return ref == "" || fraction == 0 || int(math.Round(1000*fraction)) == refHash(ref)
}
