package recipients

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"herald/internal/notify"
)

func parsePattern(value []byte) (pattern string, _ error) {
	if json.Unmarshal(value, &pattern) != nil {
		return "", errors.New("must be a string")
	}
	return pattern, checkPattern(pattern)
}

// checkPattern must accept whatever an earlier release has stored, or that could not be imported.
func checkPattern(pattern string) error {
	star := strings.Index(pattern, "*")
	switch {
	case pattern == "" || len(pattern) > notify.MaxKindBytes:
		return fmt.Errorf("must be a kind of 1 to %d bytes, not %d", notify.MaxKindBytes, len(pattern))
	case strings.ContainsFunc(pattern, unicode.IsControl):
		return fmt.Errorf("must not have control characters, such as a tab or a line break: %q", pattern)
	case strings.TrimSpace(pattern) != pattern:
		return fmt.Errorf("must not begin or end with a space: %q", pattern)
	case star < 0 || star == len(pattern)-1:
		return nil
	case doubt(pattern) != "":
		return fmt.Errorf("must have * only at its end: %q %s", pattern, doubt(pattern))
	}
	return fmt.Errorf("must have * only at its end, where it stands for any text: %q", pattern)
}

// doubt says why a pattern probably does not match what its author means; "" if there is no reason.
func doubt(pattern string) string {
	switch {
	case strings.ContainsAny(pattern, ",;|"):
		return "looks like a list, but is one pattern: give each its own entry"
	case strings.ContainsFunc(pattern, func(r rune) bool { return unicode.Is(unicode.Cf, r) }):
		return "has an invisible character"
	case strings.HasSuffix(pattern, ".") || strings.HasSuffix(pattern, "%") || strings.HasSuffix(pattern, ".#") || strings.HasSuffix(pattern, ".>"):
		return "matches only exactly this kind: a prefix ends in *"
	}
	return ""
}

const maxWarnings = 5

func warningsOf(patterns []string) (warnings []string) {
	for _, pattern := range patterns {
		if why := doubt(pattern); why != "" && len(warnings) < maxWarnings {
			warnings = append(warnings, fmt.Sprintf("the pattern %q %s", pattern, why))
		}
	}
	return warnings
}

// Warnings names the first few patterns that are valid, but probably mistakes.
func (d *Document) Warnings() []string {
	patterns := slices.Concat(d.Muted, slices.Sorted(maps.Keys(d.Channels)), slices.Sorted(maps.Keys(d.EmailSchedule)))
	warnings := slices.Concat(warningsOf(patterns), d.muteWarnings(), d.unknownChannelWarnings())

	if d.intent.warning != "" {
		warnings = append(warnings, d.intent.warning)
	}

	return warnings
}

// Warnings is Document.Warnings for a catalogue.
func (c *Catalogue) Warnings() []string {
	var patterns []string
	for _, k := range c.Kinds() {
		patterns = append(patterns, k.Kind)
	}
	return append(warningsOf(patterns), c.muteWarnings()...)
}
