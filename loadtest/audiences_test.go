//go:build linux

package main

import (
	"testing"

	"herald/loadtest/scenario"
)

func TestBroadcastLoadsReachTheirAudience(t *testing.T) {
	program := patientGateway(t, builtGateway(t), "")
	silence(t)
	for name, want := range map[string]map[string]float64{
		"topic":                 {scenario.Copies: 2500, scenario.Lost: 0, scenario.Errors: 0},
		"topic-inboxes":         {scenario.Copies: 2500, scenario.Lost: 0, scenario.Errors: 0},
		"everyone":              {scenario.Copies: 20, scenario.Lost: 0, scenario.AbsentCopies: 0},
		"ephemeral":             {scenario.Lost: 0, scenario.Duplicates: 0, scenario.Errors: 0},
		"ephemeral-preferences": {scenario.Lost: 0, scenario.Duplicates: 0, scenario.Errors: 0},
	} {
		t.Run(name, func(t *testing.T) {
			r := resultsOf(t, "load", name, "--program="+program, "--members=2500", "--users=20", "--runs=1", "--warm-up=20ms", "--duration=50ms")[0]
			for metric, n := range want {
				if got, ok := r.Median(metric); !ok || got != n {
					t.Errorf("%s: %v (measured: %t), want %v", metric, got, ok, n)
				}
			}
		})
	}
}
