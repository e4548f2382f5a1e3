package recipients

import (
	"math/rand/v2"
	"testing"
	"time"
)

func mustZone(t *testing.T, name string) *time.Location {
	t.Helper()

	zone, err := location(name)
	if err != nil {
		t.Fatal(err)
	}

	return zone
}

func TestNextDigest(t *testing.T) {
	const layout = "2006-01-02 15:04 -0700"
	const berlin = "Europe/Berlin"
	const lordHowe = "Australia/Lord_Howe"
	const newYork = "America/New_York"
	const hour, month = time.Hour, 30 * 24 * time.Hour

	for _, c := range []struct {
		name, zone, schedule, digestAt string
		lasts                          time.Duration
		now, want                      string
	}{
		{"before the hour", berlin, Daily, "", month, "2026-01-06 08:59 +0100", "2026-01-06 09:00 +0100"},
		{"at the hour", berlin, Daily, "", month, "2026-01-06 09:00 +0100", "2026-01-07 09:00 +0100"},
		{"another date than in UTC", "Asia/Kolkata", Daily, "00:15", month, "2026-01-06 00:10 +0530", "2026-01-06 00:15 +0530"},
		{"a day of 23 hours", berlin, Daily, "", month, "2026-03-28 09:01 +0100", "2026-03-29 09:00 +0200"},
		{"a day of 25 hours", berlin, Daily, "", month, "2026-10-24 09:01 +0200", "2026-10-25 09:00 +0100"},
		{"a skipped hour in the east", berlin, Daily, "02:30", month, "2026-03-29 01:00 +0100", "2026-03-29 03:30 +0200"},
		{"a skipped hour in the west", newYork, Daily, "02:30", month, "2026-03-08 01:00 -0500", "2026-03-08 03:30 -0400"},
		{"a skipped midnight", "America/Havana", Daily, "00:00", month, "2026-03-07 12:00 -0500", "2026-03-08 01:00 -0400"},
		{"a skipped half hour", lordHowe, Daily, "02:15", month, "2026-10-04 01:00 +1030", "2026-10-04 02:45 +1100"},
		{"a day of 24.5 hours", lordHowe, Daily, "", month, "2026-04-04 09:01 +1100", "2026-04-05 09:00 +1030"},
		{"early on Monday", berlin, Weekly, "", month, "2026-01-05 08:00 +0100", "2026-01-05 09:00 +0100"},
		{"late on Monday", berlin, Weekly, "", month, "2026-03-23 10:00 +0100", "2026-03-30 09:00 +0200"},
		{"it ends on Friday noon", berlin, Weekly, "", 72 * hour, "2026-01-06 12:00 +0100", "2026-01-09 09:00 +0100"},
		{"it ends on Monday at the hour", berlin, Weekly, "", 45 * hour, "2026-01-10 12:00 +0100", "2026-01-11 09:00 +0100"},
		{"it ends before any hour", berlin, Weekly, "", hour, "2026-01-06 12:00 +0100", "2026-01-07 09:00 +0100"},
	} {
		now, err := time.Parse(layout, c.now)
		if err != nil {
			t.Fatal(err)
		}

		zone := mustZone(t, c.zone)
		choice := Choice{DigestAt: c.digestAt, now: now}
		wall := choice.NextDigest(c.schedule, zone, now.Add(c.lasts))

		if got := InZone(wall, zone).Format(layout); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

// The hours are those at which clocks change, so some are skipped and some repeated.
func TestEveryDayHasOneDigest(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))

	for _, name := range []string{"Europe/Berlin", "Asia/Kolkata", "Australia/Lord_Howe", "America/New_York", "America/Santiago"} {
		for _, digestAt := range []string{"00:00", "01:30", "01:45", "02:00", "02:15", "23:30"} {
			zone := mustZone(t, name)
			next := func(now time.Time) time.Time {
				choice := Choice{DigestAt: digestAt, now: now}
				return choice.NextDigest(Daily, zone, now.AddDate(1, 0, 0))
			}

			wall := next(time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC))
			for range 365 {
				following := wall.AddDate(0, 0, 1)
				from, to := InZone(wall, zone), InZone(following, zone)
				between := from.Add(time.Duration(random.Int64N(int64(to.Sub(from)))))

				for _, now := range []time.Time{from, from.Add(time.Hour), between, to.Add(-time.Second)} {
					if got := next(now); !got.Equal(following) {
						t.Fatalf("%s at %s: %v joins %v, want %v", name, digestAt, now, got, following)
					}
				}

				wall = following
			}
		}
	}
}
