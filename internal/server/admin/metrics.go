package admin

import (
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"herald/internal/pubsub"
	"herald/internal/redis/redisinfo"
	"herald/internal/server/api/module"
)

// metricsHandler serves the counters of all packages in the formats that Prometheus reads. The
// packages count with plain numbers; only this one depends on Prometheus.
func metricsHandler(d Deps) http.Handler {
	r := prometheus.NewRegistry()
	r.MustRegister(collector{d}, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if d.Latency != nil {
		r.MustRegister(d.Latency.seconds)
	}
	return promhttp.HandlerFor(r, promhttp.HandlerOpts{EnableOpenMetrics: true}) // the text format has no exemplars
}

type collector struct {
	Deps
}

var desc = module.NewMetric

var (
	descConnections   = desc("connections", "Open connections on this node.")
	descVisitors      = desc("visitors", "Open connections without a user on this node. They also count in herald_connections.")
	descUsers         = desc("users", "Users with an open connection on this node.")
	descReady         = desc("ready", "1 while this node accepts new clients: it receives its own canary and is not draining.")
	descPublished     = desc("notifications_published_total", "Notifications that this node has published, once for each recipient. Scheduled ones count when they are due, and a broadcast counts once for each copy. Idempotent retries and muted notifications are left out.")
	descRejected      = desc("notifications_rejected_total", "Notifications for which the sender got an error, once for each recipient. A broadcast counts as one, and so does a request that was not read, such as one with a wrong key.")
	descDelivered     = desc("messages_delivered_total", "Messages written to sockets, once for each socket: notifications, and changes such as a new read state. Live updates are left out.")
	descAbsent        = desc("messages_absent_total", "Messages for users without a connection on this node.")
	descDuplicates    = desc("messages_duplicate_total", "Messages that were dropped because the user's sockets had received them.")
	descRepairs       = desc("repairs_total", "Reads of a user's notification history to fill a gap.")
	descRepaired      = desc("messages_repaired_total", "Messages delivered by repairs.")
	descGaps          = desc("gaps_total", "Gap frames: notifications that a client missed and that are no longer in the user's history.")
	descShed          = desc("messages_shed_total", "Ephemeral messages, seen and preferences frames dropped because the queue for a user's connections was full.")
	descDead          = desc("connections_dead_total", "Connections closed because the client was gone.")
	descClosed        = desc("connections_closed_total", "Closed connections by close code, except dead ones. 1006: closed without a goodbye, as by a proxy, the network, or closing a page that uses SSE. Each stream counts once, as closed or dead; a poll only if it gets bye.", "code")
	descQueued        = desc("queue_bytes", "Bytes that wait because clients do not read them, of all connections.")
	descFullest       = desc("queue_largest_bytes", "Bytes that wait for the connection with the most.")
	descResumes       = desc("resume_messages", "Messages that returning clients had missed, 0 if none. Polls are left out.")
	descReceived      = desc("subscription_messages_total", "Messages received over the subscription, including canaries.")
	descForeign       = desc("subscription_foreign_total", "Messages of other programs, delivered as ephemeral.")
	descMalformed     = desc("subscription_malformed_total", "Received messages that could not be parsed and were dropped.")
	descSubscriptions = desc("subscriptions_total", "Times the subscription was established.")
	descLost          = desc("subscriptions_lost_total", "Outages in which the subscription broke or went silent. Each counts once, however many attempts it takes to subscribe again.")
	descCanary        = desc("canary_age_seconds", "Time since this node last heard its canary over the subscription, which it publishes once a second. By default it resubscribes above 2.")
	descByUser        = desc("routing_by_user", "1 while Redis sends this node only the messages for its own users, 0 while it sends all.")
	descFollowed      = desc("subscribed_users", "Users whose channels this node subscribes to; 0 while Redis sends it all messages.")
	descSharded       = desc("routing_sharded", "1 while this node announces on sharded channels of the Redis Cluster, 0 while it announces to all servers.")
	descSick          = desc("sick_shards", "Primaries of the Redis Cluster that do not serve their users, or that this node does not hear.")
	descLimited       = desc("limiter_decisions_total", "Decisions of the rate limiters, each about one request, however many notifications it has. The scope publish decides by API key and workspace by workspace, connect counts refused credentials by address, user-connect counts connection attempts by user, and connect-rate counts connection attempts on this node.", "scope", "decision")
	descRefused       = desc("http_refused_total", "Requests answered with an error, by status.", "status")
	descTickets       = desc("tickets_total", "Connects with a resume ticket. After refused the client's credentials decide.", "result")
	descCookies       = desc("session_cookies_refused_total", "Requests whose session cookie proved no user, by reason: signature, malformed, not_json, no_user or ended.", "reason")
	descPanics        = desc("panics_total", "Recovered panics. Please report them.")
	descOverloaded    = desc("publishes_overloaded_total", "Requests to publish that were refused because they would have waited too long.")
	descPipelined     = desc("http_pipelined_total", "Pipelined requests whose answers were delayed, usually a flood. Authenticated backends are exempt.")
)

// Describe sends nothing, so the registry accepts any metric from Collect.
func (collector) Describe(chan<- *prometheus.Desc) {}

// sink is the module.Metrics of a scrape.
type sink chan<- prometheus.Metric

func describe(m *module.Metric) *prometheus.Desc {
	return prometheus.NewDesc(m.Name, m.Help, m.Labels, nil)
}

// Count implements module.Metrics.
func (s sink) Count(m *module.Metric, total uint64, labels ...string) {
	s <- prometheus.MustNewConstMetric(describe(m), prometheus.CounterValue, float64(total), labels...)
}

// Gauge implements module.Metrics.
func (s sink) Gauge(m *module.Metric, value float64, labels ...string) {
	s <- prometheus.MustNewConstMetric(describe(m), prometheus.GaugeValue, value, labels...)
}

// Histogram implements module.Metrics.
func (s sink) Histogram(m *module.Metric, count uint64, sum float64, buckets map[float64]uint64, labels ...string) {
	s <- prometheus.MustNewConstHistogram(describe(m), count, sum, buckets, labels...)
}

// Collect implements prometheus.Collector.
func (c collector) Collect(ch chan<- prometheus.Metric) {
	m := sink(ch)
	c.collectHub(m)
	c.collectSubscription(m)
	c.collectServer(m)
	c.collectRedis(m)
	for _, feature := range c.Modules {
		if feature.Metrics != nil {
			feature.Metrics(m)
		}
	}
}

func (c collector) collectHub(m sink) {
	sockets, users := c.Hub.Count()
	m.Gauge(descConnections, float64(sockets))
	m.Gauge(descUsers, float64(users))
	m.Gauge(descVisitors, float64(c.Hub.Visitors()))
	h := c.Hub.Stats()
	m.Count(descDelivered, h.Delivered)
	m.Count(descAbsent, h.Absent)
	m.Count(descDuplicates, h.Duplicates)
	m.Count(descRepairs, h.Repairs)
	m.Count(descRepaired, h.Repaired)
	m.Count(descGaps, h.Gaps)
	m.Count(descShed, h.Shed)
	m.Count(descDead, h.Dead)
	for code, n := range h.Closed {
		m.Count(descClosed, n, strconv.Itoa(int(code)))
	}
	queued, fullest := c.Hub.Queued()
	m.Gauge(descQueued, float64(queued))
	m.Gauge(descFullest, float64(fullest))
}

func (c collector) collectSubscription(m sink) {
	sub := c.Broker.Bus().SubscriptionStats()
	m.Count(descReceived, sub.Received)
	m.Count(descForeign, sub.Foreign)
	m.Count(descMalformed, sub.Malformed)
	m.Count(descSubscriptions, sub.Subscriptions)
	m.Count(descLost, sub.Lost)
	m.Gauge(descCanary, sub.CanaryAge.Seconds())
	m.Gauge(descByUser, module.OneIf(sub.Routing == pubsub.RouteUser))
	m.Gauge(descFollowed, float64(sub.Followed))
	m.Gauge(descSharded, module.OneIf(sub.Sharded))
	m.Gauge(descSick, float64(len(c.Broker.Bus().SickShards())))
}

// collectServer exports what the public server refuses or admits.
func (c collector) collectServer(m sink) {
	readiness, _ := c.Server.Readiness()
	m.Gauge(descReady, module.OneIf(readiness == ""))
	srv := c.Server.Counters()
	m.Count(descPublished, c.Broker.Published())
	m.Count(descRejected, srv.Rejected)
	module.CountEach(m, descRefused, srv.Refused)
	module.CountEach(m, descTickets, srv.Tickets)
	module.CountEach(m, descCookies, srv.Cookies)
	m.Count(descPanics, srv.Panics)
	m.Count(descOverloaded, srv.Overloaded)
	m.Count(descPipelined, srv.Pipelined)
	module.Histogram(m, descResumes, srv.Resumes, 1)
	for scope, l := range c.Limits {
		st := l.Stats()
		m.Count(descLimited, st.Allowed, scope, "allowed")
		m.Count(descLimited, st.Denied, scope, "denied")
		m.Count(descLimited, st.FailedOpen, scope, "failed_open")
	}
}

func redisDesc(name, help string, labels ...string) *module.Metric {
	return desc("redis_"+name, help, labels...)
}

var (
	descRedisUp        = redisDesc("up", "1 if the last sample of Redis succeeded.")
	descRedisAge       = redisDesc("sample_age_seconds", "Age of the sample behind the other herald_redis_ metrics.")
	descRedisTrip      = redisDesc("round_trip_seconds", "Round trip time, median of three.")
	descRedisCall      = redisDesc("call_seconds", "Round trips of this node's calls, by script or command. One may serve many requests. A pipeline counts as its first call, and eval covers caches and locks.", "call")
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
	descRedisMisses    = redisDesc("keyspace_misses_total", "Lookups that did not find their key. Any ratio to hits is normal.")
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

// collectRedis exports this node's calls, and the sampler's last report. A value that Redis does
// not report is left out.
func (c collector) collectRedis(m sink) {
	for call, counts := range c.RedisCalls() {
		module.Histogram(m, descRedisCall, counts, time.Second, call)
	}
	st := c.Redis.Status()
	r := st.Report
	if r.At.IsZero() {
		m.Gauge(descRedisUp, 0)
		return
	}
	m.Gauge(descRedisUp, module.OneIf(st.Err == nil))
	m.Gauge(descRedisAge, st.Age().Seconds())
	m.Gauge(descRedisTrip, r.RoundTrip.Seconds())
	if r.Clock != nil {
		m.Gauge(descRedisClock, r.Clock.Seconds())
	}
	if r.SlowLog != nil {
		m.Count(descRedisSlow, st.Slow)
	}
	if s := r.Subscribers; s != nil {
		m.Gauge(descRedisBuffer, float64(s.Own))
		m.Gauge(descRedisLargest, float64(s.Largest))
	}
	if r.Config != nil {
		m.Gauge(descRedisLimit, float64(r.Config.PubSubLimit.Hard), "hard")
		m.Gauge(descRedisLimit, float64(r.Config.PubSubLimit.Soft), "soft")
	}
	for _, f := range st.Findings {
		m.Gauge(descRedisFinding, float64(f.Level), f.Name)
	}
	for cache, ratio := range st.Ratios {
		if share, ok := ratio.Share(); ok {
			m.Gauge(descCacheRatio, share, cache)
		}
	}
	if r.Info != nil {
		collectInfo(m, *r.Info)
		m.Count(descRedisEvicted, st.Evicted)
	}
}

func collectInfo(m sink, i redisinfo.Info) {
	healthy := func(status string) bool { return status == "" || status == "ok" }
	for d, v := range map[*module.Metric]float64{
		descRedisMemory: float64(i.UsedMemory), descRedisMaxMemory: float64(i.MaxMemory), descRedisKeys: float64(i.Keys),
		descRedisClients: float64(i.Clients), descRedisMax: float64(i.MaxClients), descRedisBlocked: float64(i.Blocked),
		descRedisAOF: module.OneIf(i.AOF), descRedisSaved: module.OneIf(healthy(i.Save) && healthy(i.AOFWrite) && healthy(i.AOFRewrite)),
		descRedisUnsaved: float64(i.UnsavedChanges), descRedisLoading: module.OneIf(i.Loading), descRedisPrimary: module.OneIf(i.Role == "master"),
		descRedisReplicas: float64(len(i.Replicas)),
	} {
		m.Gauge(d, v)
	}
	for d, v := range map[*module.Metric]int64{
		descRedisRejected: i.Rejected, descRedisExpired: i.ExpiredKeys,
		descRedisHits: i.Hits, descRedisMisses: i.Misses,
	} {
		m.Count(d, uint64(v))
	}
	seen := map[string]bool{} // a reconnected replica is listed twice until its old connection times out
	for _, replica := range i.Replicas {
		if seen[replica.Addr] {
			continue
		}
		seen[replica.Addr] = true
		m.Gauge(descRedisLag, replica.Lag.Seconds(), replica.Addr)
		m.Gauge(descRedisLagBytes, float64(replica.Bytes), replica.Addr)
	}
}
