package module

import "herald/internal/base/histogram"

// Metric describes a family of time series.
type Metric struct {
	Name   string
	Help   string
	Labels []string
}

// NewMetric returns the metric herald_<name>.
func NewMetric(name, help string, labels ...string) *Metric {
	return &Metric{Name: "herald_" + name, Help: help, Labels: labels}
}

// Metrics receives the values of one scrape. labels are the values of the metric's labels, in order.
type Metrics interface {
	Count(m *Metric, total uint64, labels ...string)
	Gauge(m *Metric, value float64, labels ...string)
	// Histogram takes cumulative counts by upper bound. See the function Histogram.
	Histogram(m *Metric, count uint64, sum float64, buckets map[float64]uint64, labels ...string)
}

// CountEach reports a counter for each key of totals, which is the value of the metric's last label.
func CountEach(to Metrics, m *Metric, totals map[string]uint64, labels ...string) {
	for key, n := range totals {
		to.Count(m, n, append(labels[:len(labels):len(labels)], key)...)
	}
}

// Histogram reports counts in multiples of unit.
func Histogram[T ~int | ~int64](to Metrics, m *Metric, c histogram.Counts[T], unit T, labels ...string) {
	buckets, n := map[float64]uint64{}, uint64(0)
	for i, bound := range c.Bounds {
		n += c.Buckets[i]
		buckets[float64(bound)/float64(unit)] = n
	}
	n += c.Buckets[len(c.Bounds)]
	to.Histogram(m, n, float64(c.Sum)/float64(unit), buckets, labels...)
}

// OneIf returns the value of a gauge that is true or false.
func OneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
