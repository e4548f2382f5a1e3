//go:build linux

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"text/tabwriter"
	"time"

	"herald/loadtest/capacity"
	"herald/loadtest/measure"
	"herald/loadtest/scenario"
	"herald/loadtest/target"
)

// nodesCmd measures what several gateways cost.
type nodesCmd struct {
	Gateways []int         `default:"1,2,4,8" placeholder:"N,…" help:"Numbers of gateways."`
	Users    int           `default:"2000" placeholder:"N" help:"Users with one socket each, spread over the gateways."`
	Rate     float64       `default:"500" placeholder:"N" help:"Notifications per second."`
	Duration time.Duration `default:"5s" placeholder:"TIME" help:"Duration of each measurement."`
	Runs     int           `default:"3" placeholder:"N" help:"Runs; the medians count."`
	Costs    string        `placeholder:"FILE" help:"Also measure Redis's memory, and write the costs for the command plan."`
	Program  string        `hidden:"" help:"Path of a built gateway."`
	Quiet    bool          `help:"Print no progress."`
}

var routings = []string{"pattern", "user"}

// Run is called by kong.
func (c nodesCmd) Run(ctx context.Context) error {
	if len(c.Gateways) == 0 || slices.Min(c.Gateways) < 1 || c.Users < slices.Max(c.Gateways) || c.Rate <= 0 || c.Runs < 1 || c.Duration <= 0 {
		return fmt.Errorf("%w: --gateways, --rate, --runs and --duration must be positive, and --users at least --gateways", errUsage)
	}
	b := &target.Builder{}
	defer b.Close()
	if c.Program != "" {
		b.Use(c.Program)
	}
	pr := newProgress(os.Stderr, c.Quiet)
	runs := map[string]map[int][]*measure.Run{}
	for _, routing := range routings {
		runs[routing] = map[int][]*measure.Run{}
	}
	for i := range c.Runs {
		for _, n := range c.Gateways {
			for _, routing := range routings { // in turn, so that a busy minute affects both
				pr.of("%d gateways, %s, run %d of %d", n, routing, i+1, c.Runs)
				run, err := c.one(ctx, pr, b, n, routing)
				if err != nil {
					pr.close()
					return fmt.Errorf("%d gateways, %s: %w", n, routing, err)
				}
				runs[routing][n] = append(runs[routing][n], run)
			}
		}
	}
	pr.close()
	c.print(os.Stdout, runs)
	if c.Costs == "" {
		return nil
	}
	single, err := c.memory(ctx, b, "memory")
	if err != nil {
		return err
	}
	sharded, err := c.memory(ctx, b, "cluster-memory")
	if err != nil {
		return err
	}
	return c.write(runs, single, sharded)
}

// memory runs one of the loads that measure Redis's memory.
func (c nodesCmd) memory(ctx context.Context, b *target.Builder, name string) ([]*measure.Run, error) {
	pr := newProgress(os.Stderr, c.Quiet)
	defer pr.close()
	pr.of("%s", name)
	run, _, err := (&measurement{name, loadNamed(name).spec, ownGateway}).one(ctx, pr, b, scenario.Options{Users: c.Users, Message: 200})
	return []*measure.Run{run}, err
}

func (c nodesCmd) one(ctx context.Context, pr *progress, b *target.Builder, n int, routing string) (*measure.Run, error) {
	pr.phase("starting the gateways", 0)
	all, err := target.Group(ctx, b, n, "--routing="+routing, anyRequests)
	if err != nil {
		return nil, err
	}
	defer all[0].Close()
	st, err := scenario.NewEnv(all[0], 0, pr.phase)
	if err != nil {
		return nil, err
	}
	defer st.Close()
	return scenario.Nodes(ctx, st, all, scenario.Options{
		Users: c.Users, Publishers: 32, Message: 200, Rate: c.Rate, WarmUp: time.Second, Duration: c.Duration, Concurrency: 32,
	})
}

var nodeMetrics = []string{scenario.CPUPerMessage, scenario.RedisPerMsg, scenario.CPUPerConnect, scenario.RedisPerConn, scenario.RedisPerUser, scenario.Lost, scenario.Errors}

// print writes the medians, a column for each number of gateways.
func (c nodesCmd) print(w io.Writer, runs map[string]map[int][]*measure.Run) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprint(t, "all gateways together")
	for _, n := range c.Gateways {
		fmt.Fprintf(t, "\t%d", n)
	}
	fmt.Fprintln(t)
	for _, name := range nodeMetrics {
		for _, routing := range routings {
			fmt.Fprintf(t, "%s, %s", name, routing)
			for _, n := range c.Gateways {
				m, _ := runs[routing][n][0].Get(name)
				fmt.Fprintf(t, "\t%s", m.Unit.Format(median(runs[routing][n], name)))
			}
			fmt.Fprintln(t)
		}
	}
	_ = t.Flush()
}

func median(runs []*measure.Run, name string) float64 {
	v, _ := measure.NewResult("", "", nil, runs, 0).Median(name)
	return v
}

// write stores the costs as plan reads them. Costs of connections stay as they are.
func (c nodesCmd) write(runs map[string]map[int][]*measure.Run, single, sharded []*measure.Run) error {
	costs, err := capacity.Measured()
	if err != nil {
		return err
	}
	costs.Machine = machineLine()
	costs.Gateways, costs.Users, costs.Rate = slices.Max(c.Gateways), c.Users, c.Rate
	costs.Routing = map[string]capacity.Routing{}
	connected := func(routing string) float64 { return median(runs[routing][c.Gateways[0]], scenario.RedisPerUser) }
	for routing, byNumber := range runs {
		line := func(name string) capacity.Line {
			points := map[int]float64{}
			for n := range maps.Keys(byNumber) {
				points[n] = median(byNumber[n], name)
			}
			return capacity.Fit(points)
		}
		message, redisMessage := line(scenario.CPUPerMessage), line(scenario.RedisPerMsg)
		if routing == "user" {
			// A gateway gets only its own messages. Their cost rises here because more gateways share
			// the same rate and make smaller batches, which is not how a deployment grows.
			message.Further, redisMessage.Further = 0, 0
		}
		costs.Routing[routing] = capacity.Routing{
			Message: message, RedisMessage: redisMessage,
			Connect: line(scenario.CPUPerConnect), RedisConnect: line(scenario.RedisPerConn),
			RedisSubscription: max(0, connected(routing)-connected("pattern")),
		}
	}
	costs.RedisUser, costs.RedisMessage = median(single, scenario.RedisPerUser), median(single, scenario.RedisPerStored)
	costs.RedisRecord, costs.ClusterRecord = median(single, scenario.RedisPerRecord), median(sharded, scenario.RedisPerRecord)
	costs.Inboxes = nil
	for _, n := range scenario.InboxSizes {
		costs.Inboxes = append(costs.Inboxes, capacity.Inbox{Stored: n, Plain: median(single, scenario.Inboxes(n, false)), Normal: median(single, scenario.Inboxes(n, true))})
	}
	text, err := json.MarshalIndent(costs, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(c.Costs, append(text, '\n'), 0o644)
}

// machineLine describes the machine and the day in one line.
func machineLine() string {
	return fmt.Sprintf("%s, %s", cpus(), time.Now().Format(time.DateOnly))
}

// planCmd estimates what a load needs.
type planCmd struct {
	capacity.Load
}

// Run is called by kong.
func (c planCmd) Run(context.Context) error {
	costs, err := capacity.Measured()
	if err != nil {
		return err
	}
	if err := c.Check(); err != nil {
		return fmt.Errorf("%w: %w", errUsage, err)
	}
	fmt.Print(c.Note(), costs.Explain(c.Load))
	return nil
}
