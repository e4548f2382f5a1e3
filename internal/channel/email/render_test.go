package email

import (
	"fmt"
	"io/fs"
	"net/url"
	"reflect"
	"strings"
	"testing"
)

const (
	invitation = `{"kind":"invite","message":{"title":"Join Apollo","text":"Ana invited you.\nIt starts on Monday.","url":"/projects/7","severity":"warning",` +
		`"actions":[{"id":"yes","label":"Accept","url":"https://app.example.com/yes"},{"id":"no","label":"Decline"},{"id":"x","label":"Third"}]}}`
	comments = `{"message":{"text":"Looks good"},"group":{"actorCount":5,"actors":[{"name":"Ana","avatar":"/ana.png"},{"name":"Bo"},{"name":"Cy"}]}}`
)

var app, _ = url.Parse("https://app.example.com/")

func mustRender(t *testing.T, l Letter) Rendered {
	t.Helper()
	r, err := Render(l)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestADigestShowsTheRichFields(t *testing.T) {
	r := mustRender(t, Letter{Frames: []string{invitation, comments}, Count: 5, Sender: "Acme", AppURL: app, UnsubscribeURL: "https://n.example.com/u"})
	const want = `5 unread notifications

[Warning] Join Apollo
Ana invited you.
It starts on Monday.
https://app.example.com/projects/7
Accept: https://app.example.com/yes
Decline: https://app.example.com/projects/7

Ana
Looks good
https://app.example.com/

and 3 more
https://app.example.com/

-- ` + `
Acme
You are receiving this because email is turned on in your notification settings.
Unsubscribe: https://n.example.com/u
`
	if r.Subject != "Join Apollo · Looks good (and 3 more)" || r.Text != want {
		t.Errorf("%s\n%s", r.Subject, r.Text)
	}
	for _, part := range []string{`src="https://app.example.com/ana.png"`, "you.<br>It", `href="https://app.example.com/yes"`, "● Warning", "and 3 more", `href="https://n.example.com/u"`} {
		if !strings.Contains(r.HTML, part) || strings.Contains(r.HTML, "ZgotmplZ") {
			t.Fatalf("no %s in %s", part, r.HTML)
		}
	}
}

func TestProgressAndIcon(t *testing.T) {
	r := mustRender(t, Letter{Frames: []string{`{"message":{"title":"Export","progress":0.62,"icon":"/box.png"}}`}, Count: 1, AppURL: app})
	if !strings.Contains(r.Text, "Export\n62%\n") || !strings.Contains(r.HTML, ">62%<") || !strings.Contains(r.HTML, `src="https://app.example.com/box.png"`) {
		t.Errorf("%s\n%s", r.Text, r.HTML)
	}
}

func TestTheSubjectOfOneNotification(t *testing.T) {
	for message, want := range map[string]string{
		`"Hello"`: "Hello", `{"title":"T","text":"x"}`: "T", `{"title":7,"text":"x"}`: "x", `{"order":7}`: "New notification", `null`: "New notification",
		`{"title":"a\r\nBcc: b@example.com\u202e\u0000"}`: "a Bcc: b@example.com",
	} {
		if got := mustRender(t, Letter{Frames: []string{`{"message":` + message + `}`}}).Subject; got != want {
			t.Errorf("%s: %q, want %q", message, got, want)
		}
	}
}

func TestLanguages(t *testing.T) {
	for _, c := range []struct {
		locale string
		count  int
		want   string
	}{
		{"de-AT", 2, "2 ungelesene Benachrichtigungen"}, {"fr", 2, "2 notifications non lues"}, {"es-419", 2, "2 notificaciones sin leer"},
		{"pt-BR", 2, "2 notificações não lidas"}, {"ja", 2, "未読の通知が2件あります"}, {"zh-Hans-CN", 2, "2条未读通知"}, {"fi", 2, "2 unread notifications"},
		{"ar", 2, "إشعاران غير مقروءين"}, {"ar", 3, "3 إشعارات غير مقروءة"}, {"ar-EG", 11, "11 إشعارًا غير مقروء"},
	} {
		r := mustRender(t, Letter{Frames: []string{comments}, Count: c.count, Locale: c.locale})
		if !strings.HasPrefix(r.Text, c.want+"\n") || strings.Contains(r.HTML, `dir="rtl"`) != strings.HasPrefix(c.locale, "ar") {
			t.Errorf("%+v: %q, or the wrong direction", c, r.Text)
		}
	}
	for _, w := range languages {
		for field, value := range reflect.ValueOf(*w).Fields() {
			if value.IsZero() {
				t.Errorf("%s has no %s", w.Lang, field.Name)
			}
		}
	}
}

func TestTextStaysText(t *testing.T) {
	for _, link := range []string{"javascript:alert(1)", " JavaScript:alert(1)", "java\tscript:alert(1)", "data:text/html,x", "file:///x", "cid:x", "https:x"} {
		frame := fmt.Sprintf(`{"message":{"title":"<i>","text":"\"><i>{{.}}","url":%[1]q,"avatar":%[1]q,"severity":"<i>","actions":[{"label":"<i>","url":%[1]q}]},`+
			`"group":{"actors":[{"name":"<i>","avatar":%[1]q}]}}`, link)
		r := mustRender(t, Letter{Frames: []string{frame}, AppURL: app})
		if strings.Contains(r.HTML, "<i>") || strings.Count(r.HTML, "href=") != strings.Count(r.HTML, `href="https://app.example.com/"`) || strings.Contains(r.HTML, "src=") || !strings.Contains(r.HTML, "&lt;i&gt;{{.}}") {
			t.Errorf("%q: %s", link, r.HTML)
		}
	}
}

func templateOf(sources map[string]string) (*Template, error) {
	return ParseTemplate(func(name string) ([]byte, error) {
		if text, ok := sources[name]; ok {
			return []byte(text), nil
		}
		return nil, fs.ErrNotExist
	})
}

func TestTheOperatorsTemplate(t *testing.T) {
	own, err := templateOf(map[string]string{"subject.txt": "\ufeffAcme:\r\n{{.Count}}\r\n", "body.html": `{{range .Items}}<p>{{.Message.order}} {{.Message.note}}</p>{{end}}`})
	if err != nil {
		t.Fatal(err)
	}
	letter := Letter{Frames: []string{`{"message":{"order":12345678901,"note":"<b>"}}`}}
	defaults, err := Render(letter)
	if err != nil {
		t.Fatal(err)
	}
	r, err := own.Render(letter)
	if err != nil || r.Subject != "Acme: 1" || r.HTML != "<p>12345678901 &lt;b&gt;</p>" || r.Text != defaults.Text {
		t.Errorf("%+v, %v", r, err)
	}
	for want, sources := range map[string]map[string]string{
		"has none": {}, "body.txt:1": {"body.txt": "{{if}}"}, "Titel": {"body.html": "{{range .Items}}{{.Titel}}{{end}}"},
		"is empty": {"body.txt": "\n"}, "not UTF-8": {"body.txt": "Gr\xfc\xdfe"},
	} {
		if _, err := templateOf(sources); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v, want %q", sources, err, want)
		}
	}
}

func FuzzRender(f *testing.F) {
	f.Add(invitation)
	f.Add(comments)
	f.Fuzz(func(t *testing.T, frame string) {
		r, err := Render(Letter{Frames: []string{frame}, AppURL: app})
		if err == nil && (r.Subject == "" || strings.ContainsAny(r.Subject, "\r\n") || strings.Contains(r.HTML, "<script") || strings.Contains(r.HTML, `="javascript:`)) {
			t.Errorf("%+v", r)
		}
	})
}
