package mobile

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"herald/internal/notify/pushjson"
	"herald/internal/testing/await"
	"herald/internal/testing/mobiletest"
)

// sender is an app and the mock of its service.
type sender struct {
	*mobiletest.Service
	*app
	t     *testing.T
	mock  any
	entry map[string]any
	token func(name string) string
	apps  *Apps
}

var hello = Push{Title: "Hi", Text: "there", ID: 1, Badge: 2}

func newSender(t *testing.T, service string) *sender {
	s := &sender{t: t}
	switch service {
	case "fcm":
		m := mobiletest.NewFCM(t)
		s.mock, s.Service, s.entry, s.token = m, m.Service, m.App(), m.Token
	case "apns":
		m := mobiletest.NewAPNs(t)
		s.mock, s.Service, s.entry, s.token = m, m.Service, m.App(), m.Token
	case "expo":
		m := mobiletest.NewExpo(t)
		s.mock, s.Service, s.entry, s.token = m, m.Service, m.App(), m.Token
	}
	s.reload()
	return s
}

func eachService(t *testing.T, test func(*testing.T, *sender)) {
	for service := range services {
		t.Run(service, func(t *testing.T) {
			t.Parallel()
			test(t, newSender(t, service))
		})
	}
}

func (s *sender) reload() {
	s.t.Helper()
	apps, err := LoadApps(mobiletest.AppsFile(s.t, map[string]map[string]any{"a": s.entry}), os.ReadFile, s.apps)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(apps.Close)
	s.apps, s.app = apps, apps.byName["a"]
}

func (s *sender) expect(token string, p Push, want verdict) response {
	s.t.Helper()
	r := s.send(s.t.Context(), token, p)
	if r.verdict != want || strings.Contains(r.detail, token) {
		s.t.Errorf("got %+v, want verdict %d and no token", r, want)
	}
	return r
}

// sendAll sends to n tokens at once, named by their numbers.
func (s *sender) sendAll(n int) []response {
	all := make([]response, n)
	var wg sync.WaitGroup
	for i := range all {
		wg.Go(func() { all[i] = s.send(s.t.Context(), s.token(fmt.Sprint(i)), hello) })
	}
	wg.Wait()
	return all
}

func (s *sender) respondWith(status int, body string) {
	s.Script(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	})
}

// bearerMock is a mock whose service has short-lived tokens.
type bearerMock interface {
	Bearers() int
	ExpireBearers()
}

func TestConcurrentSendsShareConnectionsAndTokens(t *testing.T) {
	eachService(t, func(t *testing.T, s *sender) {
		for range 2 {
			for i, r := range s.sendAll(120) {
				if r.verdict != accepted {
					t.Fatalf("push %d: %+v", i, r)
				}
			}
			s.reload()
		}
		most := map[string]int{"fcm": 17, "apns": 1, "expo": 6}[s.service]
		await.True(t, fmt.Sprint("at most ", most, " open connections"), func() bool { _, open := s.Connections(); return open <= most })
		// net/http replaces an HTTP/1.1 connection whose writing goroutine is 50 ms late, as on a busy machine.
		if opened, _ := s.Connections(); opened >= 2*most || len(s.Pushes()) != 240 {
			t.Errorf("%d connections were opened, want fewer than %d; %d pushes", opened, 2*most, len(s.Pushes()))
		}
		if m, ok := s.mock.(bearerMock); ok && m.Bearers() != 1 {
			t.Errorf("%d bearer tokens", m.Bearers())
		}
	})
}

func TestAnExpiredBearerIsReplacedOnce(t *testing.T) {
	for _, service := range []string{"fcm", "apns"} {
		s := newSender(t, service)
		m := s.mock.(bearerMock)
		s.expect(s.token("a"), hello, accepted)
		m.ExpireBearers()
		s.sendAll(20)
		if m.Bearers() != 2 || len(s.Pushes()) != 21 {
			t.Errorf("%s: %d bearer tokens, %d pushes", service, m.Bearers(), len(s.Pushes()))
		}
	}
}

func TestAWrongClockDoesNotSignAgainForEveryPush(t *testing.T) {
	s := newSender(t, "apns")
	s.Advance(2 * time.Hour)
	for range 5 {
		s.expect(s.token("a"), hello, badCredentials)
	}
	if n := s.mock.(bearerMock).Bearers(); n != 2 {
		t.Errorf("%d provider tokens", n)
	}
}

func TestAnOldProviderTokenIsReplacedWithinApplesRules(t *testing.T) {
	s := newSender(t, "apns")
	s.expect(s.token("a"), hello, accepted)
	b := &s.provider.(*apns).bearer
	life := time.Until(b.expires)
	s.Advance(life)
	s.expect(s.token("a"), hello, accepted)
	b.expires = b.expires.Add(-life)
	s.expect(s.token("a"), hello, accepted)
	if n := s.mock.(bearerMock).Bearers(); n != 2 || s.Requests() != 3 {
		t.Errorf("%d provider tokens, %d requests", n, s.Requests())
	}
}

func TestABusyServiceIsRetried(t *testing.T) {
	eachService(t, func(t *testing.T, s *sender) {
		for _, status := range []int{429, 500, 502, 503} {
			s.Fail(1, status, 7)
			if r := s.expect(s.token("a"), hello, retry); r.status != status || r.retryAfter != 7*time.Second {
				t.Errorf("%d: %+v", status, r)
			}
		}
		s.Fail(1, 429, 0)
		if r := s.expect(s.token("a"), hello, retry); r.retryAfter != map[string]time.Duration{"fcm": time.Minute}[s.service] {
			t.Errorf("without Retry-After: %+v", r)
		}
	})
}

func TestDeadAndForeignTokens(t *testing.T) {
	for _, service := range []string{"fcm", "apns"} {
		s, before := newSender(t, service), time.Now().Truncate(time.Millisecond)
		s.Kill(s.token("dead"))
		s.Foreign(s.token("foreign"))
		if r := s.expect(s.token("dead"), hello, gone); service == "apns" && (r.goneAt.Before(before) || r.goneAt.After(time.Now())) {
			t.Errorf("gone at %v", r.goneAt)
		}
		s.expect(s.token("foreign"), hello, badToken)
		s.expect("abcdef", hello, badToken)
	}
}

func TestEveryDocumentedError(t *testing.T) {
	apple := func(reason string) string { return `{"reason":"` + reason + `"}` }
	google := func(status int) func(string) string {
		return func(code string) string { return string(pushjson.Marshal(mobiletest.FCMError(status, code, ""))) }
	}
	ticket := func(code string) string {
		return `{"data":[{"status":"error","message":"TOKEN","details":{"error":"` + code + `"}}]}`
	}
	request := func(code string) string { return `{"errors":[{"code":"` + code + `","message":"TOKEN"}]}` }
	senders := map[string]*sender{"fcm": newSender(t, "fcm"), "apns": newSender(t, "apns"), "expo": newSender(t, "expo")}
	for _, c := range []struct {
		service string
		status  int
		body    func(code string) string
		want    verdict
		codes   string
	}{
		{"apns", 400, apple, refused, "BadCollapseId BadExpirationDate BadMessageId BadPriority DuplicateHeaders InvalidPushType PayloadEmpty"},
		{"apns", 400, apple, badToken, "BadDeviceToken DeviceTokenNotForTopic MissingDeviceToken"},
		{"apns", 400, apple, badCredentials, "BadTopic MissingTopic TopicDisallowed"},
		{"apns", 400, apple, retry, "IdleTimeout"},
		{"apns", 403, apple, badCredentials, "BadCertificate BadCertificateEnvironment Forbidden InvalidProviderToken MissingProviderToken UnrelatedKeyIdInToken BadEnvironmentKeyIdInToken"},
		{"apns", 404, apple, badToken, "BadPath"},
		{"apns", 405, apple, badCredentials, "MethodNotAllowed"},
		{"apns", 410, apple, gone, "ExpiredToken Unregistered"},
		{"apns", 413, apple, refused, "PayloadTooLarge"},
		{"apns", 429, apple, retry, "TooManyProviderTokenUpdates TooManyRequests"},
		{"apns", 503, apple, retry, "ServiceUnavailable Shutdown"},
		{"fcm", 400, google(400), refused, "INVALID_ARGUMENT UNSPECIFIED_ERROR"},
		{"fcm", 400, func(code string) string {
			return `{"error":{"status":"` + code + `","message":"TOKEN is not a valid FCM registration token"}}`
		}, badToken, "INVALID_ARGUMENT"},
		{"fcm", 401, google(401), badToken, "THIRD_PARTY_AUTH_ERROR"},
		{"fcm", 403, google(403), badToken, "SENDER_ID_MISMATCH"},
		{"fcm", 403, func(string) string { return google(403)("") }, badCredentials, "PERMISSION_DENIED"},
		{"fcm", 404, google(404), gone, "UNREGISTERED"},
		{"fcm", 404, func(string) string { return google(404)("") }, badCredentials, "NOT_FOUND"},
		{"expo", 200, ticket, gone, "DeviceNotRegistered"},
		{"expo", 200, ticket, badToken, "MismatchSenderId InvalidCredentials"},
		{"expo", 200, ticket, refused, "MessageTooBig DeveloperError"},
		{"expo", 200, ticket, retry, "MessageRateExceeded ExpoError ProviderError"},
		{"expo", 200, request, retry, "TOO_MANY_REQUESTS"},
		{"expo", 400, request, refused, "VALIDATION_ERROR PUSH_TOO_MANY_NOTIFICATIONS"},
		{"expo", 401, request, badCredentials, "UNAUTHORIZED AUTHENTICATION_ERROR"},
		{"expo", 403, request, badCredentials, "UNAUTHORIZED"},
	} {
		s := senders[c.service]
		for code := range strings.FieldsSeq(c.codes) {
			s.respondWith(c.status, strings.ReplaceAll(c.body(code), "TOKEN\"", s.token("a")+`"`))
			if r := s.send(t.Context(), s.token("a"), hello); r.verdict != c.want || !strings.HasPrefix(r.detail, code) || strings.Contains(r.detail, s.token("a")) {
				t.Errorf("%s %d %s: got %+v, want verdict %d", c.service, c.status, code, r, c.want)
			}
		}
	}
}

func TestAMisbehavingServerRemovesNoDeviceAndLeaksNoToken(t *testing.T) {
	eachService(t, func(t *testing.T, s *sender) {
		token := s.token("a")
		s.Script(func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, r.URL.Path, http.StatusTemporaryRedirect)
		})
		s.expect(token, hello, badCredentials)
		s.respondWith(404, "<html>"+token)
		s.expect(token, hello, badCredentials)
		s.respondWith(410, "<html>"+token)
		s.expect(token, hello, refused)
		s.respondWith(400, fmt.Sprintf(`{"reason":%[1]q,"error":{"status":%[1]q},"errors":[{"code":%[1]q}]}`, token))
		s.expect(token, hello, refused)
		s.Script(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(503)
			for endless := make([]byte, 32<<10); ; {
				if _, err := w.Write(endless); err != nil {
					return
				}
			}
		})
		if r := s.expect(token, hello, retry); r.status != 503 {
			t.Errorf("an endless body: %+v", r)
		}
		s.Script(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
		s.expect(token, hello, retry)

		ctx, cancel := context.WithCancel(t.Context())
		s.Script(func(_ http.ResponseWriter, r *http.Request) { cancel(); <-r.Context().Done() })
		if r := s.send(ctx, token, hello); r.verdict != retry || r.detail != context.Canceled.Error() {
			t.Errorf("cancelled: %+v", r)
		}
		if len(s.Pushes()) != 0 {
			t.Error("a redirect was followed")
		}
	})
}

func TestErrorsOfTheTokenEndpoint(t *testing.T) {
	for status, want := range map[int]verdict{200: retry, 302: badCredentials, 400: badCredentials, 429: retry, 503: retry} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Location", "/")
			w.WriteHeader(status)
			fmt.Fprintf(w, `{"error":%q}`, r.PostFormValue("assertion"))
		}))
		defer server.Close()
		s := newSender(t, "fcm")
		account, _ := os.ReadFile(s.File)
		_ = os.WriteFile(s.File, []byte(strings.Replace(string(account), s.URL, server.URL, 1)), 0o600)
		s.reload()
		if r := s.expect(s.token("a"), hello, want); !strings.HasPrefix(r.detail, "token_uri: ") || strings.Contains(r.detail, "eyJ") {
			t.Errorf("%d: %+v", status, r)
		}
	}
}

func TestAPNsWithoutTLSSpeaksWhatTheServerOffers(t *testing.T) {
	for _, c := range []struct{ http1, http2 bool }{{true, false}, {false, true}, {true, true}} {
		server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); r.Method != http.MethodPost || len(body) == 0 || (r.ProtoMajor == 2) != c.http2 {
				w.WriteHeader(http.StatusBadRequest)
			}
		}))
		server.Config.ErrorLog, server.Config.Protocols = log.New(io.Discard, "", 0), new(http.Protocols)
		server.Config.Protocols.SetHTTP1(c.http1)
		server.Config.Protocols.SetUnencryptedHTTP2(c.http2)
		server.Start()
		defer server.Close()
		s := newSender(t, "apns")
		s.entry["url"] = server.URL
		s.reload()
		for _, r := range append(s.sendAll(30), s.sendAll(30)...) {
			if r.verdict != accepted {
				t.Fatalf("%+v: %+v", c, r)
			}
		}
	}
}

func TestTokensAreCheckedForTheirService(t *testing.T) {
	eachService(t, func(t *testing.T, s *sender) {
		if err := s.checkToken(s.token("a")); err != nil {
			t.Error(err)
		}
		other := map[bool]string{false: "ExponentPushToken[abc]", true: "abcdef"}[s.service == "expo"]
		for _, token := range []string{"", other, "ab cd", "../ab?", s.token("a") + "\n", strings.Repeat("a", 1001)} {
			if s.checkToken(token) == nil {
				t.Errorf("%q is accepted", token)
			}
		}
	})
}
