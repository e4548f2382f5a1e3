package box

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"herald/internal/redis/rdb"
)

// diagnoseData finds out why the Redis server fails to load the data, although it can start on an empty directory. It
// returns nil if it finds no cause. If the only problem is an incomplete last record in the append-only file, it
// removes that record, and returns an error that wraps errRepaired.
func (s *Server) diagnoseData(ctx context.Context) error {
	if missing(s.lock.manifestPath()) {
		return nil
	}

	parts := s.lock.parts()
	for _, path := range parts {
		if missing(path) {
			return refuse("%s is missing; nothing was changed: put the file back, or restore a backup", path)
		}
	}

	if result := s.try(ctx, experiment{settings: s.overrides, snapshot: true}); result != started {
		return s.diagnoseSnapshot(result)
	}

	for i, path := range parts {
		if !hasCommands(path) {
			continue
		}
		if err := s.diagnoseCommands(ctx, path, i == len(parts)-1); err != nil {
			return err
		}
	}
	return nil
}

// diagnoseSnapshot returns an error that explains why a trial start of the server could not load the manifest and the
// snapshot. It returns nil if the cause is unknown.
func (s *Server) diagnoseSnapshot(result outcome) error {
	parts := s.lock.parts()
	writer := s.lock.writer()
	corrupt := len(parts) > 0 && failsChecksum(parts[0])
	foreign := writer != s.program.release && writer != release{}

	switch {
	case s.lock.trialOf != nil && foreign && result == rejected:
		return fmt.Errorf("%s (%s) cannot load the file, which %s wrote: put that version or a later one on the PATH", s.program, s.program.path, writer)
	case s.lock.trialOf != nil:
		return fmt.Errorf("%s cannot load the file, which is truncated, damaged or from a newer version", s.program)
	case corrupt:
		return refuse("%s fails its checksum, so it is damaged or from a newer version than %s; nothing was changed: undo a downgrade of the server, or restore a backup",
			parts[0], s.program)
	case result != rejected:
		return nil
	case foreign:
		return refuse("%s (%s) cannot read the data in %s, which %s wrote; nothing was changed: put that version or a later one on the PATH, or restore a backup",
			s.program, s.program.path, s.lock.Path, writer)
	}
	return refuse("%s starts without data, but rejects %s or the snapshot that it lists; nothing was changed: undo any edit of that file, upgrade the server, or restore a backup",
		s.program, s.lock.manifestPath())
}

// failsChecksum reports whether a file is a snapshot whose checksum is wrong.
func failsChecksum(path string) bool {
	if filepath.Ext(path) != ".rdb" {
		return false
	}

	_, err := verifySnapshot(path)
	_, damaged := errors.AsType[rdb.FormatError](err)
	return damaged
}

func verifySnapshot(path string) (rdb.File, error) {
	f, err := os.Open(path)
	if err != nil {
		return rdb.File{}, err
	}
	defer f.Close()

	return rdb.Verify(f, func(int64) {})
}

// diagnoseCommands checks one of the append-only files, which hold the commands written since the snapshot. It looks
// for damage, and for commands that the server does not know.
func (s *Server) diagnoseCommands(ctx context.Context, path string, last bool) error {
	found, err := scanPart(path)
	damaged := errors.Is(err, errDamaged)
	if err != nil && !damaged {
		return explained(err)
	}

	var unknown string
	result := s.try(ctx, experiment{settings: s.overrides, query: func(socket string) {
		unknown = unknownCommand(socket, found.commands)
	}})

	switch {
	case result != started:
		return fmt.Errorf("%s starts only at times", s.program)
	case unknown != "":
		return refuse("%s does not know the command %q in %s; nothing was changed: put the version that wrote it on the PATH, or restore a backup",
			s.program, unknown, path)
	case found.whole == found.size:
		return nil
	case !last:
		return refuse("%s is damaged after byte %d, and later files build on it; nothing was changed: restore a backup", path, found.whole)
	case damaged:
		return refuse("%s is damaged after byte %d of %d; nothing was changed. To keep all data before that byte, make a copy and repair the file with `%s`, "+
			"then start the gateway. Only if that loses too much, restore a backup", path, found.whole, found.size, s.repairCommand(path))
	}

	_ = os.Remove(s.lock.inventoryPath()) // it may count the incomplete record; the next load takes another
	if err := cutTail(path, found.whole); err != nil {
		return explained(err)
	}
	return fmt.Errorf("%w: %d bytes of %s", errRepaired, found.size-found.whole, filepath.Base(path))
}

// unknownCommand returns one of the named commands that the server does not have, or "".
func unknownCommand(socket string, names map[string]bool) string {
	for name := range names {
		if length, _ := ask(socket, "COMMAND", "DOCS", name); length == "0" {
			return name
		}
	}
	return ""
}

// repairCommand returns a shell command that backs up the data files, and then truncates the last append-only file at
// the point where it is damaged.
func (s *Server) repairCommand(part string) string {
	// The two products' repair tools need different arguments. Redis 7.0's tool can mistake an append-only file for a
	// manifest, so it gets the real manifest. Valkey 9.1's tool fails on the snapshot that the manifest lists, so it
	// gets only the damaged file.
	checker, file := "redis-check-aof", s.lock.manifestPath()
	if s.program.product == valkey {
		checker, file = "valkey-check-aof", part
	}

	// Prefer the checker next to the server, because the one on the PATH may be of another version.
	if server, err := filepath.EvalSymlinks(s.program.path); err == nil {
		if path := lookPath(checker, filepath.Dir(server)); path != "" {
			checker = path
		}
	}

	saved := filepath.Join(s.lock.Path, time.Now().UTC().Format("before-repair-20060102T150405Z"))
	return fmt.Sprintf("cp -a %s %s && rm -f %s && %s --fix %s",
		ShellWord(filepath.Dir(part)), ShellWord(saved), ShellWord(s.lock.inventoryPath()), ShellWord(checker), ShellWord(file))
}
