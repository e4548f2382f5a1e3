package sourcestats

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// Span counts the recipients of the notifications that were published between two times, in Unix ms.
type Span struct {
	From  int64 `json:"from"`
	To    int64 `json:"to"`
	Count int64 `json:"count"`
}

// History is a source's publishing over time, oldest span first. Unlike fixed buckets, its spans end where the rate
// changes. So a day needs only a few spans, and the start of a flood stays exact.
type History []Span

const maxSpans = 32

func (s Span) with(later Span) Span {
	return Span{From: s.From, To: max(s.To, later.To), Count: s.Count + later.Count}
}

// since estimates how many of the span's recipients came at or after the given time.
func (s Span) since(at int64) float64 {
	share := float64(s.To-at+1) / float64(s.To-s.From+1)

	return float64(s.Count) * min(1, max(0, share))
}

// Since estimates how many recipients came at or after the given time.
func (c History) Since(at int64) int64 {
	sum := 0.0
	for _, s := range c {
		sum += s.since(at)
	}

	return int64(math.Ceil(sum))
}

// Plus returns the sum of two histories, and changes neither.
func (c History) Plus(other History) History { return slices.Concat(c, other).compacted() }

// compacted merges spans until at most maxSpans remain and none overlap. It overwrites c.
func (c History) compacted() History {
	slices.SortFunc(c, func(a, b Span) int { return cmp.Compare(a.From, b.From) })

	for len(c) > 1 {
		best := 0
		for i := range len(c) - 1 {
			if c.mergeError(i) < c.mergeError(best) {
				best = i
			}
		}

		if len(c) <= maxSpans && c.mergeError(best) > 0 {
			break
		}
		c = slices.Replace(c, best, best+2, c[best].with(c[best+1]))
	}

	return c
}

// mergeError estimates the precision that is lost by merging span i with the next one. A span is assumed to have an
// even rate, so merging attributes some recipients to the wrong time. The result grows with the number of those
// recipients, and with the length of the merged span.
func (c History) mergeError(i int) float64 {
	first, second := c[i], c[i+1]
	if second.From <= first.To {
		return 0
	}

	both := first.with(second)
	moved := max(math.Abs(both.since(first.To+1)-float64(second.Count)), math.Abs(both.since(second.From)-float64(second.Count)))

	return moved * math.Log(float64(both.To-both.From+1))
}

// duration returns the span's length in ms, plus a minute so that a single publish has a finite rate.
func (s Span) duration() float64 { return float64(s.To - s.From + time.Minute.Milliseconds()) }

// rate returns the recipients per ms.
func (s Span) rate() float64 { return float64(s.Count) / s.duration() }

// rates returns two rates in recipients per ms: the rate within part, and the rate during the rest of the period.
// period is the length of the whole period, including part, in ms.
func (c History) rates(part Span, period float64) (inside, outside float64) {
	rest := max(period-part.duration(), period/24)

	return part.rate(), float64(c.Since(0)-part.Count) / rest
}

// parts yields every sequence of consecutive spans, merged into one span.
func (c History) parts(yield func(Span) bool) {
	for i := range c {
		part := Span{From: c[i].From}

		for _, s := range c[i:] {
			part = part.with(s)
			if !yield(part) {
				return
			}
		}
	}
}

// between returns the spans that overlap the range from one time to another.
func (c History) between(from, to int64) History {
	return slices.DeleteFunc(slices.Clone(c), func(s Span) bool { return s.To < from || s.From > to })
}

// day is Kept in ms.
const day = float64(Kept / time.Millisecond)

// Burst returns the time range whose rate stands out most from the rest of the day. It is zero for an empty history.
func (c History) Burst(now int64) Span { return c.peak(now, day) }

// peak returns the time range whose rate stands out most from the rest of a period, measured by the likelihood ratio of
// two Poisson rates. It prefers recent ranges.
func (c History) peak(now int64, period float64) (peak Span) {
	total := float64(c.Since(0))
	mean := total / period
	best := math.Inf(-1)

	for part := range c.parts {
		inside, outside := c.rates(part, period)

		score := float64(part.Count) * math.Log(inside/mean)
		if outside > 0 {
			score += (total - float64(part.Count)) * math.Log(outside/mean)
		}
		score /= 1 + float64(max(0, now-part.To))/float64(time.Hour.Milliseconds())

		if inside >= outside && score > best {
			best = score
			peak = part
		}
	}

	return peak
}

// A sharp rise has at least riseCount recipients, and its rate is at least riseFactor times the highest rate during the
// preceding riseLookback. Comparing with the highest rate keeps the last of several equal batches from looking like a
// rise.
const (
	riseCount    = 100
	riseFactor   = 4
	riseLookback = 30 * time.Minute
)

// maxWaveLead is how long before a rise an earlier wave of the same flood may begin.
const maxWaveLead = 5 * time.Minute

// LatestRise returns the latest sharp rise in the rate within a burst, or the whole burst if it has no such rise. After
// a quiet day, a burst can include hours of ordinary use that came before a flood. An operator may discard the messages
// of the returned time range, so the range must leave out those ordinary hours. It does include the smaller waves with
// which a flood has begun.
func (c History) LatestRise(burst Span, now int64) Span {
	rise := c.sharpRise(burst, now)

	for {
		earlier := c.between(0, rise.From-1)
		wave := earlier.sharpRise(earlier.Burst(rise.From), rise.From)

		standsOut := wave.From >= burst.From || wave.Count >= riseCount
		if wave.Count == 0 || !standsOut || rise.From-wave.From > maxWaveLead.Milliseconds() {
			return rise
		}

		rise = c.between(wave.From, rise.To).whole()
	}
}

// whole merges all spans into one. c must not be empty.
func (c History) whole() Span {
	return Span{From: c[0].From, To: c[len(c)-1].To, Count: c.Since(0)}
}

// sharpRise is like LatestRise, but returns only the last wave.
func (c History) sharpRise(burst Span, now int64) Span {
	within := c.between(burst.From, burst.To)
	peak := within.peak(now, burst.duration())
	if peak == burst || peak.Count < riseCount {
		return burst
	}

	if later := within.between(peak.To+1, burst.To); len(later) > 0 {
		rest := later.whole()
		if rise := later.sharpRise(rest, now); rise != rest {
			return rise
		}
	}

	earlier := within.between(burst.From, peak.From-1)
	if len(earlier) == 0 {
		return burst
	}

	for part := range earlier.between(earlier[len(earlier)-1].To-riseLookback.Milliseconds(), peak.From).parts {
		if riseFactor*part.rate() > peak.rate() {
			return burst
		}
	}

	return within.sharpRise(peak, now)
}

// Latest returns the spans after the last gap of more than ten minutes.
func (c History) Latest() History {
	for i := len(c) - 1; i > 0; i-- {
		if c[i].From-c[i-1].To > (10 * time.Minute).Milliseconds() {
			return c[i:]
		}
	}

	return c
}

// A spike is a burst that the operator should look at. It has at least spikeCount recipients, and at least that many
// per hour.
const (
	spikeCount  = 500
	spikeFactor = 10 // a spike's rate is at least this many times the rate of the rest of the day

	// spikeReportedFor is how long a spike is still reported after it has ended. It is longer than a message usually
	// waits for its fallback delay and its digest.
	spikeReportedFor = 2 * time.Hour

	// A burst longer than maxSpikeLength counts as the source's usual traffic, such as that of office hours.
	maxSpikeLength = 4 * time.Hour
)

// Spike returns the latest rise within the history's burst, and reports whether either is a spike.
func (c History) Spike(now int64) (rise Span, isSpike bool) {
	burst := c.Burst(now)
	rise = c.LatestRise(burst, now)

	return rise, c.IsSpike(burst, now) || c.IsSpike(rise, now)
}

// IsSpike reports whether a burst of this history counts as a spike.
func (c History) IsSpike(burst Span, now int64) bool {
	inside, outside := c.rates(burst, day)
	isRecent := now-burst.To < spikeReportedFor.Milliseconds() && burst.To-burst.From < maxSpikeLength.Milliseconds()
	isFast := inside*float64(time.Hour.Milliseconds()) >= spikeCount

	return isRecent && isFast && burst.Count >= spikeCount && inside >= spikeFactor*outside
}
