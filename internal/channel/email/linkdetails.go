package email

import (
	"cmp"
	"encoding/binary"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/display"
	"herald/internal/notify"
	"herald/internal/notify/translation"
)

// LinkDetails is what an unsubscribe link says about its email, in addition to the Scope. The details are encoded after
// the scope, in the same URL parameter. A node of release 0.7.0 still accepts such a link: it verifies the signature,
// and ignores the details. Links that 0.7.0 created have no details.
type LinkDetails struct {
	Urgent     bool // the email was urgent, so a schedule would not have delayed it
	LongDigest bool // the email is a digest that covers a day or more
	EmailOnly  bool // the email has a notification that is not in the inbox
	// OneClick is what a one-click unsubscribe stops: OnlyResource or OnlyEntry. With the zero value, Everything, it
	// stops all email from the link's workspace if that workspace is registered, and otherwise all email.
	OneClick UnsubscribeChoice
	// Titled is the ID of the notification whose title the unsubscribe page shows as the resource's name, or 0.
	Titled notify.ID

	// A link never expires and may be forwarded, so it contains a keyed hash of the title, and not the title itself.
	// The unsubscribe page loads the notification with the ID in Titled, and shows its title only if the hash matches.
	// The title may have changed since the email was sent, through an edit or a later event in the same group. The hash
	// keeps the page from revealing that newer title.
	titleLocale, titleDigest string

	kinds []string // the kinds of the email's notifications; nil if Scope.Kind is the only one
}

// maxLinkName is the maximum length of a string in a link, in bytes.
const maxLinkName = 255

func detailsOf(m delivery.Message, l Letter, s Scope, key string) LinkDetails {
	d := LinkDetails{Urgent: m.Urgency == notify.UrgencyHigh}
	// Digest.Window is the ID of the digest's first notification. An ID is a time in Unix milliseconds, so it also says
	// when the digest began to collect.
	if m.Digest != nil {
		d.LongDigest = time.Since(time.UnixMilli(int64(m.Digest.Window))) >= 24*time.Hour
	}

	for _, frame := range l.countedFrames() {
		d.EmailOnly = d.EmailOnly || notify.NoBell(frame)
		d.kinds = append(d.kinds, notify.LabelsOf(frame).Kind)
	}
	slices.Sort(d.kinds)
	d.kinds = slices.Compact(d.kinds)
	if slices.Equal(d.kinds, []string{s.Kind}) {
		d.kinds = nil
	}

	title := titleOfFrame(l.Frames[0], l.Locale)
	if s.About != "" && title != "" && len(l.Locale) <= maxLinkName {
		d.Titled, _, _ = notify.ParseStored(l.Frames[0])
		d.titleLocale = l.Locale
		d.titleDigest = digestOfTitle(key, title)
	}

	return d
}

// titleOfFrame returns a notification's title, or else the beginning of its text.
func titleOfFrame(frame, locale string) string {
	content, _ := delivery.Message{Frame: frame}.Content() // a damaged frame has no title
	found := translation.Parse(content.Message).In(locale)

	return cmp.Or(display.OneLine(found.Title, maxTitle), display.OneLine(found.Text, maxTitle))
}

func digestOfTitle(key, title string) string { return sign(key, "title "+title)[:8] }

// TitleIn returns the title of a stored notification if it is still the same as in the email, and otherwise "".
func (l Link) TitleIn(frame string) string {
	title := titleOfFrame(frame, l.titleLocale)
	if digestOfTitle(l.key, title) != l.titleDigest {
		return ""
	}

	return title
}

// Kinds returns the kinds of the email's notifications. The result has at least one element. An element is "" if a
// notification has no kind, or if the link does not record the kinds.
func (l Link) Kinds() []string {
	if len(l.kinds) == 0 {
		return []string{l.Kind}
	}

	return l.kinds
}

// The flags in the second byte of the encoded LinkDetails. Release 0.9.0 knows only bitLongDigest, and reads the byte
// as 0 if any other bit is set.
const (
	bitLongDigest = 1 << iota
	bitEmailOnly
	bitResource
	bitEntry
)

func (d LinkDetails) bits() byte {
	bits := map[UnsubscribeChoice]byte{OnlyResource: bitResource, OnlyEntry: bitEntry}[d.OneClick]
	if d.LongDigest {
		bits |= bitLongDigest
	}
	if d.EmailOnly {
		bits |= bitEmailOnly
	}

	return bits
}

// append encodes the details: two bytes of flags, Titled as a varint, and then the strings. It appends nothing for the
// zero value.
func (d LinkDetails) append(data []byte) []byte {
	if !d.Urgent && d.bits() == 0 && d.Titled == 0 && len(d.kinds) == 0 {
		return data
	}

	data = appendFlag(data, d.Urgent)
	data = append(data, d.bits())
	data = binary.AppendUvarint(data, uint64(d.Titled))
	data = appendNames(data, d.titleLocale, d.titleDigest)

	return appendNames(data, d.kinds...)
}

func decodeDetails(data []byte) (d LinkDetails, _ error) {
	if len(data) == 0 {
		return d, nil
	}

	const flags = 2
	if len(data) < flags {
		return LinkDetails{}, ErrToken
	}

	id, size := binary.Uvarint(data[flags:])
	if size <= 0 {
		return LinkDetails{}, ErrToken
	}
	d.Urgent = data[0] == 1
	d.LongDigest = data[1]&bitLongDigest != 0
	d.EmailOnly = data[1]&bitEmailOnly != 0
	d.OneClick = map[byte]UnsubscribeChoice{bitResource: OnlyResource, bitEntry: OnlyEntry}[data[1]&(bitResource|bitEntry)]
	d.Titled = notify.ID(id)

	data, err := cutNames(data[flags+size:], &d.titleLocale, &d.titleDigest)
	for err == nil && len(data) > 0 {
		var kind string
		data, err = cutNames(data, &kind)
		d.kinds = append(d.kinds, kind)
	}

	return d, err
}
