package recipients

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"herald/internal/notify/translation"
	"herald/internal/notify/via"
)

// maxLinks limits how many custom channels a user can be linked to. It is higher than the number of channels that can
// be configured, because a user keeps the links to channels that have since been removed.
const maxLinks = 32

// Link says that the app can reach a user on a custom channel.
type Link struct {
	Locale string `json:"locale,omitempty"` // "" means the contact's locale
}

// NamesLinked reports whether the last patch had the field "linked", which only a backend may send.
func (d *Document) NamesLinked() bool { return d.namesLinked }

// ForPages returns the document as it is shown to a browser page, without the fields that only a backend may write. The
// page can then save the document unchanged without being rejected.
func (d Document) ForPages() Document {
	d.Linked = nil

	return d
}

// namesChannel reports whether the document has a switch or a link for a channel.
func (d *Document) namesChannel(channel string) bool {
	for _, switches := range d.Channels {
		if _, named := switches[channel]; named {
			return true
		}
	}

	_, linked := d.Linked[channel]

	return linked
}

// unknownChannelWarnings returns a warning if the document has a switch for a channel that is not configured on this
// node. In an imported document, the channel's name may be a typo.
func (d *Document) unknownChannelWarnings() []string {
	var names []string
	for _, switches := range d.Channels {
		names = slices.AppendSeq(names, maps.Keys(switches))
	}

	known := channelNames()
	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(known, name) })
	if len(names) == 0 {
		return nil
	}

	return []string{"the switch for " + slices.Min(names) + " is kept, but has no effect, because the gateway has no such channel"}
}

func (d *Document) patchLinked(value []byte, kept func(string) bool) error {
	if isNull(value) {
		d.Linked = nil
		return nil
	}

	return eachField(value, "linked", func(channel, path string, value []byte) error {
		declared := slices.DeleteFunc(via.Names(), func(name string) bool { return !via.IsCustom(name) })

		switch {
		case isNull(value):
			delete(d.Linked, channel)
			return nil
		case !slices.Contains(declared, channel) && (!kept(channel) || via.CheckCustom(channel) != nil):
			return errors.New("is not a channel in HERALD_CHANNELS_FILE")
		}

		link, err := patchLink(d.Linked[channel], value, path)
		if d.Linked == nil {
			d.Linked = map[string]Link{}
		}

		d.Linked[channel] = link

		if len(d.Linked) > maxLinks {
			return fmt.Errorf("is not stored, because a user can have at most %d links", maxLinks)
		}

		return err
	})
}

func patchLink(link Link, value []byte, at string) (Link, error) {
	if value[0] != '{' && string(value) != "[]" {
		return link, errors.New(`must be an object such as {} or {"locale":"de"}, or null to unlink the user`)
	}

	err := eachField(value, at, func(name, _ string, value []byte) (err error) {
		if name != "locale" {
			return errors.New("is not a known field: a link has only locale, because your app keeps the user's number or account")
		}

		var locale string
		if json.Unmarshal(value, &locale) != nil {
			return errors.New("must be a string")
		}

		link.Locale, err = translation.ParseLocale(locale)

		return err
	})

	return link, err
}
