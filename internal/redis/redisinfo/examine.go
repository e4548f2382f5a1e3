package redisinfo

import (
	"fmt"
	"strings"
	"time"

	"herald/internal/base/plural"
)

// examineRoundTrip compares the round trip with the budget: a call that takes a third of
// it now exceeds it under load, and is then answered 503.
func examineRoundTrip(r Report, c Circumstances) Finding {
	f := Finding{Name: "round trip", Text: fmt.Sprintf("%s (median of %d, slowest %s)", Brief(r.RoundTrip), r.Probes, Brief(r.Slowest))}
	switch {
	case r.RoundTrip >= c.Budget/3:
		f.Level, f.Advice = Fail, fmt.Sprintf("move Redis closer, or find what slows it down: calls that take longer than %s cause a 503", c.Budget)
	case r.RoundTrip >= slowRoundTrip:
		f.Level, f.Advice = Warn, "run the nodes in Redis's own network: inside one, a round trip takes less than a millisecond"
	}
	return f
}

const slowRoundTrip = 5 * time.Millisecond

// examineClock compares the clocks: ids, windows, leases and deadlines use Redis's clock;
// JWTs and cookies use this node's.
func examineClock(r Report) Finding {
	if r.Clock == nil {
		return unknown("TIME", "clock difference")
	}
	d := r.Clock.Abs()
	f := Finding{Name: "clock", Text: fmt.Sprintf("Redis's is %s from ours (give or take half a round trip)", Brief(*r.Clock))}
	const advice = "let NTP set both machines' clocks: JWTs are judged by this machine's clock, sessions by Redis's"
	switch {
	case d >= 30*time.Second:
		f.Level, f.Advice = Fail, advice
	case d >= time.Second:
		f.Level, f.Advice = Warn, advice
	}
	return f
}

// examineVersion: clustered tells that the server was reached as one of a cluster.
func examineVersion(i Info, missing []string, clustered bool) Finding {
	f := Finding{Name: "version", Text: strings.TrimSpace(i.Product + " " + i.Mode + ", up " + Brief(i.Uptime))}
	switch {
	case len(missing) > 0:
		f.Level, f.Advice = Fail, "install a server that has "+strings.Join(missing, ", ")+": the gateway's scripts use it. Valkey and Redis 6.2 or later do; docs/redis.md says where to get them"
	case i.Mode == "cluster" && !clustered:
		f.Level, f.Advice = Fail, "write redis+cluster://… in REDIS_URL: redis:// is for a single server"
	case i.Mode == "sentinel":
		f.Level, f.Advice = Fail, "write redis+sentinel://… in REDIS_URL, with the name of the primary: this is a Sentinel"
	}
	return f
}

// records names what has no lifetime, so that Redis holds the only copy.
const records = "preferences and topic memberships"

// examinePolicy: most of Herald's keys have a lifetime, so volatile-* policies
// evict them as allkeys-* ones do. They are harmless only where there is no
// limit to reach; allkeys-* says that this Redis is a cache, limit or not.
func examinePolicy(r Report) Finding {
	i := r.Info
	f := Finding{Name: CheckPolicy, Text: "maxmemory-policy is " + i.Policy}
	family, _, _ := strings.Cut(i.Policy, "-")
	advice := r.change("maxmemory-policy", "noeviction") + "; use a separate Redis for caches"
	switch {
	case i.Policy == "":
		return unknown("INFO", CheckPolicy)
	case family == "allkeys":
		f.Level, f.Advice = Fail, advice
		f.Text += ": when memory is full it evicts sessions and notifications, and even " + records + ", which never expire"
	case family == "volatile" && i.MaxMemory > 0:
		f.Level, f.Advice = Fail, advice
		f.Text += ": when memory is full it evicts keys that have a lifetime, and sessions and notifications have one"
	case family == "volatile" && i.HidesLimit:
		f.Level, f.Advice = Warn, advice
		f.Text += ": it evicts sessions and notifications at the limit of your plan, which the server hides"
	case family == "volatile":
		f.Level, f.Advice = Warn, advice
		f.Text += ": it evicts sessions and notifications as soon as there is a maxmemory to reach"
	}
	if i.EvictedKeys > 0 {
		f.Text += fmt.Sprintf("; %s evicted so far", plural.Count(i.EvictedKeys, "key"))
	}
	return f
}

func examineMemory(r Report) Finding {
	i := r.Info
	f := Finding{Name: "memory", Text: fmt.Sprintf("%s used of %s, %s", Bytes(i.UsedMemory), Bytes(i.MaxMemory), plural.Count(i.Keys, "key"))}
	advice := "when it is full, publishing and login return 503: " + KeepLess + ", or if the machine has room, " + r.changeMemory(i.MaxMemory)
	switch part := share(i.UsedMemory, i.MaxMemory); {
	case i.HidesLimit:
		f.Text = fmt.Sprintf("%s used, %s; the server hides its limit, so compare that with your plan's, and choose a larger one before it is full",
			Bytes(i.UsedMemory), plural.Count(i.Keys, "key"))
	case i.MaxMemory == 0:
		f.Level = Warn
		f.Text = fmt.Sprintf("%s used, %s, no maxmemory", Bytes(i.UsedMemory), plural.Count(i.Keys, "key"))
		f.Advice = "without a limit the kernel kills Redis when memory runs out; with one, Redis rejects writes. If its machine or container can spare this much, " + r.changeMemory(i.SystemMemory/2)
	case part >= 0.95:
		f.Level, f.Advice = Fail, advice
	case part >= 0.8:
		f.Level, f.Advice = Warn, advice
	}
	return f
}

func examinePersistence(r Report) Finding {
	i, c := r.Info, r.Config // c is nil where CONFIG is refused
	f := Finding{Name: "persistence"}
	switch {
	case i.AOF && c != nil:
		f.Text = "append-only file, appendfsync " + c.AppendFsync
	case i.AOF:
		f.Text = "append-only file"
	case c == nil:
		f.Text = "no append-only file; snapshots: unknown"
	case c.Save != "":
		f.Text = "snapshots only (save " + c.Save + ")"
	default:
		f.Text = "none"
	}
	failed := func(what, status string) bool {
		if status == "" || status == "ok" {
			return false
		}
		f.Level = Fail
		f.Text += "; the last " + what + " failed"
		f.Advice = "check Redis's log (disk full? no permission? no memory to fork?): it rejects writes while it cannot save"
		return true
	}
	if failed("snapshot", i.Save) || failed("write of the append-only file", i.AOFWrite) || failed("rewrite of the append-only file", i.AOFRewrite) {
		return f
	}
	turnOn := r.change("appendonly", "yes") + ". Keep this order: a restart with that setting, before the file is complete, empties Redis"
	switch {
	case i.Loading:
		f.Level, f.Text, f.Advice = Warn, f.Text+"; still loading", "wait until Redis has loaded its data"
	case !i.AOF && (c == nil || c.Save != ""):
		f.Level, f.Advice = Warn, "writes acknowledged since the last snapshot are lost when Redis stops, including "+records+": "+turnOn
	case !i.AOF:
		f.Level, f.Advice = Warn, "all acknowledged writes are lost when Redis restarts (clients get gap frames), including all "+records+
			", which gateway export saves: "+turnOn
	case c != nil && c.AppendFsync == "no":
		f.Level, f.Advice = Warn, "now the kernel decides how much is lost when the machine dies, usually 30 s: "+r.change("appendfsync", "everysec")
	}
	return f
}

// slowReplica is the longest normal time since a replica's last acknowledgement; replicas
// acknowledge every second.
const slowReplica = 10 * time.Second

func examineReplication(report Report, wanted int) Finding {
	i, c := report.Info, report.Config // c is nil where CONFIG is refused
	f := Finding{Name: "replication"}
	if i.Role != "master" && i.Role != "" {
		f.Level, f.Text = Fail, fmt.Sprintf("this is a replica (its link to the primary is %s)", i.PrimaryLink)
		f.Advice = "let REDIS_URL name the primary: a replica rejects writes, and messages published on it reach no node"
		return f
	}
	online, told := 0, []string{plural.Count(int64(len(i.Replicas)), "replica")}
	for _, r := range i.Replicas {
		behind := Brief(r.Lag) + " and " + Bytes(r.Bytes)
		if i.Disk != nil {
			behind = plural.Count(r.Writes, "write")
		}
		told = append(told, fmt.Sprintf("%s %s, %s behind", r.Addr, r.State, behind))
		if r.State == "online" {
			online++
		}
		if r.State != "online" || r.Lag >= slowReplica {
			f.Level, f.Advice = Warn, "check the replica and its network connection: if it is promoted now, the missing writes are lost"
		}
	}
	f.Text = strings.Join(told, "; ")
	if online < wanted {
		f.Level = Fail
		f.Text += fmt.Sprintf("; HERALD_WAIT_REPLICAS is %d", wanted)
		f.Advice = "start the replicas that are missing, or lower HERALD_WAIT_REPLICAS: new notifications, logins and deletions wait for them and return 503"
	}
	if f.Level == OK && len(i.Replicas) > 0 && wanted == 0 && c != nil && c.MinReplicas == 0 {
		f.Level = Warn
		f.Advice = "with HERALD_WAIT_REPLICAS=0, a failover loses the writes that were accepted just before it: remove that setting"
		if i.Disk == nil {
			f.Advice += ", or at least " + report.change("min-replicas-to-write", "1")
			if len(i.Replicas) == 1 {
				f.Advice += ". For that, add a second replica first, or writes fail while either server is down"
			}
		}
	}
	return f
}

func examineClients(r Report, t *Trend) Finding {
	i := r.Info
	f := Finding{Name: "clients", Text: fmt.Sprintf("%d connected of %d", i.Clients, i.MaxClients)}
	if i.Rejected > 0 {
		f.Text += fmt.Sprintf("; %s rejected since it started", plural.Count(i.Rejected, "connection"))
	}
	advice := "a node keeps up to 70 connections: find the clients (CLIENT LIST), or raise Redis's limit of open files and " + r.change("maxclients", fmt.Sprint(2*i.MaxClients))
	switch part := share(i.Clients, i.MaxClients); {
	case part >= 0.95:
		f.Level, f.Advice = Fail, advice
	case part >= 0.8:
		f.Level, f.Advice = Warn, advice
	case t != nil && t.grown(i.Clients):
		f.Level, f.Advice = Warn, "find out who connects (CLIENT LIST): a program that leaks connections uses up maxclients"
		f.Text += fmt.Sprintf("; %d within the last %s", t.FewestClients, window)
	}
	return f
}

// examineBuffer checks the limits of subscribers' output buffers and how full the buffers
// are.
func examineBuffer(r Report) Finding {
	f := Finding{Name: "subscriber buffer"}
	if r.Subscribers == nil && r.Config == nil {
		return unknown("CLIENT LIST", f.Name)
	}
	var told []string
	if s := r.Subscribers; s != nil {
		told = append(told, fmt.Sprintf("%s waiting for the slowest of %s", Bytes(s.Largest), plural.Count(int64(s.Count), "subscriber")))
	}
	if c := r.Config; c != nil {
		l := c.PubSubLimit
		told = append(told, fmt.Sprintf("limit %s, or %s for %s", noLimit(l.Hard), noLimit(l.Soft), Brief(l.SoftFor)))
		advice := r.change("client-output-buffer-limit", "pubsub 32mb 8mb 60")
		switch {
		case l.Hard > 0 && l.Hard < 8<<20 || l.Soft > 0 && l.Soft < 2<<20:
			f.Level = Warn
			f.Advice = "a burst of large messages ends the subscription (it is repaired, but late): " + advice
		case l.Hard == 0:
			f.Level = Warn
			f.Advice = "without a limit, one stalled subscriber can use all of Redis's memory: " + advice
		}
		if s := r.Subscribers; s != nil && (share(s.Largest, l.Hard) >= 0.5 || share(s.Largest, l.Soft) >= 0.5) {
			f.Level = Warn
			f.Advice = "check the slowest subscriber's machine and network (CLIENT LIST TYPE pubsub, omem): Redis is about to drop it"
		}
	}
	f.Text = strings.Join(told, "; ")
	return f
}

func noLimit(n int64) string {
	if n == 0 {
		return "none"
	}
	return Bytes(n)
}

// recently is the age up to which a slow command causes a finding.
const recently = time.Hour

func examineSlowLog(r Report) Finding {
	if r.SlowLog == nil {
		return unknown("SLOWLOG GET", "slow log")
	}
	f := Finding{Name: "slow log", Text: "no command took " + Brief(SlowCommand) + " or longer"}
	if c := r.Config; c != nil && (c.SlowerThan < 0 || c.SlowerThan > SlowCommand) {
		f.Level, f.Text = Warn, "off"
		if c.SlowerThan > 0 {
			f.Text = "records only commands slower than " + Brief(c.SlowerThan)
		}
		f.Advice = "slow commands are not recorded now: " + r.change("slowlog-log-slower-than", fmt.Sprint(SlowCommand.Microseconds()))
		return f
	}
	var slowest SlowEntry
	for _, e := range r.SlowLog.Entries {
		if e.Took > slowest.Took {
			slowest = e
		}
		if r.At.Sub(e.At) < recently && !e.startsSnapshot() {
			f.Level = Warn
			f.Advice = "find out which client sends it (SLOWLOG GET shows all of it): all other commands wait while it runs"
		}
	}
	if n := len(r.SlowLog.Entries); n > 0 {
		f.Text = fmt.Sprintf("%d of the last %d took %s or longer; slowest %s: %s from %s, %s",
			n, slowLogPage, Brief(SlowCommand), Brief(slowest.Took), slowest.Name(), slowest.Client, slowest.At.UTC().Format(time.RFC3339))
	}
	if slowest.startsSnapshot() {
		f.Text += " (the start of a snapshot, as for a backup or a replica)"
	}
	return f
}

// startsSnapshot reports whether the command is slow because Redis forks, which no client can avoid.
func (e SlowEntry) startsSnapshot() bool {
	switch e.Command {
	case "SYNC", "PSYNC", "BGSAVE", "BGREWRITEAOF":
		return true
	}
	return false
}

// Name is the command, with the pattern of its key.
func (e SlowEntry) Name() string { return strings.TrimSpace(e.Command + " " + e.Key) }

func examineEvents(r Report, c Circumstances) Finding {
	if r.Config == nil {
		return unknown("CONFIG GET", "append-only policy, buffer limits, slow log's threshold, keyspace notifications")
	}
	f := Finding{Name: "keyspace notifications", Text: "off"}
	if e := r.Config.KeyspaceEvents; e != "" {
		if f.Text = "on (" + e + ")"; !c.ForeignSessions {
			f.Level = Warn
			f.Advice = "each write costs a message, which Herald does not need. Unless another program does, " + r.change("notify-keyspace-events", "''")
		}
	}
	return f
}
