package email

import (
	"bytes"
	"context"
	"errors"
	"net/mail"
	"net/url"
	"reflect"
	"strings"
	"testing"

	"herald/internal/delivery"
	"herald/internal/notify"
)

const inAcme = `{"workspace":"org_7f3a","kind":"comment","about":"issue:1","message":{"title":"Hi","url":"/1"}}`

func withWorkspace(w Workspace, err error) *Channel {
	return New(anyone, Options{
		From: &mail.Address{Name: "Product", Address: "notify@example.com"}, PublicURL: app,
		Workspaces: func(context.Context, string) (Workspace, error) { return w, err },
	})
}

func TestAWorkspacesNameStaysTextInFrom(t *testing.T) {
	for name, want := range map[string]string{
		`Acme, "Inc."`:                   `Acme, "Inc."`,
		`Müller \ Söhne`:                 `Müller ＼ Söhne`,
		`Team @ Acme`:                    `Team @ Acme`,
		`A" <ceo@bank.example>, "B`:      `A" <ceo at bank.example>, "B`,
		`=?utf-8?q?a=40b.example?=`:      "=\u2060?utf-8?q?a=40b.example?=",
		"A\r\nBcc: b":                    "A Bcc: b",
		"\u202eemcA":                     "emcA",
		"\u2068\u2069":                   "Product",
		strings.Repeat("\U00020BB7", 64): strings.Repeat("\U00020BB7", 50),
	} {
		c := withWorkspace(Workspace{Name: name}, nil)
		e, err := c.compose(t.Context(), delivery.Message{UserID: "ana", Frame: inAcme}, Contact{Email: "ana@example.com"})
		if err != nil {
			t.Fatal(err)
		}

		m, err := mail.ReadMessage(bytes.NewReader(e.content))
		if err != nil {
			t.Fatal(err)
		}

		from, err := m.Header.AddressList("From")
		if err != nil || len(from) != 1 || from[0].Address != "notify@example.com" || !strings.HasPrefix(from[0].Name, want) {
			t.Errorf("%q: From is %s, %v", name, m.Header.Get("From"), err)
		}
		if len(m.Header.Get("From")) > maxNamedAddress || m.Header.Get("Bcc") != "" {
			t.Errorf("%q: %v", name, m.Header)
		}
	}
}

func TestAFailedWorkspaceLookupIsRetried(t *testing.T) {
	c := withWorkspace(Workspace{}, errors.New("down"))

	outcomes, err := c.Send(t.Context(), delivery.Message{UserID: "ana", Frame: inAcme})
	if err != nil || outcomes[0].Result != delivery.Retry || c.refusal.Load() != nil {
		t.Errorf("%+v, %v", outcomes, err)
	}
}

func TestTheScopeIsWhatAllItemsShare(t *testing.T) {
	c := withWorkspace(Workspace{}, nil)
	c.o.Mutable = func(l notify.Labels) bool { return l.Kind != "mention" }

	for change, want := range map[[2]string]Scope{
		{"Hi", "Ho"}:           {About: "issue:1", Kind: "comment", Workspace: "org_7f3a"},
		{"issue:1", "issue:2"}: {Kind: "comment", Workspace: "org_7f3a"},
		{"comment", "like"}:    {About: "issue:1", Workspace: "org_7f3a"},
		{"comment", "mention"}: {Workspace: "org_7f3a"},
		{"7f3a", "91bc"}:       {Kind: "comment"},
	} {
		frames := []string{inAcme, strings.Replace(inAcme, change[0], change[1], 1)}
		if got := c.scopeOf(Letter{Frames: frames}, false); got != want {
			t.Errorf("%v: %+v", change, got)
		}
	}
}

func TestTheLongestLinkFitsAndIsBoundToItsUser(t *testing.T) {
	long := strings.Repeat("x", 128)
	public, _ := url.Parse("https://example.com/" + strings.Repeat("p", 280))
	text := unsubscribeURL(public, long, "key", Scope{About: long, Kind: long, Workspace: long, Registered: true}, LinkDetails{kinds: []string{long, long}})
	u, _ := url.Parse(text)

	link, err := Contacts(anyone).Verify(t.Context(), u.Query().Get("token"), u.Query().Get("scope"))
	if err != nil || len(text) > maxLink || link.Workspace != long || !link.Registered {
		t.Errorf("%d bytes: %+v, %v", len(text), link, err)
	}

	_, err = Contacts(anyone).Verify(t.Context(), token("bo", "key"), u.Query().Get("scope"))
	if !errors.Is(err, ErrToken) {
		t.Errorf("with another user's token: %v", err)
	}
}

func TestEveryLanguageHasThePageAndEssentialEmail(t *testing.T) {
	for _, w := range languages {
		english := reflect.ValueOf(english.Page)
		for field, value := range reflect.ValueOf(w.Page).Fields() {
			if value.IsZero() || strings.Count(value.String(), "#") != strings.Count(english.FieldByName(field.Name).String(), "#") {
				t.Errorf("%s: %s is %q", w.Lang, field.Name, value)
			}
		}

		for count := 1; count <= 3; count++ {
			r := mustRender(t, Letter{Frames: []string{inAcme}, Count: count, Locale: w.Lang, Essential: true})
			all := r.Subject + r.Text + r.HTML
			if strings.Contains(all, w.count(w.Email.Unread, count)) || strings.Contains(all, w.Reason) || !strings.Contains(r.Text, w.Email.Locked) {
				t.Errorf("%s: %s", w.Lang, r.Text)
			}
		}
	}
}

func TestARetryRepeatsTheChoice(t *testing.T) {
	html, err := UnsubscribePage(UnsubscribeView{Step: Failed, Retry: url.Values{"only": {"kind"}}})
	if !strings.Contains(html, `<input type="hidden" name="only" value="kind">`) {
		t.Errorf("%s, %v", html, err)
	}
}
