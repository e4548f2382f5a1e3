// Package histogram counts values by size. The packages of the gateway count with it, and
// internal/server/admin exports what it has counted as metrics.
package histogram

import "sync/atomic"

// Histogram counts values by size. It is safe for concurrent use.
type Histogram[T ~int | ~int64] struct {
	bounds []T // static
	counts []atomic.Uint64
	sum    atomic.Int64
}

// New returns a histogram without values. bounds are the upper bounds of its buckets, in
// ascending order. One more bucket has what is larger.
func New[T ~int | ~int64](bounds ...T) *Histogram[T] {
	return &Histogram[T]{bounds: bounds, counts: make([]atomic.Uint64, len(bounds)+1)}
}

// Observe counts v.
func (h *Histogram[T]) Observe(v T) {
	i := 0
	for i < len(h.bounds) && v > h.bounds[i] {
		i++
	}
	h.counts[i].Add(1)
	h.sum.Add(int64(v))
}

// Counts are the values that a Histogram has counted.
type Counts[T ~int | ~int64] struct {
	Bounds  []T      // upper bounds of the buckets
	Buckets []uint64 // values in each bucket, and in one more those above the last bound
	Sum     T        // of all values
}

// Counts returns the counts so far.
func (h *Histogram[T]) Counts() Counts[T] {
	c := Counts[T]{Bounds: h.bounds, Buckets: make([]uint64, len(h.counts)), Sum: T(h.sum.Load())}
	for i := range h.counts {
		c.Buckets[i] = h.counts[i].Load()
	}
	return c
}
