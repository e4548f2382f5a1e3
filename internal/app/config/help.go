package config

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// Section is a group of settings in the help.
type Section struct {
	Heading  string
	Prefixes []string // of the variables; the first section that matches a variable has it
	Optional bool     // real-time delivery needs none of these settings
}

// sectionOf returns the index of a flag's section, or -1.
func (s *Settings) sectionOf(flag *kong.Flag) int {
	return slices.IndexFunc(s.sections, func(section Section) bool {
		return len(flag.Envs) > 0 && slices.ContainsFunc(section.Prefixes, func(prefix string) bool { return strings.HasPrefix(flag.Envs[0], prefix) })
	})
}

// groupFlags makes kong print the flags under the headings of their sections.
func (s *Settings) groupFlags(flags []*kong.Flag) {
	slices.SortStableFunc(flags, func(a, b *kong.Flag) int { return s.sectionOf(a) - s.sectionOf(b) })

	for _, flag := range flags {
		i := s.sectionOf(flag)
		if i >= 0 {
			flag.Group = &kong.Group{Key: s.sections[i].Heading, Title: s.sections[i].Heading + ":"}
		}
	}
}

// expandHelp turns "help COMMAND" into "COMMAND --help".
func expandHelp(args []string) (_ []string, expanded bool) {
	if len(args) == 0 || args[0] != "help" {
		return args, false
	}
	rest := slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return arg == "help" })
	return append(rest, "--help"), true
}

// printHelp prints the list of commands, or one command with its own flags and the settings that its
// tag shows names. The others are hidden, but every command accepts them. "help" adds the basic settings
// to the list of commands, and --help does not, so that it fits a screen.
func (s *Settings) printHelp(options kong.HelpOptions, ctx *kong.Context) error {
	command := ctx.Selected()
	if command == nil {
		text := overview(ctx.Model)
		if s.showBasics {
			text += "\nFor a first deployment, start with these settings. Each is also a flag:\n" + s.basics(ctx.Model, false)
			text += "\nEmail and push notifications are optional. To send them, add these:\n" + s.basics(ctx.Model, true)
		}
		_, err := fmt.Fprint(ctx.Stdout, text)
		return err
	}
	for _, flag := range ctx.Model.Flags {
		if !flag.Hidden && flag != ctx.Model.HelpFlag && !names(command, "shows", flag) {
			flag.Hidden = true
			defer func() { flag.Hidden = false }()
		}
	}
	if command.Tag.Get("shows") == "*" {
		s.groupFlags(ctx.Model.Flags)
	}
	return kong.DefaultHelpPrinter(options, ctx)
}

// overview has one line for each command, and then the description as it is.
func overview(app *kong.Application) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Usage: %s [<command>] [flags]\n\nCommands:\n", app.Name)
	for _, command := range app.Children {
		fmt.Fprintf(&b, "  %-12s %s\n", command.Name, command.Help)
	}
	fmt.Fprintf(&b, "\n%s\n", app.Help)
	return b.String()
}

// basics lists the settings that have the tag basic, either of the optional sections or of the others, within 76 columns.
func (s *Settings) basics(app *kong.Application, optional bool) string {
	const nameWidth, width = 24, 76
	var b strings.Builder
	for _, flag := range app.Flags {
		i := s.sectionOf(flag)
		if !flag.Tag.Has("basic") || optional != (i >= 0 && s.sections[i].Optional) {
			continue
		}
		sentence, _, _ := strings.Cut(flag.Help+" ", ". ")
		line := fmt.Sprintf("  %-*s", nameWidth-1, flag.Envs[0])
		for word := range strings.FieldsSeq(sentence + ".") {
			if len(line)+1+len(word) > width {
				b.WriteString(line + "\n")
				line = strings.Repeat(" ", nameWidth+1)
			}
			line += " " + word
		}
		b.WriteString(line + "\n")
	}
	return b.String()
}

// names reports whether a tag of the command has a pattern that matches the flag.
func names(command *kong.Node, tag string, flag *kong.Flag) bool {
	return slices.ContainsFunc(strings.Fields(command.Tag.Get(tag)), func(pattern string) bool {
		matches, _ := path.Match(pattern, flag.Name)
		return matches
	})
}

// readsFew reports whether a command, which may be nil, ignores most variables.
func readsFew(command *kong.Node) bool { return command != nil && command.Tag.Has("reads") }
