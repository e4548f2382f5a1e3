package mobile

import (
	"maps"
	"strconv"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/pushtext"
	"herald/internal/notify"
	"herald/internal/notify/pushjson"
	"herald/internal/notify/pushoptions"
)

// Push is what one device is sent. Its title, text and URL may have any length.
type Push struct {
	Title, Text          string
	Picture              string // an HTTPS URL, or ""
	Badge                int    // the unread count
	Items                int    // of the inbox that it stands for; default 1
	ID                   notify.ID
	Kind, URL, Workspace string
	About                string          // whole or not at all
	Group                *pushtext.Group // nil without one
	TTL                  time.Duration   // 0: as long as the service keeps a push
	Urgency              notify.Urgency
	Tag                  string // see tagOf
	Series               bool
	pushoptions.Options

	Android bool      // the device is known to be no iPhone
	event   notify.ID // see delivery.Message.About
	urlOnce bool      // there is no room for the URL in bodyData

	// fitLines chooses the Text of a digest of several, and notes the choice for the outcome.
	fitLines func(fits func(text string) bool) string

	// OnlyBadge makes it a push for iOS that shows nothing and has only Badge and TTL. A TTL of 0 then means that
	// the service must not keep it.
	OnlyBadge bool
}

const maxTTL = 28 * 24 * time.Hour // FCM's limit; Apple keeps a push for 30 days at most

// object is a JSON object.
type object map[string]any

// compact removes the empty strings.
func (o object) compact() object {
	maps.DeleteFunc(o, func(_ string, value any) bool { return value == "" })
	return o
}

// pushOf returns the parts of a push that are the same for all devices, except the badge. A digest has those of its
// newest item, which a tap opens.
func pushOf(m delivery.Message, c delivery.Content) Push {
	p := Push{ID: m.ID, event: m.About(), Kind: c.Kind, Workspace: c.Workspace, Group: pushtext.ParseGroup(c.Group), TTL: m.TTL, Urgency: m.Urgency}
	p.About = notify.LabelsOf(m.Frame).About
	p.Tag, p.Series = tagOf(m, c)
	if p.Options, _ = pushoptions.Of(c.Message); m.Digest == nil {
		return p
	}
	p.Items = m.Digest.Count
	for _, frame := range m.Digest.Frames { // one item must not silence the others, or take them to a blocked channel
		listed, _ := delivery.Message{Frame: frame}.Content()
		o, _ := pushoptions.Of(listed.Message)
		if o.Sound != p.Sound {
			p.Sound = pushoptions.Sound{}
		}
		if o.AndroidChannel != p.AndroidChannel {
			p.AndroidChannel = ""
		}
	}
	return p
}

// data returns what the app gets on a tap. FCM allows only strings, and apps see the same on every service.
func (p Push) data() object {
	data := object{"id": strconv.FormatInt(int64(p.ID), 10), "kind": p.Kind, "url": p.URL, "workspace": p.Workspace, "about": p.About}.compact()
	if p.Group != nil {
		data["group"] = string(pushjson.Marshal(p.Group))
	}
	for name, value := range p.Data {
		data[name] = value
	}
	return data
}

// bodyData returns the data once more, for the field body of Apple's payload. expo-notifications reads only that.
func (p Push) bodyData() object {
	if p.urlOnce {
		p.URL = ""
	}
	return p.data()
}

// seconds returns the TTL, rounded up because 0 means "now or never" to the services.
func (p Push) seconds() int64 { return int64((min(p.TTL, maxTTL) + time.Second - 1) / time.Second) }

// presentation is how the services present a push. Every push is visible, so only a low urgency may wait for
// the phone to wake.
type presentation struct{ priority, apnsPriority, sound, interruption string }

var presentations = map[notify.Urgency]presentation{
	notify.UrgencyLow:    {"normal", "5", "", "passive"},
	notify.UrgencyNormal: {"high", "10", "default", ""},
	notify.UrgencyHigh:   {"high", "10", "default", "time-sensitive"},
}

// sound returns what an iPhone plays, "" for nothing.
func (p Push) sound() string {
	if p.Sound.Given {
		return p.Sound.Name
	}
	return presentations[p.Urgency].sound
}

// collapseKey returns what merges the pushes that FCM keeps for an offline Android phone. It keeps only four keys,
// so a single item has none.
func (p Push) collapseKey() string {
	if p.Series {
		return p.Tag
	}
	return ""
}

// androidCount returns the push's part of the number on the launcher, which adds up the pushes on the screen.
func (p Push) androidCount() int { return max(p.Items, 1) }
