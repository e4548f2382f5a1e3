package notify

import (
	"encoding/json"
	"errors"
	"testing"
)

func FuzzParseAction(f *testing.F) {
	for _, seed := range []string{
		`{"id":7,"action":"accept"}`, `{"action":"\u00e9\n","id":"7"}`, `{"id":7,"action":"\ud800"}`, `{"id":7,"action":null,"action":"a"}`,
		`{"id":7,"Action":"a"}`, `{"id":7.5,"action":""}`, `[]`, ``,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		id, action, err := ParseAction(body)
		if err != nil {
			if _, ok := errors.AsType[*FieldError](err); !ok {
				t.Fatalf("%q: %v is no FieldError", body, err)
			}
			return
		}
		var want struct{ Action string }
		if err := json.Unmarshal(body, &want); err != nil || action != want.Action || action == "" || len(action) > maxAction || id < 0 || id > MaxID {
			t.Fatalf("%q: %d and %q, but encoding/json has %q, %v", body, id, action, want.Action, err)
		}
	})
}
