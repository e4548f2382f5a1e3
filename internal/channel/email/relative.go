package email

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"

	"herald/internal/delivery/display"
)

// RelativeURL names the first field of a message that an e-mail resolves against Letter.AppURL, in any language;
// "" if there is none.
func RelativeURL(message json.RawMessage) string {
	m, _ := decode(message).(map[string]any)
	if icon := stringIn(m["icon"]); display.IsImage(icon) && Relative(icon) {
		return "message.icon"
	} else if Relative(stringIn(m["avatar"])) {
		return "message.avatar"
	}
	field := relativeLink(m, "message")
	for _, translated := range objectsIn(m["translations"]) {
		field = cmp.Or(field, relativeLink(translated, "message.translations.*"))
	}
	return field
}

func relativeLink(m map[string]any, path string) string {
	linksHere := func(o map[string]any) bool { return Relative(stringIn(o["url"])) }
	if linksHere(m) {
		return path + ".url"
	} else if slices.ContainsFunc(objectsIn(m["actions"]), linksHere) {
		return path + ".actions.*.url"
	}
	return ""
}

// objectsIn returns the objects among the values of an array or object, in a stable order.
func objectsIn(v any) (objects []map[string]any) {
	values, _ := v.([]any)
	fields, _ := v.(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		values = append(values, fields[name])
	}
	for _, value := range values {
		if o, ok := value.(map[string]any); ok {
			objects = append(objects, o)
		}
	}
	return objects
}

// Relative reports whether a URL gets its host from Letter.AppURL.
func Relative(reference string) bool {
	const origin = "https://app.invalid"
	base, _ := url.Parse(origin + "/")
	return strings.HasPrefix(display.URL(reference, base), origin)
}

// warnOfRelativeURLs also covers what no publish has warned of: edits, and the publishes of other nodes.
func (c *Channel) warnOfRelativeURLs(frames []string) {
	if c.o.NoAppURL == "" {
		return
	}
	for _, frame := range frames {
		var f struct{ Message json.RawMessage }
		_ = json.Unmarshal([]byte(frame), &f) // Render reports a damaged frame
		if field := RelativeURL(f.Message); field != "" && c.relative.Allow() {
			c.o.Log.Warn("an email has a relative URL, and "+c.o.NoAppURL, "field", field)
		}
	}
}
