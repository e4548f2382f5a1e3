package notify

import (
	"strings"
	"testing"
)

func TestTranslationsThatAreIgnoredGetAWarning(t *testing.T) {
	for translations, want := range map[string]string{
		`{"de":{"title":"a","text":"b","url":"/c","actions":{"ok":"d"}},"pt_BR":{}}`: "",
		`{"de":{"title":"","text":null,"actions":{"ok":null}},"fr":null}`:            "",

		`null`:             "",
		`"de"`:             "message.translations is ignored: it must be an object",
		`[{"de":{}}]`:      "message.translations is ignored: it must be an object",
		`{"de":"Hallo"}`:   "message.translations.de is ignored: it must be an object",
		`{"de":{"url":1}}`: "message.translations.de.url is ignored: it must be a string",
		`{"de":{"body":"a","actions":{"ok":{"label":"b","url":"/c"}}}}`: "",
		`{"de":{"icon":"a"}}`:               "message.translations.de has a field that is ignored",
		`{"de":{"actions":[{"id":"ok"}]}}`:  "message.translations.de.actions is ignored: it must be an object",
		`{"de":{"actions":{"ok":{"a":1}}}}`: "message.translations.de.actions has a label that is ignored: it must be a string",
		`{"de":{"actions":{"OK":"a"}}}`:     "message.translations.de.actions has a label that is ignored: message.actions has no such id",
		`{"pt-BR":{},"pt_br":{}}`:           "message.translations.pt_br repeats an earlier language",
		`{"title":{"de":"a"}}`:              "message.translations has a key that is not a language tag",
		`{"de ":{}}`:                        "message.translations has a key that is not a language tag",
		`{"":{}}`:                           "message.translations has a key that is not a language tag",
	} {
		got := MessageWarning([]byte(`{"actions":[{"id":"ok"}],"translations": ` + translations + ` }`))
		if !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("%s:\n got %q\nwant %q", translations, got, want)
		}
	}
	for _, message := range []string{`"translations"`, `[{"translations":1}]`, `{"a":{"translations":1}}`, `{"translations":{"de":{"actions":{"gone":"a"}}}}`} {
		if got := MessageWarning([]byte(message)); got != "" {
			t.Errorf("%s: %s", message, got)
		}
	}
	if got := MessageWarning([]byte(`{"actions":1,"translations":1}`)); !strings.Contains(got, "message.actions") || !strings.Contains(got, "message.translations") {
		t.Errorf("two mistakes: %s", got)
	}
}

func TestLanguagesInTheWrongPlaceGetAWarning(t *testing.T) {
	for message, want := range map[string]string{
		`{"title":{"en":"a","de":"b"}}`:             "message.title is ignored",
		`{"title":"a","body":{"pt_BR":"b"}}`:        "message.body is ignored",
		`{"lang":"english","translations":{}}`:      "message.lang is ignored",
		`{"lang":7,"translations":{}}`:              "message.lang is ignored",
		`{"lang":"en_US","translations":{}}`:        "",
		`{"lang":"go","body":{"id":"7","css":"a"}}`: "",
	} {
		if got, _, _ := strings.Cut(MessageWarning([]byte(message)), ":"); got != want {
			t.Errorf("%s: %q, want %q", message, got, want)
		}
	}
}

func TestAMessageWithoutTranslationsIsNotParsedForThem(t *testing.T) {
	message := []byte(`{"title":"Bo invited you","text":"to the project"}`)
	if n := testing.AllocsPerRun(10, func() { MessageWarning(message) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}
