package plainjson

import (
	"bytes"
	"encoding/json"
	"testing"
)

// Stored frames and collapse keys were written by a json.Encoder, and are compared byte for byte.
func TestMarshalMatchesAnEncoderWithoutHTMLEscapes(t *testing.T) {
	for _, value := range []any{
		"<a href=\"x\">&</a>",
		"\u2028\u2029\x00\b\f\x7f\xff é😀",
		[]string(nil),
		map[string]any{"b": 1.5e21, "a": []byte("x"), "<": nil},
		json.RawMessage(" { \"a\" : \"<\\u003c\\ud800\u2028\", \"a\" : 1.0 } "),
		struct {
			Count int `json:"count,omitempty"`
		}{},
	} {
		var want bytes.Buffer
		encoder := json.NewEncoder(&want)
		encoder.SetEscapeHTML(false)

		if err := encoder.Encode(value); err != nil {
			t.Fatal(err)
		}

		got, err := Marshal(value)
		if err != nil || string(got)+"\n" != want.String() {
			t.Errorf("got %s, %v; want %s", got, err, &want)
		}
	}
}
