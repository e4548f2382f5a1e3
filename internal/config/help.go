package config

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// expandHelp turns "help COMMAND" into "COMMAND --help".
func expandHelp(args []string) []string {
	if len(args) == 0 || args[0] != "help" {
		return args
	}
	rest := slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return arg == "help" })
	return append(rest, "--help")
}

// printHelp prints the list of commands, or one command with its own flags and the settings that its
// tag shows names. The others are hidden, but every command accepts them.
func printHelp(options kong.HelpOptions, ctx *kong.Context) error {
	command := ctx.Selected()
	if command == nil {
		_, err := fmt.Fprint(ctx.Stdout, overview(ctx.Model))
		return err
	}
	for _, flag := range ctx.Model.Flags {
		if !flag.Hidden && flag != ctx.Model.HelpFlag && !names(command, "shows", flag) {
			flag.Hidden = true
			defer func() { flag.Hidden = false }()
		}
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

// names reports whether a tag of the command has a pattern that matches the flag.
func names(command *kong.Node, tag string, flag *kong.Flag) bool {
	return slices.ContainsFunc(strings.Fields(command.Tag.Get(tag)), func(pattern string) bool {
		matches, _ := path.Match(pattern, flag.Name)
		return matches
	})
}

// readsFew reports whether a command, which may be nil, ignores most variables.
func readsFew(command *kong.Node) bool { return command != nil && command.Tag.Has("reads") }
