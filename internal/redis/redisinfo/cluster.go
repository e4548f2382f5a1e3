package redisinfo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"herald/internal/redis/redisx"
)

var errNoServer = errors.New("no server of the cluster responds")

// takeCluster asks each primary at the same time. The goroutines end within the budget of a
// Report.
func takeCluster(ctx context.Context, rdb redisx.Commands, o TakeOptions) (Report, error) {
	brief, cancel := context.WithTimeout(ctx, o.Budget)
	defer cancel()
	servers, err := redisx.Primaries(brief, rdb)
	if len(servers) == 0 {
		return Report{}, fmt.Errorf("inspect Redis: %w", cmp.Or(err, errNoServer))
	}
	reports, errs := make([]Report, len(servers)), make([]error, len(servers))
	var all sync.WaitGroup
	for i, server := range servers {
		all.Go(func() { reports[i], errs[i] = takeServer(ctx, server, o) })
	}
	all.Wait()
	var sum Report
	for i, server := range servers {
		addr := redisx.Addr(server)
		if errs[i] != nil {
			sum.Silent = append(sum.Silent, addr)
			continue
		}
		reports[i].Addr = addr
		sum.Servers = append(sum.Servers, reports[i])
	}
	if len(sum.Servers) == 0 {
		return Report{}, errors.Join(errs...)
	}
	slices.Sort(sum.Silent)
	slices.SortFunc(sum.Servers, func(a, b Report) int { return cmp.Compare(a.Addr, b.Addr) })
	sum.add()
	return sum, nil
}

// add sums up Servers. Of what has no sum it keeps the worst.
func (r *Report) add() {
	first := r.Servers[0]
	r.At, r.Probes, r.Config = first.At, first.Probes, first.Config
	for _, s := range r.Servers {
		r.RoundTrip, r.Slowest = max(r.RoundTrip, s.RoundTrip), max(r.Slowest, s.Slowest)
		if s.Clock != nil && (r.Clock == nil || s.Clock.Abs() > r.Clock.Abs()) {
			r.Clock = s.Clock
		}
		for _, name := range s.Refused {
			r.refuse(name)
		}
		if s.Info != nil {
			r.Info = r.Info.plus(*s.Info)
		}
		if s.SlowLog != nil {
			if r.SlowLog == nil {
				r.SlowLog = &SlowLog{}
			}
			r.SlowLog.Entries = append(r.SlowLog.Entries, s.SlowLog.Entries...)
		}
		if own := s.Subscribers; own != nil {
			if r.Subscribers == nil {
				r.Subscribers = &Subscribers{}
			}
			t := r.Subscribers
			t.Count, t.Largest, t.Own, t.Found = t.Count+own.Count, max(t.Largest, own.Largest), max(t.Own, own.Own), t.Found || own.Found
		}
	}
	if r.SlowLog != nil {
		slices.SortStableFunc(r.SlowLog.Entries, func(a, b SlowEntry) int { return b.At.Compare(a.At) })
	}
}

// plus returns the sum of i, which may be nil, and another server's.
func (i *Info) plus(o Info) *Info {
	if i == nil {
		return &o
	}
	s := *i
	if s.Version != o.Version {
		s.Product += ", " + o.Product
	}
	s.RunID += " " + o.RunID // a restart of any server resets a part of the counters
	s.Uptime = min(s.Uptime, o.Uptime)
	s.UsedMemory += o.UsedMemory
	if s.MaxMemory += o.MaxMemory; i.MaxMemory == 0 || o.MaxMemory == 0 {
		s.MaxMemory = 0
	}
	s.EvictedKeys, s.ExpiredKeys = s.EvictedKeys+o.EvictedKeys, s.ExpiredKeys+o.ExpiredKeys
	s.Keys, s.ExpiringKeys = s.Keys+o.Keys, s.ExpiringKeys+o.ExpiringKeys
	s.Hits, s.Misses = s.Hits+o.Hits, s.Misses+o.Misses
	s.Clients, s.MaxClients = s.Clients+o.Clients, s.MaxClients+o.MaxClients
	s.Blocked, s.Rejected = s.Blocked+o.Blocked, s.Rejected+o.Rejected
	s.Loading, s.AOF = s.Loading || o.Loading, s.AOF && o.AOF
	s.AOFWrite, s.AOFRewrite, s.Save = worse(s.AOFWrite, o.AOFWrite), worse(s.AOFRewrite, o.AOFRewrite), worse(s.Save, o.Save)
	if o.LastSave.Before(s.LastSave) {
		s.LastSave = o.LastSave
	}
	s.UnsavedChanges += o.UnsavedChanges
	s.Replicas = append(slices.Clone(s.Replicas), o.Replicas...)
	return &s
}

func worse(a, b string) string {
	if a == "ok" {
		return b
	}
	return a
}

// examineCluster returns one finding about the cluster, and for each check the worst of all
// servers, which it names.
func examineCluster(r Report, c Circumstances) []Finding {
	found := []Finding{examineShards(r)}
	c.Trend = nil // of all servers together
	index := map[string]int{}
	fullest := slices.MaxFunc(r.Servers, compareMemory)

	for _, s := range r.Servers {
		for _, f := range examineServer(s, c) {
			f.Text = s.Addr + ": " + f.Text
			at, known := index[f.Name]
			winsTie := f.Name == "memory" && s.Addr == fullest.Addr

			if !known {
				index[f.Name] = len(found)
				found = append(found, f)
			} else if f.Level > found[at].Level || (f.Level == found[at].Level && winsTie) {
				found[at] = f
			}
		}
	}

	return found
}

func examineShards(r Report) Finding {
	f := Finding{Name: "cluster", Text: fmt.Sprintf("%d primaries", len(r.Servers)+len(r.Silent))}
	var alone []string
	for _, s := range r.Servers {
		if s.Info != nil && len(s.Info.Replicas) == 0 {
			alone = append(alone, s.Addr)
		}
	}
	switch {
	case len(r.Silent) > 0:
		f.Level, f.Text = Fail, f.Text+"; no response from "+strings.Join(r.Silent, ", ")
		f.Advice = "start the servers that do not respond: their users get 503"
	case r.Config != nil && r.Config.FullCoverage:
		f.Level, f.Text = Warn, f.Text+"; cluster-require-full-coverage is yes"
		f.Advice = "a server that is down stops all users, not only its own: " + r.change("cluster-require-full-coverage", "no")
	case len(alone) > 0:
		f.Level, f.Text = Warn, f.Text+"; without a replica: "+strings.Join(alone, ", ")
		f.Advice = "give each primary a replica: without one, its users get 503 while it is down"
	}
	return f
}

// each returns the reports of a Cluster's primaries, or else r.
func (r Report) each() []Report {
	if len(r.Servers) == 0 {
		return []Report{r}
	}
	return r.Servers
}
