package tracing

import (
	"testing"

	"go.opentelemetry.io/otel/trace"

	"herald/internal/notify"
)

// FuzzTraceParent: OpenTelemetry sees the same trace and flag in a traceparent as the gateway. It
// refuses those with reserved flags, which the gateway ignores, as the specification asks.
func FuzzTraceParent(f *testing.F) {
	f.Add("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01")
	f.Add("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-02")
	f.Fuzz(func(t *testing.T, parent string) {
		if !notify.ValidTraceParent(parent) || parent[53:] > "03" {
			return
		}
		span := trace.SpanContextFromContext(remote(parent))
		if !span.IsValid() || span.TraceID().String() != notify.TraceID(parent) || span.IsSampled() != Sampled(parent) {
			t.Errorf("%s is %+v", parent, span)
		}
	})
}
