package year

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/testing/mailtest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/pushtest"
)

// services receive what the gateway sends.
type services struct {
	settings []string
	mail     *mailtest.Mock
	push     *pushtest.Service
	expo     *mobiletest.Expo

	pushes, webhooks, bounces atomic.Int64
}

const bouncingDomain = "gone.example.com"

func startServices(t *testing.T) *services {
	s := &services{mail: mailtest.StartMock(t, mailtest.MockOptions{}), push: pushtest.Start(t), expo: mobiletest.NewExpo(t)}

	s.mail.Intercept(func(verb, to string, usual func() string) string {
		if verb == "RCPT" && strings.Contains(to, bouncingDomain) {
			s.bounces.Add(1)
			return "550 5.1.1 User unknown"
		}

		return usual()
	})

	// The mock would reject a signature from the future.
	s.push.Intercept(func(w http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) {
		s.pushes.Add(1)
		w.WriteHeader(http.StatusCreated)
	})

	backend := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { s.webhooks.Add(1) }))
	t.Cleanup(backend.Close)

	s.settings = []string{
		"HERALD_SMTP_URL=smtp://" + s.mail.Addr,
		"HERALD_SMTP_TLS=off",
		"HERALD_EMAIL_FROM=notify@example.com",
		"HERALD_PUBLIC_URL=https://notify.example.com",
		"HERALD_PUSH_HOSTS=127.0.0.1",
		"HERALD_MOBILE_APPS_FILE=" + mobiletest.AppsFile(t, map[string]object{"shop": s.expo.App()}),
		"HERALD_WEBHOOK_URL=" + backend.URL,
		"HERALD_WEBHOOK_SECRET=whsec_c2VjcmV0IG9mIHRoZSBkb2N1bWVudGF0aW9u",
		"HERALD_WEBHOOK_EVENTS=notification.unacked,notification.read,notification.expired,notification.action,user.online,user.offline",
	}

	return s
}

func (s *services) advance(by time.Duration) { s.expo.Advance(by) }

func (s *services) checkAllWereUsed(t *testing.T) {
	counts := map[string]int{
		"emails":        len(s.mail.Messages()),
		"bounces":       int(s.bounces.Load()),
		"web pushes":    int(s.pushes.Load()),
		"mobile pushes": len(s.expo.Pushes()),
		"webhooks":      int(s.webhooks.Load()),
	}
	t.Log(counts)

	for what, n := range counts {
		if n == 0 {
			t.Errorf("the year had no %s", what)
		}
	}
}
