//go:build linux

package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"herald/loadtest/measure"
	"herald/loadtest/report"
	"herald/loadtest/scenario"
	"herald/loadtest/target"
)

// pairCmd compares two gateways.
type pairCmd struct {
	Old   string   `arg:"" type:"existingfile" help:"The gateway program to compare with."`
	New   string   `arg:"" optional:"" type:"existingfile" help:"The other one (default: that of this checkout)."`
	Loads []string `enum:"${loads}" default:"normal,plain,keyed,ack,mark,collapse,fallback,inbox,page,cluster-keyed,memory" placeholder:"NAME" help:"Loads that \"load --help\" lists, separated by commas (default: normal, plain, keyed, ack, mark, collapse, fallback, inbox, page, cluster-keyed and memory). --runs sets the number of rounds."`
	loadFlags
	outputFlags
}

// sides are the names of the two gateways.
var sides = [2]string{"old", "new"}

// paired holds the results of one load, in the order of sides.
type paired struct {
	load
	results [2]measure.Result
}

// Run is called by kong.
func (c pairCmd) Run(ctx context.Context, line commandLine) error {
	began := time.Now()
	pr := newProgress(os.Stderr, c.Quiet)
	all, err := c.measure(ctx, pr)
	pr.close()
	if err != nil {
		return err
	}
	printPairs(os.Stdout, all)
	r := &report.Report{Title: "Two gateways", Command: string(line), Started: began, Took: time.Since(began).Seconds(), Machine: machine(ctx)}
	for _, p := range all {
		r.Results = append(r.Results, p.results[:]...)
	}
	if err := r.Write(c.JSON, c.HTML); err != nil {
		return err
	}
	for _, p := range all {
		if failed(p.results[1]) {
			return fmt.Errorf("%w: the new gateway has errors or lost messages under the load %s", errMissed, p.name)
		}
	}
	return nil
}

// measure runs each load on the two gateways in turn, so that a busy minute affects both.
func (c pairCmd) measure(ctx context.Context, pr *progress) (all []paired, err error) {
	var builders [2]target.Builder
	defer builders[1].Close()
	builders[0].Use(c.Old)
	if c.New != "" {
		builders[1].Use(c.New)
	}
	for _, name := range c.Loads {
		p := paired{load: loadNamed(name)}
		flags := c.withDefaults(p.defaults, p.runs)
		if err := flags.check(); err != nil {
			return nil, err
		}
		specs := [2]spec{p.spec, p.spec}
		specs[0].setup.Flags = slices.Concat(p.setup.Flags, oldFlags[name])
		var runs [2][]*measure.Run
		for i := range 2 * flags.Runs {
			round, side := i/2, (i+i/2)%2 // the rounds begin with each in turn
			pr.of("%s, round %d of %d, %s", name, round+1, flags.Runs, sides[side])
			m := &measurement{name, specs[side], ownGateway}
			m.Confine = c.Confine
			run, _, err := m.one(ctx, pr, &builders[side], flags.Options)
			if err != nil {
				return nil, fmt.Errorf("%s, the %s gateway: %w", name, sides[side], err)
			}
			runs[side] = append(runs[side], run)
		}
		for side := range sides {
			p.results[side] = measure.NewResult(sides[side], name, flags.shown(), runs[side], 0)
		}
		all = append(all, p)
	}
	return all, nil
}

func failed(r measure.Result) bool { return max(r.Most(scenario.Errors), r.Most(scenario.Lost)) > 0 }

// compared reports whether the table shows a metric.
func compared(metric string) bool {
	return slices.Contains([]string{scenario.Rate, scenario.LargeAlone, scenario.AllReached, scenario.PeakRSS, scenario.RedisInstructions, scenario.RedisIdle, scenario.RedisScripts, scenario.Syncs, scenario.Commands, scenario.RoundTrips, scenario.ServersWorth, scenario.IdleCommands, scenario.Skipped, scenario.BytesPerWatch}, metric) || strings.Contains(metric, "cpu per ") ||
		strings.HasPrefix(metric, "redis memory") || strings.HasPrefix(metric, "bystander") || strings.HasPrefix(metric, scenario.Overtaken)
}

// printPairs writes the medians and their ratios as a Markdown table, and the notes below it.
func printPairs(w io.Writer, all []paired) {
	fmt.Fprint(w, "| Load | Median | old | new | new / old |\n|---|---|--:|--:|--:|\n")
	var notes []string
	for _, p := range all {
		row := func(name string, unit measure.Unit, value func(side int) float64) {
			ratio := ""
			if value(0) > 0 && unit != measure.Capped {
				ratio = measure.Times.Format(value(1) / value(0))
			}
			fmt.Fprintf(w, "| %s | %s | %s | %s | %s |\n", p.name, name, unit.Format(value(0)), unit.Format(value(1)), ratio)
		}
		for _, m := range p.results[0].Medians {
			if compared(m.Name) {
				row(m.Name, m.Unit, func(side int) float64 { return p.median(side, m.Name) })
			}
		}
		if i := slices.IndexFunc(all, func(base paired) bool { return base.name == addsTo[p.name] }); i >= 0 {
			row("redis cpu beyond "+all[i].name, measure.Seconds, func(side int) float64 {
				return p.median(side, scenario.RedisPerMsg) - all[i].median(side, scenario.RedisPerMsg)
			})
		}
		for side, r := range p.results {
			for _, n := range r.Notes() {
				if len(general([]string{n})) == 0 {
					n = fmt.Sprintf("%s, %s: %s", p.name, sides[side], n)
				}
				if !slices.Contains(notes, n) {
					notes = append(notes, n)
				}
			}
		}
	}
	fmt.Fprintln(w)
	for _, n := range notes {
		fmt.Fprintln(w, "- "+n)
	}
}

func (p paired) median(side int, metric string) float64 {
	v, _ := p.results[side].Median(metric)
	return v
}
