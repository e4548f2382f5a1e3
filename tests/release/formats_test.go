package release

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

var recordVersion = flag.String("release.record", "", "write testdata/formats/VERSION.zip; VERSION must be the last release")

// The files in a release's archive.
const (
	snapshotName  = "dump.rdb"     // since 0.5.0, it is a backup file
	directoryName = "data"         // since 0.5.0
	exportName    = "export.jsonl" // since 0.3.0
	notesName     = "notes.json"
)

// notes is what a recording has besides the stored data.
type notes struct {
	At        time.Time                    // when the release began to write
	Kept      map[string]map[string]string // by sample
	Names     map[string]map[string]string // by sample, as in player
	Responses map[string]any               // by sample and step: what the release itself has read
}

// TestStoredFormats reads what releases have stored, and expects the responses that they gave themselves.
func TestStoredFormats(t *testing.T) {
	t.Parallel()

	today := gatewaytest.BuildWithClock(t) // with the machine's clock, it would hide more of a recording every day
	for _, r := range gatewaytest.AllReleases(t) {
		if !slices.ContainsFunc(samples, func(s sample) bool { return s.since == r.Version }) {
			continue // it stores nothing new
		}

		file := filepath.Join("testdata/formats", r.Version+".zip")

		t.Run(r.Version, func(t *testing.T) {
			t.Parallel()

			if r.Version == *recordVersion {
				writeFile(t, file, recordFormat(t, r))
			}
			readFormat(t, r, today, readFile(t, file))
		})
	}
}

// readFormat gives today's gateway each kind of stored data in an archive.
func readFormat(t *testing.T, r gatewaytest.Release, today, archive string) {
	files, err := zip.NewReader(strings.NewReader(archive), int64(len(archive)))
	if err != nil {
		t.Fatal(err)
	}

	sources := []string{"Redis"}
	if !r.Before("0.3.0") {
		sources = append(sources, "export")
	}
	if !r.Before("0.5.0") {
		sources = append(sources, "directory", "backup")
	}

	for _, source := range sources {
		t.Run(source, func(t *testing.T) {
			want, players := readSamples(t, r, today, files, source)

			for _, p := range players {
				got := decode(encode(t, withMarkedShapes(p.generalize("", p.steps))))
				requireKept(t, r, p.user, withShapes(want.Responses[p.user]), withShapes(got))
			}
		})
	}
}

// readSamples starts a program on a copy of a recording's data, and plays the samples' second halves.
func readSamples(t *testing.T, r gatewaytest.Release, program string, files fs.FS, source string) (n notes, players []*player) {
	dir := t.TempDir()
	must(t, os.CopyFS(dir, files))

	decoder := json.NewDecoder(strings.NewReader(readFile(t, dir, notesName)))
	decoder.UseNumber()
	must(t, decoder.Decode(&n))
	ahead := time.Until(n.At.Add(readAfter))

	s := &stage{release: r, backend: startBackend(t)}
	s.backend.replaced.Store(true)
	s.backend.anyTime.Store(true)

	switch source {
	case "Redis":
		server := startRedisWith(t, readFile(t, dir, snapshotName), ahead)
		s.redis = server.Client()
		s.settings = append(settings(r, server.URL(), s.backend), clockSetting(ahead))
	case "export":
		s.startRedis(t, redistest.OneServer)
		s.settings = append(s.settings, clockSetting(0)) // an export does not age
		s.command(t, program, "import", filepath.Join(dir, exportName))
	case "directory":
		data := s.useNewDataDirectory(t)
		s.moveClock(t, ahead)
		must(t, os.CopyFS(data, os.DirFS(filepath.Join(dir, directoryName))))
	case "backup":
		s.useNewDataDirectory(t)
		s.moveClock(t, ahead)
		s.restore(t, program, filepath.Join(dir, snapshotName))
	}

	s.program = program
	s.g = s.launch(t)

	for _, sample := range slices.Concat([]sample{pauseSample}, samples) { // the others wait for its resume
		names, isRecorded := n.Names[sample.name]
		if !isRecorded || (source == "export" && !strings.HasPrefix(sample.name, "exporting")) {
			continue
		}

		if source == "backup" && slices.Contains(removedByARestore, sample.name) {
			continue
		}

		p := &player{stage: s, t: t, user: sample.name, steps: map[string]any{}, names: maps.Clone(names)}
		sample.read(p, n.Kept[sample.name])
		players = append(players, p)
	}

	// The releases before 0.8.0 have no index of addresses, and so no response to compare with.
	if !r.Before("0.3.0") && program == gatewaytest.BuildWithClock(t) {
		awaitSearch(t, s.g, "exporting", "exporting")
	}

	s.g.CloseIdleConnections()
	s.g.Stop()

	return n, players
}

// startRedisWith starts a Redis on a snapshot, with a clock that is ahead of the machine's.
func startRedisWith(t *testing.T, snapshot string, ahead time.Duration) *redistest.Server {
	server, clock := redistest.StartWithClock(t)
	server.Kill()

	clock.Set(ahead) // before the data is loaded, or it would expire
	writeFile(t, filepath.Join(server.Dir(), snapshotName), snapshot)
	server.Restart()

	return server
}

// moveClock sets the clocks of the gateway and of its data directory's Redis.
func (s *stage) moveClock(t *testing.T, ahead time.Duration) {
	clock, env := redistest.NewClock(t)
	clock.Set(ahead)

	bin := t.TempDir()
	script := "#!/bin/sh\nexport '" + strings.Join(env, "' '") + "'\nexec '" + redistest.Require(t, "redis-server") + "' \"$@\"\n"
	gatewaytest.WriteScript(t, filepath.Join(bin, "redis-server"), script)
	s.settings = append(s.settings, "PATH="+bin, clockSetting(ahead))
}

func clockSetting(ahead time.Duration) string {
	return fmt.Sprint("CLOCK_AHEAD=", int64(ahead/time.Second))
}

// recordFormat has a release write the samples and read them again, and returns the archive.
func recordFormat(t *testing.T, r gatewaytest.Release) string {
	if r != gatewaytest.LastRelease(t) {
		t.Fatal("only the last release can be recorded")
	}

	program, dir := r.Build(t, "cmd/gateway"), t.TempDir()
	n := writeSamples(t, r, program, dir)
	writeFile(t, filepath.Join(dir, notesName), encode(t, n))

	_, players := readSamples(t, r, program, os.DirFS(dir), "Redis")
	for _, p := range players {
		n.Responses[p.user] = withMarkedShapes(p.generalize("", p.steps))
	}
	writeFile(t, filepath.Join(dir, notesName), encode(t, n))

	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	must(t, w.AddFS(os.DirFS(dir)))
	must(t, w.Close())

	return archive.String()
}

// writeSamples plays the samples' first halves, and puts the stored data into a directory.
func writeSamples(t *testing.T, r gatewaytest.Release, program, dir string) notes {
	s := &stage{release: r, backend: startBackend(t)}
	data := s.useNewDataDirectory(t)
	s.start(t, program)

	n := notes{At: time.Now(), Kept: map[string]map[string]string{}, Names: map[string]map[string]string{}, Responses: map[string]any{}}
	for _, sample := range slices.Concat(samples, []sample{pauseSample}) {
		n.Kept[sample.name] = map[string]string{}
		n.Names[sample.name] = map[string]string{}
		p := &player{stage: s, t: t, user: sample.name, steps: map[string]any{}, names: n.Names[sample.name]}
		sample.write(p, n.Kept[sample.name])
	}

	s.g.CloseIdleConnections()
	s.g.Stop()

	s.command(t, program, "export", filepath.Join(dir, exportName))
	must(t, os.CopyFS(filepath.Join(dir, directoryName), os.DirFS(data)))
	s.command(t, program, "backup", filepath.Join(dir, snapshotName))

	return n
}

// shapeMark is the only field of an object that stands for a shape in JSON.
const shapeMark = "$shape"

func withMarkedShapes(value any) any {
	if s, ok := value.(shape); ok {
		return map[string]any{shapeMark: s.value}
	}

	return mapChildren(value, withMarkedShapes)
}

// withShapes reverses withMarkedShapes.
func withShapes(value any) any {
	fields, _ := value.(map[string]any)
	if inner, ok := fields[shapeMark]; ok {
		return shape{inner}
	}

	return mapChildren(value, withShapes)
}

// mapChildren replaces the elements of an object or an array, in place.
func mapChildren(value any, replace func(any) any) any {
	switch v := value.(type) {
	case map[string]any:
		for name, child := range v {
			v[name] = replace(child)
		}
	case []any:
		for i, child := range v {
			v[i] = replace(child)
		}
	}

	return value
}

func encode(t *testing.T, value any) string {
	t.Helper()

	text, err := json.Marshal(value)
	must(t, err)

	return string(text)
}

func must(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}
