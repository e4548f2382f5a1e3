package topics

import (
	"encoding/json"
	"errors"
	"slices"
	"testing"

	"herald/internal/notify"
)

func FuzzParseChange(f *testing.F) {
	for _, seed := range []string{`{"add":["a",7,"a"],"remove":["b"]}`, `{"add":null}`, `{"add":["a"],"remove":["a"]}`, `{"add":[[]]}`, `[`, `{"remove":[1],"recall":true}`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		c, err := ParseChange(body)
		if field := new(notify.FieldError); err != nil {
			if !errors.As(err, &field) {
				t.Fatalf("%v names no field", err)
			}
			return
		}
		all := slices.Concat(c.Add, c.Remove)
		if !json.Valid(body) || len(all) > MaxChange || slices.ContainsFunc(all, func(id string) bool { return !notify.ValidUserID(id) }) {
			t.Fatalf("accepted as %+v", c)
		}
		if slices.ContainsFunc(c.Add, func(id string) bool { return slices.Contains(c.Remove, id) }) {
			t.Fatalf("%+v contradicts itself", c)
		}
	})
}
