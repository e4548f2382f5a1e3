package recipients

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

const muteWarning = `the kind %q has %s on, but "inbox":false mutes it on every channel%s: set "inbox":true to send it`

// muteWarnings returns a warning for each kind in the kinds file that turns on or locks a channel, but has the inbox
// off by default. Turning off the inbox mutes a kind on every channel, so the other setting has no effect.
func (c *Catalogue) muteWarnings() (warnings []string) {
	for _, k := range c.Kinds() {
		channels := channelsOn(k.Default, k.locks())
		if channels != "" && c.offByDefault(k.Kind, Inbox) && !c.Locks(k.Kind, Inbox) {
			warnings = append(warnings, fmt.Sprintf(muteWarning, k.Kind, channels, " until a user opts in"))
		}
	}

	return warnings
}

// muteWarnings returns up to maxWarnings warnings, one for each pattern that turns a channel on but the inbox off.
// Turning off the inbox mutes the pattern on every channel.
func (d *Document) muteWarnings() (warnings []string) {
	for _, pattern := range slices.Sorted(maps.Keys(d.Channels)) {
		on, chosen := d.Channels[pattern][Inbox]
		channels := channelsOn(d.Channels[pattern], nil)
		if chosen && !on && channels != "" && len(warnings) < maxWarnings {
			warnings = append(warnings, fmt.Sprintf(muteWarning, pattern, channels, ""))
		}
	}

	return warnings
}

// channelsOn lists the channels other than the inbox that are turned on or locked, joined with "and". It returns "" if
// there are none.
func channelsOn(switches, locks Switches) string {
	var names []string
	for _, channel := range channelNames() {
		if channel != Inbox && (switches[channel] || locks[channel]) {
			names = append(names, channel)
		}
	}

	return strings.Join(names, " and ")
}
