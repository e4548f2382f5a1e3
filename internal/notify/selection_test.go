package notify

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestParseRead(t *testing.T) {
	for body, want := range map[string]struct {
		upTo ID
		sel  *Selection
	}{
		`{"upTo":7}`: {7, nil},
		`{"upTo":7,"workspace":null,"kinds":null}`: {7, nil},
		`{"workspace":"acme","upTo":null}`:         {MaxID, &Selection{Workspace: "acme"}},
		`{"kinds":["a.*","b"],"upTo":0}`:           {0, &Selection{Kinds: []string{"a.*", "b"}}},
	} {
		if upTo, sel, err := ParseRead([]byte(body)); err != nil || upTo != want.upTo || !reflect.DeepEqual(sel, want.sel) {
			t.Errorf("%s: %d, %+v, %v", body, upTo, sel, err)
		}
	}
}

func TestParseReadNamesTheInvalidField(t *testing.T) {
	for body, field := range map[string]string{
		`{}`: "upTo", `{"workspace":null}`: "upTo", `{"upTo":-1,"workspace":"a"}`: "upTo",
		`{"workspace":""}`: "workspace", `{"workspace":true}`: "workspace", `{"workspace":"a","workspace":"b"}`: "workspace",
		`{"kinds":[]}`: "kinds", `{"kinds":"a"}`: "kinds", `{"kinds":["a",""]}`: "kinds[1]",
		`{"kinds":[` + strings.Repeat(`"a",`, maxKinds) + `"a"]}`: "kinds",
		`{"upTo":1,"kind":""}`: "kind", `{"upTo":1,"kind":null}`: "kind",
	} {
		_, _, err := ParseRead([]byte(body))
		if fe, ok := errors.AsType[*FieldError](err); !ok || fe.Field != field {
			t.Errorf("%s: %v, want an error of %s", body, err, field)
		}
	}
}

func TestParseSelection(t *testing.T) {
	if sel, err := ParseSelection([]string{""}, []string{""}); sel != nil || err != nil {
		t.Errorf("empty values: %+v, %v", sel, err)
	}
	for _, workspaces := range [][]string{{"a", "b"}, {"a\n"}, {"\xff"}, {strings.Repeat("a", MaxWorkspaceBytes+1)}} {
		if sel, err := ParseSelection(workspaces, nil); err == nil {
			t.Errorf("%q: %+v", workspaces, sel)
		}
	}
	if sel, err := ParseSelection(nil, slices.Repeat([]string{"a"}, maxKinds+1)); err == nil {
		t.Errorf("too many kinds: %+v", sel)
	}
}

// FuzzParseRead: ParseRead reads what ParseUpTo accepts in the same way, and a selection is never empty.
func FuzzParseRead(f *testing.F) {
	f.Add([]byte(`{"upTo":"7"}`))
	f.Add([]byte(`{"upTo":7,"workspace":"acme","kinds":["a.*","b"]}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		upTo, sel, err := ParseRead(body)
		if want, rejected := ParseUpTo(body); rejected == nil && (err != nil || upTo != want || sel != nil) {
			t.Errorf("%q: %d, %+v, %v; want %d", body, upTo, sel, err, want)
		}
		if upTo < 0 || upTo > MaxID || sel != nil && (sel.orNil() == nil || len(sel.Kinds) > maxKinds || slices.Contains(sel.Kinds, "")) {
			t.Errorf("%q: %d, %+v", body, upTo, sel)
		}
	})
}
