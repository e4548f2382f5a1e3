package notify

import (
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"
)

// SeriesName returns the name that a user's notifications share if they have the same collapse key and workspace. Queue
// entries store it, so it can never change.
func SeriesName(workspace, collapseKey string) string {
	sum := sha256.Sum256([]byte(workspace + "\x00" + collapseKey))

	return base64.RawURLEncoding.EncodeToString(sum[:9])
}

// Series returns the draft's SeriesName if it can share its fallback's waits with notifications that it replaces, or
// that replace it. Otherwise it returns "".
func (d *Draft) Series() string {
	if d.CollapseKey == "" || d.Fallback == nil || strings.Contains(d.EmailID, AttachmentsMark) {
		return ""
	}

	for step := range d.Fallback.Steps {
		if step.Unless == FallbackNever {
			return ""
		}
	}

	return SeriesName(d.Workspace, d.CollapseKey)
}

// Signature returns the codes of all steps, separated by commas. It is the same for two fallbacks that differ only in
// the order of their channels.
func (f *Fallback) Signature() string {
	var codes []string

	for step := range f.Steps {
		sorted := *step
		sorted.Via = slices.Sorted(slices.Values(step.Via))
		codes = append(codes, string(sorted.AppendCode(nil, UrgencyNormal)))
	}

	slices.Sort(codes)

	return strings.Join(codes, ",")
}
