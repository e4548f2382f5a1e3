package admin

import (
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"herald/broker"
	"herald/internal/histogram"
	"herald/internal/outbox"
	"herald/internal/redisinfo"
)

// metricsHandler serves the counters of all packages in the formats that Prometheus reads. The
// packages count with plain numbers; only this one depends on Prometheus.
func metricsHandler(d Deps) http.Handler {
	r := prometheus.NewRegistry()
	r.MustRegister(collector{d}, redisCollector{d.Redis, d.RedisCalls}, collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if d.Latency != nil {
		r.MustRegister(d.Latency.seconds)
	}
	return promhttp.HandlerFor(r, promhttp.HandlerOpts{EnableOpenMetrics: true}) // the text format has no exemplars
}

type collector struct{ Deps }

func desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("herald_"+name, help, labels, nil)
}

var (
	descConnections   = desc("connections", "Open connections on this node.")
	descUsers         = desc("users", "Users with an open connection on this node.")
	descReady         = desc("ready", "1 while this node receives its own canary and is not draining.")
	descDelivered     = desc("messages_delivered_total", "Messages written to sockets, once for each socket.")
	descAbsent        = desc("messages_absent_total", "Messages for users without a connection on this node.")
	descDuplicates    = desc("messages_duplicate_total", "Messages that were dropped because the user's sockets had received them.")
	descRepairs       = desc("repairs_total", "Reads of a user's log to fill a gap.")
	descRepaired      = desc("messages_repaired_total", "Messages delivered by repairs.")
	descGaps          = desc("gaps_total", "Gap frames: notifications that the log no longer has.")
	descShed          = desc("messages_shed_total", "Ephemeral messages dropped because the queue for a user's connections was full.")
	descDead          = desc("connections_dead_total", "Connections closed because the client was gone.")
	descClosed        = desc("connections_closed_total", "Closed connections by close code, except dead ones. 1006: closed without a goodbye, as by a proxy or the network.", "code")
	descQueued        = desc("queue_bytes", "Bytes that wait because clients do not read them, of all connections.")
	descFullest       = desc("queue_largest_bytes", "Bytes that wait for the connection with the most.")
	descResumes       = desc("resume_messages", "Messages that returning clients had missed, 0 if none. Polls are left out.")
	descReceived      = desc("subscription_messages_total", "Messages received over the subscription, including canaries.")
	descForeign       = desc("subscription_foreign_total", "Messages of other programs, delivered as ephemeral.")
	descMalformed     = desc("subscription_malformed_total", "Received messages that could not be parsed and were dropped.")
	descSubscriptions = desc("subscriptions_total", "Times the subscription was established.")
	descLost          = desc("subscriptions_lost_total", "Times the subscription broke or went silent.")
	descCanary        = desc("canary_age_seconds", "Time since this node last heard its canary over the subscription, which it publishes once a second.")
	descByUser        = desc("routing_by_user", "1 while Redis sends this node only the messages for its own users, 0 while it sends all.")
	descFollowed      = desc("subscribed_users", "Users whose channels this node subscribes to; 0 while Redis sends it all messages.")
	descSharded       = desc("routing_sharded", "1 while this node announces on sharded channels of the Redis Cluster, 0 while it announces to all servers.")
	descSick          = desc("sick_shards", "Primaries of the Redis Cluster that do not serve their users, or that this node does not hear.")
	descLimited       = desc("limiter_decisions_total", "Decisions of the rate limiters. connect: refused credentials, by address; user-connect: connects, by user; connect-rate: connects of this node.", "scope", "decision")
	descPending       = desc("scheduled_pending", "Scheduled notifications in Redis at the last poll of this node.")
	descAdded         = desc("scheduled_total", "Notifications scheduled through this node.")
	descPublished     = desc("scheduled_delivered_total", "Scheduled notifications published by this node.")
	descCancelled     = desc("scheduled_cancelled_total", "Scheduled notifications cancelled through this node.")
	descPostponed     = desc("scheduled_postponed_total", "Scheduled notifications that Redis refused to publish and that are postponed by a minute.")
	descTakenBack     = desc("scheduled_taken_back_total", "Scheduled notifications removed by this node, because the request that they came with failed.")
	descLate          = desc("scheduled_late_seconds", "Delay of scheduled notifications that this node delivered.")
	descRefused       = desc("http_refused_total", "Requests answered with an error, by status.", "status")
	descTickets       = desc("tickets_total", "Connects with a resume ticket. After refused the client's credentials decide.", "result")
	descCookies       = desc("session_cookies_refused_total", "Requests whose session cookie proved no user, by reason.", "reason")
	descCache         = desc("cache_total", "Cache events. hit, stale and miss are answers; wait, load, load_error, redis_error, late and skipped are the work behind them.", "cache", "outcome")
	descRecipients    = desc("recipients_total", "Notifications by their recipients' preferences; failed_open: delivered because those were unknown.", "decision")
	descOutbox        = desc("outbox_items_total", "Items of an outbox, such as webhooks, by what this node did with them. retried: failed attempts; refused: given up by the sender; dropped: the outbox was full.", "outbox", "outcome")
	descOutboxQueues  = desc("outbox_queues", "Users with items in an outbox at the last look of this node.", "outbox")
	descWebhook       = desc("webhook_disabled", "1 while the webhook endpoint is disabled, because all attempts of a day have failed.")
	descFallback      = desc("fallback_total", "Fallbacks of notifications on this node. needless: the user had it in time, or has muted it; pushed, told: push messages and events; unreached: nowhere to send to; refused: by push services, for each browser; given_up: nothing could be done for a day.", "outcome")
	descSettings      = desc("settings_refused", "Settings whose changed files are refused; they keep their old values.")
	descCertificate   = desc("tls_certificate_expiry_timestamp_seconds", "When the certificate of HERALD_TLS_CERT expires, in Unix time.")
	descPanics        = desc("panics_total", "Recovered panics.")
	descOverloaded    = desc("publishes_overloaded_total", "Publishes refused because they would have waited too long for their turn.")
	descPipelined     = desc("http_pipelined_total", "Pipelined requests whose answers were delayed. Authenticated backends are exempt.")
	descLocks         = desc("locks_total", "Lock events. An acquired lock may be counted again as extended, lost or unreleased.", "event")
	descJanitorRuns   = desc("janitor_runs_total", "Runs of the janitor on this node.", "result")
	descJanitor       = desc("janitor_removed_total", "Keys that the janitor of this node removed, by kind; without_expiry: keys that got an expiry.", "kind")
)

// Describe sends nothing, so the registry accepts any metric from Collect.
func (collector) Describe(chan<- *prometheus.Desc) {}

// sink is where Collect sends its metrics.
type sink chan<- prometheus.Metric

func (m sink) count(d *prometheus.Desc, v uint64, labels ...string) {
	m <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(v), labels...)
}

func (m sink) gauge(d *prometheus.Desc, v float64, labels ...string) {
	m <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
}

// Collect implements prometheus.Collector.
func (c collector) Collect(ch chan<- prometheus.Metric) {
	m := sink(ch)
	c.collectHub(m)
	c.collectSubscription(m)
	c.collectServer(m)
	c.collectSchedule(m)
	c.collectLookups(m)
	c.collectJobs(m)
	m.gauge(descSettings, float64(c.SettingsRefused()))
	if end := c.CertificateExpires(); !end.IsZero() {
		m.gauge(descCertificate, float64(end.Unix()))
	}
	if c.Webhooks != nil {
		m.gauge(descWebhook, oneIf(c.Webhooks.Health().Status == "disabled"))
		m.collectOutbox("webhook", c.Webhooks.Stats())
	}
	if c.Fallback != nil {
		st := c.Fallback.Stats()
		for outcome, n := range map[string]uint64{"needless": st.Needless, "pushed": st.Pushed, "told": st.Told, "unreached": st.Unreached, "refused": st.Refused, "given_up": st.GivenUp} {
			m.count(descFallback, n, outcome)
		}
	}
}

func (m sink) collectOutbox(name string, st outbox.Stats) {
	m.gauge(descOutboxQueues, float64(st.Queues), name)
	for outcome, n := range map[string]uint64{
		"added": st.Added, "sent": st.Sent, "retried": st.Retried, "refused": st.Refused, "given_up": st.GivenUp, "dropped": st.Dropped,
	} {
		m.count(descOutbox, n, name, outcome)
	}
}

func (c collector) collectHub(m sink) {
	sockets, users := c.Hub.Count()
	m.gauge(descConnections, float64(sockets))
	m.gauge(descUsers, float64(users))
	h := c.Hub.Stats()
	m.count(descDelivered, h.Delivered)
	m.count(descAbsent, h.Absent)
	m.count(descDuplicates, h.Duplicates)
	m.count(descRepairs, h.Repairs)
	m.count(descRepaired, h.Repaired)
	m.count(descGaps, h.Gaps)
	m.count(descShed, h.Shed)
	m.count(descDead, h.Dead)
	for code, n := range h.Closed {
		m.count(descClosed, n, strconv.Itoa(int(code)))
	}
	queued, fullest := c.Hub.Queued()
	m.gauge(descQueued, float64(queued))
	m.gauge(descFullest, float64(fullest))
}

func (c collector) collectSubscription(m sink) {
	sub := c.Broker.SubscriptionStats()
	m.count(descReceived, sub.Received)
	m.count(descForeign, sub.Foreign)
	m.count(descMalformed, sub.Malformed)
	m.count(descSubscriptions, sub.Subscriptions)
	m.count(descLost, sub.Lost)
	m.gauge(descCanary, sub.CanaryAge.Seconds())
	m.gauge(descByUser, oneIf(sub.Routing == broker.RouteUser))
	m.gauge(descFollowed, float64(sub.Followed))
	m.gauge(descSharded, oneIf(sub.Sharded))
	m.gauge(descSick, float64(len(c.Broker.SickShards())))
}

// collectServer exports what the public server refuses or admits.
func (c collector) collectServer(m sink) {
	readiness, _ := c.Server.Readiness()
	m.gauge(descReady, oneIf(readiness == ""))
	srv := c.Server.Counters()
	for status, n := range srv.Refused {
		m.count(descRefused, n, status)
	}
	for result, n := range srv.Tickets {
		m.count(descTickets, n, result)
	}
	for reason, n := range srv.Cookies {
		m.count(descCookies, n, reason)
	}
	m.count(descPanics, srv.Panics)
	m.count(descOverloaded, srv.Overloaded)
	m.count(descPipelined, srv.Pipelined)
	m <- histogramOf(descResumes, srv.Resumes, 1)
	for scope, l := range c.Limits {
		st := l.Stats()
		m.count(descLimited, st.Allowed, scope, "allowed")
		m.count(descLimited, st.Denied, scope, "denied")
		m.count(descLimited, st.FailedOpen, scope, "failed_open")
	}
}

func (c collector) collectSchedule(m sink) {
	st := c.Schedule.Stats()
	m.gauge(descPending, float64(st.Pending))
	m.count(descAdded, st.Added)
	m.count(descPublished, st.Delivered)
	m.count(descCancelled, st.Cancelled)
	m.count(descPostponed, st.Failed)
	m.count(descTakenBack, st.TakenBack)
	m <- histogramOf(descLate, st.Late, time.Second)
}

// collectLookups exports the caches, and the preferences that come from one of them.
func (c collector) collectLookups(m sink) {
	for name, stats := range c.Caches {
		st := stats()
		for outcome, n := range map[string]uint64{
			"hit": st.Hits, "stale": st.Stale, "miss": st.Misses, "wait": st.Waits, "load": st.Loads,
			"load_error": st.LoadErrors, "redis_error": st.RedisErrors, "late": st.Late, "skipped": st.Skipped,
		} {
			m.count(descCache, n, name, outcome)
		}
	}
	if c.Recipients != nil {
		st := c.Recipients.Stats()
		for decision, n := range map[string]uint64{
			"muted": st.Muted, "quiet": st.Quiet, "skipped_quiet": st.SkippedQuiet, "wanted": st.Wanted, "failed_open": st.FailedOpen,
		} {
			m.count(descRecipients, n, decision)
		}
	}
}

// collectJobs exports the locks, and the janitor that runs under one.
func (c collector) collectJobs(m sink) {
	if c.Locks != nil {
		st := c.Locks.Stats()
		m.count(descLocks, st.Acquired, "acquired")
		m.count(descLocks, st.Taken, "taken")
		m.count(descLocks, st.Unavailable, "unavailable")
		m.count(descLocks, st.Extended, "extended")
		m.count(descLocks, st.Lost, "lost")
		m.count(descLocks, st.Unreleased, "unreleased")
	}
	if c.Janitor != nil {
		st := c.Janitor.Stats()
		m.count(descJanitorRuns, st.Runs, "done")
		m.count(descJanitorRuns, st.Failures, "failed")
		for kind, n := range st.Removed {
			m.count(descJanitor, n, kind)
		}
	}
}

// histogramOf exports counts in a unit. Prometheus's buckets are cumulative.
func histogramOf[T ~int | ~int64](d *prometheus.Desc, c histogram.Counts[T], unit T, labels ...string) prometheus.Metric {
	buckets, n := map[float64]uint64{}, uint64(0)
	for i, bound := range c.Bounds {
		n += c.Buckets[i]
		buckets[float64(bound)/float64(unit)] = n
	}
	n += c.Buckets[len(c.Bounds)]
	return prometheus.MustNewConstHistogram(d, n, float64(c.Sum)/float64(unit), buckets, labels...)
}

// redisCollector exports this node's calls, and the sampler's last report. A value that Redis does
// not report is left out.
type redisCollector struct {
	redis *redisinfo.Sampler
	calls func() map[string]histogram.Counts[time.Duration]
}

func redisDesc(name, help string, labels ...string) *prometheus.Desc {
	return desc("redis_"+name, help, labels...)
}

var (
	descRedisUp        = redisDesc("up", "1 if the last sample of Redis succeeded.")
	descRedisAge       = redisDesc("sample_age_seconds", "Age of the sample behind the other herald_redis_ metrics.")
	descRedisTrip      = redisDesc("round_trip_seconds", "Round trip time, median of three.")
	descRedisCall      = redisDesc("call_seconds", "Round trips of this node's calls, by script or command. A pipeline counts as its first call.", "call")
	descRedisClock     = redisDesc("clock_difference_seconds", "Redis's clock minus this node's clock.")
	descRedisMemory    = redisDesc("used_memory_bytes", "Memory used by Redis.")
	descRedisMaxMemory = redisDesc("maxmemory_bytes", "Memory limit of Redis; 0: no limit.")
	descRedisKeys      = redisDesc("keys", "Keys in all databases.")
	descRedisClients   = redisDesc("connected_clients", "Client connections.")
	descRedisMax       = redisDesc("maxclients", "Maximum of client connections.")
	descRedisBlocked   = redisDesc("blocked_clients", "Clients that wait in a blocking command.")
	descRedisRejected  = redisDesc("rejected_connections_total", "Connections refused because of maxclients.")
	descRedisEvicted   = redisDesc("evicted_keys_total", "Keys evicted because memory was full.")
	descRedisExpired   = redisDesc("expired_keys_total", "Expired keys.")
	descRedisHits      = redisDesc("keyspace_hits_total", "Lookups that found their key.")
	descRedisMisses    = redisDesc("keyspace_misses_total", "Lookups that did not find their key.")
	descRedisSlow      = redisDesc("slowlog_entries_total", "Commands of 10 ms or longer in the slow log since the start of this node.")
	descRedisAOF       = redisDesc("aof_enabled", "1 if the append-only file is enabled.")
	descRedisSaved     = redisDesc("persistence_ok", "1 if the last snapshot and writes of the append-only file succeeded.")
	descRedisUnsaved   = redisDesc("rdb_changes_since_last_save", "Changes since the last snapshot.")
	descRedisLoading   = redisDesc("loading", "1 while Redis loads its data from disk.")
	descRedisPrimary   = redisDesc("primary", "1 if this Redis is a primary.")
	descRedisReplicas  = redisDesc("replicas", "Replicas connected to the primary.")
	descRedisLag       = redisDesc("replication_lag_seconds", "Time since a replica last acknowledged.", "replica")
	descRedisLagBytes  = redisDesc("replication_lag_bytes", "Bytes that a replica has not acknowledged.", "replica")
	descRedisBuffer    = redisDesc("subscriber_buffer_bytes", "Output buffer in Redis of this node's subscription.")
	descRedisLargest   = redisDesc("subscriber_buffer_largest_bytes", "Largest output buffer in Redis of any subscriber.")
	descRedisLimit     = redisDesc("subscriber_buffer_limit_bytes", "Output buffer at which Redis disconnects a subscriber; 0: no limit.", "limit")
	descRedisFinding   = redisDesc("finding", "Results of the checks: 0 ok, 1 unknown, 2 warning, 3 must be changed.", "check")
	descCacheRatio     = desc("cache_hit_ratio", "Share of lookups of the last ten minutes that found their key, 0 to 1, after a thousand lookups.", "cache")
)

// Describe sends nothing, so the registry accepts any metric from Collect.
func (redisCollector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c redisCollector) Collect(ch chan<- prometheus.Metric) {
	for call, counts := range c.calls() {
		ch <- histogramOf(descRedisCall, counts, time.Second, call)
	}
	gauge := sink(ch).gauge
	st := c.redis.Status()
	r := st.Report
	if r.At.IsZero() {
		gauge(descRedisUp, 0)
		return
	}
	gauge(descRedisUp, oneIf(st.Err == nil))
	gauge(descRedisAge, st.Age().Seconds())
	gauge(descRedisTrip, r.RoundTrip.Seconds())
	if r.Clock != nil {
		gauge(descRedisClock, r.Clock.Seconds())
	}
	if r.SlowLog != nil {
		sink(ch).count(descRedisSlow, st.Slow)
	}
	if s := r.Subscribers; s != nil {
		gauge(descRedisBuffer, float64(s.Own))
		gauge(descRedisLargest, float64(s.Largest))
	}
	if r.Config != nil {
		gauge(descRedisLimit, float64(r.Config.PubSubLimit.Hard), "hard")
		gauge(descRedisLimit, float64(r.Config.PubSubLimit.Soft), "soft")
	}
	for _, f := range st.Findings {
		gauge(descRedisFinding, float64(f.Level), f.Name)
	}
	for cache, ratio := range st.Ratios {
		if share, ok := ratio.Share(); ok {
			gauge(descCacheRatio, share, cache)
		}
	}
	if r.Info != nil {
		collectInfo(ch, *r.Info)
	}
}

func collectInfo(m sink, i redisinfo.Info) {
	healthy := func(status string) bool { return status == "" || status == "ok" }
	for d, v := range map[*prometheus.Desc]float64{
		descRedisMemory: float64(i.UsedMemory), descRedisMaxMemory: float64(i.MaxMemory), descRedisKeys: float64(i.Keys),
		descRedisClients: float64(i.Clients), descRedisMax: float64(i.MaxClients), descRedisBlocked: float64(i.Blocked),
		descRedisAOF: oneIf(i.AOF), descRedisSaved: oneIf(healthy(i.Save) && healthy(i.AOFWrite) && healthy(i.AOFRewrite)),
		descRedisUnsaved: float64(i.UnsavedChanges), descRedisLoading: oneIf(i.Loading), descRedisPrimary: oneIf(i.Role == "master"),
		descRedisReplicas: float64(len(i.Replicas)),
	} {
		m.gauge(d, v)
	}
	for d, v := range map[*prometheus.Desc]int64{
		descRedisRejected: i.Rejected, descRedisEvicted: i.EvictedKeys, descRedisExpired: i.ExpiredKeys,
		descRedisHits: i.Hits, descRedisMisses: i.Misses,
	} {
		m.count(d, uint64(v))
	}
	seen := map[string]bool{} // a reconnected replica is listed twice until its old connection times out
	for _, replica := range i.Replicas {
		if seen[replica.Addr] {
			continue
		}
		seen[replica.Addr] = true
		m.gauge(descRedisLag, replica.Lag.Seconds(), replica.Addr)
		m.gauge(descRedisLagBytes, float64(replica.Bytes), replica.Addr)
	}
}

func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
