package rules

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
)

var update = flag.Bool("update", false, "write docs/reference and the generated parts of other files")

// Run `go test ./internal/testing/rules -run Generated -update` after a change.
func TestGeneratedPartsOfDocumentsAreCurrent(t *testing.T) {
	parts := []struct {
		document, name string
		generate       func(*testing.T) string
	}{
		{"docker-compose.yml", "settings", func(t *testing.T) string { return composeSettings(gatewayHelp(t)) }},
		{"deploy/kubernetes/herald.yaml", "manifests", func(t *testing.T) string { return renderChart(t, chartValues(t)) }},
	}
	for _, p := range parts {
		old := document(t, p.document)
		text, err := replacePart(old, p.name, p.generate(t))
		switch {
		case err != nil:
			t.Errorf("%s: %v", p.document, err)
		case text == old:
		case *update:
			if err := os.WriteFile(filepath.Join(top, p.document), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		default:
			t.Errorf("%s: the part %q is out of date: run go test ./internal/testing/rules -run Generated -update", p.document, p.name)
		}
	}
}

// composeItself are the settings that docker-compose.yml gives a value.
var composeItself = []string{
	"REDIS_URL", "HERALD_LISTEN", "HERALD_ADMIN_LISTEN", "HERALD_API_KEYS", "HERALD_API_KEYS_FILE", "HERALD_TRUSTED_PROXIES", "HERALD_DRAIN_DELAY", "HERALD_DRAIN",
	"HERALD_REBALANCE",
}

// composeSettings passes each other setting on to the gateways if it has a value where
// compose runs.
func composeSettings(help string) string {
	var lines []string
	for _, flag := range helpFlags(help) {
		if m := variable.FindStringSubmatch(flag.text); m != nil && !slices.Contains(composeItself, m[1]) {
			lines = append(lines, "  "+m[1]+":\n")
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

// replacePart replaces the text between the comments "# NAME: generated" and "# NAME: end", which must be there once each.
func replacePart(text, name, part string) (string, error) {
	begin, end := "# "+name+": generated\n", "  # "+name+": end\n"
	before, rest, ok := strings.Cut(text, begin)
	_, after, closed := strings.Cut(rest, end)
	if !ok || !closed || strings.Contains(after, begin) {
		return "", fmt.Errorf("no part between %q and %q", begin, end)
	}
	return before + begin + part + end + after, nil
}

func TestReplacePart(t *testing.T) {
	got, err := replacePart("a\n# x: generated\nold\n  # x: end\nb", "x", "new\n")
	if want := "a\n# x: generated\nnew\n  # x: end\nb"; err != nil || got != want {
		t.Errorf("got %q, %v", got, err)
	}
	for _, text := range []string{"", "# x: generated\n", "  # x: end\n# x: generated\n"} {
		if _, err := replacePart(text, "x", ""); err == nil {
			t.Errorf("%q: accepted", text)
		}
	}
}

var (
	flagStart = regexp.MustCompile(`^ {2,6}(?:-\w, )? *(--[a-z][a-z-]*)(?:=(\S+))?(?:\s{2,}(.*))?$`)
	variable  = regexp.MustCompile(`\s*\(\$([A-Z_]+)\)\.?$`)
	// literal matches what the page shows in code font: a value in quotes, a variable, or a pattern of names.
	literal = regexp.MustCompile(`"([^"]+)"|\b((?:HERALD|REDIS)_[A-Z_]*\*?|[\w-]+\*)`)
	// fileVariant matches the help of a setting's _FILE variable, which directly follows the setting.
	fileVariant = regexp.MustCompile(`^Reads \w+ from a file(?:(, with one entry per line)|[^.(]+)(\. The gateway reloads the file)?`)
)

// settingsPage is the list of docs/reference/settings.md: each flag of `gateway serve --help` that
// has a variable, in the section of its group. Each has its own heading, because search results point to headings.
func settingsPage(help string, defaults map[string]string) (string, error) {
	var b strings.Builder
	section := ""
	for _, flag := range helpFlags(help) {
		m := variable.FindStringSubmatch(flag.text)
		if m == nil {
			continue
		}
		if file := fileVariant.FindStringSubmatch(flag.text); file != nil {
			b.WriteString(wrap("File: `"+m[1]+"`"+file[1]+file[2]+".", ""))
			continue
		}
		if flag.section == "" {
			return "", fmt.Errorf("%s is in no section of app.Sections", m[1])
		}
		if flag.section != section {
			section = flag.section
			fmt.Fprintf(&b, "\n## %s\n", section)
		}
		text := literal.ReplaceAllString(strings.TrimSuffix(flag.text, m[0]), "`$1$2`") + "."
		fmt.Fprintf(&b, "\n### `%s`\n\n%s\n%s\n", m[1], wrap(text, ""), flagAndDefault(flag, defaults[flag.name]))
	}
	return b.String() + "\n", nil
}

// flagAndDefault is the last line of a setting. The help shows either a placeholder or the default after a flag.
func flagAndDefault(flag helpFlag, byDefault string) string {
	form := flag.name
	if flag.value != "" && flag.value != byDefault {
		form += "=" + flag.value
	}

	line := "Flag: `" + form + "`."
	if byDefault != "" && byDefault != "0" {
		line += " Default: `" + byDefault + "`."
	}

	return line
}

var (
	field      = regexp.MustCompile("(?m)^\t(\\w+)\\s+\\S+\\s+`(.*)`$")
	nameTag    = regexp.MustCompile(`\bname:"([^"]*)"`)
	defaultTag = regexp.MustCompile(`\bdefault:"([^"]*)"`)
	wordStart  = regexp.MustCompile(`([a-z0-9])([A-Z])`)
)

// settingsSource returns the code of internal/app, where each feature declares its settings.
func settingsSource(t *testing.T) (source string) {
	for _, f := range sources(t) {
		if f.Package() == "internal/app" {
			source += document(t, f.Path)
		}
	}
	return source
}

// defaults reads the defaults of flags from the tags of Go structs.
func defaults(source string) map[string]string {
	list := map[string]string{}
	for _, m := range field.FindAllStringSubmatch(source, -1) {
		name := strings.ToLower(wordStart.ReplaceAllString(m[1], "$1-$2"))
		if tag := nameTag.FindStringSubmatch(m[2]); tag != nil {
			name = tag[1]
		}
		if tag := defaultTag.FindStringSubmatch(m[2]); tag != nil {
			list["--"+name] = tag[1]
		}
	}
	return list
}

func hasAnyPrefix(s string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(s, p) })
}

type helpFlag struct{ name, value, text, section string }

// helpFlags reads the flags of a help text, whose descriptions continue on indented lines.
func helpFlags(help string) (flags []helpFlag) {
	_, help, _ = strings.Cut(help, "\nFlags:\n")
	section := ""
	for line := range strings.Lines(help) {
		line = strings.TrimRight(line, "\n")
		if m := flagStart.FindStringSubmatch(line); m != nil {
			flags = append(flags, helpFlag{m[1], strings.Trim(m[2], `"`), m[3], section})
		} else if len(flags) > 0 && strings.HasPrefix(line, "      ") {
			last := &flags[len(flags)-1]
			last.text = strings.TrimSpace(last.text + " " + strings.TrimSpace(line))
		} else if strings.HasPrefix(line, "Commands:") {
			break
		} else if line != "" {
			section = strings.TrimSuffix(line, ":")
		}
	}
	return flags
}

// wrap breaks text at 98 columns; further lines begin with indent.
func wrap(text, indent string) string {
	var b strings.Builder
	column := 0
	for i, word := range strings.Fields(text) {
		n := len([]rune(word))
		switch {
		case i == 0:
		case column+1+n > 98:
			b.WriteString("\n" + indent)
			column = len(indent)
		default:
			b.WriteByte(' ')
			column++
		}
		b.WriteString(word)
		column += n
	}
	return b.String() + "\n"
}

func TestSettingsPage(t *testing.T) {
	help := "x\n\nFlags:\n  -h, --help           Help.\n\nProcess:\n  --ping=25s       Between pings\n                       to one ($HERALD_PING).\n" +
		"\nAddresses and Redis:\n      --redis-url=URL\n                       A Redis at \"<host>\", not HERALD_DATA or X-*\n                       ($REDIS_URL).\n      --version        Print.\n\nCommands:\n  serve [flags]\n"
	got, err := settingsPage(help, defaults("\tRedisURL string `name:\"redis-url\" default:\"none\"`\n\tPing time.Duration `default:\"25s\"`\n"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"\n### `HERALD_PING`\n\nBetween pings to one.\n\nFlag: `--ping`. Default: `25s`.\n",
		"\n### `REDIS_URL`\n\nA Redis at `<host>`, not `HERALD_DATA` or `X-*`.\n\nFlag: `--redis-url=URL`. Default: `none`.\n",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in %q", want, got)
		}
	}
	if _, err := settingsPage("\nFlags:\n      --new=1      New ($HERALD_NEW).\n", nil); err == nil {
		t.Error("a setting without a group was accepted")
	}
}

func gatewayHelp(t *testing.T) string {
	t.Helper()

	return gatewayOutput(t, "serve", "--help")
}

func gatewayOutput(t *testing.T, args ...string) string {
	t.Helper()

	cmd := exec.CommandContext(t.Context(), gatewaytest.Build(t), args...)
	cmd.Env = append(os.Environ(), "COLUMNS=76") // the widest code that the site shows without scrolling

	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("gateway %s: %v\n%s", strings.Join(args, " "), err, out)
	}

	return string(out)
}
