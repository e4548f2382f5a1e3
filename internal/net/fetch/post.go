package fetch

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"time"
)

// PostOptions configures a Poster. The zero value works.
type PostOptions struct {
	Timeout  time.Duration // from the request to the last byte of the response; default 10 s
	MaxBytes int64         // of a response that are read; default 4 KiB
	Most     int           // idle connections to one server; default 32
}

// Poster sends data to URLs that the operator has configured, public or private. It follows no
// redirects. It is safe for concurrent use.
type Poster struct {
	maxBytes int64
	http     *http.Client
}

// Answer is a server's response.
type Answer struct {
	Status     int
	Header     http.Header
	RetryAfter time.Duration // what the server asks for; 0: nothing
	Body       []byte        // up to PostOptions.MaxBytes
}

// NewPoster returns a Poster.
func NewPoster(o PostOptions) *Poster {
	if o.Timeout <= 0 {
		o.Timeout = 10 * time.Second
	}
	if o.MaxBytes <= 0 {
		o.MaxBytes = 4 << 10
	}
	if o.Most <= 0 {
		o.Most = 32
	}
	return &Poster{maxBytes: o.MaxBytes, http: newHTTP(o.Timeout, o.Most)}
}

// Close closes idle connections.
func (p *Poster) Close() { p.http.CloseIdleConnections() }

// Post sends a body. A response of any status is an Answer. The error does not name the URL,
// which may be secret.
func (p *Poster) Post(ctx context.Context, address string, header http.Header, body []byte) (Answer, error) {
	return p.Request(ctx, http.MethodPost, address, header, body)
}

// Request is Post with any method.
func (p *Poster) Request(ctx context.Context, method, address string, header http.Header, body []byte) (Answer, error) {
	req, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(body))
	if err != nil {
		return Answer{}, errors.New("not a valid address")
	}
	req.Header = header
	resp, err := p.http.Do(req)
	if err != nil {
		return Answer{}, WithoutAddress(err)
	}
	defer func() { _ = resp.Body.Close() }()
	text, _ := io.ReadAll(io.LimitReader(resp.Body, p.maxBytes)) // the status counts, even if the body breaks off
	return Answer{Status: resp.StatusCode, Header: resp.Header, RetryAfter: RetryAfter(resp.Header), Body: text}, nil
}

// RetryAfter reads seconds or a date, of which a year counts at most. A date is compared with the
// server's own Date header, because its clock may differ.
func RetryAfter(h http.Header) time.Duration {
	const most = 365 * 24 * time.Hour
	text := h.Get("Retry-After")
	if seconds, err := strconv.ParseFloat(text, 64); err == nil && seconds > 0 {
		return time.Duration(min(seconds, most.Seconds()) * float64(time.Second))
	}
	at, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	now, err := http.ParseTime(h.Get("Date"))
	if err != nil {
		now = time.Now()
	}
	return min(max(at.Sub(now), 0), most)
}
