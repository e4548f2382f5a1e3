// Package tracetest provides an OpenTelemetry collector that keeps the spans that it gets.
package tracetest

import (
	"compress/gzip"
	"encoding/hex"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"sync"
	"testing"

	common "go.opentelemetry.io/proto/otlp/common/v1"
	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"herald/internal/testing/await"
)

// Collector takes spans over HTTP, as protobuf. It is safe for concurrent use.
type Collector struct {
	URL string // for OTEL_EXPORTER_OTLP_ENDPOINT

	mu     sync.Mutex
	spans  []Span      // guarded by mu
	header http.Header // guarded by mu: of the last request
}

// Span is a span with what its resource says.
type Span struct {
	Name, Trace, ID, Parent string
	Failed                  bool
	Attributes              map[string]string // also those of the resource
}

// Start returns a collector that runs until the test ends.
func Start(t testing.TB) *Collector {
	t.Helper()
	c := &Collector{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := c.take(r); err != nil {
			t.Errorf("a request to the collector: %v", err)
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	t.Cleanup(server.Close)
	c.URL = server.URL
	return c
}

func (c *Collector) take(r *http.Request) error {
	body := io.Reader(r.Body)
	if r.Header.Get("Content-Encoding") == "gzip" {
		unzipped, err := gzip.NewReader(r.Body)
		if err != nil {
			return err
		}
		body = unzipped
	}
	text, err := io.ReadAll(body)
	if err != nil {
		return err
	}
	var request otlp.TracesData // as ExportTraceServiceRequest, whose package imports gRPC
	if err := proto.Unmarshal(text, &request); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.header = r.Header
	for _, resource := range request.ResourceSpans {
		for _, scope := range resource.ScopeSpans {
			for _, s := range scope.Spans {
				attributes := map[string]string{}
				add(attributes, resource.Resource.Attributes)
				add(attributes, s.Attributes)
				c.spans = append(c.spans, Span{
					Name: s.Name, Trace: hex.EncodeToString(s.TraceId), ID: hex.EncodeToString(s.SpanId), Parent: hex.EncodeToString(s.ParentSpanId),
					Failed: s.Status.GetCode() != 0, Attributes: attributes,
				})
			}
		}
	}
	return nil
}

func add(to map[string]string, list []*common.KeyValue) {
	for _, a := range list {
		to[a.Key] = a.Value.GetStringValue()
		if _, number := a.Value.Value.(*common.AnyValue_IntValue); number {
			to[a.Key] = strconv.FormatInt(a.Value.GetIntValue(), 10)
		}
	}
}

// Spans returns all spans so far, in the order in which they came.
func (c *Collector) Spans() []Span {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.spans)
}

// Header returns the header of the last request; nil if there was none.
func (c *Collector) Header() http.Header {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.header
}

// Await returns the first span with the name, in the trace.
func (c *Collector) Await(t testing.TB, trace, name string) (found Span) {
	t.Helper()
	await.True(t, "a span "+name, func() bool {
		for _, s := range c.Spans() {
			if s.Trace == trace && s.Name == name {
				found = s
				return true
			}
		}
		return false
	})
	return found
}
