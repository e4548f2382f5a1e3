package family

import (
	"encoding/json"
	"time"
)

// View is what a user's export shows of a family. A view names what it shows, so that a field which is stored later
// stays out until somebody has decided that it is no secret.
type View struct {
	// Section is the field of the export, in camel case. Several families may share one.
	Section string
	// Render turns an entry of the key into an item of the section, which is a list, or into nil to skip it. If
	// Render is nil, a module's reader provides the section.
	Render func(Entry) (any, error)
	// Omitted is why the export has nothing of the family.
	Omitted string
}

// Entry is a part of a key: a hash's field and its value, a member and its score, an element of a list, or a string.
type Entry struct {
	Name  string // the field or member
	Value string
	Score float64
}

// Nothing is the view of an index, a lock or a secret.
func Nothing(reason string) View { return View{Omitted: reason} }

// ReadBy is the view of a family that has a store's reader, which a module lists under the section's name.
func ReadBy(section string) View { return View{Section: section} }

// Each shows what render makes of each entry. The result is encoded as JSON.
func Each(section string, render func(Entry) (any, error)) View {
	return View{Section: section, Render: render}
}

// Fields shows the named fields of each value, which is a JSON object. The fields in times are in Unix ms.
func Fields(section string, fields []string, times ...string) View {
	return Each(section, func(e Entry) (any, error) {
		var stored map[string]json.RawMessage
		if err := json.Unmarshal([]byte(e.Value), &stored); err != nil {
			return nil, err
		}

		shown := map[string]any{}
		for _, name := range fields {
			if value, ok := stored[name]; ok {
				shown[name] = value
			}
		}

		for _, name := range times {
			var ms int64
			if json.Unmarshal(stored[name], &ms) == nil {
				shown[name] = Time(ms)
			}
		}

		return shown, nil
	})
}

// Time returns a time in Unix ms in the form of RFC 3339, or "" for 0.
func Time(ms int64) string {
	if ms == 0 {
		return ""
	}

	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z07:00")
}
