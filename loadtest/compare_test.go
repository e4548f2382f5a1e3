//go:build linux && compare

package main

import (
	"io"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/redistest"
	"herald/loadtest/report"
	"herald/loadtest/scenario"
	"herald/loadtest/target"
)

// The live loads alone fill every row about them.
func TestComparisonOfLiveResources(t *testing.T) {
	program := patientGateway(t, builtGateway(t), "")
	const short = 200 * time.Millisecond
	command := compareCmd{Quick: true, Live: true, Program: program}
	p := command.plan()
	p.suite.Connections = 40
	p.suite.WarmUp, p.suite.FirstWarmUp, p.suite.Fanout = short, short, short
	r := compareServers(t, p, command.kinds())
	if len(r.Table.Rows) != len(liveRowSpecs) {
		t.Fatalf("%d rows", len(r.Table.Rows))
	}
	for _, row := range r.Table.Rows {
		if !row.Known(0) || row.Goal != "" && row.Met == "" {
			t.Errorf("%s: %s, goal met: %q; %q", row.Name, row.Value(0), row.Met, r.Notes)
		}
	}
	for _, result := range r.Results {
		if failed(result) {
			t.Errorf("%s, %s: %q", result.Server, result.Scenario, result.Notes())
		}
	}
}

// A small comparison measures every part of each server.
func TestComparison(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a gateway and a peer")
	}
	redistest.Require(t, "redis-server")
	redistest.Require(t, "cc")
	const short = 200 * time.Millisecond
	p := compareCmd{Quick: true}.plan()
	p.idle = idlePlan{connections: 40, hold: short}
	p.suite.Users, p.suite.Connections, p.suite.Publishers, p.suite.FixedRate = 20, 20, 2, 100
	p.suite.WarmUp, p.suite.FirstWarmUp, p.suite.Publish, p.suite.FixedRateTime, p.suite.Redis, p.suite.Fanout = short, short, short, short, short, short
	r := compareServers(t, p, []target.Kind{target.Herald, target.Raw})
	for i, row := range r.Table.Rows[:len(rowSpecs)] {
		both := !strings.Contains(row.Name, "stored") && !strings.Contains(row.Name, "the delivering node") && !strings.HasPrefix(row.Name, "RSS") // memory of a few sockets is noise
		if both && (!row.Known(0) || row.Known(1) == (rowSpecs[i].part == scenario.PartNormal) || *row.Values[0] < 0) {
			t.Errorf("%s: %s, %s", row.Name, row.Value(0), row.Value(1))
		}
	}
	for _, result := range r.Results {
		// Two parts have a fixed rate; the others run at the maximum.
		rate, ok := result.Median(scenario.Rate)
		if paced := rate < 2*p.suite.FixedRate; ok && result.Scenario != scenario.PartConnect && paced != strings.HasPrefix(result.Scenario, scenario.PartFixedRate) {
			t.Errorf("%s, %s: %v a second", result.Server, result.Scenario, rate)
		}
		for _, worse := range []string{scenario.Lost, scenario.Errors} {
			if n, ok := result.Median(worse); ok && n != 0 {
				t.Errorf("%s, %s: %v %s", result.Server, result.Scenario, n, worse)
			}
		}
	}
}

func compareServers(t *testing.T, p plan, kinds []target.Kind) *report.Report {
	t.Helper()
	pr := startProgress(io.Discard, 0)
	defer pr.close()
	c, err := newComparison(t.Context(), p, pr, kinds)
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	if err := c.all(t.Context(), time.Now()); err != nil {
		t.Fatal(err)
	}
	return c.report()
}
