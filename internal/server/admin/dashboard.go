package admin

import (
	"context"
	"encoding/json"
	"net/http"
	"runtime"
	"runtime/metrics"
	"strconv"
	"strings"
	"time"

	"herald/internal/notify"
	"herald/internal/pubsub"
	"herald/internal/redis/redisinfo"
	"herald/web"
)

// asset is GET /assets/<name>: a file of the dashboard.
func asset(w http.ResponseWriter, r *http.Request) {
	body, contentType, etag, ok := web.DashboardAsset(r.PathValue("name"))
	if !ok {
		http.NotFound(w, r)
		return
	}
	h := w.Header()
	h.Set("ETag", etag)
	h.Set("Cache-Control", "no-cache")
	if match := r.Header.Get("If-None-Match"); match == "*" || strings.Contains(match, etag) {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	h.Set("Content-Type", contentType)
	_, _ = w.Write(body)
}

// stats is GET /stats.json, which the dashboard polls. Counters start with the node; the
// page computes rates from them. ?history adds the recent samples. They share the response, because
// behind a load balancer a second request could reach another node.
func (a *Admin) stats(w http.ResponseWriter, r *http.Request) {
	var recent []sample
	if r.URL.Query().Has("history") {
		recent = a.history.recent() // first, so that none is newer than the snapshot
	}
	s := a.snapshot(r.Context())
	s.History = recent
	a.answerJSON(w, r, s)
}

func (a *Admin) answerJSON(w http.ResponseWriter, r *http.Request, answer any) {
	a.sendJSON(w, r, http.StatusOK, answer)
}

func (a *Admin) sendJSON(w http.ResponseWriter, r *http.Request, status int, answer any) {
	body, err := json.Marshal(answer)
	if err != nil {
		a.o.Log.Error("request failed", "path", r.URL.Path, "error", err)
		http.Error(w, "internal error; the log of this node has the details", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_, _ = w.Write(body)
}

// snapshot is the body of /stats.json.
type snapshot struct {
	figures
	Version       string  `json:"version"`
	KeyPrefix     string  `json:"keyPrefix"`
	Database      int     `json:"database"`
	UptimeSeconds float64 `json:"uptimeSeconds"`
	Goroutines    int     `json:"goroutines"`

	Absent     uint64 `json:"absent"`
	Duplicates uint64 `json:"duplicates"`
	Repairs    uint64 `json:"repairs"`
	Repaired   uint64 `json:"repaired"`
	Gaps       uint64 `json:"gaps"`
	Dead       uint64 `json:"dead"`

	Received      uint64 `json:"received"` // for users
	Foreign       uint64 `json:"foreign"`
	Malformed     uint64 `json:"malformed"`
	Subscriptions uint64 `json:"subscriptions"`
	Lost          uint64 `json:"lost"`
	Followed      int    `json:"followed"` // users whose channels are subscribed
	Sharded       bool   `json:"sharded"`  // it announces on sharded channels

	SickShards []pubsub.SickShard `json:"sickShards"` // of a Redis Cluster

	Closed   map[string]uint64    `json:"closed"`   // by close code; without those at zero
	Limiters map[string]decisions `json:"limiters"` // by scope
	Refused  map[string]uint64    `json:"refused"`  // by HTTP status

	Redis redisSnapshot `json:"redis"`

	Features map[string]any `json:"features"` // from module.Module.Stats

	History []sample `json:"history,omitempty"` // oldest first
}

// decisions are limiter.Stats.
type decisions struct {
	Allowed    uint64 `json:"allowed"`
	Denied     uint64 `json:"denied"`
	FailedOpen uint64 `json:"failedOpen"`
}

type redisSnapshot struct {
	Up         bool                       `json:"up"`
	Embedded   bool                       `json:"embedded"`
	AgeSeconds float64                    `json:"ageSeconds"`
	Report     redisinfo.Report           `json:"report"`
	Findings   []redisinfo.Finding        `json:"findings"`
	Ratios     map[string]redisinfo.Ratio `json:"hitRatios"`
	Slow       uint64                     `json:"slowCommands"`
}

// redisFresh is the maximum age of the Redis report on the dashboard.
const redisFresh = time.Second

func (a *Admin) snapshot(ctx context.Context) snapshot {
	hub, sub, srv := a.Hub.Stats(), a.Broker.Bus().SubscriptionStats(), a.Server.Counters()
	n := snapshot{
		figures: a.figures(), Version: a.o.Version, UptimeSeconds: time.Since(srv.Started).Seconds(), Goroutines: runtime.NumGoroutine(),
		KeyPrefix: a.o.Keys.Prefix, Database: a.o.Keys.DB,
		Absent: hub.Absent, Duplicates: hub.Duplicates,
		Repairs: hub.Repairs, Repaired: hub.Repaired, Gaps: hub.Gaps, Dead: hub.Dead,
		Received: sub.ForUsers, Foreign: sub.Foreign, Malformed: sub.Malformed, Subscriptions: sub.Subscriptions, Lost: sub.Lost,
		Followed: sub.Followed, Sharded: sub.Sharded, SickShards: a.Broker.Bus().SickShards(),
		Closed:   closedByCode(hub.Closed),
		Limiters: a.decisions(),
		Refused:  srv.Refused,
	}
	st := a.Redis.Fresh(ctx, redisFresh)
	n.Redis = redisSnapshot{Up: redisUp(st), Embedded: st.Embedded, AgeSeconds: st.Age().Seconds(),
		Report: st.Report, Findings: st.Findings, Ratios: st.Ratios, Slow: st.Slow}
	n.Features = a.featureStats() // after Fresh, so that the modules see the new report
	return n
}

func (a *Admin) featureStats() map[string]any {
	fields := map[string]any{}
	for _, m := range a.Modules {
		if m.Stats != nil {
			m.Stats(fields)
		}
	}

	return fields
}

func redisUp(st redisinfo.Status) bool { return st.Err == nil && !st.Report.At.IsZero() }

// decisions returns those of each limit, by scope.
func (a *Admin) decisions() map[string]decisions {
	all := make(map[string]decisions, len(a.Limits))
	for scope, l := range a.Limits {
		all[scope] = decisions(l.Stats())
	}
	return all
}

// closedByCode omits the codes that have not occurred.
func closedByCode(counts map[notify.CloseCode]uint64) map[string]uint64 {
	closed := map[string]uint64{}
	for code, n := range counts {
		if n > 0 {
			closed[strconv.Itoa(int(code))] = n
		}
	}
	return closed
}

// goMemory returns the bytes that the Go runtime has mapped and not returned to the system.
func goMemory() uint64 {
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64() - samples[1].Value.Uint64()
}
