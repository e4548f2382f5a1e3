package flows

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// Span counts the recipients from one publish to another. Times are Unix ms.
type Span struct {
	From  int64 `json:"from"`
	To    int64 `json:"to"`
	Count int64 `json:"count"`
}

// Course is a flow over time, oldest first. Unlike fixed buckets, its spans end where the rate changes, so a day takes
// few of them and the start of a flood stays exact.
type Course []Span

const maxSpans = 32

func (s Span) with(later Span) Span {
	return Span{From: s.From, To: max(s.To, later.To), Count: s.Count + later.Count}
}

// since estimates the count from a time on.
func (s Span) since(at int64) float64 {
	share := float64(s.To-at+1) / float64(s.To-s.From+1)

	return float64(s.Count) * min(1, max(0, share))
}

// Since estimates the count from a time on.
func (c Course) Since(at int64) int64 {
	sum := 0.0
	for _, s := range c {
		sum += s.since(at)
	}

	return int64(math.Ceil(sum))
}

// compacted returns at most maxSpans that do not overlap. It overwrites c.
func (c Course) compacted() Course {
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

// mergeError estimates how many recipients would be moved how far in time, if a span were merged with the next.
func (c Course) mergeError(i int) float64 {
	first, second := c[i], c[i+1]
	if second.From <= first.To {
		return 0
	}

	both := first.with(second)
	moved := max(math.Abs(both.since(first.To+1)-float64(second.Count)), math.Abs(both.since(second.From)-float64(second.Count)))

	return moved * math.Log(float64(both.To-both.From+1))
}

// duration counts a minute more, so that a single publish has a finite rate.
func (s Span) duration() float64 { return float64(s.To - s.From + time.Minute.Milliseconds()) }

// rates returns the recipients per ms within a part of the course, and in the rest of the day.
func (c Course) rates(part Span) (inside, outside float64) {
	rest := max(float64(Kept.Milliseconds())-part.duration(), float64(time.Hour.Milliseconds()))

	return float64(part.Count) / part.duration(), float64(c.Since(0)-part.Count) / rest
}

// Burst returns the time that stands out most from the rest of the day, by the likelihood ratio of two Poisson rates.
// Recent times are preferred. It is zero for an empty course.
func (c Course) Burst(now int64) (burst Span) {
	total := float64(c.Since(0))
	mean := total / float64(Kept.Milliseconds())
	best := math.Inf(-1)

	for i := range c {
		part := Span{From: c[i].From}

		for _, s := range c[i:] {
			part = part.with(s)
			inside, outside := c.rates(part)

			score := float64(part.Count) * math.Log(inside/mean)
			if outside > 0 {
				score += (total - float64(part.Count)) * math.Log(outside/mean)
			}
			score /= 1 + float64(max(0, now-part.To))/float64(time.Hour.Milliseconds())

			if inside >= outside && score > best {
				best = score
				burst = part
			}
		}
	}

	return burst
}

// Latest returns the spans after the last silence of ten minutes.
func (c Course) Latest() Course {
	for i := len(c) - 1; i > 0; i-- {
		if c[i].From-c[i-1].To > (10 * time.Minute).Milliseconds() {
			return c[i:]
		}
	}

	return c
}

// A surge is a burst that the operator should look at.
const (
	surgeCount  = 500
	surgeFactor = 10            // times the rate of the rest of the day
	surgeLasts  = 2 * time.Hour // after its end, which outlasts the usual delay and digest
	surgeLength = 4 * time.Hour // anything longer is the flow's usual rate, as in office hours
)

// IsSurge reports whether a burst of the course is one.
func (c Course) IsSurge(burst Span, now int64) bool {
	inside, outside := c.rates(burst)
	isRecent := now-burst.To < surgeLasts.Milliseconds() && burst.To-burst.From < surgeLength.Milliseconds()
	isFast := inside*float64(time.Hour.Milliseconds()) >= surgeCount

	return isRecent && isFast && burst.Count >= surgeCount && inside >= surgeFactor*outside
}
