package recipients

import (
	"encoding/json"
	"maps"
)

// switchChange holds an email switch's old and new value, where nil means unset. The third element is not nil if the
// user had set the old value.
type switchChange [3]*bool

// MarshalJSON leaves out an empty third element.
func (c switchChange) MarshalJSON() ([]byte, error) {
	if c[2] == nil {
		return json.Marshal(c[:2])
	}

	return json.Marshal(c[:])
}

// switchChanges records which email switches (the on/off settings for patterns of kinds) a write has changed in a
// user's preferences. It is keyed by workspace, with "" for the general preferences. Its methods return a new map,
// except for switchChanges.with, which modifies its receiver.
type switchChanges map[string]emailChange

// with records the values of one switch before and after the change. c may be nil.
func (c switchChanges) with(workspace, pattern string, values switchChange) switchChanges {
	if c == nil {
		c = switchChanges{}
	}

	change := c[workspace]
	if change.Switches == nil {
		change.Switches = map[string]switchChange{}
	}
	change.Switches[pattern] = values
	c[workspace] = change

	return c
}

func (c switchChanges) clone() switchChanges {
	all := switchChanges{}
	for workspace, change := range c {
		change.Switches = maps.Clone(change.Switches)
		all[workspace] = change
	}

	return all
}

// followedBy returns the combined effect of c and a later change. Fields other than the switches come from the later
// change.
func (c switchChanges) followedBy(later switchChanges) switchChanges {
	all := c.clone()

	for workspace, change := range later {
		if len(change.Switches)+len(change.Unsubscribed) == 0 && !change.Revocable {
			continue
		}

		all[workspace] = emailChange{Switches: all[workspace].Switches, Unsubscribed: change.Unsubscribed, Revocable: change.Revocable}
		for pattern, values := range change.Switches {
			if earlier, changed := c[workspace].Switches[pattern]; changed {
				values[0], values[2] = earlier[0], earlier[2]
			}
			all.with(workspace, pattern, values)
		}
	}

	return all
}

// overriddenBy returns the switches of both c and other. If both have a switch, other's values win.
func (c switchChanges) overriddenBy(other switchChanges) switchChanges {
	all := c.clone()
	for workspace, change := range other {
		for pattern, values := range change.Switches {
			all.with(workspace, pattern, values)
		}
	}

	return all
}
