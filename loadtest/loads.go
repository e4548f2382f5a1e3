//go:build linux

package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"herald/internal/base/footprint"
	"herald/loadtest/measure"
	"herald/loadtest/scenario"
	"herald/loadtest/target"
)

// load is a scenario that "load" measures and "pair" compares.
type load struct {
	name, about string
	spec
}

// publishing returns the spec of some traffic on some setup.
func publishing(t scenario.Traffic, setup target.Setup) spec {
	if t.Ack {
		setup.Flags = []string{anyRequests}
	}
	return spec{run: t.Run, setup: setup}
}

func withPreferences(t scenario.Traffic) scenario.Traffic {
	t.Preferences = true
	return t
}

// memoryOn returns the spec that measures Redis's memory, for which no request may time out.
func memoryOn(setup target.Setup) spec {
	setup.Flags = []string{anyRequests, "--publish-limit=off", "--user-connect-limit=off", "--redis-timeout=10s"}
	// These two take up to a megabyte, whatever is stored. The second needs Redis 7.
	setup.RedisFlags = []string{"--slowlog-log-slower-than", "-1", "--latency-tracking", "no"}
	return spec{run: scenario.Memory, setup: setup, defaults: scenario.Options{Users: 2000}, runs: 1}
}

// historySpec returns the spec that measures the figures of package footprint.
func historySpec() spec {
	s := memoryOn(target.Setup{Mail: true})
	s.run = scenario.History
	s.defaults = scenario.Options{Users: 20, Message: footprint.MeasuredMessage}

	return s
}

// sizingSpec returns the spec that measures the mixes of the sizing table.
func sizingSpec() spec {
	s := historySpec()
	s.run = scenario.Sizing
	s.defaults = scenario.Options{Users: 10, Message: footprint.TypicalMessage}

	return s
}

// instructions returns the spec that counts Redis's instructions under callgrind, with so many
// publishes in a batch.
func instructions(run func(context.Context, *scenario.Env, scenario.Options) (*measure.Run, error), users, batch int, setup target.Setup) spec {
	setup.Callgrind = true
	setup.Flags = []string{anyRequests, "--redis-timeout=10s"} // the maximum
	if setup.Shards > 0 {
		setup.Flags = append(setup.Flags, "--routing=user")
	}
	// At callgrind's speed Redis would log most scripts as slow, and respond BUSY during a long one.
	setup.RedisFlags = []string{"--slowlog-log-slower-than", "-1", "--lua-time-limit", fmt.Sprint(target.LongestScript.Milliseconds())}
	return spec{run: run, setup: setup, defaults: scenario.Options{Users: users, Publishers: batch}, runs: 1}
}

// withData returns the spec of a scenario on one gateway with --data and e-mail, whose rate is off unless flags set it.
func withData(run func(context.Context, *scenario.Env, scenario.Options) (*measure.Run, error), defaults scenario.Options, flags ...string) spec {
	setup := target.Setup{Data: true, Mail: true, Flags: slices.Concat(patient.Flags, flags)}

	return spec{run: run, setup: setup, defaults: defaults, runs: 1}
}

// floodOnCluster returns the spec of a flood on two gateways and three shards.
func floodOnCluster() spec {
	s := withData(scenario.Flood, flooding, defaultEmailRate)
	s.setup.Data = false
	s.setup.Nodes = 2
	s.setup.Shards = cluster.Shards

	return s
}

// roundTrips returns the spec that counts round trips. The warm-up is the pause before each send, which outlasts the
// gateway's short caches.
func roundTrips(run func(context.Context, *scenario.Env, scenario.Options) (*measure.Run, error), shards int) spec {
	setup := target.Setup{Relay: true, Mail: true, Shards: shards, Flags: patient.Flags}

	return spec{run: run, setup: setup, defaults: scenario.Options{WarmUp: 2 * time.Second}, runs: 1}
}

// commentMemory returns the spec that compares the memory of six shards with that of one server.
func commentMemory() spec {
	s := memoryOn(target.Setup{Mail: true, Shards: 6})
	s.run = scenario.CommentMemory
	s.defaults = scenario.Options{Users: 1000, Message: 64, Duration: time.Minute}

	return s
}

// idleWithFallbacks returns the spec that counts the commands of an idle node.
func idleWithFallbacks(shards int) spec {
	setup := target.Setup{Mail: true, Shards: shards, Flags: patient.Flags}
	defaults := scenario.Options{Users: 200, WarmUp: 5 * time.Second, Duration: 20 * time.Second}

	return spec{run: scenario.IdleWithFallbacks, setup: setup, defaults: defaults, runs: 1}
}

// costOnCluster returns the spec that measures a cost for "plan".
func costOnCluster(run func(context.Context, *scenario.Env, scenario.Options) (*measure.Run, error), setup target.Setup) spec {
	setup.Shards = cluster.Shards
	setup.Flags = slices.Concat(patient.Flags, []string{"--routing=user"})

	return spec{run: run, setup: setup, defaults: scenario.Options{Users: 1000, Members: 3000, Publishers: 16}}
}

// stream returns the spec of a load of appends, for visitors who all have the same address.
func stream(viewers int) spec {
	s := live(scenario.Live{Viewers: viewers, Notify: true})
	s.setup.Streams = true
	s.setup.Flags = append(s.setup.Flags, "--live-public=page:*", "--max-connections-per-address=0", "--user-request-limit=off")

	return s
}

// live returns the spec of a live load. The limit on updates is on but out of reach, like that on notifications.
func live(l scenario.Live) spec {
	return spec{run: l.Run, setup: target.Setup{Flags: []string{anySockets, "--live-limit=1000000000/1m"}}, defaults: scenario.Options{InFlight: 4}}
}

const defaultEmailRate = "--email-rate=50/s"

var (
	normalUse = publishing(scenario.NormalUse, target.Setup{Nodes: 2})
	keyed     = scenario.Traffic{Keyed: true}
	cluster   = target.Setup{Shards: 3}
	patient   = target.Setup{Flags: []string{anyRequests, "--redis-timeout=10s"}}
	offline   = scenario.Options{Members: 100_000, Publishers: 1}
	online    = scenario.Options{Users: 10_000}
	watchers  = scenario.Options{Members: 5, Publishers: 16}
	mailing   = scenario.Options{Members: 2000, WarmUp: 20 * time.Second, Duration: 10 * time.Second} // the warm-up outlasts queueing
	bulkMail  = scenario.Options{Members: 20_000, Rate: 10, WarmUp: 2 * time.Second, Duration: 15 * time.Second}
	flooding  = scenario.Options{Members: 20_000, Duration: 10 * time.Second}
	backlog   = scenario.Options{Members: 10_000}
)

// loads begins with the headline.
var loads = []load{
	{"normal", "normal use: key, kind, ttl, an ack each, a quarter read, two gateways", normalUse},
	{"preferences", "normal use with preferences on every user", publishing(withPreferences(scenario.NormalUse), target.Setup{Nodes: 2})},
	{"plain", "the best case: no idempotency key, and clients that never ack", specs["publish"]},
	{"jwt", "publishers send a JWT", publishing(scenario.Traffic{}, target.Setup{Token: true})},
	{"tls", "the gateway terminates TLS", publishing(scenario.Traffic{}, target.Setup{TLS: true})},
	{"log", "the gateway logs each request", publishing(scenario.Traffic{}, target.Setup{RequestLog: true})},
	{"ack", "an ack for each notification", publishing(scenario.Traffic{Ack: true}, target.Setup{})},
	{"keyed", "an Idempotency-Key on each request, with Idempotency-Unique as the SDKs send it", publishing(keyed, target.Setup{})},
	{"replica", "keyed publishes on a Redis with one replica; \"pair\" runs the old gateway with --wait-replicas=0", publishing(keyed, target.Setup{Replica: true})},
	{"cluster", "a Redis Cluster of three shards, whose CPU time is summed", publishing(scenario.Traffic{}, cluster)},
	{"cluster-keyed", "the same with an Idempotency-Key", publishing(keyed, cluster)},
	{"collapse", "each notification replaces the previous one by its collapseKey", publishing(scenario.Traffic{Collapse: true}, target.Setup{})},
	{"fallback", "an ack, and a fallback that comes due after 1 s; timed until the last is handled", publishing(scenario.Traffic{Ack: true, Fallback: true}, target.Setup{})},
	{"mark", "an ack, and a mark as read", publishing(scenario.Traffic{Ack: true, ReadEvery: 1}, target.Setup{})},
	{"page", "a page load: connect, and fetch the newest 20", specs["page"]},
	{"inbox", "fetch the newest 20, without a connect", spec{run: scenario.Inbox, setup: target.Setup{Flags: []string{anyRequests}}}},
	{"bystander", "how long a plain publish waits beside 16 requests for 1,000 users each", spec{run: scenario.Bystander, defaults: scenario.Options{Users: 1000, Publishers: 16}}},
	{"topic", "one publish to 100,000 --members beside a bystander", spec{run: scenario.Topic, setup: patient, defaults: offline}},
	{"topic-inboxes", "the same when each member has an inbox already", spec{run: scenario.TopicWithInboxes, setup: patient, defaults: offline}},
	{"everyone", "an announcement to 1,000,000 --members, of whom 10,000 --users are online", spec{run: scenario.Everyone, setup: memoryOn(target.Setup{}).setup, defaults: scenario.Options{Members: 1_000_000, Users: 10_000}}},
	{"ephemeral", "ephemeral broadcasts to 10,000 online --users; more --members are offline", spec{run: scenario.Traffic{}.Ephemeral, setup: patient, defaults: online}},
	{"ephemeral-preferences", "the same with preferences on every user", spec{run: withPreferences(scenario.Traffic{}).Ephemeral, setup: patient, defaults: online}},
	{"live-one", "updates of one live resource with 5,000 viewers (--connections), 4 --in-flight; bytes per watch", live(scenario.Live{})},
	{"live-many", "the same for 500 resources with ten viewers each", live(scenario.Live{Viewers: 10})},
	{"live-own", "the same for 5,000 resources with one viewer each: the rate of POST /live", live(scenario.Live{Viewers: 1})},
	{"stream-one", "appends to one public resource with 5,000 visitors (--connections), 4 --in-flight", stream(0)},
	{"stream-many", "the same for 500 resources with ten visitors each", stream(10)},
	{"notify-one", "like live-one, with notifications to one user who has all the sockets", live(scenario.Live{Notify: true})},
	{"notify-own", "like live-own, with POST /notify to 5,000 users", live(scenario.Live{Viewers: 1, Notify: true})},
	{"memory", "Redis's bytes for a user with 1, 10 and 100 notifications, and for an idempotency record", memoryOn(target.Setup{})},
	{"cluster-memory", "the same on a Redis Cluster", memoryOn(cluster)},
	{"history", "Redis's bytes for a notification of 231 bytes, without and with an email", historySpec()},
	{"sizing", "Redis's bytes for a notification of varied size: to user ids, topics and groups, without and with an email", sizingSpec()},
	{"embedded", "plain publishes on the embedded Redis", publishing(scenario.Traffic{}, target.Setup{Embedded: true})},
	{"embedded-normal", "normal use on the embedded Redis, one gateway", publishing(scenario.NormalUse, target.Setup{Embedded: true})},
	{"data-comment", "syncs and commands with --data for a lone comment to a topic of 5 --members; needs cc", withData(scenario.LoneComments, watchers)},
	{"data-email", "the same for each email of a broadcast to 2,000 --members, with the rate off", withData(scenario.Emails, mailing)},
	{"data-workspace", "the same for 1,000 --members, in a registered workspace", withData(scenario.WorkspaceEmails, scenario.Options{Members: 1000})},
	{"data-flow", "the same for a backlog of direct emails to 10,000 --members, in one workspace", withData(scenario.OneFlow, backlog)},
	{"data-flows", "the same with a workspace for each email", withData(scenario.ManyFlows, backlog)},
	{"data-recall", "the same for each of 10,000 --members whose comment is recalled", withData(scenario.RecallComment, scenario.Options{Members: 10_000})},
	{"slow-topic", "--data at 20 ms a sync: comments from 16 --publishers to a topic of 5, until all are stored", withData(scenario.CommentsByTopic, watchers)},
	{"slow-userids", "the same by userIds", withData(scenario.CommentsByUserIDs, watchers)},
	{"slow-email", "emails a second on that disk, at the default rate", withData(scenario.EmailRate, mailing, defaultEmailRate)},
	{"slow-bystander", "how long a direct publish waits on that disk while 20,000 emails go out", withData(scenario.EmailBystander, bulkMail, defaultEmailRate)},
	{"flood", "how many emails overtake others' while one workspace mails 20,000 --members, with --data", withData(scenario.Flood, flooding, defaultEmailRate)},
	{"flood-cluster", "the same on two gateways and three shards", floodOnCluster()},
	{"trips-comment", "sequential round trips to six shards, from a lone comment's request to five bells", roundTrips(scenario.CommentTrips, 6)},
	{"trips-scheduled", "the same on one server, from a scheduled notification's time to the bell", roundTrips(scenario.ScheduledTrips, 0)},
	{"trips-scheduling", "the same from the request that schedules it to the response", roundTrips(scenario.SchedulingTrips, 0)},
	{"comment-memory", "how many servers' worth of comments six shards hold, --duration after the last", commentMemory()},
	{"idle-fallbacks", "commands a second of an idle node, while fallbacks are pending for email, Web Push and phones", idleWithFallbacks(0)},
	{"idle-cluster", "the same on six shards", idleWithFallbacks(6)},
	{"cost-comment", "CPU of a comment on three shards, and how much of it is in one slot", costOnCluster(scenario.CommentCost, target.Setup{Mail: true})},
	{"cost-email", "the same for each email to 3,000 --members", costOnCluster(scenario.EmailCost, target.Setup{Mail: true})},
	{"cost-login", "CPU of asking the app again about the login of one of 1,000 --users", costOnCluster(scenario.LoginCost, target.Setup{Login: true})},
	{"count-normal", "Redis's instructions in normal use, one publish at a time, under callgrind", instructions(scenario.NormalUse.Instructions, 32, 1, target.Setup{Nodes: 2})},
	{"count-keyed", "the same for keyed publishes", instructions(keyed.Instructions, 32, 1, target.Setup{})},
	{"count-things", "count-keyed about things that have five watchers and five events", instructions(scenario.Traffic{Keyed: true, Things: true}.Instructions, 30, 1, target.Setup{})},
	{"count-workspace", "count-keyed in a workspace", instructions(scenario.Traffic{Keyed: true, Workspace: true}.Instructions, 32, 1, target.Setup{})},
	{"count-batch", "count-keyed in batches of 16 --publishers", instructions(keyed.Instructions, 192, 16, target.Setup{})},
	{"count-cluster-normal", "count-normal on three shards, with routing by user", instructions(scenario.NormalUse.Instructions, 32, 1, target.Setup{Nodes: 2, Shards: 3})},
	{"count-cluster-keyed", "count-keyed on three shards", instructions(keyed.Instructions, 32, 1, cluster)},
	{"count-group", "Redis's instructions for one request that adds an actor to a group of 1,000 --users", instructions(scenario.GroupInstructions, 1000, 1, target.Setup{})},
}

// addsTo names the load that differs from a load by one feature, so that "pair" can show its cost.
var addsTo = map[string]string{"preferences": "normal", "ack": "plain", "keyed": "plain", "collapse": "plain", "mark": "ack", "fallback": "ack", "cluster-keyed": "cluster"}

// oldFlags has the flags that "pair" gives only to the old gateway, by load.
var oldFlags = map[string][]string{"replica": {"--wait-replicas=0"}}

// loadNames returns the names of the loads, separated by commas.
func loadNames() string {
	var names []string
	for _, l := range loads {
		names = append(names, l.name)
	}
	return strings.Join(names, ",")
}

// loadNamed returns the load with one of loadNames.
func loadNamed(name string) load {
	return loads[slices.IndexFunc(loads, func(l load) bool { return l.name == name })]
}

type loadCmd struct {
	Name string `arg:"" enum:"${loads}" help:"One of the loads above."`
	scenarioCmd
}

// Help is called by kong, which keeps the layout of indented lines.
func (loadCmd) Help() string {
	var b strings.Builder
	for _, l := range loads {
		fmt.Fprintf(&b, "  %-21s %s\n", l.name, l.about)
	}
	return "The loads:\n\n" + b.String()
}

// Run is called by kong.
func (c loadCmd) Run(ctx context.Context, line commandLine) error {
	return (&measurement{c.Name, loadNamed(c.Name).spec, c.scenarioCmd}).execute(ctx, line)
}
