package chaos

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"herald/loadtest/measure"
	"herald/loadtest/report"
)

// gauge is a number of each gateway, or of Redis, that a soak follows.
type gauge struct {
	title, about string
	unit         measure.Unit
	metric       string  // of a gateway's /metrics
	without      string  // another metric, which is subtracted
	rate         bool    // it is a counter: its change a second is shown
	redis        bool    // of Redis, not of the gateways
	spare        float64 // what it may grow by beside growthShare; 0: it may do what it likes
	profile      string  // of /debug/pprof, that explains a growth
}

// growthShare is what a number may grow by while the load stays the same.
const growthShare = 0.1

var gauges = []gauge{
	{title: "Connections", about: "Open connections of each gateway.", metric: "herald_connections"},
	{title: "Notifications", about: "Sent to clients each second.", unit: measure.PerSecond, metric: "herald_messages_delivered_total", rate: true},
	{title: "Resident memory", about: "Of each gateway.", unit: measure.Bytes, metric: "process_resident_memory_bytes", spare: 4 << 20},
	{title: "Processor time", about: "Cores used by each gateway.", unit: measure.Cores, metric: "process_cpu_seconds_total", rate: true},
	{title: "Goroutines", about: "Of each gateway.", metric: "go_goroutines", spare: 30},
	{title: "Descriptors", about: "Open files of each gateway, without the connections of clients.", metric: "process_open_fds", without: "herald_connections", spare: 70},
	{title: "Memory of Redis", about: "Used by the primary.", unit: measure.Bytes, metric: "used_memory", redis: true, spare: 1 << 20},
	{title: "Keys in Redis", about: "Without the records of requests, which live for a time.", metric: "keys", redis: true, spare: 100},
}

// series is one gauge of one program.
type series struct{ at, values []float64 }

func (s *series) add(at, value float64) {
	s.at, s.values = append(s.at, at), append(s.values, value)
}

// monitor reads all gauges at intervals.
type monitor struct {
	r        *run
	every    time.Duration
	http     *http.Client
	programs []string // the gateways, then Redis

	cancel  context.CancelFunc
	running sync.WaitGroup

	// Owned by the monitor's goroutine until stop.
	lines    map[string][]series // by title, for each program
	previous map[string]float64  // of counters, by title and program

	verdicts []report.Verdict
}

func startMonitor(r *run, length time.Duration) *monitor {
	ctx, cancel := context.WithCancel(context.Background())
	m := &monitor{
		r: r, every: max(length/300, 250*time.Millisecond), cancel: cancel,
		http:  &http.Client{Transport: &http.Transport{}, Timeout: 5 * time.Second},
		lines: map[string][]series{}, previous: map[string]float64{},
	}
	for i := range r.nodes {
		m.programs = append(m.programs, fmt.Sprintf("gateway %d", i+1))
	}
	m.programs = append(m.programs, "Redis")
	for _, g := range gauges {
		m.lines[g.title] = make([]series, len(m.programs))
	}
	m.running.Go(func() {
		for ; ctx.Err() == nil; rest(ctx, m.every) {
			m.sample(ctx)
		}
	})
	return m
}

// stop ends the sampling. It may be called more than once.
func (m *monitor) stop() {
	m.cancel()
	m.running.Wait()
}

// sample leaves out a program that does not answer.
func (m *monitor) sample(ctx context.Context) {
	for i, n := range m.r.nodes {
		if values, err := m.read(ctx, n.gateway.Load().AdminURL+"/metrics"); err == nil {
			m.add(i, values, false)
		}
	}
	info, err := m.r.admin.Info(ctx, "memory").Result()
	keys, keysErr := m.r.admin.Keys(ctx, "[^i]*").Result() // all but idempotency:*
	if err == nil && keysErr == nil {
		_, used, _ := strings.Cut(info, "used_memory:")
		used, _, _ = strings.Cut(used, "\r")
		memory, _ := strconv.ParseFloat(used, 64)
		m.add(len(m.r.nodes), map[string]float64{"used_memory": memory, "keys": float64(len(keys))}, true)
	}
}

func (m *monitor) add(program int, values map[string]float64, redis bool) {
	at := time.Since(m.r.h.began).Seconds()
	for _, g := range gauges {
		if g.redis != redis {
			continue
		}
		line, value := &m.lines[g.title][program], values[g.metric]-values[g.without]
		if g.rate {
			name := g.title + m.programs[program]
			before, known := m.previous[name]
			m.previous[name] = value
			if !known || value < before { // another process counts from 0
				continue
			}
			value = (value - before) / m.every.Seconds()
		}
		line.add(at, value)
	}
}

// read returns the metrics of a gateway, summed over their labels.
func (m *monitor) read(ctx context.Context, url string) (map[string]float64, error) {
	req, err := http.NewRequestWithContext(ctx, "GET", url, nil)
	if err != nil {
		return nil, err
	}
	resp, err := m.http.Do(req)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	values := map[string]float64{}
	lines := bufio.NewScanner(resp.Body)
	for lines.Scan() {
		series, text, _ := strings.Cut(lines.Text(), " ")
		name, _, _ := strings.Cut(series, "{")
		if v, err := strconv.ParseFloat(text, 64); err == nil && name != "#" {
			values[name] += v
		}
	}
	return values, lines.Err()
}

// change is a number before and after.
type change struct{ before, after float64 }

func (g gauge) stays(c change) bool { return c.after <= c.before*(1+growthShare)+g.spare }

// between compares the end of a period with its beginning. Without samples both are NaN.
func (s series) between(from, to float64) change {
	var values []float64
	for i, at := range s.at {
		if at >= from && at <= to {
			values = append(values, s.values[i])
		}
	}
	third := len(values) / 3
	return change{measure.Median(values[:third]), measure.Median(values[len(values)-third:])}
}

func (m *monitor) judge(ok bool, format string, args ...any) {
	m.verdicts = append(m.verdicts, report.Verdict{Says: fmt.Sprintf(format, args...), OK: ok})
}

// judgeChange judges one gauge of all programs.
func (m *monitor) judgeChange(g gauge, when string, all []change) {
	var texts []string
	ok := len(all) > 0
	for _, c := range all {
		ok = ok && g.stays(c)
		texts = append(texts, g.unit.Format(c.before)+" → "+g.unit.Format(c.after))
	}
	m.judge(ok, "%s %s: %s", g.title, when, strings.Join(texts, " · "))
}

// flat judges every gauge that must not grow between two times of the history.
func (m *monitor) flat(from, to float64) {
	for _, g := range gauges {
		var all []change
		for _, line := range m.lines[g.title] {
			if len(line.at) > 0 {
				all = append(all, line.between(from, to))
			}
		}
		if g.spare > 0 {
			m.judgeChange(g, "while nothing failed", all)
		}
	}
}

// charts returns a chart of each gauge until the day ends, with the faults as marks.
func (m *monitor) charts(faults []report.Mark, end float64) (list []report.Chart) {
	for _, g := range gauges {
		c := report.Chart{Title: g.title, About: g.about, Kind: report.OverTime, Unit: g.unit, Marks: faults}
		for i, line := range m.lines[g.title] {
			if n, _ := slices.BinarySearch(line.at, end); n > 1 {
				c.Series = append(c.Series, report.Series{Name: m.programs[i], Color: i, X: line.at[:n], Y: line.values[:n]})
			}
		}
		list = append(list, c)
	}
	return slices.DeleteFunc(list, report.Chart.Empty)
}
