package release

import (
	"cmp"
	"context"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
)

// Both programs have each command and flag of a release, also if it is hidden now, with its variable,
// its default and its choices.
func TestFlags(t *testing.T) {
	lastRelease(t, func(t *testing.T, r gatewaytest.Release) { compareFlags(t, r, "cmd/gateway", gatewaytest.Build(t)) })
}

func TestIntegrationLoadtestFlags(t *testing.T) {
	lastRelease(t, func(t *testing.T, r gatewaytest.Release) {
		compareFlags(t, r, "loadtest", gatewaytest.BuildProgram(t, "loadtest"))
	})
}

func compareFlags(t *testing.T, r gatewaytest.Release, pkg, today string) {
	name, old := path.Base(pkg), r.Build(t, pkg)
	oldTags, tags := flagTags(t, r.Dir(t), pkg), flagTags(t, top, pkg)
	if name == "gateway" {
		maps.Copy(tags, flagTags(t, top, "internal/app"))
		maps.Copy(oldTags, flagTags(t, r.Dir(t), "internal/app"))
	}
	tried := map[string]bool{}
	for _, command := range commands(t, old) {
		flags := flagsOf(t, old, command)
		if out, code := runProgram(t, today, command, "--help"); code != 0 {
			reportDifferences(t, r, name+" "+command+" is missing: "+lastLine(out))
			continue
		}
		reportDifferences(t, r, rejectedFlags(t, name, today, command, flags)...)
		listed := flagsOf(t, today, command)
		if name == "gateway" { // every command accepts the settings, but only serve lists them all
			maps.Copy(listed, flagsOf(t, today, "serve"))
		}
		for f, was := range flags {
			if tried[f] {
				continue
			}
			tried[f] = true
			requireKept(t, r, name+" "+f+" variables", set(was.variables...), set(listed[f].variables...))
			for _, tag := range oldTags[f] {
				checkDefault(t, r, name+" "+f, tag.Get("default"), tags[f])
				if tag.Get("enum") != "" {
					requireKept(t, r, name+" "+f+" choices", choices(t, old, command, f), choices(t, today, command, f))
				}
			}
		}
	}
}

// rejectedFlags returns a difference for each flag that a program's command does not accept.
func rejectedFlags(t *testing.T, name, program, command string, flags map[string]listedFlag) (list []string) {
	t.Helper()
	var args []string
	for _, f := range slices.Sorted(maps.Keys(flags)) {
		args = append(args, flags[f].example(f))
	}
	together, code := runProgram(t, program, slices.Concat([]string{command}, args, []string{"--help"})...)
	if code == 0 {
		return nil
	}
	for _, arg := range args {
		if out, code := runProgram(t, program, command, arg, "--help"); code != 0 {
			list = append(list, name+" "+arg+" is rejected by "+command+": "+lastLine(out))
		}
	}
	if list == nil {
		return []string{name + " " + command + " rejects its flags together: " + lastLine(together)}
	}
	return list
}

func checkDefault(t *testing.T, r gatewaytest.Release, flag, was string, today []reflect.StructTag) {
	t.Helper()
	same := func(tag reflect.StructTag) bool { return tag.Get("default") == was }
	if was != "" && was != "0" && !slices.ContainsFunc(today, same) {
		reportDifferences(t, r, flag+": the default is no longer "+was)
	}
}

// choices returns the values of a flag that the error about another value lists.
func choices(t *testing.T, program, command, flag string) map[string]any {
	t.Helper()
	out, _ := runProgram(t, program, command, flag+"=?")
	m := oneOf.FindStringSubmatch(out)
	if m == nil {
		t.Fatalf("%s %s lists no choices: %s", command, flag, lastLine(out))
	}
	return set(word.FindAllString(m[1], -1)...)
}

// runProgram returns what a program prints, and its exit code.
func runProgram(t *testing.T, program string, args ...string) (string, int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = []string{noExitDelay}
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return text[strings.LastIndex(text, "\n")+1:]
}

var (
	oneOf       = regexp.MustCompile(`must be one of (.*)(?: but got|, not) "\?"`)
	word        = regexp.MustCompile(`[\w-]+`)
	commandLine = regexp.MustCompile(`(?m)^  ([a-z]+)\b`)
	flagLine    = regexp.MustCompile(`^ {2,6}(?:-\w, )?(--[\w-]+)(?:=(\S+))?`)
	variable    = regexp.MustCompile(`\$([A-Z_]+)`)
)

// commands returns the commands in a program's help.
func commands(t *testing.T, program string) (list []string) {
	t.Helper()
	help, _ := runProgram(t, program, "--help")
	_, section, _ := strings.Cut(help, "\nCommands:")
	for _, m := range commandLine.FindAllStringSubmatch(section, -1) {
		list = append(list, m[1])
	}
	if len(list) == 0 {
		t.Fatalf("no commands in\n%s", help)
	}
	return list
}

// listedFlag is a flag as the help lists it.
type listedFlag struct {
	value     string // its placeholder or default; "" for a switch
	variables []string
}

// example returns the flag with a value of its type. Some flags need a file that exists.
func (f listedFlag) example(name string) string {
	if f.value == "" {
		return name
	}
	value, _, _ := strings.Cut(strings.Trim(f.value, `"`), "|")
	if value == strings.ToUpper(value) {
		value = cmp.Or(map[string]string{"TIME": "1s", "FILE": "releases.txt"}[value], "1")
	}
	return name + "=" + value
}

func flagsOf(t *testing.T, program, command string) map[string]listedFlag {
	t.Helper()
	help, _ := runProgram(t, program, command, "--help")
	flags, name := map[string]listedFlag{}, ""
	for line := range strings.Lines(help) {
		if m := flagLine.FindStringSubmatch(line); m != nil {
			name = m[1]
			flags[name] = listedFlag{value: m[2]}
		}
		for _, m := range variable.FindAllStringSubmatch(line, -1) {
			flags[name] = listedFlag{flags[name].value, append(flags[name].variables, m[1])}
		}
	}
	if _, ok := flags["--help"]; !ok {
		t.Fatalf("no flags in\n%s", help)
	}
	delete(flags, "")
	return flags
}

var (
	taggedField = regexp.MustCompile("(?m)^\t(\\w+) +\\S+ +`(.*help:\".*)`")
	wordStart   = regexp.MustCompile(`([a-z0-9])([A-Z])`)
)

// flagTags returns the struct tags that declare a program's flags, by flag. The help shows a
// placeholder in place of many defaults and choices.
func flagTags(t *testing.T, root, pkg string) map[string][]reflect.StructTag {
	t.Helper()
	tags := map[string][]reflect.StructTag{}
	err := fs.WalkDir(os.DirFS(root), pkg, func(name string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go") {
			for _, m := range taggedField.FindAllStringSubmatch(readFile(t, root, name), -1) {
				tag := reflect.StructTag(m[2])
				flag := "--" + cmp.Or(tag.Get("name"), strings.ToLower(wordStart.ReplaceAllString(m[1], "$1-$2")))
				tags[flag] = append(tags[flag], tag)
			}
		}
		return err
	})
	if err != nil || len(tags) == 0 {
		t.Fatalf("no flags in %s: %v", pkg, err)
	}
	return tags
}
