// Package sdk is Herald's client for Go backends. It calls the gateway's HTTP API, and adds
// idempotency keys, retries, splitting of large requests and pagination. It also signs your users'
// tokens and verifies webhooks.
//
// A failed call returns an [*Error], which never contains a key or a secret. Invalid options and
// secrets cause ordinary errors instead. The client percent-encodes IDs and topics for you.
//
// Methods that return an iterator fetch further pages as you loop. If a request fails, the iterator
// yields the error and ends.
//
// # Retries
//
// The client retries network errors, timeouts, incomplete responses, the statuses 408, 429, 502,
// 503 and 504, and the code "idempotency_in_progress".
//
// Before each retry, it waits for the time in the response's Retry-After header, plus a backoff.
// The backoff starts at 0.1 seconds and doubles up to 5 seconds, and is shortened by up to half at
// random. The call fails as soon as the next attempt would start after [Options.RetryFor]. That
// limit doesn't end an attempt that has already started.
//
// A few calls would take effect twice if they were repeated: [Client.CreateSession],
// [Client.ResendNotification], [Client.ResendAndLiftSuppression], [Client.DiscardMessages]
// without Before, and [Client.UpdateLive] without Version. The client retries them only after a
// 429, or if it couldn't connect.
//
// # Large requests
//
// The client splits notifications, membership changes, presence queries and read or archived
// changes to fit the gateway's limits. It doesn't split Topics or Except. Duplicate users are
// dropped, and an empty list of users sends nothing.
//
// The requests are sent in order. If one fails, the call ends and the later ones aren't sent. A
// position in an error, such as "userIds[3]", counts from the start of that request.
//
// A request with more recipients than HERALD_PUBLISH_LIMIT allows can never succeed. It fails at
// once with the code "rate_limited", and the error isn't retryable. Lower [Options.ChunkSize] to
// avoid that.
//
// # Proxies
//
// The client uses HTTPS_PROXY, HTTP_PROXY and NO_PROXY, except for a loopback address.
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

// Options is the configuration of a client. The zero value uses the defaults.
type Options struct {
	// How long after a request's first attempt a retry may still start. The default is 30 seconds,
	// or 3 minutes once the request has been rate-limited. A negative value turns off retries. To
	// limit a whole call, use its context.
	RetryFor time.Duration

	// How long one attempt may take. The default is 10 seconds.
	Timeout time.Duration

	// The most recipients in one request. The default and the maximum is 1,000. If
	// HERALD_PUBLISH_LIMIT is lower, set it to that limit.
	ChunkSize int

	// The HTTP client to use. The default is like [http.DefaultClient], but keeps up to 1,024 idle
	// connections. Redirects are never followed.
	HTTPClient *http.Client

	// The logger that receives every warning from the gateway, at the level Warn. By default,
	// [slog.Default] receives each distinct warning once.
	Log *slog.Logger
}

// Client sends requests to one Herald gateway. Create it once with [New], and use it for all of your
// calls. It is safe for concurrent use, and you don't have to close it.
type Client struct {
	url       string
	apiKey    func() string // a function, so that printing the Client cannot show it
	http      http.Client
	retryFor  time.Duration
	timeout   time.Duration
	chunkSize int
	log       *slog.Logger // may be nil
}

// New creates a client. It makes no request until you call a method.
//
// gatewayURL is the gateway's address, such as "http://127.0.0.1:3000". It can have a path. apiKey
// is the secret of an API key, or a JWT with scopes.
//
// It returns an error if the address, the key or an option is malformed.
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
