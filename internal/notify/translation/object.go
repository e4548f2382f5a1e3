package translation

import (
	"bytes"
	"encoding/json"
	"slices"
)

// object is a JSON object as a browser reads it: names are case-sensitive, and a repeated name has its first
// position and its last value.
type object []property

type property struct {
	name  string
	value json.RawMessage
}

// parseObject returns nil unless data is an object.
func parseObject(data json.RawMessage) (o object) {
	d := json.NewDecoder(bytes.NewReader(data))
	if start, _ := d.Token(); start != json.Delim('{') {
		return nil
	}
	positions := map[string]int{}
	for d.More() {
		token, _ := d.Token()
		name, ok := token.(string)
		var value json.RawMessage
		if !ok || d.Decode(&value) != nil {
			return nil
		}
		if i, repeated := positions[name]; repeated {
			o[i].value = value
		} else {
			positions[name], o = len(o), append(o, property{name, value})
		}
	}
	return o
}

func (o object) index(name string) int {
	return slices.IndexFunc(o, func(p property) bool { return p.name == name })
}

// get returns nil if there is no such field.
func (o object) get(name string) json.RawMessage {
	if i := o.index(name); i >= 0 {
		return o[i].value
	}
	return nil
}

// set may change o, as append does.
func (o object) set(name string, value json.RawMessage) object {
	if i := o.index(name); i >= 0 {
		o[i].value = value
		return o
	}
	return append(o, property{name, value})
}

func (o object) encode() json.RawMessage {
	data := []byte{'{'}
	for i, p := range o {
		if i > 0 {
			data = append(data, ',')
		}
		name, _ := json.Marshal(p.name) // a string: cannot fail
		data = append(append(append(data, name...), ':'), p.value...)
	}
	return append(data, '}')
}

// text returns a field if it is a string.
func (o object) text(name string) (s string) {
	if value := o.get(name); isText(value) {
		_ = json.Unmarshal(value, &s) // the decoder has checked it
	}
	return s
}

// adopt sets those of the named fields that are non-empty strings in from. It may change o, as append does.
func (o object) adopt(from object, names ...string) object {
	for _, name := range names {
		if value := from.get(name); isText(value) {
			o = o.set(name, value)
		}
	}
	return o
}

// isText reports whether a JSON value is a non-empty string. Translation tools export "" for what is missing.
func isText(value json.RawMessage) bool { return len(value) > 2 && value[0] == '"' }
