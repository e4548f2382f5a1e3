package server

import (
	"log/slog"
	"os"
	"testing"

	"herald/internal/net/tracing"
	"herald/internal/testing/tracetest"
)

// TestABusyBackendIsTraced: its connection stays in the event loop. The request that the loop does not
// understand has one span too.
func TestABusyBackendIsTraced(t *testing.T) {
	collector := tracetest.Start(t)
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", collector.URL)
	tracer, err := tracing.New(tracing.Options{Log: slog.New(slog.DiscardHandler), Getenv: os.Getenv})
	if err != nil {
		t.Fatal(err)
	}
	h := newTestServer(t, func(p *testOptions) { p.tracer = tracer })
	busy := busyBackend(t, h)
	const trace = "4bf92f3577b34da6a3ce929d0e0e4736"
	header := "Traceparent: 00-" + trace + "-00f067aa0ba902b7-01\r\n"
	busy.published(request(header, `{"userId":"u","message":1}`))
	if h.bulkReturned() > 0 {
		t.Error("a trace took the connection out of the event loop")
	}
	busy.send(request(header, `{"message":1}`))
	busy.answer()
	tracer.Close(t.Context())
	var statuses []string
	for _, s := range collector.Spans() {
		if s.Trace == trace {
			statuses = append(statuses, s.Attributes["http.response.status_code"])
		}
	}
	if len(statuses) != 2 || statuses[0] != "200" || statuses[1] != "400" {
		t.Errorf("the spans have the statuses %v", statuses)
	}
}
