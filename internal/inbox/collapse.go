package inbox

import (
	"encoding/json"
	"strings"

	"herald/notify"
)

// CollapseName returns a collapse key as Keys.Changes stores it, "" for none: the inside of a JSON string,
// with quotes and backslashes as \u escapes. It contains no control characters.
func CollapseName(key string) string {
	if key == "" {
		return ""
	}
	var quoted strings.Builder
	encoder := json.NewEncoder(&quoted)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(key) // a string cannot fail
	return unicodeEscapes.Replace(quoted.String()[1 : quoted.Len()-len("\"\n")])
}

var unicodeEscapes = strings.NewReplacer(`\\`, `\u005c`, `\"`, `\u0022`)

// CollapseMember returns the member of Keys.Changes whose score says which notification had a collapse key last.
func CollapseMember(key string) string { return "k" + CollapseName(key) }

// CollapsedID returns the id in such a score.
func CollapsedID(score float64) notify.ID { return notify.ID(score) % (1 << sortBits) }
