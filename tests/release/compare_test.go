package release

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// shape is a JSON value of which only fields and types matter.
type shape struct{ value any }

// missing lists what the JSON value today lacks of old. Objects may have more fields. Everything else
// must be equal, except inside a shape.
func missing(path string, old, today any) []string { return differences(path, old, today, true) }

// fromSteadyFinding makes the finding on persistence the example of a list of findings. It always has
// advice here, whereas the first, on the round trip, has some only on a busy machine.
func fromSteadyFinding(list []any) []any {
	return list[max(0, slices.IndexFunc(list, func(item any) bool {
		fields, _ := item.(map[string]any)
		return fields["name"] == "persistence"
	})):]
}

func differences(path string, old, today any, exact bool) (list []string) {
	if s, ok := today.(shape); ok {
		today = s.value
	}
	if s, ok := old.(shape); ok {
		old, exact = s.value, false
	}
	changed := []string{fmt.Sprintf("%s was %s, is %s", path, brief(old), brief(today))}
	if old == nil && !exact {
		return nil
	}
	if fmt.Sprintf("%T", old) != fmt.Sprintf("%T", today) {
		return changed
	}
	switch old := old.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(old)) {
			if value, ok := today.(map[string]any)[name]; ok {
				list = append(list, differences(path+" > "+name, old[name], value, exact)...)
			} else if old[name] == true { // of a set
				list = append(list, path+" > "+name+" is missing")
			} else {
				list = append(list, fmt.Sprintf("%s > %s is missing, was %s", path, name, brief(old[name])))
			}
		}
	case []any:
		today := today.([]any)
		if strings.HasSuffix(path, " > features") { // of hello, where clients look for one name
			return missing(path, setOfValues(old), setOfValues(today))
		}

		if !exact {
			old, today = fromSteadyFinding(old), fromSteadyFinding(today)
			old = old[:min(len(old), len(today), 1)]
		} else if len(old) != len(today) {
			return changed
		}
		for i := range old {
			list = append(list, differences(fmt.Sprintf("%s[%d]", path, i), old[i], today[i], exact)...)
		}
	default:
		if exact && old != today && reworded(old) != today {
			return changed
		}
	}
	return list
}

// Releases up to 0.10.0 had other terms in the sentences that they show to people, such as warnings.
var (
	newSpelling = strings.NewReplacer("e-mail", "email", "E-mail", "Email")
	newTerms    = strings.NewReplacer(
		"digests and pushes,", "digests and push notifications,",
		"email, pushes or badges", "email, push notifications or badges",
		"email, push, badge or webhook", "email, push notification, badge or webhook",
		"matches no flow that", "matches no source that",
		"the same as in the publish", "the same as when you published it",
		"because the publish had none", "because the original request had none",
		"turn it off in the settings", "turn it off in the preferences panel",
	)
)

// reworded returns a release's sentence in today's terms. Any other value, such as a name, must stay as it is.
func reworded(old any) any {
	if text, ok := old.(string); ok && len(strings.Fields(text)) > 3 {
		return newTerms.Replace(newSpelling.Replace(text))
	}

	return old
}

func TestOnlyListedRewordingsAreNoDifference(t *testing.T) {
	const old = "pending e-mails, digests and pushes, and more"

	for today, want := range map[string]int{
		old: 0,
		"pending emails, digests and push notifications, and more": 0,
		"pending emails, digests and push notifications, and less": 1,
	} {
		if got := missing("", old, today); len(got) != want {
			t.Errorf("%s: %q", today, got)
		}
	}
}

// MarshalJSON implements json.Marshaler.
func (s shape) MarshalJSON() ([]byte, error) { return json.Marshal(s.value) }

func brief(v any) string {
	b, _ := json.Marshal(v) // it was JSON
	return fmt.Sprintf("%.400s", b)
}

// requireAll fails the test for everything that today lacks of old.
func requireAll(t *testing.T, what string, old, today any) {
	t.Helper()
	for _, line := range missing(what, old, today) {
		t.Error(line)
	}
}

// set returns names as the fields of an object, so that more of them are no difference.
func set(names ...string) map[string]any {
	all := map[string]any{}
	for _, name := range names {
		if name = strings.TrimSpace(name); name != "" {
			all[name] = true
		}
	}
	return all
}

func setOfValues(values []any) map[string]any {
	var names []string
	for _, value := range values {
		names = append(names, fmt.Sprint(value))
	}

	return set(names...)
}

func TestHelloMayGainFeaturesButNotLoseThem(t *testing.T) {
	old := decode(`{"features":["a","b"]}`)

	for today, want := range map[string]int{`["a","b","c"]`: 0, `["a","c"]`: 1, `[]`: 2, `null`: 1} {
		got := missing("hello", old, decode(`{"features":`+today+`}`))
		if len(got) != want {
			t.Errorf("%s: %q", today, got)
		}
	}
}

// decode returns the value of a JSON text, and any other text as a string.
func decode(text string) (value any) {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if !json.Valid([]byte(text)) || d.Decode(&value) != nil {
		return text
	}
	return value
}

func TestWhatCountsAsMissing(t *testing.T) {
	const old = `{"a":1,"b":[{"c":"x"}],"d":null}`
	for _, c := range []struct {
		today        string
		exact, loose int // differences
	}{
		{`{"a":1,"b":[{"c":"x","more":1}],"d":null,"more":1}`, 0, 0},
		{`{"a":2,"b":[{"c":"y"}],"d":1}`, 3, 0},
		{`{"a":1,"b":[],"d":null}`, 1, 0},
		{`{"a":"1","b":[{"c":"x"}],"d":null}`, 1, 1},
		{`{"a":1,"b":[{}]}`, 2, 2},
		{`not found`, 1, 1},
	} {
		exact, loose := missing("", decode(old), decode(c.today)), missing("", shape{decode(old)}, shape{decode(c.today)})
		if len(exact) != c.exact || len(loose) != c.loose {
			t.Errorf("%s: %q; as a shape: %q", c.today, exact, loose)
		}
	}
}
