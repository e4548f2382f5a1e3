// Package plainjson encodes JSON that keeps <, > and & as they are, for output that is never embedded in HTML.
package plainjson

import (
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
)

var options = jsonv2.JoinOptions(json.DefaultOptionsV1(), jsontext.EscapeForHTML(false))

// Marshal is json.Marshal without the escapes for HTML.
func Marshal(v any) ([]byte, error) { return jsonv2.Marshal(v, options) }

// Quote returns s as a JSON string.
func Quote(s string) string {
	text, _ := Marshal(s) // a string cannot fail

	return string(text)
}
