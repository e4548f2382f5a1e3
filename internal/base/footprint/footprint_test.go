package footprint_test

import (
	"fmt"
	"math"
	"os"
	"strings"
	"testing"

	"herald/internal/base/footprint"
	"herald/loadtest/sizing"
)

func TestTheSizingTableUsesTheFigures(t *testing.T) {
	const machineShare = 0.6 * 0.8 // the default maxmemory with --data, and what auto keeps of it

	want := []string{
		fmt.Sprintf("users × %.1f KB", footprint.User/1e3),
		fmt.Sprintf("`digestBy` | | %s |", typical(sizing.Comments)),
		fmt.Sprintf("messages of %d bytes", footprint.TypicalMessage),
		fmt.Sprintf("message of %d bytes, a `kind` and a `ttl` | %d bytes", footprint.MeasuredMessage, footprint.MeasuredNotification),
		fmt.Sprintf("| The record of its email | %d bytes, or %d ", footprint.PackedEmail, footprint.UnpackedEmail),
		fmt.Sprintf("`workspace` | %d bytes", footprint.Resource),
		fmt.Sprintf("| %s bytes, or %s with a group |", rounded(footprint.PlainJob), rounded(footprint.GroupedJob)),
		fmt.Sprintf("#which-events-a-group-keeps) | %d bytes", footprint.CountedEvent),
		fmt.Sprintf("each member's copy | %d bytes, or %d ", footprint.CopyFrame+footprint.PackedCopy, footprint.CopyFrame+footprint.UnpackedCopy),
	}

	for _, mix := range []sizing.PublishPattern{{}, {Topics: true}, {Topics: true, Groups: true}} {
		emailed := mix
		emailed.Emailed = true
		want = append(want, fmt.Sprintf("| %s | %s |", typical(mix), typical(emailed)))
	}

	for _, row := range []struct {
		name               string
		users, daily, days float64
	}{
		{"10,000 | one a day | 90 days", 10_000, 1, 90},
		{"10,000 | five a day | 90 days", 10_000, 5, 90},
		{"50,000 | one a week | 90 days", 50_000, 1.0 / 7, 90},
		{"50,000 | one a day | 30 days", 50_000, 1, 30},
		{"50,000 | one a day | 90 days", 50_000, 1, 90},
		{"50,000 | one a day | a year", 50_000, 1, 365},
	} {
		topics := row.users * sizing.PublishPattern{Topics: true}.Data(row.daily, row.days)
		all := row.users * sizing.Comments.Data(row.daily, row.days)

		cells := []string{row.name, gigabytes(topics), gigabytes(topics / machineShare), gigabytes(all), gigabytes(all / machineShare)}
		want = append(want, "| "+strings.Join(cells, " | ")+" |")
	}

	wantOnPage(t, "docs/performance.md", want...)
}

func TestTheReadmeUsesTheFigures(t *testing.T) {
	wantOnPage(t, "README.md", fmt.Sprintf("about %s bytes, %s through a topic, or %s as an emailed comment",
		typical(sizing.PublishPattern{}), typical(sizing.PublishPattern{Topics: true}), typical(sizing.Comments)))
}

func wantOnPage(t *testing.T, name string, want ...string) {
	t.Helper()

	page, err := os.ReadFile("../../../" + name)
	if err != nil {
		t.Fatal(err)
	}

	unwrapped := strings.Join(strings.Fields(string(page)), " ")
	for _, text := range want {
		if !strings.Contains(unwrapped, text) {
			t.Errorf("%s lacks %s", name, text)
		}
	}
}

func typical(m sizing.PublishPattern) string { return rounded(m.Bytes(footprint.TypicalMessage, 90)) }

// rounded spells the nearest multiple of 50.
func rounded(bytes float64) string {
	n := int(math.Round(bytes/50) * 50)
	if n < 1000 {
		return fmt.Sprint(n)
	}

	return fmt.Sprintf("%d,%03d", n/1000, n%1000)
}

func gigabytes(bytes float64) string {
	if bytes >= 10e9 {
		return fmt.Sprintf("%.0f GB", bytes/1e9)
	}

	return fmt.Sprintf("%.1f GB", bytes/1e9)
}
