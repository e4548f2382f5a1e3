package app_test

import (
	"encoding/json"
	"mime"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"strings"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

func subscribeIn(g *apptest.Gateway, userID, locale string, b *pushtest.Browser) gatewaytest.Answer {
	return g.Do("POST", "/push/subscriptions", `{"locale":`+locale+","+b.Subscription[1:], "Authorization: Bearer "+gatewaytest.UserToken(userID))
}

func TestOnePublishReachesEachMemberInTheirLanguage(t *testing.T) {
	t.Parallel()
	const message = `{"title":"Invited","translations":{"de":{"title":"Eingeladen"},"pt-BR":{"title":"Você foi convidado"},"ja":{"title":"招待されました"}}}`
	hooked := make(chan string, 100)
	backend := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var event struct {
			Data struct {
				Notification struct{ Message json.RawMessage }
			}
		}
		_ = json.NewDecoder(r.Body).Decode(&event)
		hooked <- string(event.Data.Notification.Message)
	}))
	t.Cleanup(backend.Close)
	mock, service := mailtest.StartMock(t, mailtest.MockOptions{}), pushtest.Start(t)
	ios := mobiletest.NewAPNs(t)
	g := apptest.Start(t, mailSettings("smtp://"+mock.Addr, withApps(t, ios.App()), "REDIS_URL="+redistest.Start(t).URL(), "HERALD_PUSH_HOSTS=127.0.0.1",
		"HERALD_WEBHOOK_URL="+backend.URL, "HERALD_WEBHOOK_SECRET=whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=")...)
	titles, browsers := map[string]string{"de-AT": "Eingeladen", "pt_br": "Você foi convidado", "ja": "招待されました"}, map[*pushtest.Browser]string{}
	for locale, title := range titles { // each user's id is the locale
		g.Backend("PUT", "/users/"+locale+"/contact", `{"email":"`+locale+`@example.com","locale":"`+locale+`"}`)
		g.Backend("POST", "/topics/team/members", `{"add":["`+locale+`"]}`)
		plain, english := service.Subscribe(), service.Subscribe()
		subscribeIn(g, locale, `null`, plain)
		subscribeIn(g, locale, `"en"`, english)
		browsers[plain], browsers[english] = title, "Invited"
		addDevice(t, g, locale, ios.Token(locale), "")
		addDevice(t, g, locale, ios.Token(locale+" in English"), "en")
	}
	if a := g.Backend("POST", "/notify", `{"topics":["team"],"message":`+message+`,"fallback":{"after":1,"via":["email","webpush","mobile","webhook"]}}`); a.Status >= 300 || strings.Contains(a.Body, "warnings") {
		t.Fatalf("%d %s", a.Status, a.Body)
	}
	for b, title := range browsers {
		if got := b.Await(t, 1).Payload; !strings.Contains(got, `"title":"`+title+`"`) {
			t.Errorf("want %s in %s", title, got)
		}
	}
	for locale, title := range titles {
		own, english := awaitPush(t, ios.Service, ios.Token(locale), 1), awaitPush(t, ios.Service, ios.Token(locale+" in English"), 1)
		if own.Title != title || english.Title != "Invited" {
			t.Errorf("the phones of %s show %q and %q", locale, own.Title, english.Title)
		}
	}
	for _, text := range awaitMails(t, mock, len(titles)) {
		m, err := mail.ReadMessage(strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		locale, _, _ := strings.Cut(strings.TrimPrefix(m.Header.Get("To"), "<"), "@")
		if subject, _ := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject")); subject != titles[locale] || m.Header.Get("Content-Language") != locale[:2] {
			t.Errorf("%s: %s in %s", locale, subject, m.Header.Get("Content-Language"))
		}
	}
	await.True(t, "a webhook", func() bool { return len(hooked) > 0 })
	if got := <-hooked; got != message {
		t.Errorf("the webhook has %s", got)
	}
	if got := g.Backend("GET", "/users/ja/inbox", "").Body; !strings.Contains(got, message) {
		t.Errorf("the inbox has %s", got)
	}
}

func TestASubscriptionsInvalidLocaleIsIgnoredWithAWarning(t *testing.T) {
	t.Parallel()
	g, b := apptest.Start(t, "HERALD_PUSH_HOSTS=127.0.0.1"), pushtest.Start(t).Subscribe()
	for _, c := range []struct{ locale, stored, warning string }{
		{`"pt_BR"`, "pt-BR", ""}, {`"english"`, "", "locale is ignored: it must be a language tag"}, {`["de"]`, "", "locale is ignored: it must be a string"}, {`""`, "", ""},
	} {
		a := subscribeIn(g, "ana", c.locale, b)
		var list struct{ Subscriptions []struct{ Locale string } }
		g.Backend("GET", "/users/ana/push/subscriptions", "").Decode(t, &list)
		if a.Status >= 300 || (a.Status == http.StatusNoContent) != (c.warning == "") || !strings.Contains(a.Body, c.warning) ||
			len(list.Subscriptions) != 1 || list.Subscriptions[0].Locale != c.stored {
			t.Errorf("%s: %d %s, and %+v", c.locale, a.Status, a.Body, list)
		}
	}
}

func TestEveryRouteWithAMessageWarnsOfIgnoredTranslations(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t)
	const message = `"message":{"title":"a","translations":["de"]}`
	send := func(method, path, body string) (r struct {
		ID        json.RawMessage
		Broadcast string
	}) {
		t.Helper()
		a := g.Backend(method, path, body)
		if a.Decode(t, &r); a.Status >= 300 || !strings.Contains(a.Body, "message.translations is ignored") {
			t.Errorf("%s %s %s: %d %s", method, path, body, a.Status, a.Body)
		}
		return r
	}
	id := send("POST", "/notify", `{"userId":"ana",`+message+`}`).ID
	send("PATCH", "/users/ana/notifications/"+string(id), `{`+message+`}`)
	send("POST", "/notify", `{"userIds":["ana","bo"],"delay":60,`+message+`}`)
	send("POST", "/notify/batch", `{"notifications":[{"userId":"ana",`+message+`}]}`)
	send("PATCH", "/broadcasts/"+send("POST", "/notify", `{"everyone":true,`+message+`}`).Broadcast, `{`+message+`}`)
}
