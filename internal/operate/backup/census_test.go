package backup

import "testing"

func TestWhatHasShrunkByHalf(t *testing.T) {
	census := func(notifications, contacts, size int64) Contents {
		return Contents{Size: size, Counts: Counts{"log": notifications, "contact": contacts}}
	}
	for _, row := range []struct {
		before, now Contents
		want        string
	}{
		{census(100, 2, 3000), census(51, 1, 1000), ""},
		{census(4, 0, 900), census(1, 0, 900), "notifications (4 before, 1 now)"},
		{census(1000, 20, 1e6), census(2000, 10, 2e6), "contacts (20 before, 10 now)"},
		{census(10, 0, 1e6), census(10, 0, 1e3), "half of the data (1000000 bytes before, 1000 now)"},
	} {
		if got := row.now.Missing(row.before); got != row.want {
			t.Errorf("from %v to %v: %q, want %q", row.before, row.now, got, row.want)
		}
	}
}
