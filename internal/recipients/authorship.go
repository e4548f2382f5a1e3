package recipients

import (
	"errors"
	"slices"
	"strconv"

	"herald/internal/notify"
)

// Herald remembers which entries of a document the user has set, so that a backend's PUT or an import does not erase
// them by leaving them out. An entry is a switch, a muted pattern or the quiet hours. An entry without a mark counts as
// the backend's, because otherwise an app that owns all preferences could no longer replace those from older releases.

const quietHoursEntry = "quietHours"

// The names of entries are stored and exported, so they must not change.
func mutedEntry(pattern string) string           { return "muted." + pattern }
func switchEntry(pattern, channel string) string { return "channels." + pattern + "." + channel }

// entries returns a comparable value for each entry, by name. No value is empty.
func (d *Document) entries() map[string]string {
	values := map[string]string{}

	for _, pattern := range d.Muted {
		values[mutedEntry(pattern)] = "muted"
	}

	for pattern, switches := range d.Channels {
		for channel, on := range switches {
			values[switchEntry(pattern, channel)] = strconv.FormatBool(on)
		}
	}

	if d.QuietHours != nil {
		values[quietHoursEntry] = d.QuietHours.text()
	}

	return values
}

func (d *Document) isUserEntry(name string) bool {
	_, found := slices.BinarySearch(d.userEntries, name)

	return found
}

// claim makes an entry the user's when the write is stored, even if its value stays the same.
func (in *writeIntent) claim(name string) { in.claimed = append(in.claimed, name) }

func (in *writeIntent) isByUser() bool { return in.method != ByBackend && in.method != ByImport }

// updateUserEntries sets the marks of d, which is about to replace before. An entry whose value stays the same keeps
// its author, so that either side can send back what it has read.
func (d *Document) updateUserEntries(before *Document, why purpose) {
	// An undo and a resubscribe bring back earlier values, and claim those that were the user's.
	ownsChanges := d.intent.isByUser() && why != restoring
	old := before.entries()

	var names []string
	for name, value := range d.entries() {
		isUsers := ownsChanges
		if value == old[name] {
			isUsers = d.isUserEntry(name)
		}

		if isUsers || slices.Contains(d.intent.claimed, name) {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	d.userEntries = names
}

// keepUserEntries adds the user's entries that d omits. d comes from a backend's PUT or an import, and replaces stored.
// It fails with a *notify.FieldError if the result is too large.
func (d *Document) keepUserEntries(stored *Document) error {
	d.userEntries = stored.userEntries
	if len(d.userEntries) == 0 {
		return nil
	}

	for _, pattern := range stored.Muted {
		if stored.isUserEntry(mutedEntry(pattern)) && !slices.Contains(d.Muted, pattern) {
			d.Muted = append(d.Muted, pattern)
		}
	}

	for pattern, switches := range stored.Channels {
		for channel, on := range switches {
			_, named := d.Channels[pattern][channel]
			if !named && stored.isUserEntry(switchEntry(pattern, channel)) {
				d.set(pattern, channel, on)
			}
		}
	}

	if d.QuietHours == nil && stored.isUserEntry(quietHoursEntry) {
		d.QuietHours = stored.QuietHours
	}

	err := d.checkSize()
	if tooLarge, ok := errors.AsType[*notify.FieldError](err); ok {
		tooLarge.Problem += ", including what the user has set, which only a PATCH can remove"
	}

	return err
}

// mergeImport prepares an imported document for replacing stored. general holds the user's general preferences, which
// are the same as stored unless that is a workspace's document.
func (d *Document) mergeImport(stored *Document, general *Choice) error {
	d.intent.method = ByImport
	d.dropOptIns(stored, general)
	d.keepUnnamed(stored)

	return d.keepUserEntries(stored)
}
