package push

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"herald/internal/delivery"
	"herald/internal/notify/pushjson"
	"herald/internal/testing/pushtest"
)

const invitation = `{"title":"Join","text":"On Monday","url":"/en","translations":{"de":{"title":"Mitmachen","url":"/de"},` +
	`"pt-BR":{"text":"Segunda"},"fr":{"url":"javascript:alert(1)"}}}`

func withLocale(b *pushtest.Browser, locale string) *pushtest.Browser {
	b.Subscription = `{"locale":` + locale + "," + b.Subscription[1:]
	return b
}

func shown(t *testing.T, text string) string {
	t.Helper()
	var p payload
	if err := json.Unmarshal([]byte(text), &p); err != nil {
		t.Fatal(err)
	}
	n := p.Notification
	return strings.Join([]string{n.Title, n.Body, strings.TrimPrefix(n.Navigate, "https://app.example.com"), n.Lang}, "|")
}

func TestEachBrowserGetsItsLanguageOrTheUsers(t *testing.T) {
	service, lookups, failure := pushtest.Start(t), 0, error(nil)
	s := newSender(t, newRedis(t), Options{Locale: func(context.Context, string) (string, error) { lookups++; return "pt-BR", failure }})
	const digest = "Join (+2)|Join: On Monday\nPaid\n"
	want := map[*pushtest.Browser][2]string{
		withLocale(service.Subscribe(), `"de_AT"`): {"Mitmachen|On Monday|/de|de", "Mitmachen (+2)|Mitmachen: On Monday\nPaid\nNeue Benachrichtigung|/|de"},
		withLocale(service.Subscribe(), `"it"`):    {"Join|On Monday|/en|", digest + "New notification|/|"},
		withLocale(service.Subscribe(), `"fr"`):    {"Join|On Monday|/|", digest + "Nouvelle notification|/|"},
		service.Subscribe():                        {"Join|Segunda|/en|pt-BR", "Join (+2)|Join: Segunda\nPaid\nNova notificação|/|pt-BR"},
	}
	for b := range want {
		subscribe(t, s, "ana", b)
	}
	m := delivery.Message{UserID: "ana", ID: 7, Frame: `{"message":` + invitation + `}`}
	for i, d := range []*delivery.Digest{nil, {Window: 1, Count: 3, Frames: []string{m.Frame, `{"message":"Paid"}`, `{"message":7}`}}} {
		m.Digest = d
		if _, err := NewChannel(s.Send, nil).Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		for b, texts := range want {
			if got := shown(t, b.Await(t, i+1).Payload); got != texts[i] {
				t.Errorf("got %q, want %q", got, texts[i])
			}
		}
	}
	if send(t, s, "ana", Notification{Message: []byte(`{"title":"Paid"}`)}); lookups != 2 {
		t.Errorf("%d lookups, but only two messages depend on the language", lookups)
	}
	failure = errors.New("down")
	if outcomes, err := s.Send(t.Context(), "ana", Notification{Message: []byte(invitation)}); outcomes != nil || !errors.Is(err, failure) {
		t.Errorf("without the user's language: %v, %v", outcomes, err)
	}
}

func TestManyTranslationsLeaveThePayloadItsRoom(t *testing.T) {
	all := map[string]any{}
	for i := range 30 {
		all[fmt.Sprint("ja-x", i)] = map[string]string{"title": strings.Repeat("題", 100), "text": strings.Repeat("文", 500)}
	}
	all["ja"] = map[string]string{"text": strings.Repeat("語", 2000)}
	message := pushjson.Marshal(map[string]any{"title": "Join", "translations": all})
	for locale, end := range map[string]string{"ja": "語…|/|ja", "ja-x7": "…|" + strings.Repeat("文", 500) + "|/|ja-x7", "de": "Join||/|"} {
		text := Notification{Message: message, locale: locale}.encode("https://app.example.com")
		if got := shown(t, string(text)); len(text) > maxPayload || !strings.HasSuffix(got, end) {
			t.Errorf("%s: %d bytes: %s", locale, len(text), got)
		}
	}
}

func TestAReplacementKeepsTheLocale(t *testing.T) {
	service, s := pushtest.Start(t), newSender(t, newRedis(t), Options{})
	old, next := withLocale(service.Subscribe(), `"de"`), service.Subscribe()
	subscribe(t, s, "ana", old)
	r, err := ParseReplacement([]byte(`{"userId":"ana","old":` + old.Subscription + `,"new":` + next.Subscription + `}`))
	if err := errors.Join(err, s.Replace(t.Context(), r)); err != nil {
		t.Fatal(err)
	}
	send(t, s, "ana", Notification{Message: []byte(invitation)})
	if got := shown(t, next.Await(t, 1).Payload); !strings.HasPrefix(got, "Mitmachen") {
		t.Error(got)
	}
}

func TestABrowserLearnsTheDirection(t *testing.T) {
	for message, want := range map[string]string{
		`{"lang":"en","title":"عمر replied"}`:                        "en ltr",
		`{"title":"\u2068عمر\u2069 replied"}`:                        " ltr",
		`{"title":"Hi","translations":{"iw":{"title":"Bo כתב לך"}}}`: "iw rtl",
		`{"lang":"javascript","title":"عمر"}`:                        " ",
	} {
		var p payload
		err := json.Unmarshal(Notification{Message: []byte(message), locale: "he"}.encode("https://app.example.com"), &p)
		if got := p.Notification.Lang + " " + p.Notification.Dir; got != want || err != nil {
			t.Errorf("%s: %q, %v; want %q", message, got, err, want)
		}
	}
}
