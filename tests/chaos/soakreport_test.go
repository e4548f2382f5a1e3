package chaos

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"herald/loadtest/measure"
	"herald/loadtest/report"
)

// leftovers are numbers of a gateway without clients, after a garbage collection. Up to 64
// connections to Redis stay open for half an hour, each with buffers of 200 KiB.
var leftovers = []gauge{
	{title: "Goroutines", metric: "go_goroutines", spare: 20, profile: "goroutine"},
	{title: "Descriptors", metric: "process_open_fds", spare: 70, profile: "goroutine"},
	{title: "Heap", unit: measure.Bytes, metric: "go_memstats_heap_alloc_bytes", spare: 14 << 20, profile: "heap"},
}

// idle returns leftovers of each gateway, by name of the metric.
func (m *monitor) idle() (list []map[string]float64) {
	m.r.t.Helper()
	for _, n := range m.r.nodes {
		g := n.gateway.Load()
		if a := g.Admin("/debug/pprof/heap?gc=1", "Herald-Key: "+m.r.keys.api()); a.Status != 200 {
			m.r.t.Fatalf("heap profile: %d", a.Status)
		}
		values, err := m.read(context.Background(), g.AdminURL+"/metrics")
		if err != nil {
			m.r.t.Fatal(err)
		}
		list = append(list, values)
	}
	return list
}

// shortestFlat is the shortest day that shows whether numbers grow while it lasts. In a shorter one a
// busy moment looks like growth, and only what remains without clients counts.
const shortestFlat = 2 * time.Minute

// conclude judges the whole run. before is idle of the beginning.
func (m *monitor) conclude(result row, before []map[string]float64, length time.Duration) {
	m.r.t.Helper()
	m.judge(result.lost == 0, "Lost notifications: %d of %s that were acknowledged.", result.lost, measure.Plain.Format(float64(result.acked)))
	m.judge(result.twice == 0, "Notifications that came twice: %d.", result.twice)
	m.judge(result.gaps == 0, "Gaps that clients were told of: %d.", result.gaps)
	if length >= shortestFlat {
		began := m.r.dayBegan.Seconds()
		m.flat(began+calmFrom*length.Seconds(), began+length.Seconds())
	}
	after := m.idle()
	for until := time.Now().Add(m.r.size.patience); !same(before, after) && time.Now().Before(until); after = m.idle() {
		time.Sleep(time.Second) // idle workers of the HTTP server end after some seconds
	}
	for _, g := range leftovers {
		var all []change
		for i := range after {
			c := change{before[i][g.metric], after[i][g.metric]}
			if all = append(all, c); !g.stays(c) {
				m.r.t.Logf("%s:\n%s", m.programs[i], m.r.nodes[i].gateway.Load().Admin("/debug/pprof/"+g.profile+"?debug=1", "Herald-Key: "+m.r.keys.api()).Body)
			}
		}
		m.judgeChange(g, "without clients, before and after", all)
	}
}

// same reports whether no gateway has more leftovers than before.
func same(before, after []map[string]float64) bool {
	for i := range after {
		for _, g := range leftovers {
			if !g.stays(change{before[i][g.metric], after[i][g.metric]}) {
				return false
			}
		}
	}
	return true
}

// report prints the verdicts, fails the test for each bad one, and writes the page.
func (m *monitor) report(t *testing.T, result row, length time.Duration) {
	t.Helper()
	for _, v := range m.verdicts {
		if v.OK {
			t.Log(v.Says)
		} else {
			t.Error("not as it must be: " + v.Says)
		}
	}
	file := cmp.Or(*soakPage, filepath.Join(t.TempDir(), "soak.html"))
	text := length.String()
	if minutes, whole := strings.CutSuffix(text, "m0s"); whole {
		text = minutes + "m"
	}
	page := report.Report{
		Title:    "A day in production, in " + text,
		Command:  fmt.Sprintf("make soak SOAK=%s CONNECTIONS=%d", text, len(m.r.devices)),
		Started:  m.r.h.began,
		Took:     time.Since(m.r.h.began).Seconds(),
		Machine:  append(m.load(result), machine()...),
		Verdicts: m.verdicts,
		Charts:   m.charts(m.marks(), (m.r.dayBegan + length).Seconds()),
	}
	if err := page.Write("", file); err != nil {
		t.Error(err)
	}
	t.Log("report: " + file)
}

// marks returns the beginning of each fault. Of several in a row with one name, the first has it.
func (m *monitor) marks() (list []report.Mark) {
	last := ""
	for _, e := range m.r.h.all() {
		if e.Kind == faultBegan {
			list = append(list, report.Mark{At: e.At.Seconds(), Name: strings.TrimPrefix(e.Name, last)})
			last = e.Name
		}
	}
	return list
}

// load returns who did what on that day.
func (m *monitor) load(result row) []report.Fact {
	count := func(n int) string { return measure.Plain.Format(float64(n)) }
	return []report.Fact{
		{Name: "Clients", Value: fmt.Sprintf("%s of %s users, over WebSocket, server-sent events and long polling", count(len(m.r.devices)), count(len(m.r.load.users)))},
		{Name: "Publishes", Value: count(result.published) + "; a tenth scheduled, and a tenth with a fallback"},
	}
}

func machine() []report.Fact {
	kernel, _ := exec.Command("uname", "-sr").Output()
	load, _ := os.ReadFile("/proc/loadavg")
	first, _, _ := strings.Cut(string(load), " ")
	return []report.Fact{
		{Name: "Processors", Value: fmt.Sprint(runtime.NumCPU())},
		{Name: "System", Value: strings.TrimSpace(string(kernel))},
		{Name: "Go", Value: runtime.Version()},
		{Name: "Load average at the end", Value: first},
	}
}
