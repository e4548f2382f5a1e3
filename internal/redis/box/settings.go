package box

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"herald/internal/base/input"
)

// defaults come before the override file, and fixed after it. With aof-load-truncated the server would
// change the file before it has read all of it; see cutTail. The settings of replication are for Snapshot.
//
// The encodings keep Redis's defaults, which inbox/reached.lua and the estimates of memory assume. A higher
// zset-max-listpack-entries makes each publish slower, because a packed zset is searched from its start. A higher
// stream-node-max-bytes saves little: most of the gain in MEMORY USAGE is that command's overestimate of a node.
const (
	defaults = "appendfsync always\nsave \"\"\nmaxclients 1000\nmaxmemory %d\n"
	fixed    = "port 0\nunixsocket %s\nunixsocketperm 700\nappendonly yes\naof-load-truncated no\nmaxmemory-policy noeviction\n" +
		"repl-diskless-sync yes\nrepl-diskless-sync-delay 0\nrepl-backlog-ttl 1\n"
)

// reserved are the settings that the override file may not have, by reason.
var reserved = map[string][]string{
	"the server listens only on its private socket": {"port", "tls-port", "rdma-port", "bind", "unixsocket", "unixsocketperm", "unixsocketgroup"},
	"the gateway manages the data's files": {
		"dir", "appendonly", "appendfilename", "appenddirname", "dbfilename", "aof-load-truncated", "aof-use-rdb-preamble", "preload-file",
	},
	"the gateway supervises the server and reads its log": {"daemonize", "supervised", "pidfile", "logfile", "log-format"},
	"the gateway needs all commands, without a password":  {"requirepass", "user", "aclfile", "rename-command"},
	"gateway backup depends on it":                        {"repl-diskless-sync", "repl-diskless-sync-delay", "repl-backlog-ttl", "rdbchecksum"},
	"eviction would delete stored data":                   {"maxmemory-policy"},
	"this is a single server; for more, use REDIS_URL":    {"replicaof", "slaveof", "cluster-enabled", "sentinel"},
	"this file may not load others":                       {"include", "loadmodule"},
}

// maxOverride is the largest override file, in bytes.
const maxOverride = 256 << 10

// overrides are the lines of the override file. Comments are empty, so that the numbers stay.
type overrides []string

var settingLine = regexp.MustCompile(`^([A-Za-z][A-Za-z0-9_-]*) +[^ =]`)

func (d *Dir) overridePath() string { return filepath.Join(cmp.Or(d.trialOf, d).Path, OverrideFile) }

func (d *Dir) overrides() (overrides, error) {
	text, err := d.readOverrides()
	if err != nil {
		return nil, err
	}
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n", "\t", " ", "\u00a0", " ").Replace(text)
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		line, _, _ = strings.Cut(" "+line, " #")
		if lines[i] = strings.TrimSpace(line); lines[i] == "" {
			continue
		}
		m := settingLine.FindStringSubmatch(lines[i])
		if m == nil || strings.ContainsFunc(line, unicode.IsControl) {
			return nil, d.badLine(i, "write a name, a space and a value, as in: maxmemory 2gb")
		}
		for reason, names := range reserved {
			if slices.Contains(names, strings.ToLower(m[1])) {
				return nil, d.badLine(i, m[1]+" cannot be changed: "+reason)
			}
		}
	}
	return lines, nil
}

func (d *Dir) readOverrides() (string, error) {
	path := d.overridePath()
	info, err := os.Stat(path)
	if _, missing := os.Lstat(path); errors.Is(missing, fs.ErrNotExist) {
		return "", nil
	}
	switch {
	case err != nil:
		return "", refuse("%v", err)
	case !info.Mode().IsRegular() || info.Size() > maxOverride:
		return "", refuse("%s must be a file of at most %d KiB", path, maxOverride>>10)
	}
	f, err := os.Open(path)
	if err != nil {
		return "", explained(err)
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxOverride))
	return string(input.Text(data)), err
}

func (d *Dir) badLine(index int, problem string) error {
	return refuse("%s, line %d: %s", d.overridePath(), index+1, problem)
}

// value returns the last value of a setting in lower case, or "".
func (o overrides) value(name string) string {
	for _, line := range slices.Backward(o) {
		if value, ok := strings.CutPrefix(strings.ToLower(line), name+" "); ok {
			return strings.Trim(value, ` "'`)
		}
	}
	return ""
}

// syncsEachWrite reports whether appendfsync is still always.
func (o overrides) syncsEachWrite() bool { return cmp.Or(o.value("appendfsync"), "always") == "always" }

// configuration is what the server reads from its standard input, so that starting needs no disk space.
func (o overrides) configuration(socket string) string {
	var quoted strings.Builder
	for _, b := range []byte(socket) {
		fmt.Fprintf(&quoted, `\x%02x`, b)
	}
	return fmt.Sprintf(defaults, DefaultMaxMemory(availableMemory())) + strings.Join(o, "\n") + "\n" + fmt.Sprintf(fixed, `"`+quoted.String()+`"`)
}
