package main

import (
	"strings"
	"testing"
)

func TestWhatIsJSONAndWhatIsText(t *testing.T) {
	for given, want := range map[string]string{
		`Hello`:                `{"text":"Hello"}`,
		`42`:                   `{"text":"42"}`,
		`null`:                 `{"text":"null"}`,
		`"quoted"`:             `{"text":"\"quoted\""}`,
		`[urgent] disk full`:   `{"text":"[urgent] disk full"}`,
		`[1] Smith`:            `{"text":"[1] Smith"}`,
		`{name} has joined`:    `{"text":"{name} has joined"}`,
		`{{user}}: hi`:         `{"text":"{{user}}: hi"}`,
		"  a < b\n\tü":         `{"text":"  a < b\n\tü"}`,
		` {"n":1e400} `:        `{"n":1e400}`,
		"\ufeff" + `{"a":"b"}`: `{"a":"b"}`,
		`[1,2]`:                `[1,2]`,
		`{}`:                   `{}`,
	} {
		if got, err := messageOf([]byte(given), false); err != nil || string(got) != want {
			t.Errorf("%q: %s, %v; want %s", given, got, err, want)
		}
	}
	for given, want := range map[string]string{
		`{"text":"hi"`:         "the end of the text at line 1, column 13",
		"{\n  \"a\": 1,\n}":    "line 3, column 1",
		`{text:hi}`:            "column 2",
		`{'text':'hi'}`:        "straight double quotes",
		`{“text”:“hi”}`:        "straight double quotes",
		`'{"text":"hi"}'`:      "column 1",
		`{\"text\":\"hi\"}`:    "column 2",
		"{ // note\n}":         "no comments",
		`[{"a":1},]`:           "remove the comma",
		"{\"a\":1}\n{\"a\":2}": "line 2, column 1",
		" \n":                  "is empty",
		"caf\xe9":              "not UTF-8",
		"h\x00i\x00":           "not UTF-8",
	} {
		if got, err := messageOf([]byte(given), false); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %s, %v; want the error %q", given, got, err, want)
		}
	}
	if got, err := messageOf([]byte(`{"a":`), true); err != nil || string(got) != `{"text":"{\"a\":"}` {
		t.Errorf("as text: %s, %v", got, err)
	}
}

func TestStandardInput(t *testing.T) {
	for _, given := range []string{"ü\nb", "ü\nb\n\n", "ü\r\nb\r\n", "ü\rb\r", "\ufeffü\nb\n", "\xff\xfe\xfc\x00\r\x00\n\x00b\x00", "\xfe\xff\x00\xfc\x00\n\x00b"} {
		if got, err := readInput(strings.NewReader(given)); err != nil || string(got) != "ü\nb" {
			t.Errorf("%q: %q, %v", given, got, err)
		}
	}
	if _, err := readInput(strings.NewReader(strings.Repeat("a", maxInput+1))); err == nil || !strings.Contains(err.Error(), "more than 1 MiB") {
		t.Errorf("too much: %v", err)
	}
}
