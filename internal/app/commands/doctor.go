package commands

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/app"
	"herald/internal/app/machine"
	"herald/internal/base/system"
	"herald/internal/membership"
	"herald/internal/operate/retention"
	"herald/internal/pubsub"
	"herald/internal/redis/box"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
	"herald/sessions"
)

// Diagnosis is the doctor's result.
type Diagnosis struct {
	OK       bool                `json:"ok"`              // no finding requires a change
	Redis    string              `json:"redis,omitempty"` // absent if a token is explained
	Token    string              `json:"token,omitempty"` // accepted or refused; absent if Redis is examined
	Findings []redisinfo.Finding `json:"findings"`
	Report   *redisinfo.Report   `json:"report,omitempty"` // absent if Redis is down
}

// Diagnose examines Redis, this machine and the features' settings. It leaves Diagnosis.OK to the caller.
func Diagnose(cfg *app.Config) Diagnosis {
	d := examine(cfg)
	if cfg.Embedded() {
		_, finding, _ := cfg.ExamineRetention(context.Background(), nil) // it reads nothing
		d.Findings = append(d.Findings, finding)
	}
	d.Findings = append(d.Findings, examineSessions(cfg)...)
	d.Findings = append(d.Findings, examineZones(cfg))
	d.Findings = append(d.Findings, cfg.Findings()...)
	return d
}

// probes is the number of round trips that the doctor measures.
const probes = 20

func examine(cfg *app.Config) Diagnosis {
	if cfg.Embedded() {
		return Diagnosis{Redis: "embedded", Findings: append([]redisinfo.Finding{cfg.EmbeddedFinding()}, machine.Examine(cfg.MaxConnections, false)...)}
	}
	if cfg.Data != "" {
		return examineData(cfg)
	}
	return examineRedis(cfg)
}

func examineRedis(cfg *app.Config) Diagnosis {
	c := cfg.RedisConnector(cfg.DoctorTimeout())
	defer c.Close()
	rdb := c.Client()
	defer func() { _ = rdb.Close() }()
	t := cfg.Redis()
	d := Diagnosis{Redis: t.String()}
	r, err := redisinfo.Take(context.Background(), rdb, redisinfo.TakeOptions{Budget: cfg.DoctorTimeout(), Probes: probes})
	if err != nil {
		d.Findings = append(d.Findings, unreachable(t, err))
	} else {
		d.Report = &r
		d.Findings = append(d.Findings, redisinfo.Finding{Name: "Redis", Text: "responds at " + t.String()})
		d.Findings = append(d.Findings, redisinfo.Examine(r, cfg.Circumstances())...)
		d.Findings = append(d.Findings, rehearse(cfg, c, rdb)...)

		policy, finding, err := cfg.ExamineRetention(context.Background(), rdb)
		d.Findings = append(d.Findings, finding)
		if err == nil {
			d.Findings = append(d.Findings, examineHistory(cfg, rdb, r, policy)...)
		}

		d.Findings = append(d.Findings, examineBodies(cfg, rdb, r)...)
		d.Findings = append(d.Findings, examineNodes(cfg, rdb, policy)...)
		d.Findings = append(d.Findings, examineNodeZones(cfg, rdb)...)
		d.Findings = append(d.Findings, cfg.StoredFindings(rdb)...)
	}
	if t.Shape == redisx.Sentinel {
		d.Findings = append(d.Findings, examineSentinels(c.Sentinels(context.Background())))
	}
	if t.Shape == redisx.Cluster {
		d.Findings = append(d.Findings, examineClusterRouting(cfg.Routing))
	}
	d.Findings = append(d.Findings, redisinfo.ExamineProvider(t.Addrs)...)
	d.Findings = append(d.Findings, examineTLS(t), cfg.KeysFinding())
	d.Findings = append(d.Findings, machine.Examine(cfg.MaxConnections, machine.AllHere(t.Addrs) && !r.OnDisk())...)
	return d
}

// rehearse runs what a gateway with these settings needs from Redis.
func rehearse(cfg *app.Config, c *redisx.Connector, rdb redis.UniversalClient) []redisinfo.Finding {
	if dataDiskFull(cfg) { // Redis exits when it cannot sync a write
		return []redisinfo.Finding{{Name: "commands", Level: redisinfo.Fail, Text: "not tried, because the disk is full", Advice: box.LowDiskAdvice}}
	}

	keys := cfg.Keyspace()
	name := "doctor-" + rand.Text()
	channels := slices.Collect(maps.Keys(membership.New(rdb, name, membership.Options{Keys: keys}).Channels()))
	return redisinfo.Rehearse(context.Background(), rdb, redisinfo.Rehearsal{
		Keys: keys, Budget: cfg.DoctorTimeout(), Subscriber: c.Subscriber("herald-" + name), Routing: cfg.Routing,
		Channels: append(channels, keys.Channel(sessions.RevokedChannel)),
		Pattern:  keys.Channel("user:*:events"), Channel: keys.Channel("user:!" + name + ":events"), // as a node's canary
		WaitReplicas: cfg.ReplicaCount(), WaitTimeout: cfg.WaitTimeout, Sentinels: c.SentinelReports,
	})
}

func examineSentinels(states []redisx.SentinelState) redisinfo.Finding {
	var silent, cannot []string
	named := map[string]bool{}
	for _, s := range states {
		switch {
		case s.Err != nil:
			silent = append(silent, fmt.Sprintf("%s: %v", s.Addr, app.Cause(s.Err)))
			continue
		case s.Quorum != nil:
			cannot = append(cannot, fmt.Sprintf("%s: %v", s.Addr, s.Quorum))
		}
		named[s.Primary] = true
	}
	f := redisinfo.Finding{Name: "Sentinels", Text: fmt.Sprintf("%d of %d name the primary %s",
		len(states)-len(silent), len(states), strings.Join(slices.Sorted(maps.Keys(named)), " or "))}
	switch {
	case len(named) == 0:
		f.Level, f.Text = redisinfo.Fail, "no Sentinel reports a primary: "+strings.Join(silent, "; ")
		f.Advice = "correct the hosts or the name of the primary in REDIS_URL, or REDIS_SENTINEL_PASSWORD"
	case len(cannot) > 0:
		f.Level, f.Text = redisinfo.Fail, f.Text+"; "+strings.Join(cannot, "; ")
		f.Advice = "start the Sentinels that are missing: failover needs a majority of them"
	case len(silent) > 0 || len(named) > 1:
		f.Level, f.Text = redisinfo.Warn, f.Text+"; "+strings.Join(silent, "; ")
		f.Advice = "check the Sentinels that do not respond, or that report a different primary"
	case len(states) < 3:
		f.Level = redisinfo.Warn
		f.Advice = "name three Sentinels or more in REDIS_URL: the gateway asks only these"
	}
	return f
}

func examineClusterRouting(routing string) redisinfo.Finding {
	f := redisinfo.Finding{Name: "routing", Text: "HERALD_ROUTING=" + routing + " subscribes for each user"}
	if routing == "pattern" {
		f.Level, f.Text = redisinfo.Warn, "HERALD_ROUTING=pattern makes the Cluster broadcast every notification to all of its servers"
		f.Advice = "set HERALD_ROUTING=user on all nodes: with Redis 7, each notification then stays in its user's shard and arrives sooner"
	}
	return f
}

func unreachable(t redisx.Topology, err error) redisinfo.Finding {
	if command := redisx.ForbiddenCommand(err); command != "" {
		return redisinfo.NotPermitted(command)
	}

	f := redisinfo.Finding{Name: "Redis", Level: redisinfo.Fail, Text: fmt.Sprintf("does not respond at %s: %v", t, app.Cause(err)),
		Advice: "start it, or correct REDIS_URL: until it responds, requests that publish or use a session get 503"}
	switch text := err.Error(); {
	case strings.Contains(text, "WRONGPASS"), strings.Contains(text, "NOAUTH"), strings.Contains(text, "AUTH"):
		f.Advice = "correct the user and password in REDIS_URL, or REDIS_USERNAME and REDIS_PASSWORD"
	case strings.Contains(text, "cluster support disabled"):
		f.Advice = "write redis://… in REDIS_URL: this server does not run in cluster mode"
	case strings.Contains(text, "tls: certificate required"), strings.Contains(text, "tls: bad certificate"), strings.Contains(text, "tls: unknown certificate authority"):
		f.Advice = "set HERALD_REDIS_CERT and HERALD_REDIS_KEY to a client certificate that Redis trusts"
	case errors.Is(err, system.ErrConnectionRefused), t.Shape == redisx.Sentinel:
	case t.TLS:
		f.Advice += ". rediss:// needs TLS on that port, and Redis may require a client certificate (HERALD_REDIS_CERT, HERALD_REDIS_KEY)"
	default:
		f.Advice += ". If that port has TLS, write rediss://"
	}

	f.Advice = cmp.Or(
		certificateAdvice(err, "HERALD_REDIS_CA", "HERALD_REDIS_SERVER_NAME"),
		dialAdvice(err, "REDIS_URL", "allow this machine in the firewall or access list in front of Redis, or correct REDIS_URL"),
		f.Advice,
	)
	return f
}

func examineTLS(t redisx.Topology) redisinfo.Finding {
	f := redisinfo.Finding{Name: "TLS", Text: "on"}
	switch {
	case t.TLS:
	case machine.AllHere(t.Addrs):
		f.Text = "off, on this machine"
	default:
		f.Level, f.Text = redisinfo.Warn, "off"
		f.Advice = "use rediss://… unless the network is private: it carries the password, sessions and notifications unencrypted"
	}
	return f
}

// examineNodes compares the settings with those of the running nodes.
func examineNodes(cfg *app.Config, rdb redisx.Commands, policy retention.Policy) (findings []redisinfo.Finding) {
	o := membership.Options{Keys: cfg.Keyspace(), Budget: cfg.DoctorTimeout(), Shared: cfg.SharedSettings(policy)}
	members := membership.New(rdb, "doctor", o)
	differences, _ := members.Differences(context.Background()) // other findings report a Redis that fails
	for _, d := range differences {
		findings = append(findings, redisinfo.Finding{
			Name: "nodes", Level: redisinfo.Warn, Text: "the node on " + d.Node + " differs from these settings in " + d.Settings,
			Advice: "give all nodes, and this command, the same values",
		})
	}

	nodes, _ := members.Registered(context.Background())
	if len(nodes) >= 3 && cfg.Routing == string(pubsub.RoutePattern) {
		findings = append(findings, redisinfo.Finding{
			Name: "routing", Text: fmt.Sprintf("a node with the pattern gets every notification; with %d nodes, consider HERALD_ROUTING=user, so that each gets only its own users'", len(nodes)),
		})
	}

	return findings
}
