package main

import (
	"os"
	"path/filepath"
	"regexp"

	"herald/internal/base/system"
)

// A file that is still being written has its final name, followed by partialSuffix and a random number.
const partialSuffix = ".partial-herald-"

// removeAbandoned removes the partial files that killed commands have left in the directory of name. That includes
// partial files with other final names, because backups are often named after their date, so a name may never be used
// again.
func removeAbandoned(name string) {
	dir, _ := filepath.Split(name)
	entries, _ := os.ReadDir(dir) // a directory may be writable but not readable

	for _, entry := range entries {
		if !partialName.MatchString(entry.Name()) || !entry.Type().IsRegular() {
			continue
		}

		path := filepath.Join(dir, entry.Name())
		if !system.Held(path) {
			_ = os.Remove(path) // on failure, the file only wastes space
		}
	}
}

var partialName = regexp.MustCompile(`^.+` + regexp.QuoteMeta(partialSuffix) + `\d+$`)
