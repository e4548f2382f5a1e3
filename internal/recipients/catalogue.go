package recipients

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"herald/internal/base/input"
	"herald/internal/notify"
	"herald/internal/notify/translation"
)

// maxKinds is the limit of a Catalogue.
const maxKinds = 1000

// Kind is an entry of the operator's catalogue. What it leaves open is decided by the closest wider entry.
type Kind struct {
	Kind    string   `json:"kind"`            // a pattern
	Label   any      `json:"label,omitempty"` // a string, or a map[string]string by language
	Locked  *bool    `json:"locked,omitempty"`
	Default Switches `json:"default,omitempty"`

	LockedChannels []string `json:"lockedChannels,omitzero"` // empty: none, whatever a wider entry says

	IgnoreMutes *bool `json:"ignoreMutes,omitempty"` // it reaches a user who has muted its thing

	Channels []string `json:"channels,omitzero"` // the only ones on which it is ever sent, besides the inbox

	EmailOnly *bool `json:"emailOnly,omitempty"` // the panel offers no switch for the inbox

	OneClick string `json:"oneClick,omitempty"` // what a mail program's Unsubscribe stops
}

// The values of Kind.OneClick.
const (
	OneClickThing = "thing"
	OneClickEntry = "entry"
)

// Catalogue is the operator's list of kinds. It never changes. A nil Catalogue is empty.
type Catalogue struct {
	kinds    []Kind
	size     int                 // of kinds as JSON
	defaults map[string]Switches // by pattern
	locked   map[string]Switches // by pattern; Locked is under Inbox
	ignoring map[string]Switches // by pattern; IgnoreMutes is under Inbox
}

// ParseCatalogue reads the content of HERALD_KINDS_FILE.
func ParseCatalogue(text []byte) (*Catalogue, error) {
	text = input.Text(text)
	if err := notify.CheckJSON(text); err != nil {
		return nil, fmt.Errorf("the file %w", err)
	}
	var entries []json.RawMessage
	if json.Unmarshal(text, &entries) != nil || entries == nil {
		return nil, errors.New(`the file must be an array, such as [{"kind":"billing.*","label":"Billing"}]`)
	}
	if len(entries) > maxKinds {
		return nil, fmt.Errorf("the file must have at most %d kinds, not %d", maxKinds, len(entries))
	}
	c := &Catalogue{kinds: []Kind{}, defaults: map[string]Switches{}, locked: map[string]Switches{}, ignoring: map[string]Switches{}}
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
		if locks := k.locks(); len(locks) > 0 {
			c.locked[k.Kind] = locks
		}
		if k.IgnoreMutes != nil {
			c.ignoring[k.Kind] = Switches{Inbox: *k.IgnoreMutes}
		}
	}
	text, _ = json.Marshal(c.kinds) // strings and booleans: cannot fail
	c.size = len(text)
	return c, nil
}

// locks returns the channels about whose lock the entry decides.
func (k *Kind) locks() Switches {
	locks := Switches{}
	if k.LockedChannels != nil {
		for _, channel := range channelNames() {
			locks[channel] = slices.Contains(k.LockedChannels, channel)
		}
		delete(locks, Inbox)
	}
	if k.Locked != nil {
		locks[Inbox] = *k.Locked
	}
	return locks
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
			k.Label, err = translation.ParseLabel(value)
		case name == "lockedChannels":
			k.LockedChannels, err = parseChannels(value, path)
		case name == "channels":
			k.Channels, err = parseChannels(value, path)
		case name == "default":
			k.Default = Switches{}
			err = eachSwitch(value, path, nil, func(channel string, on *bool) {
				if on != nil {
					k.Default[channel] = *on
				}
			})
		case name == "oneClick":
			if json.Unmarshal(value, &k.OneClick) != nil || (k.OneClick != OneClickThing && k.OneClick != OneClickEntry) {
				err = errors.New(`must be "thing" or "entry"`)
			}
		case name == "emailOnly":
			k.EmailOnly, err = parseBool(value)
		case name == "ignoreMutes":
			k.IgnoreMutes, err = parseBool(value)
		default:
			k.Locked, err = parseBool(value)
		}
		return err
	})
	if err == nil && slices.Contains(k.LockedChannels, Inbox) {
		if k.Locked != nil && !*k.Locked {
			return k, fmt.Errorf("%s.lockedChannels has inbox, but %[1]s.locked is false", at)
		}
		k.Locked = new(true)
	}
	return k, err
}

func parseBool(value []byte) (on *bool, _ error) {
	if json.Unmarshal(value, &on) != nil {
		return nil, errors.New("must be true or false")
	}

	return on, nil
}

func parseChannels(value []byte, at string) (channels []string, _ error) {
	if json.Unmarshal(value, &channels) != nil {
		return nil, errors.New(`must be an array of channels, such as ["email"]`)
	}
	for i, channel := range channels {
		if names := channelNames(); !slices.Contains(names, channel) {
			return nil, errorAt(fmt.Sprintf("%s[%d] %.64q", at, i, channel), unknown("channel", names...))
		}
	}
	return channels, nil
}

var kindFields = []string{"kind", "label", "locked", "lockedChannels", "default", "ignoreMutes", "channels", "oneClick", "emailOnly"}

// Kinds returns the entries in the operator's order. The caller must not change them.
func (c *Catalogue) Kinds() []Kind {
	if c == nil {
		return nil
	}
	return c.kinds
}

// Locks reports whether users cannot turn a channel off for a kind.
func (c *Catalogue) Locks(kind, channel string) bool {
	if c == nil {
		return false
	}
	locked, _ := switchOf(c.locked, kind, channel)
	return locked
}

// SendsOn reports whether the closest entry that lists channels for a kind has this one, or none lists any.
func (c *Catalogue) SendsOn(kind, channel string) bool {
	best, listed := 0, true
	for _, k := range c.Kinds() {
		if r := rank(k.Kind, kind); r > best && k.Channels != nil {
			best, listed = r, slices.Contains(k.Channels, channel)
		}
	}

	return listed || channel == Inbox
}

// OneClick returns that of the closest entry which has one for a kind, or "".
func (c *Catalogue) OneClick(kind string) (choice string) {
	best := 0
	for _, k := range c.Kinds() {
		if r := rank(k.Kind, kind); r > best && k.OneClick != "" {
			best, choice = r, k.OneClick
		}
	}

	return choice
}

// ObeysMutes reports whether a notification is about a thing, and is skipped if its user has muted that.
func (c *Catalogue) ObeysMutes(l notify.Labels) bool {
	if l.About == "" || c == nil {
		return l.About != ""
	}

	ignores, _ := switchOf(c.ignoring, l.Kind, Inbox)

	return !ignores && !c.Locks(l.Kind, Inbox)
}

func (c *Catalogue) offByDefault(kind, channel string) bool {
	if c == nil {
		return false
	}
	on, ok := switchOf(c.defaults, kind, channel)
	return ok && !on
}
