// Package sdk is a client for the backend routes of a Herald gateway. It adds idempotency keys,
// retries, chunking and paging to them, signs users' tokens and verifies webhooks.
//
// A failed call returns an [*Error], which never contains a key or secret. Invalid options and secrets
// get ordinary errors. Ids and topics are percent-encoded for you.
//
// # Retries
//
// A request is retried after a network error, a timeout, a cut response, 408, 429, 502, 503, 504 and
// idempotency_in_progress. The pause is Retry-After, plus 0.1 s that double up to 5 s, less up to half at
// random. The call fails as soon as the next attempt would begin after [Options.RetryFor], which does not
// end an attempt that has begun. RecallAbout and UpdateAbout add a minute to the timeout. CreateSession,
// ResendNotification and a DiscardMessages without Before would have a second effect, so they are
// retried only after a 429 or if no connection was made.
//
// # Large requests
//
// Publishes, members, presence queries and marks are split by the gateway's limits and sent in order;
// topics and except are not split. Duplicate users are dropped, and an empty list publishes nothing. A
// request that fails ends the call, and later chunks are not sent. A position in an error, such as
// userIds[3], counts from the start of its chunk. A chunk that exceeds HERALD_PUBLISH_LIMIT can never
// pass, so it fails at once with a rate_limited error that is not retryable.
//
// # Proxies
//
// HTTPS_PROXY, HTTP_PROXY and NO_PROXY apply, except to a loopback address.
package sdk

import (
	"cmp"
	"errors"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// Options configure a Client. The zero value works.
type Options struct {
	// RetryFor is the latest start of a retry, counted from a request's first attempt. The default
	// is 30 s, or 3 minutes once the request has been rate-limited. A negative value turns retries
	// off. To bound a whole call, use its context.
	RetryFor time.Duration
	// Timeout limits one attempt. The default is 10 s.
	Timeout time.Duration
	// ChunkSize is the most recipients in one request, by default and at most 1,000. Keep it within
	// HERALD_PUBLISH_LIMIT.
	ChunkSize int
	// HTTPClient replaces the default, which is like http.DefaultClient but keeps up to 1,024 idle
	// connections. Redirects are never followed.
	HTTPClient *http.Client
	// Log gets each warning of a response, at the level Warn. By default, slog.Default gets each distinct
	// warning once.
	Log *slog.Logger
}

// Client calls one gateway. It is safe for concurrent use.
type Client struct {
	url       string
	apiKey    func() string // a function, so that printing the Client cannot show it
	http      http.Client
	retryFor  time.Duration
	timeout   time.Duration
	chunkSize int
	log       *slog.Logger // may be nil
}

// New returns a client for the gateway at a URL such as http://127.0.0.1:3000, which may have a
// path. apiKey may also be a JWT with scopes. New does not connect.
func New(gatewayURL, apiKey string, o Options) (*Client, error) {
	// The errors repeat no value: a URL may have a password, and arguments get swapped.
	gatewayURL, apiKey = strings.TrimSpace(gatewayURL), strings.TrimSpace(apiKey)
	u, err := url.Parse(gatewayURL)
	switch {
	case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || strings.ContainsAny(gatewayURL, "?#"):
		return nil, errors.New("herald: the URL must begin with http:// or https://, and have no credentials, query or fragment")
	case apiKey == "":
		return nil, errors.New("herald: the API key is missing")
	case !printable(apiKey):
		return nil, errors.New("herald: the API key must be printable ASCII without spaces")
	case o.Timeout < 0:
		return nil, errors.New("herald: Timeout must be positive")
	case o.ChunkSize < 0 || o.ChunkSize > maxRecipients:
		return nil, errors.New("herald: ChunkSize must be 1 to 1000")
	}
	c := &Client{
		url:       strings.TrimRight(u.String(), "/"),
		apiKey:    func() string { return apiKey },
		http:      httpClient(o.HTTPClient, u.Hostname()),
		retryFor:  o.RetryFor,
		timeout:   cmp.Or(o.Timeout, 10*time.Second),
		chunkSize: cmp.Or(o.ChunkSize, maxRecipients),
		log:       o.Log,
	}
	c.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return c, nil
}

// printable reports whether a header carries s unchanged.
func printable(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r > '~' })
}
