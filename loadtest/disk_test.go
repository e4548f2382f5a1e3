//go:build linux

package main

import (
	"testing"

	"herald/internal/testing/redistest"
	"herald/loadtest/scenario"
)

func TestDataLoadsCountSyncsAndCommands(t *testing.T) {
	program := builtGateway(t)
	redistest.Require(t, "cc")
	silence(t)

	// Every request is synced, and each of the five members needs a command.
	for name, least := range map[string]struct{ syncs, commands float64 }{
		"data-comment":   {1, 5},
		"slow-topic":     {1, 5},
		"data-email":     {0.2, 1},
		"data-workspace": {0.2, 1},
		"data-flows":     {0.2, 1},
		"data-recall":    {0.2, 1},
	} {
		t.Run(name, func(t *testing.T) {
			r := resultsOf(t, "load", name, "--program="+program, "--members=5", "--publishers=1", "--duration=50ms")[0]

			syncs, _ := r.Median(scenario.Syncs)
			commands, _ := r.Median(scenario.Commands)
			if failed(r) || syncs < least.syncs || commands < least.commands {
				t.Errorf("%v syncs and %v commands, want at least %+v; notes: %q", syncs, commands, least, r.Notes())
			}
		})
	}
}
