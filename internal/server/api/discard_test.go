package api

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"herald/internal/delivery/sendcontrol"
	"herald/internal/notify"
)

func TestDiscardAcceptsValuesAsProgramsWriteThem(t *testing.T) {
	want := sendcontrol.Discard{Workspace: "7", Before: 1700000600000}

	for _, body := range []string{
		`{"workspace":"7","kind":null,"before":1700000600000}`,
		`{"workspace":7,"kind":null,"since":0,"before":"1700000600000"}`,
		`{"workspace":7.0,"kind":null,"since":0.0,"before":1700000600000.0}`,
	} {
		got, err := parseDiscard([]byte(body))
		if err != nil || got != want {
			t.Errorf("%s: %+v, %v", body, got, err)
		}
	}
}

// unclearDiscards has the beginning of each body's error.
var unclearDiscards = map[string]string{
	`{"kind":"a"}`:                                           "workspace is required",
	`{"workspace":"a"}`:                                      "kind is required",
	`{"workspace":"","kind":"a"}`:                            "workspace must be",
	`{"workspace":["a"],"kind":"a"}`:                         "workspace must be",
	`{"workspace":9007199254740993,"kind":"a"}`:              "workspace must be",
	`{"workspace":"a","kind":"a\n"}`:                         "kind must be",
	`{"workspace":"a","workspace":null,"kind":"a"}`:          "workspace is given twice",
	`{"workspace":"a","allWorkspaces":true,"kind":"a"}`:      "workspace cannot be combined",
	`{"allWorkspaces":true,"allKinds":true}`:                 "allKinds cannot be combined",
	`{"workspace":"a","allKinds":false}`:                     "allKinds must be true",
	`{"workspace":"a","kind":"a","until":1700000600000}`:     "until is not a known field",
	`{"workspace":"a","kind":"a","since":null}`:              "since must be a time",
	`{"workspace":"a","kind":"a","since":1700000000}`:        "since must be a time",
	`{"workspace":"a","kind":"a","before":0}`:                "before must be a time",
	`{"workspace":"a","kind":"a","before":1700000600000000}`: "before must be a time",
}

func TestUnclearDiscardNamesItsMistake(t *testing.T) {
	for body, want := range unclearDiscards {
		_, err := parseDiscard([]byte(body))
		if err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v, want %s", body, err, want)
		}
	}
}

func TestDiscardWarnsOfNamesThatProbablyMatchNothing(t *testing.T) {
	for selector, want := range map[sendcontrol.Selector]string{
		{Workspace: "acme", Kind: "assigned"}:   "",
		{AllWorkspaces: true, Kind: "assigned"}: "",
		{Workspace: "acme "}:                    "workspace begins or ends with a space",
		{Kind: "assigned,mention"}:              "kind contains a comma",
		{Kind: "order.*"}:                       "kind is an exact name",
		{Workspace: "*"}:                        "workspace is an exact name",
	} {
		got := strings.Join(discardWarnings(selector), "\n")
		if !strings.HasPrefix(got, want) || (got == "") != (want == "") {
			t.Errorf("%+v: %q, want %q", selector, got, want)
		}
	}
}

// FuzzParseDiscard checks that only an explicit null or true selects none or all.
func FuzzParseDiscard(f *testing.F) {
	f.Add(`{"workspace":"acme","kind":null,"since":0,"before":1700000600000}`)
	f.Add(`{"allWorkspaces":true,"kind":"a"}`)
	for body := range unclearDiscards {
		f.Add(body)
	}

	f.Fuzz(func(t *testing.T, body string) {
		d, err := parseDiscard([]byte(body))
		if _, named := errors.AsType[*notify.FieldError](err); named {
			return
		}

		var fields map[string]json.RawMessage
		err = errors.Join(err, json.Unmarshal([]byte(body), &fields))
		if err != nil {
			t.Fatal(err)
		}

		check := func(field, allField, name string, all bool) {
			none := name == "" && !all
			if all != (string(fields[allField]) == "true") || none != (string(fields[field]) == "null") {
				t.Errorf("%s is read as %+v", body, d)
			}
		}
		check("workspace", "allWorkspaces", d.Workspace, d.AllWorkspaces)
		check("kind", "allKinds", d.Kind, d.AllKinds)
	})
}
