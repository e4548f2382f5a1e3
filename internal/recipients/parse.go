package recipients

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Parse reads a backend's response. It fails only if that is not a JSON object. A field or an entry
// of muted that cannot be used is left out, and discarded says why. Unknown fields are ignored.
func Parse(body []byte) (p Preferences, discarded []error, _ error) {
	fields, err := object(bytes.TrimPrefix(body, []byte("\ufeff")))
	if err != nil {
		return p, nil, fmt.Errorf("the response %w", err)
	}
	if p.Muted, err = parseMuted(fields["muted"]); err != nil {
		discarded = append(discarded, err)
	}
	if raw := fields["quiethours"]; raw != nil {
		if p.QuietHours, err = parseQuietHours(raw); err != nil {
			discarded = append(discarded, fmt.Errorf("quietHours: %w", err))
		}
	}
	return p, discarded, nil
}

var separators = strings.NewReplacer("_", "", "-", "")

// object returns the fields that are not null, by their names in lower case and without separators,
// so that quiet_hours is quietHours. PHP writes an empty object as [].
func object(text []byte) (map[string]json.RawMessage, error) {
	var all map[string]json.RawMessage
	var list []json.RawMessage
	if err := json.Unmarshal(text, &all); err != nil && (json.Unmarshal(text, &list) != nil || len(list) > 0) {
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			return nil, fmt.Errorf("is not JSON: %w at byte %d", syntax, syntax.Offset)
		}
		return nil, errors.New("is not a JSON object")
	}
	fields := make(map[string]json.RawMessage, len(all))
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(all))) { // so quietHours wins over quiet_hours
		if string(all[name]) != "null" {
			fields[separators.Replace(strings.ToLower(name))] = all[name]
		}
	}
	return fields, nil
}

// parseMuted returns the usable entries, also with an error.
func parseMuted(raw json.RawMessage) (kinds []string, err error) {
	var value any
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	_ = decoder.Decode(&value) // it is valid JSON, or absent
	var entries []any
	switch v := value.(type) {
	case nil:
	case string:
		entries = []any{v}
	case []any:
		entries = v
	case map[string]any: // {"offer":true}, or PHP's list with a gap: {"1":"offer"}
		for _, name := range slices.Sorted(maps.Keys(v)) {
			switch {
			case v[name] == true:
				entries = append(entries, name)
			case v[name] == false:
			case strings.Trim(name, "0123456789") == "":
				entries = append(entries, v[name])
			default:
				entries = append(entries, nil)
			}
		}
	default:
		return nil, errors.New(`muted: must be a list of kinds, such as ["offer"] or ["*"]`)
	}
	for _, entry := range entries {
		if kind, ok := entry.(string); ok {
			kinds = append(kinds, kind)
			if trimmed := strings.TrimSpace(kind); trimmed != kind { // as splitting "a, b" leaves it
				kinds = append(kinds, trimmed)
			}
		} else {
			err = errors.New("muted: an entry is not a string")
		}
	}
	return kinds, err
}

// parseQuietHours returns them in the form that all versions read from the cache.
func parseQuietHours(raw json.RawMessage) (*QuietHours, error) {
	if string(raw) == "false" {
		return nil, nil
	}
	fields, err := object(raw)
	if err != nil {
		return nil, err
	}
	from, err := parseTime(fields["from"])
	if err != nil {
		return nil, fmt.Errorf("from %w", err)
	}
	to, err := parseTime(fields["to"])
	if err != nil {
		return nil, fmt.Errorf("to %w", err)
	}
	if from %= day; from != 0 {
		to %= day
	}
	if from == to {
		return nil, errSameTime
	}
	q := &QuietHours{From: clockText(from), To: clockText(to)}
	if zone := fields["timezone"]; zone != nil && json.Unmarshal(zone, &q.Timezone) != nil {
		return nil, errors.New("timezone is not a string")
	}
	if q.Timezone, err = zoneName(q.Timezone); err != nil {
		return nil, err
	}
	return q, nil
}

const maxTimeBytes = 256 // as JSON

// parseTime reads a string, or the [22,0] that Jackson writes for a LocalTime.
func parseTime(raw json.RawMessage) (minute int, _ error) {
	var text string
	var parts []int
	switch {
	case raw == nil:
		return 0, errors.New("is missing")
	case len(raw) > maxTimeBytes:
		return 0, errTimeOfDay
	case json.Unmarshal(raw, &parts) == nil && len(parts) >= 2:
		text = fmt.Sprintf("%d:%02d:%02d", parts[0], parts[1], append(parts, 0)[2])
	case json.Unmarshal(raw, &text) != nil:
		return 0, errTimeOfDay
	}
	return minuteOfDay(text)
}
