package box

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// The server's files in the store: https://valkey.io/topics/persistence/
const (
	logDir       = "appendonlydir"
	manifestName = "appendonly.aof.manifest"
	singleLog    = "appendonly.aof" // the form before Redis 7, which the server moves into logDir; it may be an RDB file
)

// tempPrefix begins the names of temporary files in the store, the server's and the gateway's.
const tempPrefix = "temp-"

func (d *Dir) manifestPath() string { return filepath.Join(d.Store(), logDir, manifestName) }

func (d *Dir) partPath(name string) string {
	return filepath.Join(d.Store(), logDir, filepath.Base(name))
}

// isLater reports whether a has a higher number than b, which is a file of the same kind.
func isLater(a, b string) bool { return len(a) > len(b) || len(a) == len(b) && a > b }

// parts returns the paths of the append-only file in the order of loading: a snapshot, then commands.
func (d *Dir) parts() (paths []string) {
	manifest, err := os.ReadFile(d.manifestPath())
	if err != nil {
		return []string{filepath.Join(d.Store(), singleLog)}
	}
	for line := range strings.Lines(string(manifest)) {
		// file NAME seq N type b|i|h, where h is history. Newer versions add fields.
		if f := strings.Fields(line); len(f) >= 6 && f[0] == "file" && f[5] != "h" {
			paths = append(paths, d.partPath(f[1]))
		}
	}
	return paths
}

// writer returns the release that wrote the snapshot, from its first fields. It is zero if unknown.
func (d *Dir) writer() release {
	parts := d.parts()
	if len(parts) == 0 {
		return release{}
	}
	f, err := os.Open(parts[0])
	if err != nil {
		return release{}
	}
	defer f.Close()
	head, _ := io.ReadAll(io.LimitReader(f, 128))
	for _, product := range []string{valkey, redis} {
		if _, rest, _ := bytes.Cut(head, []byte(strings.ToLower(product)+"-ver")); len(rest) > 0 && int(rest[0]) < len(rest) {
			return release{product, string(rest[1 : 1+rest[0]])}
		}
	}
	return release{}
}

// size returns the bytes of the append-only file.
func (d *Dir) size() (n uint64) {
	for _, path := range d.parts() {
		if info, err := os.Stat(path); err == nil {
			n += uint64(info.Size())
		}
	}
	return n
}

// leftovers returns the files of rewrites, snapshots and experiments that were interrupted. Call it while no server runs.
func (d *Dir) leftovers() []string {
	return slices.DeleteFunc(entries(d.Store()), func(path string) bool { return !strings.HasPrefix(filepath.Base(path), tempPrefix) })
}

func removeLeftovers(paths []string) {
	for _, path := range paths {
		_ = os.RemoveAll(path) // it only takes space
	}
}

func removeAll(paths []string) {
	for _, path := range paths {
		_ = os.Remove(path) // it only takes space
	}
}

// writeNew creates a private file with what write produces, and syncs it.
func writeNew(path string, write func(io.Writer) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err = write(f); err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

func copying(r io.Reader) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.Copy(w, r)
		return err
	}
}
