package redisinfo

import (
	"cmp"
	"context"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/redis/redisx"
)

// Options configures a Sampler. The zero value works.
type Options struct {
	Every           time.Duration // between two samples, ± a tenth; default 30 s
	Budget          time.Duration // the longest a round trip may take; default 300 ms
	Subscriber      string        // client name of this node's subscription; default none
	WaitReplicas    int           // as in Circumstances
	Embedded        bool          // Redis is an imitation in this process: there is nothing to examine
	ForeignSessions bool          // as in Circumstances
	SettingsFile    string        // as in Circumstances
	// Advise rewrites the findings of a report, for a Redis that is configured in another way. Optional.
	Advise func(*Report, []Finding) []Finding
	// Sampled is called with each new report. Optional.
	Sampled func(context.Context, Report)
	// Caches are further caches whose hit ratio is watched, with their counters
	// since the program's start. Default none: Redis's own are always watched.
	Caches map[string]func() (hits, misses uint64)
	Log    *slog.Logger // default: nothing is logged
}

// Sampler examines Redis periodically. While Redis is down its Status keeps the last
// Report, with its age.
type Sampler struct {
	// Static after construction.
	rdb redisx.Commands
	o   Options

	looking sync.Mutex // held during a sample: one at a time

	// Guarded by looking.
	tried   time.Time // when the last look began
	history history
	slow    map[string]*slowSeen // by server; "" unless of a cluster
	alarms  map[string]*alarm
	evicted evictions

	clock atomic.Int64 // ns: what ClockDifference returns

	mu     sync.Mutex
	status Status // guarded by mu
}

// Status is the last known state of Redis.
type Status struct {
	Report   Report // the last successful one; its At is zero before the first
	Err      error  // why the last look failed; nil if it did not
	Findings []Finding
	Ratios   map[string]Ratio // hit ratios of the last ten minutes, by cache
	Slow     uint64           // slow commands seen in the slow log since the sampler's first look
	Evicted  uint64           // keys that Redis has evicted; it never falls
	Embedded bool             // as in Options
}

// Age returns the age of the report; 0 without a report.
func (s Status) Age() time.Duration {
	if s.Report.At.IsZero() {
		return 0
	}
	return time.Since(s.Report.At)
}

// NewSampler returns a sampler, which Run starts. rdb must not retry and must respect the
// context's deadline.
func NewSampler(rdb redisx.Commands, o Options) *Sampler {
	if o.Every <= 0 {
		o.Every = 30 * time.Second
	}
	if o.Budget <= 0 {
		o.Budget = 300 * time.Millisecond
	}
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	return &Sampler{rdb: rdb, o: o, alarms: map[string]*alarm{}, slow: map[string]*slowSeen{}, status: Status{Embedded: o.Embedded}}
}

// Status returns the last known state without a call to Redis.
func (s *Sampler) Status() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.status
}

// ClockDifference returns Redis's clock minus this node's; 0 while it is unknown. It is exact to half
// of the shortest round trip of a sample.
func (s *Sampler) ClockDifference() time.Duration { return time.Duration(s.clock.Load()) }

// learnClock keeps the known difference if the report does not contradict it: that one may come from
// shorter round trips.
func (s *Sampler) learnClock(r Report) {
	if r.Clock == nil {
		return
	}
	if known := s.ClockDifference(); known == 0 || (*r.Clock-known).Abs() > r.RoundTrip {
		s.clock.Store(int64(*r.Clock))
	}
}

// Ping returns the duration of one round trip to Redis.
func (s *Sampler) Ping(ctx context.Context) (time.Duration, error) {
	return Ping(ctx, s.rdb, s.o.Budget)
}

// retryInterval follows a failed sample, so that Status soon shows that Redis is back.
const retryInterval = time.Second

// Run takes a sample at once and then every Options.Every, until ctx ends.
func (s *Sampler) Run(ctx context.Context) {
	for {
		interval := s.o.Every
		if err := s.Look(ctx); err != nil { // kept in Status
			interval = min(interval, retryInterval)
		}

		if !redisx.Sleep(ctx, jitter(interval)) {
			return
		}
	}
}

// jitter spreads the samples of nodes that were started together.
func jitter(d time.Duration) time.Duration {
	return d*9/10 + rand.N(d/5+1)
}

// Look takes one sample and logs changes: each finding that became worse (warning), each
// that is well again, and new slow commands, each once per node. It reads at most 32
// entries of the slow log; a larger burst is not seen completely.
func (s *Sampler) Look(ctx context.Context) error {
	s.looking.Lock()
	defer s.looking.Unlock()
	return s.lookLocked(ctx)
}

// Fresh is Status after a new sample, unless the last one began within that time. Of
// concurrent callers one takes the sample; the others wait only if there is no report yet.
func (s *Sampler) Fresh(ctx context.Context, within time.Duration) Status {
	if s.Status().Report.At.IsZero() {
		s.looking.Lock()
	} else if !s.looking.TryLock() {
		return s.Status()
	}
	if time.Since(s.tried) >= within {
		_ = s.lookLocked(ctx) // kept in Status
	}
	s.looking.Unlock()
	return s.Status()
}

func (s *Sampler) lookLocked(ctx context.Context) error {
	s.tried = time.Now()
	r, err := Take(ctx, s.rdb, TakeOptions{Budget: s.o.Budget, Subscriber: s.o.Subscriber})
	if err != nil {
		s.mu.Lock()
		s.status.Err = err
		s.mu.Unlock()
		return err
	}
	s.learnClock(r)
	first := s.history == nil
	s.history = s.history.with(s.point(r))
	trend := s.history.trend()
	found := []Finding{Embedded}
	if s.o.Embedded {
		r.Refused, r.Missing = nil, nil
	} else {
		found = Examine(r, Circumstances{Budget: s.o.Budget, WaitReplicas: s.o.WaitReplicas, ForeignSessions: s.o.ForeignSessions, SettingsFile: s.o.SettingsFile, Trend: trend})
	}
	if s.o.Advise != nil {
		found = s.o.Advise(&r, found)
	}
	slow := s.newSlow(r)
	for _, e := range slow {
		s.o.Log.Warn("slow Redis command", "command", e.Name(), "took", e.Took, "client", e.Client, "at", e.At.UTC())
	}
	if n := s.evicted.count(r); n > 0 && s.evicted.lines.Allow() {
		s.o.Log.Error("Redis has evicted keys, so notifications, sessions or preferences may be lost", "keys", n, "advice", "run `gateway doctor`")
	}
	s.mu.Lock()
	s.status = Status{Report: r, Evicted: s.evicted.total, Findings: found, Ratios: trend.Ratios, Slow: s.status.Slow + uint64(len(slow)), Embedded: s.o.Embedded}
	s.mu.Unlock()
	s.tell(found, first)
	if s.o.Sampled != nil {
		s.o.Sampled(ctx, r)
	}
	return nil
}

func (s *Sampler) point(r Report) point {
	p := point{at: r.At, caches: map[string]lookups{}}
	if r.Info != nil {
		p.runID, p.clients = r.Info.RunID, r.Info.Clients
		p.caches[Keyspace] = lookups{r.Info.Hits, r.Info.Misses}
	}
	for name, counters := range s.o.Caches {
		hits, misses := counters()
		p.caches[name] = lookups{int64(hits), int64(misses)}
	}
	return p
}

// newSlow returns the slow commands since the last look.
func (s *Sampler) newSlow(r Report) (entries []SlowEntry) {
	for _, server := range r.each() {
		seen := s.slow[server.Addr]
		if seen == nil {
			seen = &slowSeen{}
			s.slow[server.Addr] = seen
		}
		entries = append(entries, seen.news(server)...)
	}
	return entries
}

// slowSeen separates new entries of the slow log from those already logged.
type slowSeen struct {
	runID  string
	newest int64 // id
	begun  bool
}

// news returns the slow commands since the last call, oldest first. The first call returns
// none: commands before the start are not new.
func (s *slowSeen) news(r Report) (entries []SlowEntry) {
	if r.SlowLog == nil {
		return nil
	}
	runID := ""
	if r.Info != nil {
		runID = r.Info.RunID
	}
	if !s.begun || runID != s.runID {
		s.newest = -1 // after a restart ids begin at 0
	}
	if s.begun {
		for _, e := range r.SlowLog.Entries {
			if e.ID > s.newest {
				entries = append([]SlowEntry{e}, entries...)
			}
		}
	}
	s.begun, s.runID, s.newest = true, runID, max(s.newest, r.SlowLog.newest)
	return entries
}

// alarm is what has been logged about one finding.
type alarm struct {
	said Level // the worst level logged since it was last well
	well int   // consecutive samples in which it was well
}

// calm is how many consecutive samples a finding must be well before that is logged, so
// that a flapping finding is not logged each time.
const calm = 3

// tell logs findings that are worse than logged before. At the start all warnings together
// are one line; `gateway doctor` gives details.
func (s *Sampler) tell(found []Finding, first bool) {
	var better []string
	for _, f := range found {
		a := s.alarms[f.Name]
		if a == nil {
			a = &alarm{}
			s.alarms[f.Name] = a
		}
		worse := f.Level > max(a.said, Unknown)
		a.saw(f.Level)
		switch {
		case worse && first && f.Level == Warn:
			better = append(better, f.Name)
		case worse:
			s.o.Log.Warn("Redis: "+f.Name, "severity", f.Level.String(), "is", f.Text, "advice", f.Advice)
		case a.said > OK && a.well == calm:
			a.said = OK
			s.o.Log.Info("Redis: "+f.Name+" has recovered", "is", f.Text)
		}
	}
	if len(better) > 0 {
		s.o.Log.Info("Redis could be set up better; `gateway doctor` says how", "checks", strings.Join(better, ", "))
	}
}

func (a *alarm) saw(l Level) {
	if l >= Warn {
		a.said, a.well = max(a.said, l), 0
	} else {
		a.well++
	}
}
