// Package config reads settings from arguments, variables and files, explains mistakes in them, and
// reloads files that change. It never reads the environment of the process.
//
// A setting is a struct field with kong's tags. Its variable is HERALD_ and the name of its flag.
// There are four more tags:
//
//   - secret: it can also be given as a file, in <NAME>_FILE, and no message repeats its value
//   - file: it can also be given as a file, but is not a secret
//   - reload: a module applies the file when it changes (module.Reload)
//   - basic: a first deployment needs it, so "help" lists it, with the first sentence of its help
//
// Every command accepts the flags of all settings. Two tags of a command list settings, as patterns of
// flag names separated by spaces:
//
//   - shows: its help lists these settings; without the tag, none
//   - reads: it ignores all other HERALD_* variables, even invalid or unknown ones
package config

import (
	"errors"
	"reflect"
	"strings"

	"github.com/alecthomas/kong"
)

// Program describes the command line around the settings. The zero value has only settings.
type Program struct {
	Description string // printed below the list of commands, without wrapping
	Version     string
	Commands    any       // pointer to a struct with kong's commands and further flags
	Sections    []Section // the headings of the help that shows all settings
}

// Settings records where the settings came from. Their values are in the structs given to New.
type Settings struct {
	Command  string   // the subcommand, without its arguments
	Warnings []string // about the settings, for the log

	parser     *kong.Kong
	sections   []Section
	command    *kong.Node // nil if the program has no commands
	showBasics bool       // the arguments begin with "help"
	restore    []func()   // each puts a struct back as New got it
	environ    map[string]string
	flagged    map[string]bool     // names of the flags on the command line
	files      []*settingFile      // of the settings with the tag secret or file
	fromFile   map[string]bool     // settings, by variable, that a file has set
	suspicious map[string][]string // by variable: what is probably wrong with its value
}

// New returns the settings in the tagged fields of structs. It ignores elements that are not pointers.
func New(p Program, structs []any) *Settings {
	s := &Settings{sections: p.Sections}
	for _, one := range structs {
		if v := reflect.ValueOf(one); v.Kind() == reflect.Pointer {
			initial := reflect.ValueOf(v.Elem().Interface())
			s.restore = append(s.restore, func() { v.Elem().Set(initial) })
		}
	}
	s.parser = s.newParser(p, structs)
	return s
}

// Read fills the structs from arguments and NAME=value variables. Of two variables with one name the
// later counts. Its error names the flag or variable. --help and --version print their text and exit the
// process. Each call starts afresh, and is much cheaper than New.
func (s *Settings) Read(args, environ []string) error {
	for _, restore := range s.restore {
		restore()
	}
	s.environ, s.flagged = map[string]string{}, map[string]bool{}
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		s.environ[name] = value
	}
	args, s.showBasics = expandHelp(args)
	parsed, err := s.parser.Parse(args)
	if err != nil {
		return plainly(s.parser, args, err)
	}
	s.Command, _, _ = strings.Cut(parsed.Command(), " ")
	for _, step := range parsed.Path {
		if step.Flag != nil {
			s.flagged[step.Flag.Name] = true
		}
	}
	return nil
}

// Load reads the settings' files, and warns of variables and values that look like mistakes. With
// strict, an unknown HERALD_* variable is an error.
func (s *Settings) Load(strict bool) error {
	if s.Warnings = unknownVariables(s.parser, s.environ); len(s.Warnings) > 0 && strict && !readsFew(s.command) {
		return errors.New(s.Warnings[0])
	}
	public, err := s.readFiles()
	if err != nil {
		return err
	}
	s.Warn(public...)
	s.Warn(misnamedVariables(variables(s.parser), s.environ)...)
	return s.examine(valuesOf(s.parser))
}

// Warn adds to Warnings.
func (s *Settings) Warn(texts ...string) { s.Warnings = append(s.Warnings, texts...) }

// Variable returns the value of a variable, "" if it is not set.
func (s *Settings) Variable(name string) string { return s.environ[name] }

// Flagged reports whether the command line has a flag, such as "listen".
func (s *Settings) Flagged(name string) bool { return s.flagged[name] }

// Flags returns the flags of all commands.
func (s *Settings) Flags() []*kong.Flag { return allFlags(s.parser) }

// NameOf returns the variable that a setting came from: its own, or that of its file.
func (s *Settings) NameOf(setting string) string {
	if s.fromFile[setting] {
		return setting + "_FILE"
	}
	return setting
}
