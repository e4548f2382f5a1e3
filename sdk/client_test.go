package sdk

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// tests/sdk has what all SDKs share. These tests are about what only this one has.

type transport func(*http.Request) (status int, body string)

func (f transport) RoundTrip(r *http.Request) (*http.Response, error) {
	status, body := f(r)
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(body))}, nil
}

func clientOf(t *testing.T, f transport) *Client {
	t.Helper()
	c, err := New("http://127.0.0.1", "key", Options{HTTPClient: &http.Client{Transport: f}})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestJSONPassesThrough(t *testing.T) {
	const request = `{"userId":"ana","message":{"z":12345678901234567890,"a":"<&>"},"ttl":2}`
	const response = `{"ok":true,"id":17,"nodes":0,"online":false,"new":1}`
	c := clientOf(t, func(r *http.Request) (int, string) {
		if body, _ := io.ReadAll(r.Body); string(body) != request {
			t.Errorf("sent %s", body)
		}
		return 200, response
	})
	n := Notification{UserID: "ana", Message: json.RawMessage(`{"z": 12345678901234567890, "a": "<&>"}`), TTL: Duration(1001 * time.Millisecond)}
	receipt, err := c.Notify(t.Context(), n, NotifyOptions{})
	if again, _ := json.Marshal(receipt); err != nil || receipt.ID != 17 || string(again) != response {
		t.Errorf("got %s, %v", again, err)
	}
	receipt.ID = 18
	if changed, _ := json.Marshal(receipt); string(changed) != `{"ok":true,"id":18}` {
		t.Errorf("after a change: %s", changed)
	}

	n.Message = json.RawMessage("{")
	_, err = c.Notify(t.Context(), n, NotifyOptions{})
	if e, ok := errors.AsType[*Error](err); !ok || e.Code != "bad_request" {
		t.Errorf("invalid JSON: %v", err)
	}
}

func TestSessionDataKeepsItsDigits(t *testing.T) {
	const data = `{"account":1234567890123456789}`
	c := clientOf(t, func(*http.Request) (int, string) { return 201, `{"data":` + data + `}` })
	session, err := c.CreateSession(t.Context(), "ana", nil)
	if got, _ := json.Marshal(session.Data); err != nil || string(got) != data {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestRetriesEnd(t *testing.T) {
	for name, test := range map[string]struct {
		status           int
		deadline, atMost time.Duration
	}{
		"in an outage":      {503, time.Hour, 30 * time.Second},
		"at the rate limit": {429, time.Hour, 3 * time.Minute},
		"with the context":  {503, 10 * time.Second, 10 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := clientOf(t, func(*http.Request) (int, string) { return test.status, `{"error":"cause","detail":"why"}` })
				ctx, cancel := context.WithTimeout(t.Context(), test.deadline)
				defer cancel()
				started := time.Now()
				err := c.EraseUser(ctx, "ana")
				if took := time.Since(started); took > test.atMost || took < test.atMost-5*time.Second || err.Error() != "herald: cause: why" {
					t.Errorf("after %v: %v", took, err)
				}
			})
		})
	}
}

func TestCancelledWrapsTheContextsError(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	c := clientOf(t, func(*http.Request) (int, string) { cancel(); return 503, "" })
	if err := c.EraseUser(ctx, "ana"); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
