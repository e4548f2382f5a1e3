// Package fetch makes the gateway's outgoing HTTP requests, all over a Transport. A Client gets
// documents from URLs that the operator has configured, and a Poster sends data to them. A
// misbehaving server costs a bounded amount of time and bytes, and redirects are not followed.
package fetch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"
)

var (
	// ErrNotFound means that the server responded with 404 or 204.
	ErrNotFound = errors.New("not found")

	// ErrAway means that the last requests got no answer, and that another request is
	// probing the server.
	ErrAway = errors.New("the server does not respond")
)

// tolerated is the number of consecutive requests without an answer after which only one
// request at a time probes the server, so that a hanging server does not delay all callers.
const tolerated = 3

// Options configures a Client. The zero value works.
type Options struct {
	Token    string        // sent as Authorization: Bearer; default none
	Timeout  time.Duration // from the request to the last byte of the response; default 3 s
	MaxBytes int64         // of a document; default 64 KiB
	Most     int           // concurrent requests, further ones wait; default 32

	// Cookies says that requests carry users' cookies. A proxy is then used only for https, where it
	// cannot read them, and a response's headers may be large enough to set new ones.
	Cookies bool
}

// Client gets documents. It is safe for concurrent use.
type Client struct {
	// Static after construction.
	o     Options
	http  *http.Client
	slots chan struct{} // one value per running request; never closed

	unanswered atomic.Int64 // consecutive requests without an answer
	probing    atomic.Bool  // a probe is running
}

// New returns a Client.
func New(o Options) *Client {
	if o.Timeout <= 0 {
		o.Timeout = 3 * time.Second
	}
	if o.MaxBytes <= 0 {
		o.MaxBytes = 64 << 10
	}
	if o.Most <= 0 {
		o.Most = 32
	}
	c := &Client{o: o, slots: make(chan struct{}, o.Most), http: newHTTP(o.Timeout, o.Most)}
	if o.Cookies {
		forCookies(c.http.Transport.(*http.Transport))
	}
	return c
}

// newHTTP returns a client for the operator's URLs that follows no redirects.
func newHTTP(timeout time.Duration, most int) *http.Client {
	t := Transport(nil)
	t.MaxIdleConnsPerHost = most
	stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &http.Client{Timeout: timeout, Transport: t, CheckRedirect: stay}
}

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Get returns the body of a 200 response. 404 and 204 are ErrNotFound. Any other error names the
// status and never the address, which may be secret. While the server does not answer, all
// but one of the concurrent callers get ErrAway.
func (c *Client) Get(ctx context.Context, address string) ([]byte, error) {
	if c.unanswered.Load() >= tolerated {
		if !c.probing.CompareAndSwap(false, true) {
			return nil, ErrAway
		}
		defer c.probing.Store(false)
	}
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	return c.GetNow(ctx, address)
}

// GetNow is Get for a caller that limits its requests itself. It neither waits nor returns ErrAway.
func (c *Client) GetNow(ctx context.Context, address string) ([]byte, error) {
	resp, err := c.Request(ctx, address, nil)
	switch {
	case err != nil:
		return nil, err
	case resp.Status == http.StatusNotFound || resp.Status == http.StatusNoContent:
		return nil, ErrNotFound
	case resp.Status != http.StatusOK:
		return nil, fmt.Errorf("responded with status %d", resp.Status)
	case resp.Cut:
		return nil, fmt.Errorf("responded with more than %d bytes", c.o.MaxBytes)
	}
	return resp.Body, nil
}

// Response is what Request returns.
type Response struct {
	Status int
	Header http.Header
	Body   []byte
	Cut    bool // the body is longer than Options.MaxBytes, and this is its beginning
}

// Request is GetNow with further headers, for a caller that interprets the status itself.
func (c *Client) Request(ctx context.Context, address string, header http.Header) (Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return Response{}, errors.New("not a valid address")
	}
	maps.Copy(req.Header, header)
	req.Header.Set("Accept", "application/json")
	if c.o.Token != "" {
		req.Header.Set("Authorization", "Bearer "+c.o.Token)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		c.unanswered.Add(1)
		return Response{}, WithoutAddress(err)
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(resp.Body, c.o.MaxBytes+1))
	if err != nil {
		c.unanswered.Add(1)
		return Response{}, err
	}
	c.unanswered.Store(0)
	return Response{resp.StatusCode, resp.Header, body, int64(len(body)) > c.o.MaxBytes}, nil
}

// WithoutAddress keeps a possibly secret address out of logs.
func WithoutAddress(err error) error {
	if u, ok := errors.AsType[*url.Error](err); ok {
		return u.Err
	}
	return err
}

// CheckURL accepts only absolute http and https URLs with a host. Its error is meant for an
// operator and does not repeat the URL.
func CheckURL(address string) error {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.User != nil || u.Fragment != "" {
		return errors.New("must be http://… or https://…, without a user or a fragment")
	}
	return nil
}
