//go:build linux

package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"herald/loadtest/measure"
	"herald/loadtest/report"
	"herald/loadtest/scenario"
	"herald/loadtest/target"
)

// shardsCmd measures how the rate of keyed publishes grows with the shards of a Cluster.
type shardsCmd struct {
	Shards   []int   `default:"1,3,6" placeholder:"N,…" help:"Numbers of shards, up to 64; 1 is a single server. Ratios refer to the first (default 1,3,6)."`
	Share    float64 `default:"0.1" placeholder:"SHARE" help:"Share of one core for each Redis, from 0.01 to 1 (default 0.1)."`
	Comments bool    `help:"Publish comments to five watchers, each with an email: --users of them for each shard (default 200)."`
	NoLimit  bool    `help:"Turn the publish limit off (default: on, and far above the rate)."`
	Program  string  `hidden:"" help:"Path of a built gateway."`
	loadFlags
	outputFlags
}

const maxShards = 64

// shardsDefaults keep requests queued at every shard. A user's first notification costs more, so the
// warm-up is long enough for one throttled server to reach nearly all users.
var shardsDefaults = scenario.Options{Users: 2000, Publishers: 256, WarmUp: 2 * time.Second}

// Run is called by kong.
func (c shardsCmd) Run(ctx context.Context, line commandLine) error {
	if len(c.Shards) == 0 || slices.Min(c.Shards) < 1 || slices.Max(c.Shards) > maxShards {
		return fmt.Errorf("%w: --shards must be from 1 to %d", errUsage, maxShards)
	}
	if valid := c.Share >= 0.01 && c.Share <= 1; !valid {
		return fmt.Errorf("%w: --share must be from 0.01 to 1", errUsage)
	}

	defaults := shardsDefaults
	if c.Comments {
		defaults = scenario.Options{Users: 200, Publishers: 64}
	}

	c.loadFlags = c.withDefaults(defaults, 0)
	if err := c.check(); err != nil {
		return err
	}
	began := time.Now()
	pr := newProgress(os.Stderr, c.Quiet)
	results, err := c.measure(ctx, pr)
	pr.close()
	if err != nil {
		return err
	}
	c.print(os.Stdout, results)
	r := &report.Report{Title: "Throttled shards", Command: string(line), Started: began, Took: time.Since(began).Seconds(), Machine: machine(ctx), Results: results}
	if err := r.Write(c.JSON, c.HTML); err != nil {
		return err
	}
	if i := slices.IndexFunc(results, failed); i >= 0 {
		return fmt.Errorf("%w: errors or lost messages on %s", errMissed, results[i].Scenario)
	}
	return nil
}

// measure returns a result for each of c.Shards. They take turns, so that a busy minute affects all.
func (c shardsCmd) measure(ctx context.Context, pr *progress) (results []measure.Result, err error) {
	b := &target.Builder{}
	defer b.Close()
	if c.Program != "" {
		b.Use(c.Program)
	}
	runs := make([][]*measure.Run, len(c.Shards))
	for round := range c.Runs {
		for i, n := range c.Shards {
			m := c.measurement(n)
			pr.of("%s, round %d of %d", m.name, round+1, c.Runs)
			run, _, err := m.one(ctx, pr, b, c.Options)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", m.name, err)
			}
			runs[i] = append(runs[i], run)
		}
	}
	settings := c.shown()
	settings["each Redis"] = measure.Cores.Format(c.Share)
	for i, n := range c.Shards {
		results = append(results, measure.NewResult(target.Herald.Title(), c.measurement(n).name, settings, runs[i], 0))
	}
	return results, nil
}

func (c shardsCmd) measurement(shards int) *measurement {
	m := &measurement{name: "one server", scenarioCmd: ownGateway}
	if shards > 1 {
		m.name, m.setup.Shards = fmt.Sprintf("%d shards", shards), shards
	}
	m.Confine = c.Confine
	m.setup.Flags = []string{"--routing=user", "--redis-timeout=10s"}
	if c.NoLimit {
		m.setup.Flags = append(m.setup.Flags, "--publish-limit=off")
	}
	// Redis would log each script during which it was stopped as slow.
	m.setup.RedisFlags = []string{"--slowlog-log-slower-than", "-1"}
	if c.Comments { // with the default number of connections, a node would wait for them and not for Redis
		m.setup.Mail = true
		m.setup.Flags = append(m.setup.Flags, "--smtp-connections=100")
	}

	m.run = func(ctx context.Context, st *scenario.Env, o scenario.Options) (*measure.Run, error) {
		if c.Comments {
			return scenario.ThrottledComments(ctx, st, o, c.Share)
		}

		return keyed.Throttled(ctx, st, o, c.Share)
	}
	return m
}

// print writes the medians and their ratios to the first as a Markdown table, and the notes below it.
func (c shardsCmd) print(w io.Writer, results []measure.Result) {
	fmt.Fprintf(w, "| Medians of %d | Publishes | Ratio | Gateway CPU per publish | Ratio | Redis CPU per publish | Redis's share used |\n", c.Runs)
	fmt.Fprintln(w, "|---|--:|--:|--:|--:|--:|--:|")
	var notes []string
	for i, r := range results {
		of := func(metric string) float64 { return median(r.Runs, metric) }
		ratio := func(metric string) string { return measure.Times.Format(of(metric) / median(results[0].Runs, metric)) }
		fmt.Fprintf(w, "| %s | %s | %s | %s | %s | %s | %s |\n", r.Scenario,
			measure.PerSecond.Format(of(scenario.Rate)), ratio(scenario.Rate),
			measure.Seconds.Format(of(scenario.CPUPerMessage)), ratio(scenario.CPUPerMessage),
			measure.Seconds.Format(of(scenario.RedisPerMsg)), measure.Share.Format(of(scenario.RedisCPU)/c.Share/float64(c.Shards[i])))
		for _, n := range r.Notes() {
			notes = append(notes, fmt.Sprintf("- %s: %s\n", r.Scenario, n))
		}
	}
	fmt.Fprintln(w)
	for _, n := range notes {
		fmt.Fprint(w, n)
	}
}
