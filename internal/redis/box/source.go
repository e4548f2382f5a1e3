package box

import (
	"encoding/json"
	"os"
	"path/filepath"
	"time"
)

// sourceName is a file in the store, from a restore until the next import.
const sourceName = "herald.source"

// Source says where the users' choices are that restored data still lacks.
type Source struct {
	Name       string    `json:"name"`       // of a replaced-* directory, or "" if there is none
	Incomplete bool      `json:"incomplete"` // that directory has lost data
	RestoredAt time.Time `json:"restoredAt"`
}

// NoteSource records the source of the committed data, for the case that another restore comes before the repair.
func (t *Trial) NoteSource(s Source) {
	text, _ := json.Marshal(s) // these types always encode
	t.real.replaceFile(filepath.Join(t.real.Store(), sourceName), text)

	if s.Incomplete && s.Name != "" {
		t.real.replaceFile(filepath.Join(t.real.Path, s.Name, incompleteName), nil)
	}
}

// incompleteName is a file in a replaced-* directory that has lost data. CheckLoss cannot tell there.
const incompleteName = "herald.incomplete"

// IsIncomplete reports whether a restore has found that the data, which it has moved to a path, had lost some.
func IsIncomplete(path string) bool { return !missing(filepath.Join(path, incompleteName)) }

// Source returns what NoteSource has recorded. ok is false if the data needs no repair.
func (d *Dir) Source() (s Source, ok bool) {
	text, _ := os.ReadFile(filepath.Join(d.Store(), sourceName)) // no text does not decode
	err := json.Unmarshal(text, &s)

	return s, err == nil
}

// ForgetSource records that the data in a directory has been repaired.
func ForgetSource(path string) {
	_ = os.Remove(filepath.Join(path, storeName, sourceName)) // there usually is none
}
