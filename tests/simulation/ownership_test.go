package simulation

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// An ownership says for each entry of a user's preferences whether she has set it with her own credentials.
// A backend's PUT keeps those that it omits (docs/preferences.md).
type ownership map[preferenceEntry]verdict

// A preferenceEntry is a switch, a muted kind or the quiet hours, named by its path in leavesOf.
type preferenceEntry struct{ workspace, path string }

// entriesIn returns the entries of a document with their values. An entry that is null has an empty value.
func entriesIn(document any) map[string]string {
	leaves := leavesOf(document)
	entries := map[string]string{}

	for _, name := range slices.Sorted(maps.Keys(leaves)) {
		if path := entryPath(name); path != "" {
			entries[path] += leaves[name]
		}
	}

	return entries
}

// entryPath returns the path of the entry to which a leaf belongs, or "".
func entryPath(leaf string) string {
	switch {
	case strings.HasPrefix(leaf, "/quiethours"):
		return "/quiethours"
	case strings.HasPrefix(leaf, "/muted/"), strings.HasPrefix(leaf, "/channels/"):
		return leaf
	default:
		return ""
	}
}

// learn notes who has set each entry after a change. An entry that is gone is nobody's.
func (o ownership) learn(before person, c change) {
	for _, workspace := range append([]string{""}, workspaces...) {
		var written map[string]string
		if c.Step.Do == prefer && c.Step.Workspace == workspace && !c.Refused {
			written = entriesIn(json.RawMessage(c.Step.Body))
		}

		old := entriesIn(before.layer(workspace))
		stored := entriesIn(c.layer(workspace))

		maps.DeleteFunc(o, func(e preferenceEntry, _ verdict) bool { return e.workspace == workspace && stored[e.path] == "" })

		for path, value := range stored {
			entry := preferenceEntry{workspace, path}
			writer := verdictOf(!c.Step.Backend)
			changed := value != old[path]

			// A whole document or list repeats entries that its writer may not mean to set.
			repeats := c.Step.Backend || c.Step.How == "PUT" || strings.HasPrefix(path, "/muted/")

			switch {
			case written[path] == "" && changed: // by an unsubscribe, or by a general write
				o[entry] = maybe
			case written[path] == "":
			case !changed && c.Step.isBackendPut():
			case !changed && repeats:
				o[entry] = agreed([]verdict{o[entry], writer})
			default:
				o[entry] = writer
			}
		}
	}
}

// keep adds the user's own entries to the leaves that a backend's PUT must leave. Where it is open who has set an
// entry, the PUT may keep it or not.
func (o ownership) keep(before person, write step, want, got map[string]string) {
	if !write.isBackendPut() {
		return
	}

	written := entriesIn(json.RawMessage(write.Body))

	for name, value := range leavesOf(before.layer(write.Workspace)) {
		path := entryPath(name)
		if path == "" || written[path] != "" {
			continue
		}

		own := o[preferenceEntry{write.Workspace, path}]
		if own == yes || (own == maybe && got[name] == value) {
			want[name] = value
		}
	}
}

// mayHaveSwitch reports whether the user may have set a switch in a workspace that covers a kind.
func (o ownership) mayHaveSwitch(workspace, kind, channel string) bool {
	return slices.ContainsFunc(patternsOf(kind), func(pattern string) bool {
		return o[preferenceEntry{workspace, "/channels/" + pattern + "/" + channel}] != no
	})
}
