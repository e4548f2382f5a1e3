package translation

import (
	"encoding/json"
	"os"
	"reflect"
	"strings"
	"testing"
)

type lookupCase struct {
	Name, Locale  string
	Message, Want json.RawMessage
}

func sharedCases(t testing.TB) (cases []lookupCase) {
	data, err := os.ReadFile("../../web/client/test/translations.json")
	if err == nil {
		err = json.Unmarshal(data, &cases)
	}
	if err != nil || len(cases) == 0 {
		t.Fatalf("%d cases: %v", len(cases), err)
	}
	return cases
}

func TestApplyPassesTheBrowsersCases(t *testing.T) {
	for _, c := range sharedCases(t) {
		before := string(c.Message)
		translated := Apply(c.Message, c.Locale)
		var got, want any
		if json.Unmarshal(translated, &got) != nil || json.Unmarshal(c.Want, &want) != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s:\n got %s\nwant %s", c.Name, translated, c.Want)
		}
		if string(c.Message) != before {
			t.Errorf("%s: the argument has changed to %s", c.Name, c.Message)
		}
	}
}

func TestLookupNamesTheLanguageAndKeepsOtherValues(t *testing.T) {
	const message = `{"order":12345678901234567890,"translations":{"PT":{"title":"a"},"pt-br":{"text":"b"},"he":{"text":"c"},"de":{"url":"/de"}}}`
	for locale, want := range map[string]Languages{"pt_BR": {"pt", "pt-BR"}, "he-IL": {"", "he"}, "de": {}, "fr": {}} {
		got, language := Lookup([]byte(message), locale)
		if language != want || !strings.HasPrefix(string(got), `{"order":12345678901234567890`) {
			t.Errorf("%s: %s in %q, want %q", locale, got, language, want)
		}
	}
}

func TestParseLocale(t *testing.T) {
	for text, want := range map[string]string{"": "", " pt_BR\n": "pt-BR", "zh-Hant-TW": "zh-Hant-TW"} {
		if got, err := ParseLocale(text); got != want || err != nil {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
	for _, text := range []string{"german", "de-", "de,en", "de\r\nBcc: a", "de" + strings.Repeat("-abcdefgh", 4)} {
		if got, err := ParseLocale(text); got != "" || err == nil {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

func FuzzApply(f *testing.F) {
	for _, c := range sharedCases(f) {
		f.Add([]byte(c.Message), c.Locale)
	}
	f.Fuzz(func(t *testing.T, message []byte, locale string) {
		if got := Apply(message, locale); json.Valid(message) && (!json.Valid(got) || Has(got)) {
			t.Errorf("%s in %q: %s", message, locale, got)
		}
	})
}
