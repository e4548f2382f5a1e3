package sdk_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/faultproxy"
	"herald/internal/testing/gatewaytest"
)

// scene is one scenario with one SDK.
type scene struct {
	*testing.T
	drive    driver
	language string
	fetch    bool
	ctx      context.Context
	client   obj               // the options of the SDK's client
	proxy    *faultproxy.Proxy // between the SDK and the recorder

	mu       sync.Mutex
	g        *gatewaytest.Gateway // changed only by use
	requests []request            // guarded by mu
	stubs    []http.HandlerFunc   // guarded by mu: respond to the next requests instead of the gateway
	invalid  bool                 // guarded by mu: the scenario sends what the description forbids
}

// request is what the recorder got.
type request struct {
	method string
	url    *url.URL
	header http.Header
	body   string
	at     time.Time
}

func (r request) key() string { return r.header.Get("Idempotency-Key") }

func newScene(t *testing.T, drive driver, g *gatewaytest.Gateway) *scene {
	s := &scene{T: t, drive: drive, ctx: t.Context(), g: g.For(t)}
	transport := &http.Transport{MaxIdleConnsPerHost: 32}
	t.Cleanup(transport.CloseIdleConnections)
	recorder := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		s.record(request{r.Method, r.URL, r.Header, string(body), time.Now()}, transport).ServeHTTP(w, r)
	}))
	t.Cleanup(recorder.Close)
	s.proxy = faultproxy.Start(t, recorder.Listener.Addr().String())
	// The times suit a busy machine. Scenarios about them set their own.
	s.client = obj{"url": "http://" + s.proxy.Addr + "/", "apiKey": gatewaytest.Key, "retryFor": 120, "timeout": 120}
	return s
}

// record returns who responds to the request.
func (s *scene) record(r request, transport http.RoundTripper) http.Handler {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := validate(r); err != nil && !s.invalid {
		s.Errorf("%s %s is not as described: %.1000v", r.method, r.url, err.Error())
	}
	s.requests = append(s.requests, r)
	if len(s.stubs) > 0 {
		stub := s.stubs[0]
		s.stubs = s.stubs[1:]
		return stub
	}
	target := must(url.Parse(s.g.URL))
	return &httputil.ReverseProxy{Transport: patient{transport, r.body}, Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }}
}

// patient hides the 503 with which a gateway on a busy machine sheds load, so that scenarios can count
// their requests.
type patient struct {
	http.RoundTripper
	body string
}

func (p patient) RoundTrip(r *http.Request) (response *http.Response, err error) {
	await.Within(time.Minute, func() bool {
		r = r.Clone(r.Context())
		if r.Body != nil {
			r.Body = io.NopCloser(strings.NewReader(p.body))
		}
		if response, err = p.RoundTripper.RoundTrip(r); err != nil || response.StatusCode != http.StatusServiceUnavailable {
			return true
		}
		body, _ := io.ReadAll(response.Body)
		_ = response.Body.Close()
		response.Body = io.NopCloser(bytes.NewReader(body))
		return !bytes.Contains(body, []byte(`"overloaded"`))
	})
	return response, err
}

// use replaces the shared gateway by one with other settings.
func (s *scene) use(redisURL string, settings ...string) {
	g := gatewaytest.Start(s.T, gatewaytest.Settings(redisURL, settings...)...)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.g = g
}

func (s *scene) stub(responses ...http.HandlerFunc) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stubs = responses
}

func (s *scene) allowInvalid() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.invalid = true
}

func (s *scene) count() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.requests)
}

// sent returns the requests since the last call, which must be n unless n is negative.
func (s *scene) sent(n int) []request {
	s.Helper()
	s.mu.Lock()
	requests := s.requests
	s.requests = nil
	s.mu.Unlock()
	if n >= 0 && len(requests) != n {
		s.Fatalf("%d requests, want %d", len(requests), n)
	}
	return requests
}

// with are the options of a call, as its last argument.
type with obj

func (s *scene) try(method string, args ...any) reply {
	c := call{Client: maps.Clone(s.client), Method: method, Args: append(list{}, args...), Options: obj{}}
	if n := len(args) - 1; n >= 0 {
		if options, ok := args[n].(with); ok {
			c.Args, c.Options = c.Args[:n], options
		}
	}
	r := s.drive(s.ctx, c)
	for _, secret := range []string{gatewaytest.Key, gatewaytest.JWTSecret, webhookSecret[6:], "hunter2"} {
		if r.Error != nil && strings.Contains(fmt.Sprint(r.Error), secret) {
			s.Errorf("the error of %s has a secret: %v", method, r.Error)
		}
	}
	return r
}

// ok makes a call that must succeed.
func (s *scene) ok(method string, args ...any) value {
	s.Helper()
	r := s.try(method, args...)
	if r.Error != nil {
		s.Fatalf("%s: %.1000s", method, fmt.Sprint(r.Error["text"]))
	}
	return value{s.T, r.Result}
}

// fails makes a call that must fail with the code, and returns the error's fields.
func (s *scene) fails(code, method string, args ...any) value {
	s.Helper()
	r := s.try(method, args...)
	if r.Error["code"] != code {
		s.Fatalf("%s: %.1000s, want the error %s", method, fmt.Sprint(r.Error, r.Result), code)
	}
	return value{s.T, r.Error}
}

// stored returns the messages of a user's inbox, up to 100, without the SDK.
func (s *scene) stored(user string) value {
	s.Helper()
	var page struct {
		Items []struct{ Message any }
		Next  *int64
	}
	s.g.Backend("GET", "/users/"+url.PathEscape(user)+"/inbox?limit=100", "").Decode(s, &page)
	if page.Next != nil && s.g.Backend("GET", fmt.Sprint("/users/", url.PathEscape(user), "/inbox?after=", *page.Next), "").Body[:11] != `{"items":[]` {
		s.Fatalf("%s has more than a page of notifications", user)
	}
	messages := list{}
	for _, item := range page.Items {
		messages = append(messages, item.Message)
	}
	return value{s.T, messages}
}

// value is decoded JSON.
type value struct {
	t *testing.T
	v any
}

// at follows a path such as results.0.id. A * stands for each element of an array.
func (v value) at(path string) value {
	name, rest, more := strings.Cut(path, ".")
	elements, _ := v.v.(list)
	fields, _ := v.v.(obj)
	if name == "*" {
		all := make(list, len(elements))
		for i, element := range elements {
			all[i] = value{v.t, element}.at(rest).v
		}
		return value{v.t, all}
	}
	v.v = fields[name]
	if i, err := strconv.Atoi(name); err == nil && i < len(elements) {
		v.v = elements[i]
	}
	if more {
		return v.at(rest)
	}
	return v
}

// is compares with a value, whose objects may leave fields out. A nil field must be absent.
func (v value) is(want any) value {
	v.t.Helper()
	if !contains(v.v, convert[any](want)) {
		v.t.Errorf("got  %.1500s\nwant %.1500s", must(json.Marshal(v.v)), must(json.Marshal(want)))
	}
	return v
}

func (v value) says(text string) value {
	v.t.Helper()
	if !strings.Contains(fmt.Sprint(v.v), text) {
		v.t.Errorf("%.1500s lacks %q", fmt.Sprint(v.v), text)
	}
	return v
}

func contains(got, want any) bool {
	switch want := want.(type) {
	case obj:
		fields, ok := got.(obj)
		for name := range want {
			ok = ok && contains(fields[name], want[name])
		}
		return ok
	case list:
		elements, ok := got.(list)
		return ok && slices.EqualFunc(elements, want, contains)
	}
	return got == want
}

// names returns n names that sort in their order.
func names(prefix string, n int) []string {
	all := make([]string, n)
	for i := range all {
		all[i] = fmt.Sprintf("%s%05d", prefix, i)
	}
	return all
}

func to(user string, message any) obj { return obj{"userId": user, "message": message} }

// problem responds as the gateway does with an error, or without a code as a proxy does.
func problem(status int, code string, header ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		for pair := range slices.Chunk(header, 2) {
			w.Header().Set(pair[0], pair[1])
		}
		w.WriteHeader(status)
		if code == "" {
			_, _ = fmt.Fprint(w, "<html>", r.Header)
		} else {
			_ = json.NewEncoder(w).Encode(obj{"type": "about:blank", "status": status, "error": code, "detail": "stubbed"})
		}
	}
}
