//go:build linux

package main

import (
	"math"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/footprint"
	"herald/internal/inbox"
	"herald/internal/operate/retention"
	"herald/loadtest/scenario"
	"herald/loadtest/target"
)

func TestTheSizingTableAndTheDoctorMatchMeasuredPublishPatterns(t *testing.T) {
	builder := &target.Builder{}
	builder.Use(builtGateway(t))

	for _, mix := range scenario.SizingMixes {
		t.Run(mix.Name, func(t *testing.T) {
			t.Parallel()
			measured, forecast := measureMix(t, builder, mix)

			// The notes last only a week, so neither figure has them.
			if mix.Emailed() {
				measured -= footprint.BounceNote
			}

			table := mix.ByFormula()
			t.Logf("bytes per notification: %.0f measured, %.0f in the table, %.0f by the doctor", measured, table, forecast)

			if math.Abs(table/measured-1) > 0.15 {
				t.Error("the table is more than 15% off")
			}
			if math.Abs(forecast/measured-1) > 0.15 {
				t.Error("the doctor is more than 15% off")
			}
		})
	}
}

// measureMix returns the bytes of each notification, and those that the doctor expects for each further one.
func measureMix(t *testing.T, builder *target.Builder, mix scenario.SizingMix) (measured, forecast float64) {
	t.Helper()

	s := sizingSpec()
	server, err := s.setup.Start(t.Context(), builder)
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()

	env, err := scenario.NewEnv(server, 1, func(string, time.Duration) {})
	if err != nil {
		t.Fatal(err)
	}
	defer env.Close()

	tracker := scenario.NewTracker(env, s.defaults)

	bytes, notifications, err := tracker.Measure(t.Context(), mix)
	if err != nil {
		t.Fatal(err)
	}

	t.Logf("commands per notification: %.0f", tracker.Commands/notifications)

	rdb := redis.NewClient(&redis.Options{Addr: server.Redis, ReadTimeout: time.Minute})
	defer rdb.Close()

	// A new history counts as a day, so with 30 hours it grows by a quarter.
	growth, err := retention.Growth(t.Context(), rdb, inbox.Options{LogRetention: 30 * time.Hour, LogLength: 1000})
	if err != nil {
		t.Fatal(err)
	}

	const warmUp = footprint.Watchers * footprint.Events

	return bytes / notifications, 4 * float64(growth) / (notifications + warmUp)
}
