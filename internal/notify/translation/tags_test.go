package translation

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/language"
)

var update = flag.Bool("update", false, "rewrite the browser client's tags.js")

func ranksOfTheBrowser() string {
	ranks := []struct {
		name  string
		value int
	}{
		{"OTHER_VARIANT", otherVariant}, {"OTHER_REGION", otherRegion}, {"PARENT_REGION", parentRegion},
		{"USUAL_REGION", usualRegion}, {"LONGER_FORM", longerForm}, {"NO_REGION", noRegion},
		{"SAME_VARIETY", sameVariety}, {"READERS_OWN", readersOwn},
		{"RELATED_RANK", relatedRank}, {"STEP_SIZE", stepSize}, {"RANK_LIMIT", rankLimit},
	}

	var source strings.Builder
	source.WriteString("\n// The steps of nearness and the ranks, which tags.go explains.\n")
	for _, rank := range ranks {
		fmt.Fprintf(&source, "export const %s = %d;\n", rank.name, rank.value)
	}

	return source.String()
}

func TestGeneratedTablesOfTheBrowser(t *testing.T) {
	const path = "../../../web/client/src/tags.js"
	table := func(name string, m map[string]string) string {
		var entries []string
		keys := slices.Sorted(maps.Keys(m))
		slices.SortStableFunc(keys, func(a, b string) int { return strings.Compare(m[a], m[b]) }) // it compresses better
		for _, key := range keys {
			entries = append(entries, fmt.Sprintf("%s: '%s'", key, m[key]))
		}
		return fmt.Sprintf("\n/** @type {Record<string, string>} */\nexport const %s = {%s};\n", name, strings.Join(entries, ", "))
	}
	want := "// Generated from internal/notify/translation: go test ./internal/notify/translation -run Generated -update\n" +
		ranksOfTheBrowser() + table("aliases", aliases) + table("scripts", scripts) + table("regions", regions) +
		table("varieties", varieties) + table("parents", parents) + table("related", related)
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(path); string(got) != want {
		t.Errorf("%s is out of date (%v), want\n%s", path, err, want)
	}
}

func TestTheTablesAgreeWithCLDR(t *testing.T) {
	for alias, code := range aliases {
		got, _ := language.All.Make(alias).Base()
		want, _ := language.All.Make(code).Base()
		if got != want {
			t.Errorf("%s is %s, but %s is %s", alias, got, code, want)
		}
	}

	tags := strings.Fields("zh-CN zh-SG sr-RS sr-BA pa-IN uz uz-UZ az az-AZ bs bs-BA ms ha hi-IN en-US")
	for key := range scripts {
		if len(key) > 3 {
			key = key[:len(key)-2] + "-" + key[len(key)-2:]
		}
		tags = append(tags, key)
	}
	for _, text := range tags {
		script, _ := language.MustParse(text).Script()
		if got := parseTag(text).writing; !strings.HasSuffix(got, strings.ToLower(script.String())) {
			t.Errorf("%s is %s, want %s", text, got, script)
		}
	}

	for key, got := range regions {
		want, _ := language.MustParse(strings.TrimSuffix(key[:2]+"-"+key[2:], "-")).Region()
		if !strings.EqualFold(got, want.String()) {
			t.Errorf("the usual region of %s is %s, want %s", key, got, want)
		}
	}
}

func TestTheNearestTranslationWinsAsInTheBrowser(t *testing.T) {
	data, err := os.ReadFile("../../../web/client/test/nearest.json")
	if err != nil {
		t.Fatal(err)
	}
	var cases []struct {
		Locale, Lang, Want string
		Tags               []string
	}
	if err := json.Unmarshal(data, &cases); err != nil {
		t.Fatal(err)
	}

	for _, c := range cases {
		translations := map[string]any{}
		for _, tag := range c.Tags {
			translations[tag] = map[string]string{"title": tag}
		}
		message, _ := json.Marshal(map[string]any{"lang": c.Lang, "title": "own", "translations": translations})

		if got := Parse(message).In(c.Locale).Title; got != c.Want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestKnown(t *testing.T) {
	for want, tags := range map[bool]string{true: "en EN_us iw no tl fil yue ckb is zh-Hant de_DE.UTF-8", false: "xx und css go js english C x-pirate -de"} {
		for text := range strings.FieldsSeq(tags) {
			if Known(text) != want {
				t.Errorf("%s: want %v", text, want)
			}
		}
	}
}
