package admin

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"herald/hub"
	"herald/internal/net/tracing"
	"herald/internal/notify"
)

// Latency measures how long notifications take from their publish to the write to a socket. Its
// histogram is served in both forms: an old Prometheus reads its buckets, a newer one the native
// histogram, which is finer.
type Latency struct {
	clock   func() time.Duration
	seconds *prometheus.HistogramVec
}

// NewLatency returns a Latency for hub.Options.OnWritten. clock returns Redis's clock minus this
// node's.
func NewLatency(clock func() time.Duration) *Latency {
	l := &Latency{clock: clock, seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name:    "herald_delivery_seconds",
		Help:    "Time from publishing a notification to writing it to a connection, measured for one in 16, including any wait for a slow client. Exact to 1 ms, by Redis's clock. What clients read from their history when they connect is left out. It supports native histograms, and exemplars have the trace_id of sampled traces.",
		Buckets: []float64{.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30},

		NativeHistogramBucketFactor: 1.1, NativeHistogramMaxBucketNumber: 100, NativeHistogramMinResetDuration: time.Hour,
	}, []string{"transport"})}
	for _, transport := range []string{"websocket", "sse", "poll"} {
		l.seconds.WithLabelValues(transport)
	}
	return l
}

// truncated is how much of the time in a frame is cut off on average: it has whole milliseconds.
const truncated = 500 * time.Microsecond

// Written counts a notification that has just been written.
func (l *Latency) Written(w hub.Written) {
	took := max(time.Since(time.UnixMilli(w.PublishedAt).Add(truncated))+l.clock(), 0).Seconds()
	o := l.seconds.WithLabelValues(w.Transport)
	if id := recordedTrace(w.TraceParent); id != "" {
		o.(prometheus.ExemplarObserver).ObserveWithExemplar(took, prometheus.Labels{"trace_id": id})
	} else {
		o.Observe(took)
	}
}

// recordedTrace returns the trace id in a traceparent, "" if the trace is not recorded.
func recordedTrace(parent string) string {
	if !notify.ValidTraceParent(parent) || !tracing.Sampled(parent) {
		return ""
	}
	return notify.TraceID(parent)
}
