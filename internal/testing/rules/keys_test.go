package rules

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	_ "herald/internal/app"            // links every package that declares keys
	_ "herald/internal/operate/backup" // declares a key that only commands write
	"herald/internal/redis/keyschema"
)

// mayNameUserKeys are the places that may build a user's key without its declaration.
var mayNameUserKeys = []string{
	"internal/redis/redisx/", "internal/redis/keyschema/",
	"internal/channel/push/push.go",  // a Registry has the name that its caller gives it
	"loadtest/", "internal/testing/", // they meet the gateway from outside
}

var (
	goComment = regexp.MustCompile(`(?m)(^|\s)//.*`)
	// declaredName matches the name in a declaration, and what docs and messages say of keys.
	declaredName = regexp.MustCompile(`(Name|Doc): +".*`)
	goUserKey    = regexp.MustCompile(`\bUserKey\(|user:\{|Key\("user:"|([kK]ey|Log|State|Of)\([^()]*\buser(ID)?\) *\+ *"`)
	goSuffix     = regexp.MustCompile(`WithSuffix\("([^"]+)"\)|\.Named\([^,()]+, "([^"]+)"\)`)
	luaSuffix    = regexp.MustCompile(`-#'log' - 1\) \.\. '([\w:]+)'|\b(log|state) \.\. '(:[\w:]+)'`)
)

func isDeclared(suffix string) bool {
	f, _ := keyschema.Find("user:{ana}:" + suffix)

	return f != nil
}

// undeclaredKeys returns the passages of Go or Lua that name a user's key which has no declaration.
func undeclaredKeys(source string) (found []string) {
	source = goComment.ReplaceAllString(source, "")
	source = declaredName.ReplaceAllString(source, "")
	found = goUserKey.FindAllString(source, -1)

	for _, pattern := range []*regexp.Regexp{goSuffix, luaSuffix} {
		for _, match := range pattern.FindAllStringSubmatch(source, -1) {
			if !isDeclared(strings.Join(match[1:], "")) {
				found = append(found, match[0])
			}
		}
	}

	return found
}

func TestEveryKeyOfAUserIsDeclared(t *testing.T) {
	texts := map[string]string{}
	for path, text := range scriptFiles(t) {
		texts[path] = luaComment.ReplaceAllString(text, "")
	}
	for _, f := range sources(t) {
		texts[f.Path] = document(t, f.Path)
	}

	for path, text := range texts {
		if slices.ContainsFunc(mayNameUserKeys, func(place string) bool { return strings.HasPrefix(path, place) }) {
			continue
		}

		for _, passage := range undeclaredKeys(text) {
			t.Errorf("%s builds a user's key with %s: declare it with keyschema.Declare, and call Of (CONTRIBUTING.md)", path, passage)
		}
	}
}

func TestAnUndeclaredKeyIsFound(t *testing.T) {
	for source, want := range map[string]int{
		`key := keys.UserKey(userID, "novel")`:                        1,
		`key := "user:{" + userID + "}:novel"`:                        1,
		`key := keys.Log(userID) + ":novel"`:                          1,
		`key := j.key(userID) + ":novel"`:                             1,
		`key := keys.Key("user:" + userID + ":novel")`:                1,
		`key := keys.Named(userID, "novel")`:                          1,
		`local key = box.log .. ':novel'`:                             1,
		`local key = string.sub(log, 1, -#'log' - 1) .. 'novel'`:      1,
		`local key = box.log .. ':copy'`:                              0,
		`id, suffix, ok := keys.CutUserKey(family.WithSuffix("log"))`: 0,
	} {
		if got := undeclaredKeys(source); len(got) != want {
			t.Errorf("%s: found %q", source, got)
		}
	}
}

func TestKeysAreMatchedWithTheirFamily(t *testing.T) {
	for key, want := range map[string]string{
		"user:{ana}:log":            "user:{id}:log",
		"user:{!a.1}:canary":        "user:{<!node…>}:canary",
		"broadcast:{jobs}:due":      "broadcast:{jobs}:due",
		"broadcast:{jobs}:7:pages":  "broadcast:{jobs}:<id>:pages",
		"fallback2:{3}:60":          "fallback2:{shard}:<delay>",
		"lock:cleanup:2026-01-01":   "lock:cleanup:<name…>",
		"lock:{cache:jwks:1}":       "lock:{<key in a cache…>}",
		"outbox:webhook2:{3}:items": "outbox:webhook2:{shard}:items",
		"user:{ana}:novel":          "",
		"broadcast:{jobs}:7:novel":  "",
		"herald:ask":                "",
	} {
		for _, prefix := range []string{"", "shop:", "herald:"} {
			name := ""
			f, found := keyschema.Find(prefix + key)
			if f != nil {
				name = f.Name
			}

			if name != want || (f != nil && found != prefix) {
				t.Errorf("%s%s: family %q after %q, want %q", prefix, key, name, found, want)
			}
		}
	}
}

// keyTables is the generated part of docs/reference/redis-keys.md.
func keyTables() string {
	const head = "| Name | Type | Ends | Content |\n|---|---|---|---|\n"

	var users, others strings.Builder
	for _, f := range keyschema.All() {
		table := &others
		if f.Suffix() != "" {
			table = &users
		}

		content := f.Doc
		if f.Exported {
			content += "; exported"
		}

		fmt.Fprintf(table, "| `%s` | %s | %s | %s |\n", strings.ReplaceAll(f.Name, "…", ""), f.Type, endOf(f), content)
	}

	return "\n## A user's keys\n\nWhen you erase a user, Herald removes all of these keys.\n\n" + head + users.String() + "\n## Other keys\n\n" + head + others.String() + "\n"
}

func endOf(f *keyschema.Family) string {
	switch {
	case f.Ends == keyschema.AtErasure:
		return "never"
	case f.Ends == keyschema.WhenEmpty:
		return "when done"
	case f.Ends == keyschema.WithItem:
		return "with its items"
	case f.Ends == keyschema.WithLog && f.Life > time.Hour:
		return span(f.Life) + " after the retention"
	case f.Ends == keyschema.WithScores && f.Life > 0:
		return span(f.Life) + " after the retention"
	case f.Ends == keyschema.WithLog, f.Ends == keyschema.WithScores:
		return "with the retention"
	case f.Life > 0:
		return "within " + span(f.Life)
	}

	return "expires"
}

func span(d time.Duration) string {
	switch {
	case d > keyschema.Day && d%keyschema.Day == 0:
		return fmt.Sprintf("%d days", d/keyschema.Day)
	case d > time.Hour && d%time.Hour == 0:
		return fmt.Sprintf("%d hours", d/time.Hour)
	case d > time.Minute && d%time.Minute == 0:
		return fmt.Sprintf("%d minutes", d/time.Minute)
	}

	return d.String()
}
