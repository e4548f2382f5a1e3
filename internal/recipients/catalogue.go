package recipients

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"herald/internal/input"
	"herald/notify"
)

// Limits of a Catalogue.
const (
	maxKinds      = 1000
	maxLabelBytes = 256
)

// Kind is an entry of the operator's catalogue. What it leaves open is decided by the closest wider entry.
type Kind struct {
	Kind    string   `json:"kind"`            // a pattern
	Label   any      `json:"label,omitempty"` // a string, or a map[string]string by language
	Locked  *bool    `json:"locked,omitempty"`
	Default Switches `json:"default,omitempty"`
}

// Catalogue is the operator's list of kinds. It never changes. A nil Catalogue is empty.
type Catalogue struct {
	kinds    []Kind
	defaults map[string]Switches // by pattern
	locked   map[string]Switches // by pattern, under Inbox: that is what a lock is about
}

// ParseCatalogue reads the content of HERALD_KINDS_FILE.
func ParseCatalogue(text []byte) (*Catalogue, error) {
	text = input.Text(text)
	if err := notify.CheckJSON(text); err != nil {
		return nil, fmt.Errorf("the file %w", err)
	}
	var entries []json.RawMessage
	if json.Unmarshal(text, &entries) != nil || entries == nil || len(entries) > maxKinds {
		return nil, fmt.Errorf(`the file must be an array of at most %d entries such as {"kind":"billing.*","label":"Billing"}`, maxKinds)
	}
	c := &Catalogue{kinds: []Kind{}, defaults: map[string]Switches{}, locked: map[string]Switches{}}
	for i, entry := range entries {
		at := fmt.Sprintf("[%d]", i)
		k, err := parseKind(entry, at)
		switch {
		case err != nil:
			return nil, err
		case k.Kind == "":
			return nil, errors.New(at + ".kind is required")
		case slices.ContainsFunc(c.kinds, func(other Kind) bool { return other.Kind == k.Kind }):
			return nil, fmt.Errorf("%s.kind %q appears twice", at, k.Kind)
		}
		c.kinds = append(c.kinds, k)
		if k.Default != nil {
			c.defaults[k.Kind] = k.Default
		}
		if k.Locked != nil {
			c.locked[k.Kind] = Switches{Inbox: *k.Locked}
		}
	}
	return c, nil
}

func parseKind(entry []byte, at string) (k Kind, err error) {
	err = eachField(entry, at, func(name, path string, value []byte) (err error) {
		switch {
		case !slices.Contains(kindFields, name):
			err = unknown("field", kindFields...)
		case isNull(value):
		case name == "kind":
			k.Kind, err = parsePattern(value)
		case name == "label":
			k.Label, err = parseLabel(value)
		case name == "default":
			k.Default = Switches{}
			err = eachSwitch(value, path, func(channel string, on *bool) {
				if on != nil {
					k.Default[channel] = *on
				}
			})
		case json.Unmarshal(value, &k.Locked) != nil:
			err = errors.New("must be true or false")
		}
		return err
	})
	return k, err
}

var kindFields = []string{"kind", "label", "locked", "default"}

var errLabel = fmt.Errorf(`must be a string of at most %d bytes, or such strings by language: {"en":"Billing"}`, maxLabelBytes)

func parseLabel(value []byte) (any, error) {
	var text string
	if json.Unmarshal(value, &text) == nil && len(text) <= maxLabelBytes {
		return text, nil
	}
	var byLanguage map[string]string
	if json.Unmarshal(value, &byLanguage) != nil {
		return nil, errLabel
	}
	for language, text := range byLanguage {
		if language == "" || max(len(language), len(text)) > maxLabelBytes {
			return nil, errLabel
		}
	}
	return byLanguage, nil
}

// Kinds returns the entries in the operator's order. The caller must not change them.
func (c *Catalogue) Kinds() []Kind {
	if c == nil {
		return nil
	}
	return c.kinds
}

func (c *Catalogue) locks(kind string) bool {
	if c == nil {
		return false
	}
	locked, _ := switchOf(c.locked, kind, Inbox)
	return locked
}

func (c *Catalogue) offByDefault(kind, channel string) bool {
	if c == nil {
		return false
	}
	on, ok := switchOf(c.defaults, kind, channel)
	return ok && !on
}
