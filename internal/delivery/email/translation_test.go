package email

import (
	"io/fs"
	"strings"
	"testing"
)

const translated = `{"message":{"title":"Join","text":"On Monday","url":"/en","actions":[{"id":"yes","label":"Accept"}],"translations":{` +
	`"de":{"title":"Mitmachen","text":"Am <b>Montag</b>","url":"/de","actions":{"yes":"Annehmen"}},"de-AT":{"title":"Servus\r\nBcc: x"},` +
	`"he":{"title":"Apollo מחכה לך"},"fr":{"url":"javascript:alert(1)"}}},"group":{"actorCount":3,"actors":[{"name":"Ana"}]}}`

func TestAnEmailIsInTheContactsLanguage(t *testing.T) {
	for _, c := range []struct{ locale, subject, language, text, html string }{
		{"", "Join", "en", "Join\nOn Monday\nhttps://app.example.com/en\nAccept: ", `<html lang="en" dir="ltr">`},
		{"de", "Mitmachen", "de", "Ana und 2 weitere Personen\nMitmachen\nAm <b>Montag</b>\nhttps://app.example.com/de\nAnnehmen: https://app.example.com/de\n", "Am &lt;b&gt;Montag"},
		{"de-AT", "Servus Bcc: x", "de", "Servus Bcc: x\nAm <b>Montag</b>\n", `dir="ltr" lang="de-AT" style="text-align:left`},
		{"he-IL", "Apollo מחכה לך", "he, en", "Apollo מחכה לך\nOn Monday\n", `dir="rtl" lang="he" style="text-align:right`},
		{"fr", "Join", "fr", "Join\nOn Monday\nAccept: https://app.example.com/\n", `dir="auto" style="text-align:left`}, // its url is rejected like any other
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

func TestDirection(t *testing.T) {
	for tag, want := range map[string]string{"fa": "rtl", "ur-PK": "rtl", "iw": "rtl", "dv": "rtl", "ckb": "rtl", "az-Arab": "rtl", "az": "ltr", "ar-Latn": "ltr", "qqq": "ltr"} {
		if got := direction(tag); got != want {
			t.Errorf("%s is %s", tag, got)
		}
	}
}
