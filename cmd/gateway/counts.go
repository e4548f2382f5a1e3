package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"

	"herald/internal/operate/backup"
	"herald/internal/redis/box"
	"herald/internal/redis/rdb"
)

// A backup's counts say how many notifications and inboxes it holds, and how many users have preferences, a contact,
// topics, Web Push, phones, scheduled notifications or sessions. They are saved beside the backup, in .<name>.counts,
// so that the next backup can be compared with them. A restore does not need them. A separate file, herald.last-backup
// in the data directory, records the time of the last successful backup.

// maxCountsSize is the maximum number of bytes that are read from a counts file.
const maxCountsSize = 64 << 10

// countsPath returns the path of a backup's counts. The file is hidden, so that a script that picks the newest file, or
// matches the backup's name, does not mistake it for a backup.
func countsPath(backupPath string) string {
	dir, name := filepath.Split(backupPath)
	return filepath.Join(dir, "."+name+".counts")
}

func writeCounts(dir *box.Dir, backupPath string, contents backup.Contents) error {
	return writeAndRename(countsPath(backupPath), func(w io.Writer) error {
		giveToOwner(dir, w)
		return json.NewEncoder(w).Encode(contents)
	})
}

// readCounts reads a backup's counts. ok is false if they are missing or unreadable.
func readCounts(backupPath string) (contents backup.Contents, ok bool) {
	source, err := os.Open(countsPath(backupPath))
	if err != nil {
		return contents, false
	}
	defer func() { _ = source.Close() }()

	err = json.NewDecoder(io.LimitReader(source, maxCountsSize)).Decode(&contents)
	return contents, err == nil && contents.Counts != nil && contents.Size > 0 && contents.Keys > 0
}

var countsName = regexp.MustCompile(`^\.(.+)\.counts$`)

// removeOrphanedCounts removes the counts of backups that are no longer in dir. It leaves other programs' files alone.
func removeOrphanedCounts(dir string) {
	entries, _ := os.ReadDir(dir) // a directory may be writable but not readable

	for _, entry := range entries {
		parts := countsName.FindStringSubmatch(entry.Name())
		if parts == nil || !entry.Type().IsRegular() {
			continue
		}

		backupPath := filepath.Join(dir, parts[1])
		if _, err := os.Lstat(backupPath); !errors.Is(err, os.ErrNotExist) {
			continue
		}
		if _, ours := readCounts(backupPath); ours {
			_ = os.Remove(countsPath(backupPath)) // on failure, the file only wastes a little space
		}
	}
}

// reasonToKeep says why a new backup must not simply replace the earlier file at path, or returns "" if it may.
func reasonToKeep(ctx context.Context, now backup.Contents, path string, earlier io.Reader, bar *progressBar) (string, error) {
	file, err := verify(interruptible(ctx, earlier), "comparing", bar)
	if _, invalid := errors.AsType[rdb.FormatError](err); invalid {
		return lacking("backup", "the content of a file that is not a whole backup"), nil
	}
	if err != nil {
		return "", err
	}

	before, ok := readCounts(path)
	if !ok || before.Size != file.Size || before.Checksum != file.Checksum {
		return "there are no counts of the earlier backup in " + countsPath(path) + " to compare with", nil
	}

	return lacking("backup", now.Missing(before)), nil
}
