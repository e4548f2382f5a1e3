//go:build linux

package main

import (
	"testing"

	"herald/loadtest/scenario"
)

func TestIntegrationCommentLoadsReportTheirFigure(t *testing.T) {
	program := builtGateway(t)
	silence(t)

	// Every send needs Redis, six shards hold no less than one server, and a node has a heartbeat.
	for name, want := range map[string]struct {
		metric   string
		duration string
	}{
		"trips-scheduling": {scenario.RoundTrips, "1ms"},
		"trips-comment":    {scenario.RoundTrips, "1ms"},
		"comment-memory":   {scenario.ServersWorth, "1ms"},
		"idle-fallbacks":   {scenario.IdleCommands, "300ms"},
	} {
		t.Run(name, func(t *testing.T) {
			r := resultsOf(t, "load", name, "--program="+program, "--users=50", "--warm-up=1ms", "--duration="+want.duration)[0]

			got, _ := r.Median(want.metric)
			if failed(r) || got < 1 {
				t.Errorf("%s: %v, want at least 1; notes: %q", want.metric, got, r.Notes())
			}
		})
	}
}
