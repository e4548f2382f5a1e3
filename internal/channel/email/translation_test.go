package email

import (
	"context"
	"io/fs"
	"strings"
	"testing"
	"time"

	"herald/internal/delivery"
)

const translated = `{"message":{"title":"Join","text":"On Monday","url":"/en","actions":[{"id":"yes","label":"Accept"}],"translations":{` +
	`"de":{"title":"Mitmachen","text":"Am <b>Montag</b>","url":"/de","actions":{"yes":"Annehmen"}},"de-AT":{"title":"Servus\r\nBcc: x"},` +
	`"he":{"title":"Apollo מחכה לך"},"fr":{"url":"javascript:alert(1)"}}},"group":{"actorCount":3,"actors":[{"name":"Ana"}]}}`

func TestAnEmailIsInTheContactsLanguage(t *testing.T) {
	for _, c := range []struct{ locale, subject, language, text, html string }{
		{"", "Join", "en", "Join\nAna\nOn Monday\nhttps://app.example.com/en\nAccept: ", `<html lang="en" dir="ltr">`},
		{"de", "Mitmachen", "de", "Mitmachen\nAna\nAm <b>Montag</b>\nhttps://app.example.com/de\nAnnehmen: https://app.example.com/de\n", "Am &lt;b&gt;Montag"},
		{"de-AT", "Servus Bcc: x", "de", "Servus Bcc: x\nAna\nAm <b>Montag</b>\n", `dir="ltr" lang="de-AT" style="text-align:left`},
		{"he-IL", "\u200fApollo מחכה לך", "he, en", "Apollo מחכה לך\nAna\nOn Monday\n", `dir="rtl" lang="he" style="text-align:right`},
		{"fr", "Join", "fr", "Join\nAna\nOn Monday\nAccept: https://app.example.com/\n", `dir="auto" style="text-align:left`}, // its url is rejected like any other
	} {
		r := mustRender(t, Letter{Frames: []string{translated}, Locale: c.locale, AppURL: app})
		if r.Subject != c.subject || r.Language != c.language || !strings.Contains(r.Text, c.text) || !strings.Contains(r.HTML, c.html) || strings.Contains(r.Text+r.HTML, "javascript") {
			t.Errorf("%q: want %+v\ngot %+v", c.locale, c, r)
		}
	}
}

func TestATemplateGetsEachMessageOfADigestTranslated(t *testing.T) {
	template, err := ParseTemplate(func(name string) ([]byte, error) {
		if name != "subject.txt" {
			return nil, fs.ErrNotExist
		}
		return []byte(`{{range .Items}}{{.Title}}|{{.Message.title}}|{{.TitleLanguage.Lang}}|{{.TextLanguage.Dir}}|{{with .Message.translations}}{{len .}}{{end}} {{end}}`), nil
	})
	if err != nil {
		t.Fatal(err)
	}
	r, err := template.Render(Letter{Frames: []string{translated, `{"message":{"title":"Own","translations":["a","b"]}}`}, Locale: "de-CH"})
	if want := "Mitmachen|Mitmachen|de|ltr|4 Own|Own|||2"; r.Subject != want || err != nil {
		t.Errorf("%q, %v; want %q", r.Subject, err, want)
	}
}

func TestWhatTheReaderOfAnEmailSees(t *testing.T) {
	const (
		french   = `"title":"Hello","translations":{"fr-FR":{"body":"Salut","title":"Bonjour","actions":{"a":{"label":"Oui","url":"/fr"}}}},"actions":[{"id":"a","url":"/en"}]`
		isolated = "\u2068عمر\u2069 replied"
	)
	for _, c := range []struct{ message, locale, subject, text, html string }{
		{`"lang":"en",` + french, "fr-CA", "Bonjour", "Salut\nOui: https://app.example.com/fr", `lang="fr-FR"`},
		{french, "fr-CA", "Hello", "Vous recevez cet e-mail", `dir="auto"`},
		{`"translations":{"de":{"title":"Hallo"},"en":{"title":"Hello"}}`, "fr", "Hello", "Hello", `lang="en"`},
		{`"lang":"en","title":"عمر replied"`, "en", "\u200eعمر replied", "\u200eعمر replied\n", `dir="ltr" lang="en" style="text-align:left`},
		{`"title":"` + isolated + `"`, "en", isolated, isolated, `dir="ltr" style="text-align:left`},
		{`"title":"a\u2067b"`, "en", "a\u2067b\u2069", "b\u2069\n", "b\u2069<"},
		{`"title":"Hi"`, "zh-TW", "Hi", "您收到這封電子郵件", `<html lang="zh-Hant"`},
		{`"title":"Hi"`, "zh-Hans-HK", "Hi", "您收到这封邮件", `<html lang="zh"`},
	} {
		r := mustRender(t, Letter{Frames: []string{`{"message":{` + c.message + `}}`}, Locale: c.locale, AppURL: app})
		if r.Subject != c.subject || !strings.Contains(r.Text, c.text) || !strings.Contains(r.HTML, c.html) {
			t.Errorf("want %+q\ngot %#v", c, r)
		}
	}
	if html, err := UnsubscribePage(UnsubscribeView{Step: Ask, Locale: "zh-HK"}); !strings.Contains(html, "取消訂閱") {
		t.Errorf("%s, %v", html, err)
	}
}

func TestTheContactsTimeZoneComesFirst(t *testing.T) {
	r := newRig(t, "smtp://127.0.0.1:1", anyone)
	r.o.Zone = func(context.Context, string) *time.Location { return time.FixedZone("CET", 3600) }
	for zone, want := range map[*time.Location]string{nil: "21:30 CET", time.FixedZone("JST", 9*3600): "05:30 JST"} {
		e, err := r.compose(t.Context(), delivery.Message{UserID: "ana", Frame: bareInvitation}, Contact{Email: "ana@example.com", Zone: zone})
		if err != nil || !strings.Contains(string(e.content), want) {
			t.Errorf("no %s in %s, %v", want, e.content, err)
		}
	}
}
