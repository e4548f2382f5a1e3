package inbox

import (
	"strings"

	"herald/internal/base/plainjson"
	"herald/internal/notify"
)

// CollapseName returns a collapse key as Keys.Changes stores it, "" for none: the inside of a JSON string,
// with quotes and backslashes as \u escapes. It contains no control characters.
func CollapseName(key string) string {
	if key == "" {
		return ""
	}
	quoted := plainjson.Quote(key)
	return unicodeEscapes.Replace(quoted[1 : len(quoted)-1])
}

// ScopedCollapseName returns the name under which Keys.Changes indexes a draft's collapse key. That is its CollapseName
// and, if it has a workspace, a quote and the workspace as frames spell it. A group's key covers its workspace already.
func ScopedCollapseName(d *notify.Draft) string {
	name := CollapseName(d.Replaces())
	if d.CollapseKey == "" || d.Workspace == "" {
		return name
	}

	return name + strings.TrimSuffix(plainjson.Quote(d.Workspace), `"`)
}

var unicodeEscapes = strings.NewReplacer(`\\`, `\u005c`, `\"`, `\u0022`)

// CollapseMember returns the member of Keys.Changes whose score says which notification had a collapse key last.
// The key must be a group's, or have no workspace.
func CollapseMember(key string) string { return "k" + CollapseName(key) }

// CollapsedID returns the id in such a score.
func CollapsedID(score float64) notify.ID { return notify.ID(score) % (1 << sortBits) }
