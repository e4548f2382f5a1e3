package server

import (
	"net/http"

	"github.com/gofiber/fiber/v2"
	"github.com/valyala/fasthttp"

	"herald/internal/net/tracing"
	"herald/internal/notify"
	"herald/internal/publishing"
)

// trace sets the trace context of a request to publish, and begins its span, which is nil if the
// request is not traced. A notification continues the trace that its publisher has sent, and has
// none otherwise.
func (s *Server) trace(c *fiber.Ctx, r *publishing.Request) *tracing.Span {
	r.TraceParent = traceParent(c.Context())
	name := "POST /notify"
	if r.Batch {
		name = "POST /notify/batch"
	}
	span := s.o.Tracer.Publish(name, r.TraceParent)
	if span == nil {
		return nil
	}
	r.Span = span.TraceParent()
	c.Locals(spanKey{}, r.Span)
	if r.TraceParent != "" {
		r.TraceParent = r.Span
	}
	return span
}

type spanKey struct{}

// endSpan ends the span of a request that was answered with err, or with 200 if it is nil.
func endSpan(span *tracing.Span, err error) {
	if span == nil {
		return
	}
	status := http.StatusOK
	if err != nil {
		status = translate(err).status
	}
	span.Answered(status)
}

// traceParent returns the request's W3C trace context, "" if it has none that is valid.
func traceParent(c *fasthttp.RequestCtx) string {
	if v := c.Request.Header.PeekAll("Traceparent"); len(v) == 1 && notify.ValidTraceParent(string(v[0])) {
		return string(v[0])
	}
	return ""
}

// traceID returns the id of the trace that a request is part of, "" if there is none.
func traceID(c *fasthttp.RequestCtx) string {
	parent, traced := c.UserValue(spanKey{}).(string)
	if !traced {
		parent = traceParent(c)
	}
	return notify.TraceID(parent)
}
