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
	data, err := os.ReadFile("../../../web/client/test/translations.json")
	if err == nil {
		err = json.Unmarshal(data, &cases)
	}
	if err != nil || len(cases) == 0 {
		t.Fatalf("%d cases: %v", len(cases), err)
	}
	return cases
}

func TestAMessagePassesTheBrowsersCases(t *testing.T) {
	for _, c := range sharedCases(t) {
		before := string(c.Message)
		m := Parse(c.Message)
		translated := m.JSON(c.Locale)
		var got, want any
		if json.Unmarshal(translated, &got) != nil || json.Unmarshal(c.Want, &want) != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s:\n got %s\nwant %s", c.Name, translated, c.Want)
		}
		if got, want := m.In(c.Locale), Parse(c.Want).In(""); got.Title != want.Title || got.Text != want.Text || got.URL != want.URL {
			t.Errorf("%s: the text is %+v, want %+v", c.Name, got, want)
		}
		if string(c.Message) != before {
			t.Errorf("%s: the argument has changed to %s", c.Name, c.Message)
		}
	}
}

func TestATextNamesItsLanguagesAndOtherValuesStay(t *testing.T) {
	m := Parse([]byte(`{"order":12345678901234567890,"lang":"EN_us","title":"x","translations":{"PT":{"title":"a"},"pt-br":{"text":"b"},"he":{"text":"c"},"de":{"url":"/de"}}}`))
	for locale, want := range map[string]string{"pt_BR": "pt pt-BR", "iw-IL": "en-US he", "de": "en-US ", "fr": "en-US "} {
		if text, got := m.In(locale), m.JSON(locale); text.TitleLang+" "+text.TextLang != want || !strings.HasPrefix(string(got), `{"order":12345678901234567890`) {
			t.Errorf("%s: %s and %+v, want %q", locale, got, text, want)
		}
	}
}

func TestParseLocale(t *testing.T) {
	for text, want := range map[string]string{
		"": "", " pt_BR\n": "pt-BR", "zh-Hant-TW": "zh-Hant-TW", "de-": "de", "de,en;q=0.8": "de", "*": "",
		// Android and Java
		"zh_CN_#Hans": "zh-Hans-CN", "zh_HK_#Hans_u-nu-hanidec": "zh-Hans-HK", "sr__#Latn": "sr-Latn", "ja_JP_JP_#u-ca-japanese": "ja-JP-JP",
		"de__POSIX": "de-POSIX", "_US": "", "und": "", "und-US": "", "[de_DE,en_US]": "de-DE", "b+sr+Latn": "sr-Latn",
		"en-US-u-ca-gregory-fw-mon-mu-celsius-ms-metric": "en-US-u-ca-gregory-fw-mon-mu",
		// iOS and ICU
		"en_US@rg=gbzzzz": "en-US", "zh-Hans_US@calendar=chinese;numbers=hanidec": "zh-Hans-US", "es_419": "es-419", "en_US_POSIX": "en-US-POSIX",
		"root": "", "Base": "", "@calendar=buddhist": "", "en@timezone=America/New_York": "en",
		// POSIX
		"de_DE.UTF-8": "de-DE", "de_DE@euro": "de-DE", "sr_RS.UTF-8@latin": "sr-Latn-RS", "C": "", "C.UTF-8": "", "POSIX": "",
		"de_AT:de:en": "de-AT", "LC_CTYPE=fr_FR.UTF-8;LC_NUMERIC=C": "fr-FR",
		// Windows
		"de-DE_phoneb": "de-DE-phoneb", "zh-CHT": "zh-Hant", "x-IV_mathan": "", "German_Germany.1252": "", "Norwegian Bokmål_Norway.1252": "",
		"Chinese (Simplified)_People's Republic of China.936": "",

		"de" + strings.Repeat("-abcdefgh", 400): "de-abcdefgh-abcdefgh-abcdefgh",
	} {
		if got, err := ParseLocale(text); got != want || err != nil {
			t.Errorf("%q: %q, %v; want %q", text, got, err, want)
		}
	}
	for _, text := range []string{"german", "not a tag", "de\r\nBcc: a", "{{ lang }}", "<de>"} {
		if got, err := ParseLocale(text); got != "" || err == nil {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

func FuzzParseLocale(f *testing.F) {
	f.Add("zh_CN_#Hans")
	f.Fuzz(func(t *testing.T, text string) {
		locale, _ := ParseLocale(text)
		if again, err := ParseLocale(locale); again != locale || err != nil || locale != "" && !IsTag(locale) {
			t.Errorf("%q is %q, and then %q, %v", text, locale, again, err)
		}
	})
}

func FuzzApply(f *testing.F) {
	for _, c := range sharedCases(f) {
		f.Add([]byte(c.Message), c.Locale)
	}
	f.Fuzz(func(t *testing.T, message []byte, locale string) {
		if got := Parse(message).JSON(locale); json.Valid(message) && (!json.Valid(got) || Parse(got).Translatable()) {
			t.Errorf("%s in %q: %s", message, locale, got)
		}
	})
}
