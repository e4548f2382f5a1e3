//go:build linux

// Command loadtest measures a gateway from outside, over the wire protocol only.
// It also compares the gateway with other notification servers.
//
// # Method
//
// loadtest needs Linux 5.11. It starts its own Redis and gateway unless you pass
// --target, writes charts with --html, and exits with 3 if it misses a threshold such as --max-p99 5ms.
//
//   - Results are medians after a warm-up, with a warning if the generator or other programs interfered. Each load
//     checks that the gateway did the work.
//   - With --rate, latency counts from when a message was due, so stalls are charged in full.
//   - CPU and memory come from /proc, separately for the server and Redis.
//   - Each socket has its own address in 127.0.0.0/8, and at full load the receivers poll in turns, so that no
//     server pays for waking them.
//   - --confine runs everything on one core that is kept awake, because waking idle cores dominates latency on a
//     VM.
//
// # Throttled shards
//
// go run ./loadtest shards --duration=3s holds each Redis that it starts to a tenth of a core, so that a small
// machine can saturate them all. 256 publishers send to 2,000 connected users, with HERALD_ROUTING=user and a
// publish limit far above the rate. The ratios are medians of three rounds; --help lists the flags that change
// these. In your own run, ignore the latencies, and check that "Redis's share used" is near 100%, or something else
// has limited the rate.
//
// With --comments it publishes the comment of docs/concepts.md instead, each to five offline watchers of its own thing,
// and with an e-mail after a second. The rate counts from the first request to the last e-mail.
//
// On two cores, three unthrottled shards (load cluster-keyed) take 1.8 times the gateway's CPU and 2.5 times
// Redis's per publish.
//
// # Redis's instructions
//
// Redis's one thread is what limits a deployment, and its instructions vary less than times do. make
// bench-instructions counts them under valgrind's callgrind, beside the last release's. For each of LOADS:
//
//   - count-keyed: a keyed publish, sent alone; 238,000
//   - count-things: the same with about and ref, for things with five watchers and five events; 276,000
//   - count-workspace: count-keyed with a workspace, for users without preferences; 243,000
//   - count-batch: a keyed publish in a batch of 16; 109,000
//   - count-normal: a notification in normal use, without preferences; 397,000
//   - count-cluster-keyed: a keyed publish on three shards; 370,000
//   - count-cluster-normal: normal use on three shards; 536,000
//   - count-group: adding an actor to a group of 1,000 users; 609 million
//
// The batches are fixed, so runs agree within about 1.5%. count-batch sends 72 batches to 192 users, and pauses the
// gateway while it sends each. The other loads of single notifications send 192 publishes to 32 users (count-things:
// 175 to 30), each after the previous one's ack and mark are stored. The publish limit is on. The Cluster has
// HERALD_ROUTING=user, and its rate is too low to reserve permits.
//
// Reading and running commands counts; writing replies, Redis's timers and the kernel do not. Each batch is counted
// by itself, and those that a gateway's periodic commands disturbed are left out. On an overloaded machine few
// remain, and the run warns that its count is not exact.
//
// # Syncs with --data
//
// The loads data-* and slow-* start a gateway with --data, and preload a library into its Redis that counts
// fdatasync. They need cc, and a dynamically linked redis-server 7. In slow-*, each sync takes at least 20 ms.
// Commands include those that scripts call. Both counts include the gateway's heartbeats and polls, so they rise a
// little on a busy machine.
//
// A comment has a kind, about and ref, and its readers are offline. data-email counts from the publish to the last
// e-mail. slow-email and slow-bystander slow the disk only once e-mails are going out, and measure for --duration.
//
// data-flow and data-flows count from the first publish to the last e-mail. Their mail server is slow until all
// e-mails are queued, so that the flows are in the queue together.
//
// # A flood
//
// In the loads flood and flood-cluster, the workspace Acme has a direct e-mail due for each of --members, at the default
// rate. Each figure counts the e-mails that the mail server gets between another e-mail's due time and its arrival,
// and stops at 500. The due time counts from before the publish request.
//
// One mention follows the flood's last request at once, while the gateway is still queueing. Once all is queued, the
// rate is measured for --duration. For as long again, mentions and comments follow every 1.2 s, and the worst of each
// counts. The daily digest is due at the next full minute, so a small flood goes without it.
//
// # Round trips
//
// In the loads trips-*, a relay passes Redis's replies only every 80 ms, so the ticks in which the gateway sends
// commands are its sequential round trips. The figure is the median of five sends, --warm-up apart. --trace prints the
// commands.
//
// # Other measurements
//
//   - make bench-release, loadtest pair OLD NEW: two gateways in alternating rounds
//   - loadtest nodes: the routing modes; --costs loadtest/capacity/costs.json calibrates loadtest plan
//   - loadtest storm, loadtest overload: clients that reconnect at once; five times a gateway's capacity
//   - go test -v -run 'RollingRestart|KilledGateway' ./tests/deploy -rolling.long: what clients notice of a restart
//   - go test -run '^$' -bench Routes -benchtime 300x ./tests/e2e: Redis's CPU per route, and how it grows with the
//     data
//   - go test -v -timeout 2h -run MeasureDigestRush ./tests/messaging -measure: how many of 100,000 -digests at 09:00
//     overtake an urgent e-mail
//   - make fleet: a rolling restart of eight nodes with 100,000 connections, beside loadtest plan
//   - make bench, make attack: micro-benchmarks; a bystander's latency during attacks
//
// loadtest plan takes its CPU times from loadtest/capacity/costs.json. They were measured on a single Redis at
// 2,500 messages a second, so at higher rates they are an upper bound. The figures of loadtest shards and of the loads
// cost-comment, cost-email and cost-login are copied there by hand.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"reflect"
	"strings"
	"syscall"
	"time"

	"github.com/alecthomas/kong"

	"herald/internal/base/duration"
)

type cli struct {
	Normal   scenarioCmd `cmd:"" help:"Normal use on two gateways: each publish has an idempotency key, a kind and a ttl, each delivery is acknowledged, and a quarter are marked as read."`
	Load     loadCmd     `cmd:"" help:"One named load: normal use, or one of its parts such as keys, acks, marks or a Cluster."`
	Idle     scenarioCmd `cmd:"" help:"Open 15,000 sockets, use each once, then keep them idle: memory and CPU per connection."`
	Connect  scenarioCmd `cmd:"" help:"Open 5,000 sockets, 32 at a time: connects per second and the cost of each."`
	Publish  scenarioCmd `cmd:"" help:"The best case, without keys and acks: publish over HTTP to 5,000 users with one socket each: as fast as 32 publishers can, or at --rate."`
	Page     scenarioCmd `cmd:"" help:"5,000 page loads, 32 at a time or at --rate: each opens a socket and fetches the newest 20 notifications."`
	Redis    redisCmd    `cmd:"" help:"PUBLISH on users' Redis channels: the cost of delivery from Redis to the sockets, as fast as possible or at --rate."`
	Fanout   scenarioCmd `cmd:"" help:"Publish to one user with 5,000 sockets: the next as soon as all have received one, or at --rate."`
	Mix      scenarioCmd `cmd:"" help:"1,000 requests per second, single notifications and batches, while 50 sockets per second drop and resume."`
	Storm    scenarioCmd `cmd:"" help:"Drop 5,000 sockets at once; all reconnect at once and resume what they have missed."`
	Soak     scenarioCmd `cmd:"" help:"Run the mix for ten minutes at 60 % of the maximum: memory, goroutines and descriptors must not grow."`
	Slow     scenarioCmd `cmd:"" help:"Ten sockets stop reading: the others must not be affected, and the ten must miss nothing after they resume."`
	Overload scenarioCmd `cmd:"" help:"Find the capacity for publishes, then offer 0.8, 1, 2 and 5 times as much while sockets ping, connect and resume."`
	Compare  compareCmd  `cmd:"" help:"The gateway beside a Node baseline (express, ws, ioredis), socket.io and nchan: one table, with ratios."`
	Pair     pairCmd     `cmd:"" help:"Two gateway programs under the same loads, in alternating rounds: a Markdown table with ratios."`
	Nodes    nodesCmd    `cmd:"" help:"One to eight gateways on one Redis, with each HERALD_ROUTING: what a message in normal use and a connect cost all of them."`
	Shards   shardsCmd   `cmd:"" help:"Keyed publishes from 256 publishers on one Redis, three shards and six, each held to a tenth of a core: how the rate grows."`
	Plan     planCmd     `cmd:"" help:"Estimate how many gateways and Redis servers a load needs, and which limit it meets first, from stored measurements."`
}

// Exit codes.
const (
	exitFailed = 1 // the measurement failed
	exitUsage  = 2
	exitMissed = 3 // the measurement is complete, and a threshold was missed
)

const description = `Measures a notification gateway from outside, over the wire protocol only.

Without --target, each run starts its own Redis and the gateway of this checkout.
Load flags default to the scenario's own values; the report lists them. With
--rate, latencies count from the intended time of an open-loop schedule.
Exit codes: 0 success, 1 the measurement failed, 2 bad usage, 3 a threshold was missed.`

func main() { os.Exit(run(os.Args[1:])) }

func newParser(c *cli) (*kong.Kong, error) {
	return kong.New(c, kong.Name("loadtest"), kong.Description(description), kong.UsageOnError(), kong.Vars{"kinds": kindNames, "loads": loadNames()},
		kong.ConfigureHelp(kong.HelpOptions{WrapUpperBound: 110, Compact: true}),
		kong.TypeMapper(reflect.TypeFor[time.Duration](), kong.MapperFunc(decodeDuration)))
}

// decodeDuration reads a duration as the gateway's settings do.
func decodeDuration(ctx *kong.DecodeContext, target reflect.Value) error {
	var text string
	if err := ctx.Scan.PopValueInto("duration", &text); err != nil {
		return err
	}

	d, err := duration.Parse(text)
	if err != nil {
		return err
	}
	target.SetInt(int64(d))

	return nil
}

func run(args []string) int {
	var c cli
	app, err := newParser(&c)
	if err != nil {
		return fail(err, exitUsage)
	}
	parsed, err := app.Parse(args)
	if err != nil {
		return fail(err, exitUsage)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	parsed.BindTo(ctx, (*context.Context)(nil))
	switch err := parsed.Run(command(args)); {
	case err == nil:
		return 0
	case errors.Is(err, errMissed):
		return fail(err, exitMissed)
	case errors.Is(err, errUsage):
		return fail(err, exitUsage)
	default:
		return fail(err, exitFailed)
	}
}

// commandLine is the command line with the API key masked, for reports.
type commandLine string

func command(args []string) commandLine {
	shown := append([]string{"go run ./loadtest"}, args...)
	for i, a := range shown {
		if name, _, ok := strings.Cut(a, "="); ok && name == "--api-key" {
			shown[i] = "--api-key=…"
		}
		if i > 0 && shown[i-1] == "--api-key" {
			shown[i] = "…"
		}
	}
	return commandLine(strings.Join(shown, " "))
}

var (
	errMissed = errors.New("a threshold was missed")
	errUsage  = errors.New("bad usage")
)

func fail(err error, code int) int {
	fmt.Fprintln(os.Stderr, "loadtest:", err)
	return code
}
