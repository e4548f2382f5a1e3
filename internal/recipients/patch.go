package recipients

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"herald/internal/notify"
	"herald/internal/notify/via"
)

// Limits of a Document.
const (
	maxPatterns      = 200      // in muted and channels together
	maxDocumentBytes = 48 << 10 // as JSON; a frame carries it

	maxScopedBytes = 16 << 10 // of a workspace's document, which a publish reads whole

	// maxFields bounds the work for one object. A patch may name each kind of a catalogue, to remove it.
	maxFields = maxKinds + 2*maxPatterns
	// maxBodyBytes fits a document of the largest size that is indented, with escapes for all but ASCII.
	maxBodyBytes = 4 * maxDocumentBytes
)

// MaxBody returns the most bytes that a request with a document needs. It may repeat the catalogue.
func (s *Store) MaxBody() int {
	if c := s.Catalogue(); c != nil {
		return maxBodyBytes + 4*c.size
	}
	return maxBodyBytes
}

// ParseDocument reads and validates a whole document as it is exported. Errors are *notify.FieldError.
func ParseDocument(body []byte) (d Document, _ error) {
	err := d.patch(body, true)
	d.revocable = d.intent.importsRevocable

	return d, cmp.Or(err, d.CheckPause(maxPause))
}

// ParseWorkspaceDocument is ParseDocument for one workspace's preferences.
func ParseWorkspaceDocument(body []byte) (Document, error) {
	d := Document{scoped: true}
	err := d.patch(body, true)

	return d, err
}

// Replace is Patch for a whole document. It keeps EmailSchedule, DigestAt, Timezone, Linked and the pause unless the
// body names them, because released programs and pages do not know them. It never ends an unsubscribe.
func (d *Document) Replace(body []byte) error {
	before := *d
	*d = Document{scoped: before.scoped, Unsubscribed: before.Unsubscribed, userEntries: before.userEntries, replaced: true}
	if err := d.patchAfter(&before, body, false); err != nil {
		return err
	}

	for _, pattern := range before.unsubscribes() {
		d.dropOptIn(pattern)
	}

	d.revocable = before.revocable
	d.keepUnnamed(&before)

	return d.checkSize()
}

func (d *Document) keepUnnamed(before *Document) {
	if !d.namesSchedule && len(d.EmailSchedule) == 0 {
		d.EmailSchedule = before.EmailSchedule
	}
	if !d.namesDigestAt && d.DigestAt == "" {
		d.DigestAt = before.DigestAt
	}

	if !d.namesTimezone && d.Timezone == "" {
		d.Timezone = before.Timezone
	}

	if !d.namesPausedUntil && d.PausedUntil.IsZero() {
		d.PausedUntil = before.PausedUntil
	}
	if !d.namesPausedDays && len(d.PausedDays) == 0 {
		d.PausedDays = before.PausedDays
	}
	if !d.namesLinked && len(d.Linked) == 0 {
		d.Linked = before.Linked
	}

	d.asPublished = slices.Clone(before.asPublished)
	if d.intent.importsSchedule {
		d.asPublished = slices.Compact(slices.Sorted(slices.Values(d.intent.asPublished)))
	}

	if d.spared == nil {
		d.spared = slices.Clone(before.spared)
	}

	d.keepExceptions(before)
}

// Patch applies a JSON merge patch (RFC 7396) and validates the result. It ignores the fields that only responses
// have, so that a client can send back what it has read. After an error, which is a *notify.FieldError, d must not
// be used.
func (d *Document) Patch(body []byte) error { return d.patch(body, false) }

func (d *Document) patch(body []byte, exported bool) error {
	before := d.clone()

	return d.patchAfter(&before, body, exported)
}

// patchAfter is patch for a document that replaces another.
func (d *Document) patchAfter(before *Document, body []byte, exported bool) error {
	// A channel that this node lacks may have been removed, or be declared on other nodes. But a new name is a typo.
	kept := before.namesChannel
	if exported {
		kept = func(channel string) bool { return via.CheckCustom(channel) == nil }
	}

	if err := notify.CheckJSON(body); err != nil {
		return &notify.FieldError{Problem: err.Error()}
	}
	err := eachField(body, "", func(name, path string, value []byte) error {
		if d.scoped && slices.Contains(generalFields, name) {
			return errors.New("holds for the person in all workspaces: set it in the general preferences")
		}

		switch name {
		case "emailSchedule":
			d.namesSchedule = true
			d.intent.importsSchedule = exported
			return d.patchSchedule(value)
		case "digestAt":
			d.namesDigestAt = true
			return d.patchDigestAt(value)
		case "timezone":
			d.namesTimezone = true
			return d.patchTimezone(value)
		case "unsubscribed":
			if !exported {
				return nil
			}
			return d.parseUnsubscribed(value)
		case "muted":
			return d.patchMuted(value)
		case "channels":
			return d.patchChannels(value, kept)
		case "pausedUntil":
			d.namesPausedUntil = true
			return d.patchPausedUntil(value)
		case "pausedDays":
			d.namesPausedDays = true
			return d.patchPausedDays(value)
		case "linked":
			d.namesLinked = true
			return d.patchLinked(value, kept)
		case "quietHours":
			return d.patchQuietHours(value)
		case "options":
			if !exported {
				return nil
			}
			return d.parseOptions(value)
		case "kinds", "extraChannels", "warnings":
			return nil
		}

		known := []string{"muted", "channels", "emailSchedule"}
		if !d.scoped {
			known = append(known, generalFields...)
		}

		return unknown("field", known...)
	})
	if err != nil {
		return err
	}

	// A patch claims the entries that it names, but a whole document has to name all entries to keep them.
	if exported || d.replaced {
		d.intent.claimed = d.intent.importedEntries
	}

	d.extendsPause = d.PausedUntil.After(before.PausedUntil)

	return d.checkSize()
}

// generalFields are those that a workspace's preferences cannot have.
var generalFields = []string{"quietHours", "digestAt", "timezone", "pausedUntil", "pausedDays", "linked"}

// checkSize leaves out the switches for every kind and the unsubscribes, so that there is always room to turn a
// channel off.
func (d Document) checkSize() error {
	d.Channels = maps.Clone(d.Channels)
	delete(d.Channels, everyKind)
	for _, pattern := range d.Unsubscribed {
		delete(d.Channels, pattern)
	}
	d.Unsubscribed = nil
	d.Linked = nil // it has its own limit

	if len(d.EmailSchedule) > maxPatterns {
		return &notify.FieldError{Field: "emailSchedule", Problem: fmt.Sprintf("must have at most %d patterns, not %d", maxPatterns, len(d.EmailSchedule))}
	}

	maxBytes := maxDocumentBytes
	if d.scoped {
		maxBytes = maxScopedBytes
	}

	field, patterns := "muted", len(d.Muted)+len(d.Channels)
	if len(d.Muted) == 0 {
		field = "channels"
	} else if len(d.Channels) > 0 {
		field = "muted and channels"
	}
	if patterns > maxPatterns {
		return &notify.FieldError{Field: field, Problem: fmt.Sprintf("must have at most %d patterns in all, not %d", maxPatterns, patterns)}
	}
	if size := len(d.json()); size > maxBytes {
		return &notify.FieldError{Field: field, Problem: fmt.Sprintf("must take at most %d bytes as JSON, not %d", maxBytes, size)}
	}
	return nil
}

func (d *Document) json() []byte {
	text, _ := json.Marshal(d) // strings and booleans: cannot fail
	return text
}

func (d *Document) patchMuted(value []byte) error {
	entries := json.NewDecoder(bytes.NewReader(value)) // it stops at the first mistake
	if first, _ := entries.Token(); first != json.Delim('[') && !isNull(value) {
		return errors.New(`must be an array of kinds, such as ["marketing.*"]`)
	}
	d.Muted = nil
	for i := 0; !isNull(value) && entries.More(); i++ {
		if i == maxPatterns {
			return fmt.Errorf("must have at most %d patterns", maxPatterns)
		}
		var entry json.RawMessage
		_ = entries.Decode(&entry) // it is valid JSON
		pattern, err := parsePattern(entry)
		if err != nil {
			return &notify.FieldError{Field: fmt.Sprintf("muted[%d]", i), Problem: err.Error()}
		}
		if !slices.Contains(d.Muted, pattern) {
			d.Muted = append(d.Muted, pattern)
		}
	}
	return nil
}

func (d *Document) patchChannels(value []byte, kept func(string) bool) error {
	if isNull(value) {
		d.Channels = nil
		return nil
	}
	return eachField(value, "channels", func(pattern, path string, value []byte) error {
		if err := checkPattern(pattern); err != nil {
			return err
		}
		if isNull(value) {
			delete(d.Channels, pattern)
			return nil
		}
		return eachSwitch(value, path, kept, func(channel string, on *bool) {
			isOptIn := channel == Email && sameSwitch(on, new(true))
			if isOptIn && d.intent.ignoresOptIn != nil && d.intent.ignoresOptIn(pattern) {
				d.intent.warning = droppedOptInWarning
				return
			}

			if on == nil {
				d.unset(pattern, channel)
			} else {
				d.set(pattern, channel, *on)
				d.intent.claim(switchEntry(pattern, channel))
			}
			if on != nil && channel == Email {
				d.removeExemptions(pattern, false)
			}
		})
	})
}

func (d *Document) patchQuietHours(value []byte) error {
	if isNull(value) {
		d.QuietHours = nil
		return nil
	}
	q := *cmp.Or(d.QuietHours, &QuietHours{})
	err := eachField(value, "quietHours", func(name, _ string, value []byte) (err error) {
		switch name {
		case "from":
			q.From, err = parseClock(value)
		case "to":
			q.To, err = parseClock(value)
		case "timezone":
			q.Timezone, err = parseZone(value)
		default:
			err = unknown("field", "from", "to", "timezone")
		}
		return err
	})
	if q.From == clockText(day) {
		q.From = clockText(0)
	}
	switch {
	case err != nil:
		return err
	case q.From == "":
		return &notify.FieldError{Field: "quietHours.from", Problem: "is required"}
	case q.To == "":
		return &notify.FieldError{Field: "quietHours.to", Problem: "is required"}
	case q.From == q.To:
		return &notify.FieldError{Field: "quietHours.to", Problem: "must differ from quietHours.from; the whole day is 00:00 to 24:00"}
	}
	d.QuietHours = &q
	d.intent.claim(quietHoursEntry)
	return nil
}

func (d *Document) patchSchedule(value []byte) error {
	if isNull(value) {
		d.EmailSchedule = nil
		return nil
	}

	return eachField(value, "emailSchedule", func(pattern, _ string, value []byte) error {
		if err := checkPattern(pattern); err != nil {
			return err
		}
		if isNull(value) {
			delete(d.EmailSchedule, pattern)
			return nil
		}

		schedule, err := parseSchedule(value)
		if err != nil {
			return err
		}

		d.setSchedule(pattern, schedule)
		d.asPublished = without(d.asPublished, pattern)
		d.removeExemptions(pattern, true)

		return nil
	})
}

func (d *Document) patchDigestAt(value []byte) (err error) {
	d.DigestAt, err = parseClock(value)
	if d.DigestAt == clockText(day) {
		d.DigestAt = clockText(0)
	}

	return err
}

func (d *Document) patchTimezone(value []byte) (err error) {
	d.Timezone = ""
	if !isNull(value) {
		d.Timezone, err = parseZone(value)
	}

	return err
}

func (d *Document) parseUnsubscribed(value []byte) error {
	if json.Unmarshal(value, &d.Unsubscribed) != nil || len(d.Unsubscribed) > maxKinds {
		return fmt.Errorf("must be an array of at most %d kinds", maxKinds)
	}

	for _, pattern := range d.Unsubscribed {
		if err := checkPattern(pattern); err != nil {
			return err
		}
	}

	return nil
}

// parseClock returns HH:MM, or "" for null.
func parseClock(value []byte) (string, error) {
	if isNull(value) {
		return "", nil
	}
	minute, err := parseTime(value)
	return clockText(minute), err
}

var errZoneValue = errors.New("must be an IANA name such as Europe/Berlin, or an offset such as +02:00")

func parseZone(value []byte) (name string, _ error) {
	if json.Unmarshal(value, &name) != nil {
		return "", errZoneValue
	}
	return checkZone(name)
}

// checkZone is zoneName with an error that continues the name of a field.
func checkZone(name string) (string, error) {
	if len(name) <= notify.MaxKindBytes {
		if name, err := zoneName(name); err == nil {
			return name, nil
		}
	}
	return "", errZoneValue
}

// channelNames returns the channels that can be switched. Users may choose e-mail before a gateway sends it.
func channelNames() []string {
	names := append(via.Names(), Inbox, Email)
	slices.Sort(names)
	return slices.Compact(names)
}

// eachSwitch calls f for each channel of an object such as {"email":false}. on is nil for null. kept accepts
// channels that this node lacks, and may be nil.
func eachSwitch(value []byte, at string, kept func(string) bool, f func(channel string, on *bool)) error {
	return eachField(value, at, func(channel, _ string, value []byte) error {
		var on *bool
		isKept := kept != nil && (kept(channel) || (isNull(value) && via.CheckCustom(channel) == nil))
		if names := channelNames(); !isKept && !slices.Contains(names, channel) {
			return unknown("channel", names...)
		}
		if json.Unmarshal(value, &on) != nil {
			return errors.New("must be true or false")
		}
		f(channel, on)
		return nil
	})
}

// eachField calls f for each field of the object at a path, and returns its error as a *notify.FieldError.
// PHP writes an empty object as [], which is accepted below the top level.
func eachField(object []byte, at string, f func(name, path string, value []byte) error) error {
	if at != "" && string(object) == "[]" {
		return nil
	}
	seen := map[string]bool{}
	return errorAt(at, notify.Members(object, func(name string, value []byte) error {
		path := strings.TrimPrefix(at+"."+printable(name), ".")
		if seen[name] {
			return &notify.FieldError{Field: path, Problem: "appears twice"}
		}
		if seen[name] = true; len(seen) > maxFields {
			return fmt.Errorf("must have at most %d patterns", maxPatterns) // other objects have few known fields
		}
		return errorAt(path, f(name, path, value))
	}))
}

// errorAt gives an error its field, unless it names one already.
func errorAt(path string, err error) error {
	if _, named := errors.AsType[*notify.FieldError](err); named || err == nil {
		return err
	}
	return &notify.FieldError{Field: path, Problem: err.Error()}
}

// printable shortens a name for an error, and quotes an unusual one.
func printable(name string) string {
	quoted := strconv.Quote(fmt.Sprintf("%.64s", name))
	if name != "" && quoted[1:len(quoted)-1] == name && !strings.Contains(name, " ") {
		return name
	}
	return quoted
}

func unknown(what string, known ...string) error {
	return fmt.Errorf("is not a known %s (known: %s)", what, strings.Join(known, ", "))
}

func isNull(value []byte) bool { return string(value) == "null" }
