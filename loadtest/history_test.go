//go:build linux

package main

import (
	"math"
	"testing"

	"herald/internal/base/footprint"
	"herald/loadtest/scenario"
)

func TestTheFootprintIsWhatRedisUses(t *testing.T) {
	program := builtGateway(t)
	silence(t)

	r := resultsOf(t, "load", "history", "--program="+program, "--users=2")[0]
	frame, _ := r.Median(scenario.BytesPerFrame)

	for _, c := range []struct {
		metric string
		want   float64
	}{
		{scenario.BytesPerNotification, footprint.Notification(footprint.MeasuredMessage)},
		{scenario.BytesPerNotification, float64(footprint.Entries(1, int64(frame)))},
		{scenario.BytesPerEmail, footprint.Email(scenario.UsualHistory)},
		{scenario.BytesPerEmailOfMany, footprint.Email(scenario.LongHistory)},
		{scenario.BytesPerBounceNote, footprint.BounceNote},
	} {
		// Versions of Redis differ, and the allocator rounds up by as much as a quarter.
		if got, _ := r.Median(c.metric); math.Abs(got/c.want-1) > 0.2 {
			t.Errorf("%s: %.0f bytes, but package footprint says %.0f", c.metric, got, c.want)
		}
	}

	if got, _ := r.Median(scenario.BytesPerEmail); got > 180 {
		t.Errorf("an email adds %.0f bytes, want at most 180", got)
	}
}
