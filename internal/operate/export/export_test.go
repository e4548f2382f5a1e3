package export

import (
	"fmt"

	"herald/internal/redis/keyschema"
)

// Check verifies that a family of per-user Redis keys declares how it appears in an export, or why it is left out. It
// also returns an error if this package cannot read the family in the declared way.
func Check(f *keyschema.Family) error {
	switch view := f.Shows; {
	case (view.Section == "") == (view.Omitted == ""):
		return fmt.Errorf("%s needs Shows: what a user's export has of it, or keyschema.Nothing with the reason", f.Name)
	case view.Section != "" && view.Render == nil && sectionReaders[view.Section] == nil:
		return fmt.Errorf("%s: package export has no reader for %q", f.Name, view.Section)
	case view.Render != nil && (f.Type == keyschema.Stream || sectionReaders[view.Section] != nil):
		return fmt.Errorf("%s needs keyschema.ReadBy", f.Name)
	}

	return nil
}
