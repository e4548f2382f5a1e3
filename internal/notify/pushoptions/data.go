package pushoptions

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"herald/internal/notify/pushjson"
)

// MaxData is the most bytes of Options.Data as compact JSON. An iPhone's payload has room for it twice.
const MaxData = 1024

// reserved matches Herald's own fields on phones and in browsers, Apple's and Expo's, and those that FCM rejects or
// its libraries keep from the app (https://firebase.google.com/docs/cloud-messaging/concept-options).
var reserved = regexp.MustCompile(`^(id|kind|url|workspace|broadcast|group|digest|navigate|aps|body|` +
	`from|notification|message_type|collapse_key|fcm_options)$|^google|^gcm`)

// parseData returns the fields as strings, and a warning for each that it leaves out. If they do not all fit it keeps
// the shortest, which are usually the ids.
func parseData(value json.RawMessage) (data map[string]string, warnings []string, _ error) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(value, &fields) != nil {
		return nil, nil, errors.New("must be an object of strings, numbers and booleans")
	}

	data, sizes := map[string]string{}, map[string]int{}
	leaveOut := func(key, why string) {
		delete(data, key)
		warnings = append(warnings, fieldOf("message.push.data", key)+" is left out: "+why)
	}

	for _, key := range sortedKeys(fields) {
		text, ok := textOf(fields[key])
		switch {
		case key == "":
			leaveOut(key, "its name is empty")
		case reserved.MatchString(key):
			leaveOut(key, "its name is reserved")
		case !ok:
			leaveOut(key, "it must be a string, a number or a boolean")
		default:
			data[key] = text
			sizes[key] = pushjson.Size(key) + pushjson.Size(text) + len(`"":"",`)
		}
	}

	room := MaxData - len("{}") + len(",")
	for _, key := range slices.SortedFunc(maps.Keys(data), func(a, b string) int { return cmp.Or(sizes[a]-sizes[b], strings.Compare(a, b)) }) {
		if room -= sizes[key]; room < 0 {
			leaveOut(key, fmt.Sprintf("data may take %d bytes as JSON", MaxData))
		}
	}
	return data, warnings, nil
}

// textOf keeps a number as it was written, because an id may have more digits than a float.
func textOf(value json.RawMessage) (text string, ok bool) {
	if value[0] == '"' {
		err := json.Unmarshal(value, &text)
		return text, err == nil
	}
	return string(value), value[0] != '{' && value[0] != '[' && given(value)
}

func sortedKeys(fields map[string]json.RawMessage) []string { return slices.Sorted(maps.Keys(fields)) }

var identifier = regexp.MustCompile(`^[A-Za-z_][\w.-]{0,31}$`)

// fieldOf names a field in a warning. Warnings are logged, so it quotes no key that looks like data.
func fieldOf(path, key string) string {
	if identifier.MatchString(key) {
		return path + "." + key
	}
	return "a field of " + path
}
