package main

import (
	"fmt"
	"io"
	"maps"
	"slices"

	"herald/internal/redis/redisx"
)

type scriptCommand struct {
	Name string `arg:"" optional:"" env:"-" help:"The script to print, such as broker/publish."`
}

// Help implements kong.HelpProvider.
func (scriptCommand) Help() string {
	return `The command prints the script as the gateway assembles it for Redis with the default settings. Leave out the name to list all scripts.`
}

// run prints one script, or the names of all, and returns the exit code.
func (c scriptCommand) run(out io.Writer) int {
	scripts := redisx.Scripts()
	if c.Name == "" {
		for _, name := range slices.Sorted(maps.Keys(scripts)) {
			fmt.Fprintln(out, name)
		}
		return 0
	}
	text, ok := scripts[c.Name]
	if !ok {
		return complain(fmt.Errorf("no script is named %q: \"gateway script\" lists them", c.Name), 2)
	}
	fmt.Fprint(out, text)
	return 0
}
