// Package pushoptions reads the field "push" of a message: the app's own data, a sound and an Android channel.
//
// A message is any JSON, so nothing here is an error. A publish reports the parts that a push will leave out.
package pushoptions

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"unicode"
)

// Options is the valid part of a message's field "push".
type Options struct {
	Data           map[string]string // at most MaxData bytes, without reserved keys
	Sound          Sound
	AndroidChannel string // "" if not given
}

// Sound is what an iPhone plays. The zero value leaves that to a default.
type Sound struct {
	Given bool
	Name  string // "" for silence
}

const (
	maxName     = 128 // bytes of a sound's or a channel's name
	maxWarnings = 5
)

// What ParseName and ParseSound reject.
var (
	errName  = fmt.Errorf("must be a string of 1 to %d bytes, without control characters or spaces at its ends", maxName)
	errSound = fmt.Errorf("must be false, or the name of a sound file: a string of 1 to %d bytes, without control characters or spaces at its ends", maxName)
)

// ParseName reads the id of an Android channel.
func ParseName(value json.RawMessage) (name string, _ error) {
	if json.Unmarshal(value, &name) != nil || name == "" || len(name) > maxName || name != strings.TrimSpace(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return "", errName
	}
	return name, nil
}

// ParseSound reads a name, or false.
func ParseSound(value json.RawMessage) (Sound, error) {
	name, err := ParseName(value)
	if err != nil && string(value) != "false" {
		return Sound{}, errSound
	}
	return Sound{true, name}, nil
}

// Of returns the options of a message as it was published, and warnings about the first few parts that it has
// left out.
func Of(message json.RawMessage) (o Options, warnings []string) {
	if !bytes.Contains(message, []byte(`"push"`)) { // first, because the maps below are allocated
		return o, nil
	}
	var outer, fields map[string]json.RawMessage // a struct would match names in any case
	if json.Unmarshal(message, &outer) != nil || !given(outer["push"]) {
		return o, nil
	}
	if json.Unmarshal(outer["push"], &fields) != nil {
		return o, []string{"message.push is ignored: it must be an object with data, sound or androidChannel"}
	}
	read := func(name string, parse func(json.RawMessage) error) {
		if value := fields[name]; given(value) {
			if err := parse(value); err != nil {
				warnings = append(warnings, fmt.Sprintf("message.push.%s is ignored: it %v", name, err))
			}
		}
		delete(fields, name)
	}
	var leftOut []string
	read("sound", func(v json.RawMessage) (err error) { o.Sound, err = ParseSound(v); return err })
	read("androidChannel", func(v json.RawMessage) (err error) { o.AndroidChannel, err = ParseName(v); return err })
	read("data", func(v json.RawMessage) (err error) { o.Data, leftOut, err = parseData(v); return err })
	for _, name := range sortedKeys(fields) {
		if given(fields[name]) {
			warnings = append(warnings, fieldOf("message.push", name)+" is ignored: push has only data, sound and androidChannel")
		}
	}
	if warnings = append(warnings, leftOut...); len(warnings) > maxWarnings+1 {
		warnings = append(warnings[:maxWarnings], fmt.Sprintf("%d more fields of message.push are left out", len(warnings)-maxWarnings))
	}
	return o, warnings
}

func given(value json.RawMessage) bool { return value != nil && string(value) != "null" }
