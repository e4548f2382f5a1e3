//go:build linux

package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"herald/loadtest/measure"
	"herald/loadtest/report"
	"herald/loadtest/scenario"
	"herald/loadtest/target"
)

// rowSpec describes one row of the table: a metric of a part, and its goals.
type rowSpec struct {
	name   string
	part   string
	metric string
	unit   measure.Unit
	more   bool // more is better
	least  goal
	aim    goal

	// The ratio is to the raw server in the same part, unless these name another server or part.
	versus     target.Kind
	versusPart string
}

// goal is a limit on the gateway's value, or on its ratio to the raw server.
type goal struct {
	limit float64
	ratio bool
}

func ratio(v float64) goal { return goal{v, true} }
func value(v float64) goal { return goal{limit: v} }

const micro = 1e-6

// rowSpecs holds the rows of the table.
var rowSpecs = []rowSpec{
	{name: "normal use: keys, acks and marks, two gateways", part: scenario.PartNormal, metric: scenario.Rate, unit: measure.PerSecond, more: true},
	{name: "… server CPU per message", part: scenario.PartNormal, metric: scenario.CPUPerMessage, unit: measure.Seconds},
	{name: "… Redis CPU per message", part: scenario.PartNormal, metric: scenario.RedisPerMsg, unit: measure.Seconds},
	{name: "HTTP publish → socket, {publishers} publishers", part: scenario.PartPublish, metric: scenario.Rate, unit: measure.PerSecond, more: true, least: ratio(0.60), aim: ratio(0.75)},
	{name: "… server CPU per message", part: scenario.PartPublish, metric: scenario.CPUPerMessage, unit: measure.Seconds, least: ratio(1.7), aim: ratio(1.4)},
	{name: "… Redis CPU per message", part: scenario.PartPublish, metric: scenario.RedisPerMsg, unit: measure.Seconds, least: value(20 * micro), aim: value(15 * micro)},
	{name: "8 publishers", part: scenario.PartPublish8, metric: scenario.Rate, unit: measure.PerSecond, more: true},
	{name: "… server CPU per message", part: scenario.PartPublish8, metric: scenario.CPUPerMessage, unit: measure.Seconds, least: ratio(1.7), aim: ratio(1.4)},
	{name: "p50 at 1,000 publishes/s", part: scenario.PartFixedRate, metric: scenario.Delivery + " p50", unit: measure.Seconds},
	{name: "p99 at 1,000 publishes/s", part: scenario.PartFixedRate, metric: scenario.Delivery + " p99", unit: measure.Seconds},
	{name: "… everything on one CPU that is kept awake: p50", part: scenario.PartConfined, metric: scenario.Delivery + " p50", unit: measure.Seconds},
	{name: "… p99", part: scenario.PartConfined, metric: scenario.Delivery + " p99", unit: measure.Seconds},
	{name: "Redis channel → sockets", part: scenario.PartRedis, metric: scenario.Rate, unit: measure.PerSecond, more: true},
	{name: "… server CPU per message", part: scenario.PartRedis, metric: scenario.CPUPerMessage, unit: measure.Seconds, least: ratio(1.08), aim: ratio(1.0)},
	{name: "stored frames of another node → sockets", part: scenario.PartStored, metric: scenario.Rate, unit: measure.PerSecond, more: true},
	{name: "… CPU per message of the delivering node", part: scenario.PartStored, metric: scenario.CPUPerMessage, unit: measure.Seconds},
	{name: "one user, {sockets} sockets, 1 in flight: CPU per delivery", part: scenario.PartFanout1, metric: scenario.CPUPerMessage, unit: measure.Seconds, least: ratio(1.1), aim: ratio(1.0)},
	{name: "… 4 in flight: CPU per delivery", part: scenario.PartFanout4, metric: scenario.CPUPerMessage, unit: measure.Seconds},
	{name: "… 4 in flight: deliveries", part: scenario.PartFanout4, metric: scenario.Rate, unit: measure.PerSecond, more: true},
	{name: "connects (Herald: with a session lookup in Redis)", part: scenario.PartConnect, metric: scenario.Rate, unit: measure.PerSecond, more: true},
	{name: "… server CPU per connect", part: scenario.PartConnect, metric: scenario.CPUPerConnect, unit: measure.Seconds},
	{name: "… Redis CPU per connect", part: scenario.PartConnect, metric: scenario.RedisPerConn, unit: measure.Seconds},
	{name: "RSS per idle connection, {idle} of them, after use", part: scenario.PartIdle, metric: scenario.RSSPerConn, unit: measure.Bytes, least: value(1.5 * 1024), aim: value(1024)},
	{name: "CPU per idle connection and second", part: scenario.PartIdle, metric: scenario.CPUPerIdle, unit: measure.Seconds, least: value(2.2 * micro), aim: value(1.7 * micro)},
}

// liveRowSpecs holds the rows about live resources, which follow the others.
var liveRowSpecs = []rowSpec{
	rateRow("one live resource, {sockets} viewers; ratio to socket.io", "live-one", target.SocketIO, "", 2, 2),
	rateRow("… ratio to nchan", "live-one", target.Nchan, "", 1, 2),
	rateRow("… ratio to one user with {sockets} sockets", "live-one", target.Herald, "notify-one", 1, 1),
	{name: "… frames skipped, and not counted", part: "live-one", metric: scenario.Skipped, unit: measure.Share},
	{name: "… memory per watch", part: "live-one", metric: scenario.BytesPerWatch, unit: measure.Bytes, least: value(300), aim: value(300)},
	{name: "one user with {sockets} sockets", part: "notify-one", metric: scenario.Rate, unit: measure.PerSecond, more: true},
	rateRow("live resources of ten viewers; ratio to socket.io", "live-many", target.SocketIO, "", 2, 2),
	rateRow("… ratio to nchan", "live-many", target.Nchan, "", 1, 2),
	{name: "… frames skipped, and not counted", part: "live-many", metric: scenario.Skipped, unit: measure.Share},
	rateRow("POST /live, one viewer each; ratio to POST /notify", "live-own", target.Herald, "notify-own", 1, 1),
	{name: "… memory per watch", part: "live-own", metric: scenario.BytesPerWatch, unit: measure.Bytes, least: value(300), aim: value(300)},

	rateRow("appends for {sockets} visitors; ratio to socket.io's streams", "stream-one", target.SocketIO, "", 2, 2),
	rateRow("… ratio to nchan", "stream-one", target.Nchan, "", 1, 2),
	rateRow("appends for ten visitors each; ratio to socket.io's streams", "stream-many", target.SocketIO, "", 2, 2),
	rateRow("… ratio to nchan", "stream-many", target.Nchan, "", 1, 2),
	{name: "POST /notify, one socket each", part: "notify-own", metric: scenario.Rate, unit: measure.PerSecond, more: true},
}

// rateRow returns a row whose goals are ratios to the rate of another server or part.
func rateRow(name, part string, versus target.Kind, versusPart string, least, aim float64) rowSpec {
	return rowSpec{name, part, scenario.Rate, measure.PerSecond, true, ratio(least), ratio(aim), versus, versusPart}
}

// parts lists the parts of a comparison in the order of the table.
var parts = func() (list []string) {
	for _, l := range slices.Concat(rowSpecs, liveRowSpecs) {
		list = append(list, l.part)
	}
	return slices.Compact(list)
}()

// report builds the table and collects the results behind it.
func (c *comparison) report() *report.Report {
	r := &report.Report{Title: "Herald beside other servers", Table: &report.Table{Against: target.Raw.Title()}}
	medians := map[target.Kind]map[string]measure.Result{}
	for _, kind := range c.kinds {
		r.Table.Servers = append(r.Table.Servers, kind.Title())
		r.Table.About = append(r.Table.About, kind.About())
		medians[kind] = map[string]measure.Result{}
		for _, part := range parts {
			if runs := c.runs[kind][part]; len(runs) > 0 {
				medians[kind][part] = measure.NewResult(kind.Title(), part, nil, runs, 0)
				r.Results = append(r.Results, medians[kind][part])
			}
		}
	}
	for _, result := range r.Results {
		for _, n := range general(result.Notes()) {
			c.note("%s", n)
		}
	}
	r.Notes = c.notes
	rows := liveRowSpecs
	if !c.plan.onlyLive {
		rows = slices.Concat(rowSpecs, rows)
	}
	for _, l := range rows {
		r.Table.Rows = append(r.Table.Rows, c.row(l, medians))
	}
	return r
}

// general returns the notes about the machine, which apply to all results.
func general(notes []string) (list []string) {
	for _, n := range notes {
		if strings.HasPrefix(n, "Other programs") || strings.HasPrefix(n, "All cores") {
			list = append(list, n)
		}
	}
	return list
}

func (c *comparison) row(l rowSpec, medians map[target.Kind]map[string]measure.Result) report.Row {
	o := c.plan.suite
	name := strings.NewReplacer(
		"{publishers}", thousands(o.Publishers), "{sockets}", thousands(o.Connections), "{idle}", thousands(c.plan.idle.connections),
	).Replace(l.name)
	row := report.Row{Name: name, Unit: l.unit, More: l.more}
	for _, kind := range c.kinds {
		var v *float64
		if m, ok := medians[kind][l.part].Median(l.metric); ok {
			v = &m
		}
		row.Values = append(row.Values, v)
	}
	ours := row.Values[0]
	theirs, _ := medians[cmp.Or(l.versus, target.Raw)][cmp.Or(l.versusPart, l.part)].Median(l.metric)
	if ours != nil && theirs > 0 {
		q := *ours / theirs
		row.Ratio = &q
	}
	if l.least != (goal{}) {
		row.Goal, row.Aim, row.Met = l.text(l.least), l.text(l.aim), l.met(ours, row.Ratio)
	}
	return row
}

func thousands(n int) string { return measure.Plain.Format(float64(n)) }

// met returns "no", "yes" or "aim" for the goals that are reached; "" if unknown.
func (l rowSpec) met(ours, ratio *float64) string {
	least, known := l.reached(l.least, ours, ratio)
	aim, _ := l.reached(l.aim, ours, ratio)
	switch {
	case !known:
		return ""
	case aim && least:
		return "aim"
	case least:
		return "yes"
	}
	return "no"
}

func (l rowSpec) text(g goal) string {
	sign, unit := "≤", l.unit
	if l.more {
		sign = "≥"
	}
	if g.ratio {
		unit = measure.Times
	}
	return sign + " " + unit.Format(g.limit)
}

func (l rowSpec) reached(g goal, ours, ratio *float64) (ok, known bool) {
	v := ours
	if g.ratio {
		v = ratio
	}
	if v == nil {
		return false, false
	}
	if l.more {
		return *v >= g.limit, true
	}
	return *v <= g.limit, true
}

// printTable writes the table as text.
func printTable(w io.Writer, r *report.Report) {
	fmt.Fprintf(w, "%s, in %s. Ratio: %s to “%s”, unless the row names another.\n\n", r.Title, time.Duration(r.Took*1e9).Round(time.Second), r.Table.Servers[0], r.Table.Against)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "\t%s\tratio\tgoal\t\n", strings.Join(r.Table.Servers, "\t"))
	for _, row := range r.Table.Rows {
		fmt.Fprint(t, row.Name)
		for i := range r.Table.Servers {
			fmt.Fprintf(t, "\t%s", row.Value(i))
		}
		goal := ""
		if row.Goal != "" {
			goal = row.Goal + ", aim " + row.Aim
		}
		fmt.Fprintf(t, "\t%s\t%s\t%s\n", row.RatioText(), goal, map[string]string{"no": "✗", "yes": "✓", "aim": "✓✓"}[row.Met])
	}
	_ = t.Flush()
	fmt.Fprintln(w)
	for i, server := range r.Table.Servers {
		fmt.Fprintf(w, "%s: %s\n", server, r.Table.About[i])
	}
	for _, n := range r.Notes {
		fmt.Fprintln(w, "\n! "+n)
	}
	for _, result := range r.Results {
		for _, n := range result.Notes() {
			if len(general([]string{n})) == 0 {
				fmt.Fprintf(w, "\n! %s, %s: %s\n", result.Server, result.Scenario, n)
			}
		}
	}
}
