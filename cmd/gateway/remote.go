package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"herald/internal/app"
	"herald/internal/net/fetch"
	"herald/internal/net/listen"
	"herald/sdk"
)

// remoteFlags are the flags of the commands that call a gateway's backend routes.
type remoteFlags struct {
	URL    string `name:"url" env:"-" placeholder:"URL" help:"The gateway's address, as http://…, https://… or unix:/path. The default comes from HERALD_LISTEN, or is http://127.0.0.1:3000."`
	APIKey string `name:"api-key" env:"-" placeholder:"SECRET" help:"The API key to use. The default is the first suitable key in HERALD_API_KEYS. That variable is safer, because other users of this machine can read command lines."`
}

// remote is a gateway that a command calls.
type remote struct {
	url, keySource string // for messages
	once, patient  *sdk.Client
	header         http.Header // is added to each request
}

// withHeader is a transport that adds headers.
type withHeader struct {
	http.RoundTripper
	header http.Header
}

// RoundTrip implements http.RoundTripper.
func (t withHeader) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	maps.Copy(r.Header, t.header)
	return t.RoundTripper.RoundTrip(r)
}

const (
	dialTimeout = 5 * time.Second
	retryFor    = 15 * time.Second // of remote.patient
)

// open finds the gateway, and a key with one of the scopes. It does not connect.
func (f remoteFlags) open(cfg *app.Config, scopes ...string) (r remote, err error) {
	if r.url, err = f.address(cfg); err != nil {
		return r, err
	}
	var key string
	if key, r.keySource, err = f.key(cfg, scopes); err != nil {
		return r, err
	}
	base, dialer := r.url, net.Dialer{Timeout: dialTimeout}
	transport := &http.Transport{Proxy: fetch.Proxy, DialContext: dialer.DialContext}
	if path, ok := strings.CutPrefix(r.url, "unix:"); ok {
		base = "http://localhost"
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return dialer.DialContext(ctx, "unix", strings.TrimPrefix(path, "//"))
		}
	}
	r.header = http.Header{}
	o := sdk.Options{HTTPClient: &http.Client{Transport: withHeader{transport, r.header}}, RetryFor: -1}
	o.Log = slog.New(slog.DiscardHandler) // the commands print the warnings themselves
	if r.once, err = sdk.New(base, key, o); err != nil {
		culprit := "--url"
		if _, keyErr := sdk.New("http://localhost", key, o); keyErr != nil {
			culprit, err = r.keySource, keyErr
		}
		return r, fmt.Errorf("%s: %s", culprit, strings.TrimPrefix(err.Error(), "herald: "))
	}
	o.RetryFor = retryFor
	r.patient, err = sdk.New(base, key, o)
	return r, err
}

// address returns --url, or else where a gateway with the same settings listens.
func (f remoteFlags) address(cfg *app.Config) (string, error) {
	if f.URL != "" {
		return f.URL, nil
	}
	setting, err := listen.Expand(cmp.Or(cfg.Listen, strings.TrimSpace(cfg.Variable("HERALD_LISTEN")), app.DefaultListen), cfg.Variable)
	var places []listen.Place
	if err == nil {
		places, err = listen.Parse(setting)
	}
	if err != nil {
		return "", fmt.Errorf("HERALD_LISTEN: %w; correct it, or use --url", err)
	}
	for _, p := range places {
		switch {
		case p.Network == "unix":
			return "unix:" + p.Address, nil
		case p.Network != "tcp":
		case cmp.Or(cfg.TLSCert, strings.TrimSpace(cfg.Variable("HERALD_TLS_CERT"))) != "":
			return "https://" + listen.Dialable(p.Address), nil
		default:
			return "http://" + listen.Dialable(p.Address), nil
		}
	}
	return "", errors.New("HERALD_LISTEN has only sockets of systemd: name the gateway with --url")
}

// key returns a secret, and the flag or variable that it came from.
func (f remoteFlags) key(cfg *app.Config, scopes []string) (secret, source string, _ error) {
	if f.APIKey != "" {
		if parts := strings.Split(f.APIKey, ":"); len(parts) > 1 { // a whole entry of HERALD_API_KEYS
			return parts[1], "--api-key", nil
		}
		return f.APIKey, "--api-key", nil
	}
	if err := cfg.Load(false); err != nil {
		return "", "", err
	}
	if len(cfg.APIKeys) == 0 {
		return "", "", errors.New("no API key: set HERALD_API_KEYS as for the gateway, or use --api-key; a gateway that has no keys prints one when it starts")
	}
	source = cfg.NameOf("HERALD_API_KEYS")
	for i, entry := range cfg.APIKeys {
		parts := strings.SplitN(strings.TrimSpace(entry), ":", 3)
		if len(parts) < 2 {
			return "", "", fmt.Errorf("%s: API key %d must have the form name:secret[:scope+scope]", source, i+1)
		}
		if len(parts) == 2 || slices.ContainsFunc(strings.Split(parts[2], "+"), func(s string) bool { return slices.Contains(scopes, s) }) {
			return parts[1], source, nil
		}
	}
	return "", "", fmt.Errorf("%s: no key has the scope %s; add it, or use --api-key", source, strings.Join(scopes, " or "))
}

// failure returns an error of the SDK with its fields, and any other with only Detail.
func failure(err error) sdk.Error {
	e, ok := errors.AsType[*sdk.Error](err)
	if !ok {
		return sdk.Error{Detail: err.Error()}
	}
	short := *e
	if e.Code == "network" {
		short.Detail = "no response: " + app.Cause(err).Error()
	}
	return short
}

// unreachable says why no request reached the gateway, or returns "" if one may have.
func (r remote) unreachable(err error) string {
	if op, ok := errors.AsType[*net.OpError](err); ok && (op.Op == "dial" || op.Op == "proxyconnect") {
		return fmt.Sprintf("no gateway is running at %s (%v): start one, or name another with --url", r.url, op.Err)
	}
	if bad, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return fmt.Sprintf("the certificate of %s is not accepted (%v): use its name in --url, and SSL_CERT_FILE for a private certificate authority", r.url, bad.Err)
	}
	if errors.Is(err, http.ErrSchemeMismatch) {
		return r.url + " does not use TLS: use http:// in --url"
	}
	return ""
}

// complain reports a failed call, and returns the exit code: 2 if the gateway rejected the arguments.
func (r remote) complain(err error) int {
	e, code := failure(err), 1
	text := r.unreachable(err)
	switch {
	case text != "":
	case !e.Retryable && (e.Code == "unexpected_response" || e.Status == http.StatusNotFound):
		text = fmt.Sprintf("%s responds with status %d, but not as a gateway does: --url needs its public address, with the right scheme", r.url, e.Status)
	case e.Status == http.StatusUnauthorized:
		text = fmt.Sprintf("the gateway at %s rejects the key from %s (%s): use a secret of its HERALD_API_KEYS", r.url, r.keySource, e.Detail)
	case e.Status == http.StatusForbidden:
		text = fmt.Sprintf("the key from %s is not allowed to do this: %s", r.keySource, e.Detail)
	case e.Status == http.StatusBadRequest || e.Status == http.StatusRequestEntityTooLarge || e.Status == http.StatusUnprocessableEntity:
		text, code = e.Detail, 2
	case e.RetryAfter > 0 && e.Status == http.StatusTooManyRequests:
		text = fmt.Sprintf("%s; try again in %v", e.Detail, e.RetryAfter)
	default:
		text = fmt.Sprintf("the request to %s failed: %s", r.url, e.Detail)
	}
	return complain(errors.New(printable(text)), code)
}
