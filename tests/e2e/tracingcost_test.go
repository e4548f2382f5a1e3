package e2e

import (
	"fmt"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
	"herald/internal/testing/tracetest"
)

// BenchmarkTracing compares the CPU time of a gateway that traces with that of another one. The
// publisher has sampled one request in a hundred, and their user is connected. The gateways take short
// turns, because the speed of a shared machine changes from second to second.
func BenchmarkTracing(b *testing.B) {
	const turn = 500 // publishes
	start := func(settings ...string) *gatewaytest.Gateway {
		return gatewaytest.Start(b, gatewaytest.Settings(redistest.Start(b).URL(), append(settings, "HERALD_REDIS_TIMEOUT=10s")...)...)
	}
	collector := tracetest.Start(b)
	plain, tracing := start(), start("OTEL_EXPORTER_OTLP_ENDPOINT="+collector.URL)
	publish := func(g *gatewaytest.Gateway) {
		publishMany(b, g, turn, func(i int64) (string, []string) {
			sampled := 0
			if i%100 == 0 {
				sampled = 1
			}
			return fmt.Sprintf(`{"userId":"user-%d","message":"Your order has shipped"}`, i%1000),
				[]string{fmt.Sprintf("Traceparent: 00-%032x-%016x-%02x", i, i, sampled)}
		})
	}
	for _, g := range []*gatewaytest.Gateway{plain, tracing} {
		for i := range 10 {
			_ = connectAs(b, g, fmt.Sprintf("user-%d", 100*i))
		}
		publish(g) // warms up
	}
	const cpu = "process_cpu_seconds_total"
	without, with := plain.Metric(cpu), tracing.Metric(cpu)
	for b.Loop() {
		publish(plain)
		publish(tracing)
	}
	without, with = plain.Metric(cpu)-without, tracing.Metric(cpu)-with
	b.Logf("seconds of CPU time without %.2f and with %.2f", without, with)
	b.ReportMetric(with/without, "cpu-ratio")
	b.ReportMetric(without/float64(b.N*turn)*1e6, "µs/publish-without")
	if len(collector.Spans()) == 0 {
		b.Error("nothing was traced")
	}
}
