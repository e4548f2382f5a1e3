package release

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

var (
	metricType = regexp.MustCompile(`(?m)^# TYPE (\S+) (\S+)`)
	series     = regexp.MustCompile(`(?m)^(\w+)\{(.*)\} `)
	label      = regexp.MustCompile(`(\w+)="((?:[^"\\]|\\.)*)"`)
	// openLabel matches labels whose values name the implementation or the moment.
	openLabel = regexp.MustCompile(`^(version|call|replica)$`)
)

// incidentalSeries matches the lines of /metrics that come with time or load: after 1,000 lookups, after the nightly
// cleaning, and after a timeout.
var incidentalSeries = regexp.MustCompile(`(?m)^(# \w+ )?(herald_cache_hit_ratio|herald_janitor_removed_total|herald_http_refused_total\{status="503"\})[ {].*\n`)

// metrics records the type of each metric, the labels of each series, and their values. It waits for the late series
// that the scene has caused, and leaves out the other incidental ones.
func (p *player) metrics(late ...string) {
	wanted := []string{"\nherald_redis_used_memory_bytes"} // it comes with the first sample of Redis
	for _, name := range late {
		wanted = append(wanted, "\n"+name)
	}

	var text string
	await.True(p.t, fmt.Sprintf("%s > the metrics %q", p.user, wanted), func() bool {
		p.send("GET /health/redis", "") // takes a sample
		text = p.g.Admin("/metrics").Body
		return containsAll(text, wanted)
	})

	text = incidentalSeries.ReplaceAllStringFunc(text, func(line string) string {
		for _, series := range late {
			name, _, _ := strings.Cut(series, "{")
			if strings.HasPrefix(line, series) || strings.HasPrefix(line, "# TYPE "+name+" ") {
				return line
			}
		}

		return ""
	})

	all := map[string]any{}
	for _, m := range metricType.FindAllStringSubmatch(text, -1) {
		all[m[1]] = m[2]
	}
	for _, m := range series.FindAllStringSubmatch(text, -1) {
		for _, l := range label.FindAllStringSubmatch(m[2], -1) {
			if openLabel.MatchString(l[1]) {
				l[0] = l[1]
			}
			all[m[1]+"{"+l[0]+"}"] = true
		}
	}
	p.record("metrics", all)
}

var (
	metricTable = regexp.MustCompile(`(?m)^\| Metric \|.*\n(\|.*\n)+`)
	metricName  = regexp.MustCompile("`([a-z_]+)`")
)

const metricsPage = "docs/reference/metrics.md"

// nightlyMetric appears only after the nightly cleaning.
const nightlyMetric = "herald_janitor_removed_total"

// requireEveryMetric fails if the release documents a metric that no scene has seen.
func requireEveryMetric(t *testing.T, r gatewaytest.Release, got recording) {
	t.Helper()
	unseen, page := map[string]bool{}, metricsPage
	for _, table := range metricTable.FindAllString(readFile(t, r.Dir(t), page), -1) {
		for row := range strings.Lines(table) {
			for _, m := range metricName.FindAllStringSubmatch(strings.Split(row, "|")[1], -1) {
				unseen["herald_"+strings.TrimPrefix(m[1], "herald_")] = true // older pages omit the prefix
			}
		}
	}
	if len(unseen) == 0 {
		t.Fatalf("%s has no table of metrics", page)
	}
	for _, steps := range got.scenes {
		seen, _ := steps.(map[string]any)["metrics"].(map[string]any)
		for name := range seen {
			delete(unseen, name)
		}
	}
	for name := range unseen {
		if name != nightlyMetric {
			t.Errorf("no scene sees the metric %s: add one", name)
		} else if !strings.Contains(readFile(t, top, metricsPage), "`"+name+"`") {
			t.Errorf("%s no longer has the metric %s", metricsPage, name)
		}
	}
}
