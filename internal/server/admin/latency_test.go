package admin

import (
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"herald/hub"
)

const traceParent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"

func TestLatencyIsByTheClockOfRedis(t *testing.T) {
	l := NewLatency(func() time.Duration { return time.Hour })
	r := prometheus.NewPedanticRegistry()
	r.MustRegister(l.seconds)
	l.Written(hub.Written{Transport: "sse", PublishedAt: time.Now().Add(time.Hour - time.Minute).UnixMilli(), TraceParent: traceParent})
	families, err := r.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range families[0].GetMetric() {
		h, sse := m.GetHistogram(), m.GetLabel()[0].GetValue() == "sse"
		if sum := h.GetSampleSum(); sse && (sum < 59 || sum > 300) || !sse && sum != 0 {
			t.Errorf("%s took %v s, want a minute for sse", m.GetLabel()[0].GetValue(), sum)
		}
	}
}

func TestOnlyRecordedTracesAreNamed(t *testing.T) {
	for parent, want := range map[string]string{
		traceParent: "0af7651916cd43dd8448eb211c80319c",
		"00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-00": "", // not recorded
		"00-\xff\xff": "", // of another program; a histogram would refuse it with a panic
		"":            "",
	} {
		if got := recordedTrace(parent); got != want {
			t.Errorf("%q: %q, want %q", parent, got, want)
		}
	}
}

func BenchmarkWritten(b *testing.B) {
	l := NewLatency(func() time.Duration { return 0 })
	for name, parent := range map[string]string{"plain": "", "traced": traceParent} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				l.Written(hub.Written{Transport: "websocket", PublishedAt: time.Now().UnixMilli(), TraceParent: parent})
			}
		})
	}
}
