package app_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

// relayAfter returns an address whose connections reach a server once hold has returned.
func relayAfter(t *testing.T, server string, hold func()) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	t.Cleanup(func() { _ = l.Close(); all.Wait() })
	all.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			all.Go(func() {
				defer client.Close()
				hold()
				if conn, err := net.Dial("tcp", server); err == nil {
					all.Go(func() { _, _ = io.Copy(conn, client); _ = conn.Close() })
					_, _ = io.Copy(client, conn)
				}
			})
		}
	})
	return l.Addr().String()
}

func TestASendThatOutlastsAnErasureLeavesNothing_Race(t *testing.T) {
	t.Parallel()
	const userID = "ana-lima"
	for name, answer := range map[string]struct {
		status int
		smtp   string
	}{"accepted": {200, "250 ok"}, "refused": {400, "550 5.1.1 no such user"}, "busy": {503, "451 4.2.0 try later"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var held sync.Map
			erased := make(chan struct{})
			release := sync.OnceFunc(func() { close(erased) })
			defer release()
			hold := func(channel string) { held.Store(channel, true); <-erased }
			slow := func(channel, body string) http.HandlerFunc {
				return func(w http.ResponseWriter, _ *http.Request) {
					hold(channel)
					w.WriteHeader(answer.status)
					_, _ = io.WriteString(w, body)
				}
			}
			backend := httptest.NewServer(slow("webhook", ""))
			t.Cleanup(backend.Close)
			mock, expo, browser := mailtest.StartMock(t, mailtest.MockOptions{}), mobiletest.NewExpo(t), pushtest.Start(t).Subscribe()
			mock.Apply(mailtest.Rule{Verb: "RCPT", Reply: answer.smtp}, "")
			expo.Script(slow("mobile", `{"data":[{"status":"ok","id":"ticket"}]}`))
			browser.Answer(slow("webpush", ""))
			redis := redistest.StartAlone(t, "--rdbcompression", "no")
			settings := mailSettings("smtp://"+relayAfter(t, mock.Addr, func() { hold("email") }), withApps(t, expo.App()),
				"REDIS_URL="+redis.URL(), "HERALD_PUSH_HOSTS=127.0.0.1", "HERALD_DRAIN=30s",
				"HERALD_WEBHOOK_URL="+backend.URL, "HERALD_WEBHOOK_SECRET=whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=")
			g, other := apptest.Start(t, settings...), apptest.Start(t, settings...)
			succeed(t, g, "PUT", "/users/"+userID+"/contact", `{"email":"someone@example.com"}`)
			addDevice(t, g, userID, expo.Token("phone"), "")
			g.Do("POST", "/push/subscriptions", browser.Subscription, "Authorization: Bearer "+gatewaytest.UserToken(userID))
			for _, when := range []string{`"after":1`, `"after":1,"digest":"1h"`, `"after":"1h"`} {
				succeed(t, g, "POST", "/notify", fmt.Sprintf(`{"userId":%q,"message":"x","fallback":{%s,"via":["email","webpush","mobile","webhook"]}}`, userID, when))
			}
			for _, channel := range []string{"email", "webpush", "mobile", "webhook"} {
				await.True(t, "a send via "+channel, func() bool { _, ok := held.Load(channel); return ok })
			}
			await.True(t, "the erasure", func() bool { return other.Backend("DELETE", "/users/"+userID, "").Status == http.StatusOK })
			release()
			g.Stop() // which waits for the sends, and writes the journals
			other.Stop()
			rdb := redis.Client()
			for _, key := range rdb.Keys(t.Context(), "*").Val() {
				if text := key + rdb.Dump(t.Context(), key).Val(); key != "revoked" && strings.Contains(text, userID) {
					t.Errorf("%q has the user's id", text)
				}
			}
		})
	}
}
