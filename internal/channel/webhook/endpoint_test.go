package webhook

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"herald/internal/delivery/outbox"
	"herald/internal/net/fetch"
)

// The statuses are those of "Delivery success and failure" in the Standard Webhooks specification.
func TestWhichResponsesPauseTheEndpoint(t *testing.T) {
	t.Parallel()
	err := statusError(0)
	for _, c := range []struct {
		status int
		asked  time.Duration
		want   outbox.Outcome
	}{
		{429, time.Minute, outbox.Pause(err, time.Minute)},
		{503, time.Minute, outbox.Pause(err, time.Minute)},
		{504, time.Minute, outbox.Pause(err, time.Minute)},
		{429, 0, outbox.Retry(err, 0).Pausing(time.Second)},
		{502, 0, outbox.Retry(err, 0).Pausing(time.Second)},
		{503, 0, outbox.Retry(err, 0)},
		{500, time.Minute, outbox.Retry(err, time.Minute)},
	} {
		if got := afterFailure(err, fetch.Answer{Status: c.status, RetryAfter: c.asked}, 0); got != c.want {
			t.Errorf("%d with Retry-After %v: %+v", c.status, c.asked, got)
		}
	}
}

func TestPausesDoubleUntilASuccess(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, err, limited := New(nil, Options{}), statusError(429), fetch.Answer{Status: 429}
		expect := func(pause time.Duration) {
			s.observe(outbox.Item{}, err, limited)
			if got := afterFailure(err, limited, s.limitedFor()); got != outbox.Retry(err, 0).Pausing(pause) {
				t.Errorf("%+v, want a pause of %v", got, pause)
			}
			time.Sleep(pause)
		}
		s.observe(outbox.Item{}, statusError(500), fetch.Answer{Status: 500}) // other failures do not count
		time.Sleep(time.Minute)
		for _, pause := range []time.Duration{1, 1, 2, 4, 8, 16, 32, 60, 60} {
			expect(pause * time.Second)
		}
		s.observe(outbox.Item{}, nil, fetch.Answer{})
		expect(time.Second)
	})
}

func TestTheFirstFailureIsLoggedWithItsCause(t *testing.T) {
	t.Parallel()
	untrusted := httptest.NewTLSServer(http.NotFoundHandler())
	defer untrusted.Close()
	wrong := httptest.NewServer(http.NotFoundHandler())
	defer wrong.Close()
	for address, cause := range map[string]string{untrusted.URL: "certificate", wrong.URL: "status 404"} {
		var log bytes.Buffer
		s := New(nil, Options{URL: address + "/secret", Secrets: secrets(t, "k"), Outbox: outbox.Options{Log: slog.New(slog.NewTextHandler(&log, nil))}})
		for range 3 {
			s.post(t.Context(), outbox.Item{})
		}
		s.poster.Close()
		if got := log.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, cause) || strings.Contains(got, "secret") {
			t.Errorf("want one line with %q: %s", cause, got)
		}
	}
}

func TestADroppedEventIsReportedAsGivenUp(t *testing.T) {
	t.Parallel()
	var got []Attempt
	s := New(client(t), Options{
		Outbox: outbox.Options{Budget: patience, MaxPerUser: 1}, Tried: func(_ context.Context, a Attempt) { got = append(got, a) },
	})
	for _, id := range []string{"1", "2"} {
		if err := s.Send(t.Context(), Event{Type: Unacked, UserID: "alice", ID: id}); err != nil {
			t.Fatal(err)
		}
	}
	if len(got) != 1 || got[0] != (Attempt{UserID: "alice", ID: "1", GivenUp: true, Dropped: true}) {
		t.Errorf("%+v", got)
	}
}
