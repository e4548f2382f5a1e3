package recipients

import (
	"testing"
	"time"
)

func TestQuietUntilIsTheFirstMinuteThatIsNotQuiet(t *testing.T) {
	for _, hours := range [][2]string{{"22:00", "07:00"}, {"22:00", "02:30"}, {"02:30", "02:15"}, {"13:00", "24:00"}} {
		p := Preferences{QuietHours: &QuietHours{From: hours[0], To: hours[1], Timezone: "Europe/Berlin"}}
		for _, change := range []time.Time{time.Date(2027, 3, 28, 1, 0, 0, 0, time.UTC), time.Date(2027, 10, 31, 1, 0, 0, 0, time.UTC)} {
			var end time.Time
			for at := change.Add(26 * time.Hour); at.After(change.Add(-26 * time.Hour)); at = at.Add(-15 * time.Minute) {
				got := p.QuietUntil(at.Add(time.Second))
				if !p.QuietAt(at) {
					if end = at; !got.IsZero() {
						t.Errorf("%v is not quiet at %v, but ends at %v", hours, at, got)
					}
				} else if !end.IsZero() && end.Sub(at) <= 24*time.Hour && !got.Equal(end) {
					t.Errorf("%v at %v: %v, want %v", hours, at, got, end)
				}
			}
		}
	}
	always := Preferences{QuietHours: &QuietHours{From: "00:00", To: "24:00"}}
	if ahead := always.QuietUntil(written).Sub(written); ahead < 24*time.Hour || ahead > 48*time.Hour {
		t.Errorf("all day: %v ahead", ahead)
	}
}
