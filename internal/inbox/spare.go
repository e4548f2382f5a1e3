package inbox

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// SparedFor is the maximum age of a notification that a full log keeps beyond its length limit (see Spared). It exceeds
// the longest fallback delay plus the longest wait for a digest, so a notification does not become too old to be kept
// before its email is due.
const SparedFor = 16 * 24 * time.Hour

// Spared returns the indexes of the old notifications that a log keeps although they exceed its length limit. This
// stops a flood from one source (a workspace and a kind) from pushing out all other notifications. flows holds each
// notification's source, oldest first, or the zero value if the notification is too old or has expired.
//
// Each source keeps its newest length/10 notifications. At most length/2 notifications are spared in total; beyond
// that, the largest sources lose their oldest notifications.
func Spared[F comparable](flows []F, length int) map[int]bool {
	candidates := candidatesIn(flows, length)
	if len(candidates) > length/2 {
		candidates = candidates[:sparedWhenCrowded(length)]
	}

	spared := map[int]bool{}
	for _, c := range candidates {
		spared[c.index] = true
	}

	return spared
}

// sparedWhenCrowded returns how many notifications Spared keeps if more than length/2 qualify. It is a little less than
// length/2, so that the next publish does not trigger another scan of the log at once.
func sparedWhenCrowded(length int) int { return length/2 - length/20 }

type spareCandidate struct{ index, newerInSource int }

// candidatesIn returns the notifications that Spared would keep if there were room for all. Those to drop first are at
// the end.
func candidatesIn[F comparable](flows []F, length int) []spareCandidate {
	var none F
	var candidates []spareCandidate
	counts := map[F]int{}

	for i, flow := range slices.Backward(flows) {
		if i < len(flows)-length && flow != none && counts[flow] < length/10 {
			candidates = append(candidates, spareCandidate{i, counts[flow]})
		}
		counts[flow]++
	}

	slices.SortStableFunc(candidates, func(a, b spareCandidate) int { return cmp.Compare(a.newerInSource, b.newerInSource) })

	return candidates
}

// nextScan returns the size to which a log with several sources may grow before it must be scanned and trimmed again.
// entries is its size after the last trim, and length is its limit.
func nextScan(entries, length int) int {
	room := min(length/10, max(length+length/2-entries, length/100))

	return max(length, entries+room)
}

// sourceOf returns a frame's source (its workspace and kind) in the same form as flow.lua. It avoids decoding the JSON,
// which would take most of the time that scanning a log needs.
func sourceOf(frame string) string {
	head := headOf(frame)

	value := func(name string) string {
		_, rest, _ := strings.Cut(head, name)
		text, _, _ := strings.Cut(rest, `","`)

		return text
	}

	return "=" + value(`,"workspace":"`) + "\n" + value(`,"kind":"`)
}

// headOf returns the part of a frame before its message.
func headOf(frame string) string {
	return frame[:min(len(frame), strings.Index(frame, `,"message":`)+len(`,"`))]
}
