package sdk

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cenkalti/backoff/v7"
)

const (
	defaultRetry     = 30 * time.Second
	rateLimitedRetry = 3 * time.Minute
	maxResponseBytes = 32 << 20
)

var retryStatuses = []int{408, 429, 502, 503, 504}

type request struct {
	method string
	path   []string // segments, not escaped
	query  url.Values
	header http.Header
	body   []byte
	once   bool          // a second request would have a second effect
	cost   int           // of the publish limit
	wait   time.Duration // how long the gateway may hold the response back

	alwaysFound bool      // the route never responds with 404, so that comes from a node that lacks it
	deadline    time.Time // ends all attempts with a retryable error, unless it is zero
}

// call sends a request with an optional body, and decodes the response.
func call[T any](ctx context.Context, c *Client, r request, body any) (T, error) {
	var result T
	var err *Error
	if body != nil {
		r.body, err = encode(body)
	}
	if err == nil {
		err = c.send(ctx, r, func(response []byte) *Error { return decode(response, &result) })
	}
	if err != nil {
		return result, err
	}
	return result, nil
}

// do is call for a response that says nothing.
func (c *Client) do(ctx context.Context, r request, body any) error {
	_, err := call[struct{}](ctx, c, r, body)
	return err
}

func to(method string, path ...string) request { return request{method: method, path: path} }

// list yields the items of all pages. After an error it ends.
func list[P, T any](ctx context.Context, c *Client, first request, items func(P) []T) iter.Seq2[T, error] {
	cursor := "after"
	if first.query.Has("before") {
		cursor = "before"
	}
	return func(yield func(T, error) bool) {
		r := first
		r.query = maps.Clone(first.query)
		for {
			var page P
			var position struct{ Next json.RawMessage }
			if err := c.send(ctx, r, func(b []byte) *Error { return cmp.Or(decode(b, &page), decode(b, &position)) }); err != nil {
				yield(*new(T), err)
				return
			}

			for _, item := range items(page) {
				if !yield(item, nil) {
					return
				}
			}
			var next string
			if json.Unmarshal(position.Next, &next) != nil {
				next = string(position.Next) // a number
			}
			if next == "" {
				return
			}
			r.query.Set(cursor, next)
		}
	}
}

// send retries a request, where that is safe, until accept takes a 2xx response's body.
func (c *Client) send(ctx context.Context, r request, accept func(body []byte) *Error) *Error {
	started := time.Now()
	budget := cmp.Or(c.retryFor, defaultRetry)
	maybeDone := false

	// The first delay is 50 to 100 ms, and the longest 2.5 to 5 s.
	delays := backoff.ExponentialBackOff{
		InitialInterval:     75 * time.Millisecond,
		MaxInterval:         3750 * time.Millisecond,
		Multiplier:          2,
		RandomizationFactor: 1.0 / 3,
	}

	for {
		body, err := c.attempt(ctx, r)
		if err == nil {
			err = accept(body)
		}
		if err == nil {
			c.warn(body)
			return nil
		}

		// After a lost response, a deletion finds nothing to delete.
		if maybeDone && r.method == "DELETE" && !r.alwaysFound && err.Code == "not_found" {
			return nil
		}

		maybeDone = maybeDone || !hadNoEffect(err)
		if !err.Retryable || (r.once && maybeDone) {
			return err
		}

		if err.Status == http.StatusTooManyRequests {
			budget = cmp.Or(c.retryFor, rateLimitedRetry)
		}
		wait := err.RetryAfter + delays.NextBackOff()
		deadline, bounded := ctx.Deadline()
		if wait > r.timeLeft(budget-time.Since(started)) || (bounded && wait > time.Until(deadline)) {
			return err
		}

		select {
		case <-time.After(wait):
		case <-ctx.Done():
			stopped := cancelled(ctx)
			stopped.Detail += " after " + err.Code + ": " + err.Detail
			return stopped
		}
	}
}

func (c *Client) attempt(ctx context.Context, r request) ([]byte, *Error) {
	if slices.Contains(r.path, "") { // it would name another route
		return nil, &Error{Code: "bad_request", Detail: "an id or topic is empty"}
	}
	response, body, err := c.exchange(ctx, r)
	switch {
	case err != nil && ctx.Err() != nil:
		return nil, cancelled(ctx)
	case err != nil:
		return nil, &Error{Code: "network", Detail: "no complete response: " + err.Error(), Retryable: true, cause: err}
	case response.StatusCode/100 != 2 || !json.Valid(body):
		return nil, failure(response, body, r.cost)
	}
	return body, nil
}

func (c *Client) exchange(ctx context.Context, r request) (*http.Response, []byte, error) {
	ctx, cancel := context.WithTimeout(ctx, r.timeLeft(c.timeout+r.wait))
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, r.method, c.url+r.target(), bytes.NewReader(r.body))
	if err != nil {
		return nil, nil, err
	}
	maps.Copy(req.Header, r.header)
	req.Header.Set("Authorization", "Bearer "+c.apiKey())
	if r.body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	response, err := c.http.Do(req)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes))
	return response, body, err
}

// timeLeft shortens limit so that it ends by the request's deadline.
func (r request) timeLeft(limit time.Duration) time.Duration {
	if r.deadline.IsZero() {
		return limit
	}

	return min(limit, time.Until(r.deadline))
}

func (r request) target() string {
	var b strings.Builder
	for _, segment := range r.path {
		segment = url.PathEscape(segment)
		if segment == "." || segment == ".." {
			segment = strings.ReplaceAll(segment, ".", "%2E")
		}
		b.WriteString("/" + segment)
	}
	if len(r.query) > 0 {
		b.WriteString("?" + r.query.Encode())
	}
	return b.String()
}

func failure(response *http.Response, body []byte, cost int) *Error {
	var problem struct{ Error, Detail string }
	e := &Error{Status: response.StatusCode}
	if json.Unmarshal(body, &problem) == nil && problem.Error != "" && problem.Detail != "" {
		e.Code, e.Detail = problem.Error, problem.Detail
	} else { // another server's body is not repeated, because it may echo the request's headers
		e.Code = "unexpected_response"
		e.Detail = fmt.Sprintf("status %d without the gateway's JSON; check the URL, as redirects are not followed", e.Status)
	}
	if limit, err := strconv.Atoi(response.Header.Get("X-RateLimit-Limit")); err == nil && e.Status == http.StatusTooManyRequests && cost > limit {
		e.Detail += "; lower ChunkSize"
		return e
	}
	cut := e.Status/100 == 2 && strings.HasPrefix(response.Header.Get("Content-Type"), "application/json")
	e.Retryable = cut || slices.Contains(retryStatuses, e.Status) || e.Code == "idempotency_in_progress"
	e.RetryAfter = retryAfter(response.Header.Get("Retry-After"))
	return e
}

func retryAfter(header string) time.Duration {
	if seconds, err := strconv.ParseUint(header, 10, 32); err == nil || errors.Is(err, strconv.ErrRange) {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(header); err == nil {
		return min(max(0, time.Until(at)), 1<<32*time.Second) // adding the backoff must not overflow
	}
	return 0
}

// hadNoEffect reports whether the request was rejected, or no connection was made.
func hadNoEffect(e *Error) bool {
	op, ok := errors.AsType[*net.OpError](e.cause)
	return e.Status == http.StatusTooManyRequests || ok && op.Op == "dial"
}

func cancelled(ctx context.Context) *Error {
	return &Error{Code: "cancelled", Detail: ctx.Err().Error(), cause: ctx.Err()}
}

// encode leaves <, > and & as they are, which would otherwise count sixfold towards the limits.
func encode(v any) ([]byte, *Error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return nil, &Error{Code: "bad_request", Detail: err.Error(), cause: err}
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), nil
}

func decode(body []byte, v any) *Error {
	if err := json.Unmarshal(body, v); err != nil {
		return &Error{Status: http.StatusOK, Code: "unexpected_response", Detail: err.Error(), cause: err}
	}
	return nil
}
