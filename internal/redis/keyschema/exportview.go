package keyschema

import (
	"encoding/json"
	"maps"
	"strconv"
	"time"

	"herald/internal/base/plainjson"
)

// View says how a family of keys appears in the export of a user's data. A view lists the fields that it shows, so a
// field that is added later stays out of exports until someone has checked that it is not secret.
type View struct {
	// Section is the name of the export's JSON field that shows the keys, in camel case. Families that use Each or
	// ReadBy may share a section.
	Section string
	// Render turns the entries of a Redis key into the value of that JSON field. If it is nil, package export has its
	// own reader for the section.
	Render func([]Entry) any
	// Omitted is the reason why the export shows nothing of the family.
	Omitted string
}

// Entry is one part of a key's content: a hash's field and its value, a member and its score, an element of a list, or
// a whole string.
type Entry struct {
	Name  string // the field or member
	Value string
	Score float64
}

// Item is a JSON object that omits the fields whose value is nil or "".
type Item map[string]any

// MarshalJSON implements json.Marshaler. It keeps <, > and & readable.
func (i Item) MarshalJSON() ([]byte, error) {
	fields := map[string]any(maps.Clone(i))
	maps.DeleteFunc(fields, func(_ string, value any) bool { return value == nil || value == "" })

	return plainjson.Marshal(fields)
}

// unreadable replaces damaged data in an export. The raw bytes might be a secret, and one damaged entry must not block
// the whole export.
var unreadable = Item{"unreadable": true}

// Nothing returns a view that leaves a family's keys out of the export. Use it for keys such as indexes and locks.
func Nothing(reason string) View { return View{Omitted: reason} }

// ReadBy returns a view without a Render function. Use it for keys that only the package that owns them can decode.
// Package export calls that package to fill the section.
func ReadBy(section string) View { return View{Section: section} }

// Each returns a view that lists the result of render for each entry. It skips entries for which the result is nil.
func Each(section string, render func(Entry) (any, error)) View {
	return View{Section: section, Render: func(entries []Entry) any {
		var items []any
		for _, e := range entries {
			item, err := render(e)
			if err != nil {
				item = unreadable
			}

			if item != nil {
				items = append(items, item)
			}
		}

		return items
	}}
}

// Whole returns a view that shows the result of render for a whole hash. If the key is a Redis string, render gets its
// value under the field name "".
func Whole(section string, render func(fields map[string]string) (any, error)) View {
	return View{Section: section, Render: func(entries []Entry) any {
		fields := map[string]string{}
		for _, e := range entries {
			fields[e.Name] = e.Value
		}

		value, err := render(fields)
		if err != nil {
			return unreadable
		}

		return value
	}}
}

// Pick returns the named fields of a JSON object. The fields in times are stored in Unix ms, and are formatted with
// Time. The item is never nil.
func Pick(object string, fields []string, times ...string) (Item, error) {
	var stored map[string]json.RawMessage
	err := json.Unmarshal([]byte(object), &stored)

	item := Item{}
	for _, name := range fields {
		if value, ok := stored[name]; ok {
			item[name] = value
		}
	}

	for _, name := range times {
		item[name] = Time(Number(string(stored[name])))
	}

	return item, err
}

// Rename renames a field, if the item has it.
func (i Item) Rename(stored, shown string) {
	i[shown] = i[stored]
	delete(i, stored)
}

// Number returns the integer part of a decimal number, or 0 for any other string.
func Number(text string) int64 {
	n, _ := strconv.ParseFloat(text, 64)

	return int64(n)
}

// Time formats a time in Unix ms as RFC 3339, or returns "" for 0.
func Time(ms int64) string {
	if ms <= 0 {
		return ""
	}

	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z07:00")
}
