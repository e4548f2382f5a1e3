package retention

import (
	"context"
	"errors"
	"time"

	"herald/internal/redis/janitor"
)

// shortage is what a node remembers about a primary's memory between polls.
type shortage struct {
	// since is when the primary's data rose above janitor.TrimPercent, by the primary's clock. It is zero while the
	// data is below that.
	since time.Time

	rejected  time.Time // when the primary began to reject writes, by this node's clock; zero if it accepts them
	unlimited bool      // a warning has been logged that the primary has no maxmemory, or evicts keys

	// evictable is the result of the last scan for history that may be deleted. It is reused until validUntil, as long
	// as the primary's maxmemory still equals limit.
	evictable  EvictableHistory
	limit      int64
	validUntil time.Time
}

// pollPrimaries checks the memory of each Redis primary, and deletes old history there if Decide says so. It returns
// the most urgent decision and the time until the next poll. v is the decision from the settings alone, without regard
// to memory.
func (k *Enforcer) pollPrimaries(ctx context.Context, f Facts, v Decision) (Decision, time.Duration) {
	interval := relaxedPoll
	primaries, _ := k.o.Janitor.Primaries(ctx) // ignore the error, because the node's heartbeat logs outages

	for _, p := range primaries {
		f.Memory = k.readMemory(ctx, p, len(primaries) == 1)
		if !f.Memory.LowDisk && (f.Memory.Rejects || f.Memory.above(f.Memory.Data, 50)) {
			interval = urgentPoll
		}

		one, err := k.pollPrimary(ctx, p, f)
		if err != nil && !errors.Is(err, janitor.ErrTaken) && ctx.Err() == nil && f.Memory.Data > 0 {
			k.o.Log.Warn("cannot check or delete the oldest history; will retry", "server", p.Name, "error", err)
			interval = relaxedPoll
		}

		lowers := one.Action == Delete && one.UpTo.IsZero()
		if lowers || (v.Action != Delete && one.NeedsMemory) {
			v = one
		}
	}

	if kept, err := k.o.Store.ReadKept(ctx); err == nil {
		k.kept.Store(int64(kept))
	}

	return v, interval
}

func (k *Enforcer) pollPrimary(ctx context.Context, p janitor.Primary, f Facts) (Decision, error) {
	s := k.shortages[p.Name]
	if s == nil {
		s = new(shortage)
		k.shortages[p.Name] = s
	}

	now, err := k.o.Store.now(ctx, p.Redis)
	if err != nil {
		return Decision{}, err
	}

	f.Now = now
	s.observe(&f)
	k.warnIfUnlimited(p, s, f)

	v := Decide(f)
	if v.UpTo.IsZero() && f.Evictable.Measured {
		return v, nil
	}
	if v.UpTo.IsZero() {
		j, err := k.decideFor(ctx, p, f)
		s.remember(j, f, minMeasureInterval)

		return j.Decision, err
	}

	// Take a lease, so that only one node deletes on this primary. Then read the memory and decide again, because
	// another node may have just made room.
	err = p.Exclusively(ctx, "auto", func(ctx context.Context) error {
		if k.o.MakeRoom != nil {
			k.o.MakeRoom(ctx)
		}

		began := time.Now()
		memory := k.readMemory(ctx, p, true)
		memory.Rejects = memory.Rejects && f.Memory.Rejects
		f.Memory = memory
		f.Evictable = EvictableHistory{}

		j, err := k.decideFor(ctx, p, f)
		v = j.Decision
		if err != nil || j.UpTo.IsZero() {
			s.remember(j, f, max(minMeasureInterval, 10*time.Since(began)))
			return err
		}

		cutoff, err := k.evict(ctx, j)
		*s = shortage{since: s.since, unlimited: s.unlimited}
		if !cutoff.IsZero() {
			k.o.Log.Warn(j.Reason+"; give Redis more memory to keep more", "kept_days", int(now.Sub(cutoff)/day), "server", p.Name)
		}

		return err
	})

	return v, err
}

const (
	// minMeasureInterval is the shortest time between scans of a primary on which "auto" deletes nothing.
	minMeasureInterval = 30 * time.Second
	// confirmRejection is how long a Redis primary must reject writes before it counts as full. Redis updates the size
	// of clients' buffers only once a second, and until then a large buffer looks like stored data.
	//
	// confirmHiddenRejection replaces it for a server that hides its memory limit. The memory figures of such a server
	// cannot show that there is room again, so the node relies on EnforcerOptions.Rejecting, which lags by two seconds.
	confirmRejection       = 1500 * time.Millisecond
	confirmHiddenRejection = 2500 * time.Millisecond
)

// observe adds the facts to f that only a series of polls can tell, such as how long memory has been short.
func (s *shortage) observe(f *Facts) {
	m := &f.Memory

	switch {
	case !m.above(m.Data, janitor.TrimPercent):
		s.since = time.Time{}
	case s.since.IsZero():
		s.since = f.Now
	default:
		f.ShortFor = f.Now.Sub(s.since)
	}

	switch {
	case !m.isFull():
		s.rejected = time.Time{}
	case s.rejected.IsZero():
		s.rejected = time.Now()
	}

	confirm := confirmRejection
	if m.Limit == 0 {
		confirm = confirmHiddenRejection
	}
	m.Rejects = !s.rejected.IsZero() && time.Since(s.rejected) >= confirm

	if m.Limit == s.limit && f.Now.Before(s.validUntil) {
		f.Evictable = s.evictable
	}
}

func (s *shortage) remember(j primaryDecision, f Facts, validFor time.Duration) {
	s.evictable = j.evictable
	s.limit = f.Memory.Limit
	s.validUntil = f.Now.Add(validFor)
}

func (k *Enforcer) warnIfUnlimited(p janitor.Primary, s *shortage, f Facts) {
	unlimited := k.self().Policy.Auto && f.Memory.Data > 0 && (f.Memory.Limit == 0 || f.Memory.Evicts)
	if unlimited && !s.unlimited {
		k.o.Log.Warn("HERALD_LOG_RETENTION=auto cannot make room before Redis is full: it reports no maxmemory, or a policy other than noeviction",
			"server", p.Name)
	}

	s.unlimited = unlimited
}
