package email

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"mime"
	"net/mail"
	"net/textproto"
	"regexp"
	"strings"
	"testing"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/testing/mailtest"
)

// commentFrame returns the frame of a comment whose emailId is its number.
func commentFrame(n int, about string) string {
	return fmt.Sprintf(`{"type":"notification","id":%d,"prev":0,"ts":%[1]d,"about":%q,"emailId":"%[1]d",`+
		`"message":{"title":"Plan","text":"Short %[1]d.","url":"https://app.example.com/%[1]d"}}`, n, about)
}

func ownComment(n int) Content {
	return Content{HTML: fmt.Sprintf("<b>Body %d.</b>", n), EmailFields: notify.EmailFields{
		Subject: fmt.Sprint("Subject ", n), FromName: fmt.Sprint("Writer", n), ReplyTo: fmt.Sprintf("r%d@example.com", n),
		Headers: map[string]string{"X-App-Comment": fmt.Sprint("c", n), "X-App-Site": "shop"},
	}}
}

func storing(contents map[string]Content) Contents {
	return func(context.Context, string, []string) (map[string]Content, error) { return contents, nil }
}

func composed(t *testing.T, o Options, m delivery.Message) (mail.Header, string) {
	t.Helper()

	o.From = &mail.Address{Name: "Acme", Address: "notify@example.com"}
	e, err := New(nil, o).compose(t.Context(), m, Contact{Email: "ana@example.com"})
	if err != nil {
		t.Fatal(err)
	}

	parsed, err := mail.ReadMessage(bytes.NewReader(e.content))
	if err != nil {
		t.Fatal(err)
	}

	return parsed.Header, string(e.content)
}

func TestSeveralEventsShareTheirValuesByTheirResource(t *testing.T) {
	o := Options{Contents: storing(map[string]Content{"1": ownComment(1), "2": ownComment(2)})}
	digest := func(frames ...string) delivery.Message {
		return delivery.Message{Digest: &delivery.Digest{Frames: frames, Count: len(frames)}}
	}
	group := func(about string) delivery.Message {
		earlier := map[int][]GroupEvent{0: {{Frame: commentFrame(1, about)}}}

		return delivery.Message{Frame: commentFrame(2, about), Groups: &delivery.Groups{Earlier: earlier}}
	}

	const conversation = `Writer1\s+\*Body 1.*Writer2\s+\*Body 2`

	for _, c := range []struct {
		m             delivery.Message
		headers, text string
	}{
		{digest(commentFrame(1, "")), "Writer1 (Acme)|Subject 1|<r1@example.com>|c1|shop", `Writer1\s+\*Body 1`},
		{digest(commentFrame(3, "a"), commentFrame(2, "a"), commentFrame(1, "a")), "Acme|Subject 2|<r2@example.com>|c2|shop", conversation + ".*Short 3"},
		{digest(commentFrame(2, "a"), commentFrame(1, "b")), "Acme|Plan (and 1 more)|||", "Short 2.*Short 1"},
		{group("a"), "Acme|Subject 2|<r2@example.com>|c2|shop", conversation},
		{group(""), "Acme|Plan|||shop", conversation},
	} {
		h, content := composed(t, o, c.m)
		from, _ := mail.ParseAddress(h.Get("From"))
		plain, _, _ := strings.Cut(content, "text/html")

		got := strings.Join([]string{from.Name, h.Get("Subject"), h.Get("Reply-To"), h.Get("X-App-Comment"), h.Get("X-App-Site")}, "|")
		if got != c.headers || !regexp.MustCompile("(?s)"+c.text).MatchString(plain) || strings.Contains(content, "Body 1") == strings.Contains(content, "Short 1") {
			t.Errorf("want %s and %s, got %s in\n%s", c.headers, c.text, got, plain)
		}
	}
}

func TestOlderEventsShowTheirMessageWhereRoomEnds(t *testing.T) {
	for repeats, want := range map[int]string{500: `Short 1.*Body 2.*Body 3`, 9000: `Short 1.*Short 2.*Body 3.*Read the rest: https://app.example.com/3`} {
		contents := map[string]Content{}
		digest := &delivery.Digest{Count: 3}

		for n := 3; n > 0; n-- {
			c := ownComment(n)
			c.HTML += strings.Repeat("<p>Many words</p>", repeats)
			for i := range 22 {
				c.Headers[fmt.Sprint("X-App-", i)] = strings.Repeat("é", repeats/20)
			}

			contents[fmt.Sprint(n)] = c
			digest.Frames = append(digest.Frames, commentFrame(n, "a"))
		}

		_, content := composed(t, Options{Contents: storing(contents)}, delivery.Message{Digest: digest})
		if len(content) > 100_000 || !regexp.MustCompile("(?s)"+want+".*You are receiving.*text/html").MatchString(content) {
			t.Errorf("%d bytes lack %s", len(content), want)
		}
	}
}

func TestTextsThatFollowLaterTakeNoRoomFromBodies(t *testing.T) {
	contents := map[string]Content{}
	digest := &delivery.Digest{Count: 20}

	for n := digest.Count; n > 0; n-- {
		contents[fmt.Sprint(n)] = ownComment(n)

		frame := strings.Replace(commentFrame(n, ""), `"emailId"`, `"inbox":false,"emailId"`, 1)
		digest.Frames = append(digest.Frames, strings.Replace(frame, "Short", strings.Repeat("word ", 800), 1))
	}

	_, content := composed(t, Options{Contents: storing(contents)}, delivery.Message{Digest: digest})
	plain, _, _ := strings.Cut(content, "text/html")

	if shown := strings.Count(plain, "*Body "); shown < 5 || len(content) > 100_000 {
		t.Errorf("%d bodies in %d bytes", shown, len(content))
	}
}

func TestUsersTextsAddNoHeader(t *testing.T) {
	text := "Zoë =?x?\r\nBcc: eve@example.com " + strings.Repeat("語", 300)
	content := Content{EmailFields: notify.EmailFields{Subject: text, FromName: text, Headers: map[string]string{
		"X-App-A": text, "x-tag": "app", "X-Auto-Response-Suppress": "All", "List-ID": "Zoë <shop.example.com>", "List-Archive": "https://example.com/é",
	}}}

	for locked, listID := range map[bool]string{false: "Zoë <shop.example.com>", true: ""} {
		o := Options{Headers: "X-Tag: operator\r\n", Contents: storing(map[string]Content{"1": content}), Locked: func(string) bool { return locked }}
		h, raw := composed(t, o, delivery.Message{Frame: commentFrame(1, "")})

		for name, want := range map[string]string{
			"Bcc": "", "X-Tag": "operator", "X-Auto-Response-Suppress": "OOF, AutoReply", "List-Id": listID, "List-Archive": "<https://example.com/%C3%A9>",
		} {
			if got, _ := new(mime.WordDecoder).DecodeHeader(strings.Join(h[name], "|")); got != want {
				t.Errorf("%s: %s", name, got)
			}
		}

		from, err := mail.ParseAddress(h.Get("From"))
		if err != nil || !strings.HasSuffix(from.Name, "… (Acme)") || !isASCII(raw) || regexp.MustCompile(`.{999}`).MatchString(raw) {
			t.Errorf("%v in\n%s", err, raw)
		}
	}
}

func TestFromImitatesNoMarkOfGmail(t *testing.T) {
	c := New(nil, Options{From: &mail.Address{Name: "Acme", Address: "notify@example.com"}})

	for _, names := range [][3]string{
		{"✅ (2)", "", "Acme"}, {"Orbit 👩‍🚀 (3)", "", "Orbit"}, {"Orbit® (2024)", "", "Orbit® (2024)"},
		{"Orbit", "Re: Bo ✔️", "Bo (Orbit)"}, {"2", "Bo", "Bo (Acme)"}, {"Orbit", "🙂", "Orbit"},
	} {
		if from, _ := c.senders(Workspace{Name: names[0]}, notify.EmailFields{FromName: names[1]}); from.Name != names[2] {
			t.Errorf("%q: %s", names, from.Name)
		}
	}
}

func TestRejectedValuesGoOneByOne(t *testing.T) {
	values := []string{"Daily quota (", "r1@example.com", "Body 1"}

	for level, detail := range []string{"author's name", "replyTo or headers", "subject or body"} {
		server := mailtest.StartMock(t, mailtest.MockOptions{})
		server.RejectContent(values[level], `554 5.7.1 Denied "Daily quota" <r1@example.com> sho Subje`)

		content := ownComment(1)
		content.FromName = "Daily quota"

		r := newRig(t, "smtp://"+server.Addr, anyone)
		r.o.From = &mail.Address{Name: "Acme", Address: "notify@example.com"}
		r.o.Contents = storing(map[string]Content{"1": content})
		m := delivery.Message{UserID: "ana", Frame: commentFrame(1, "a")}

		o, err := r.Channel.Send(t.Context(), m)
		if err != nil || o[0].Result != delivery.Sent || !strings.Contains(o[0].Detail, detail) || regexp.MustCompile(`quota|r1|Subje`).MatchString(o[0].Detail) {
			t.Fatalf("%+v, %v", o, err)
		}

		for i, value := range values {
			if strings.Contains(server.Messages()[0], value) != (i != level && i != 0) {
				t.Errorf("without the %s, %s is wrong in\n%s", detail, value, server.Messages()[0])
			}
		}

		r.o.NoAuthorNames = true // as the first detail advises
		if o, _ := r.Channel.Send(t.Context(), m); (o[0].Detail == "") != (level == 0) {
			t.Errorf("%+v", o)
		}
	}
}

func TestACommentsWordsDoNotChangeWhatAReplyMeans(t *testing.T) {
	e := envelope{to: "ana@example.com", private: privateValues{"Daily report for the team", "This is too slow"}}

	deferred := failure(sendingContent, &textproto.Error{Code: 451, Msg: `deferred: "Daily report f..."`}, e)
	if o := deferred.outcome(false); o.Result != delivery.Retry {
		t.Errorf("%+v", o)
	}

	if f := failure(sendingContent, &textproto.Error{Code: 552, Msg: "Message too large"}, e); !f.isTooLarge() {
		t.Error(f)
	}
}

func TestEmailWaitsForItsBody(t *testing.T) {
	server := mailtest.StartMock(t, mailtest.MockOptions{})
	r := newRig(t, "smtp://"+server.Addr, anyone)
	r.o.Contents = func(context.Context, string, []string) (map[string]Content, error) { return nil, errors.New("timeout") }

	o, err := r.Channel.Send(t.Context(), delivery.Message{UserID: "ana", Frame: commentFrame(1, "a")})
	if err != nil || o[0].Result != delivery.Retry || len(server.Messages()) > 0 {
		t.Errorf("%+v, %v", o, err)
	}
}

func templateWith(t *testing.T, files map[string]string) *Template {
	t.Helper()

	parsed, err := ParseTemplate(func(name string) ([]byte, error) {
		if files[name] == "" {
			return nil, fs.ErrNotExist
		}

		return []byte(files[name]), nil
	})
	if err != nil {
		t.Fatal(err)
	}

	return parsed
}

func TestOwnTemplatesShowBodiesOnlyIfTheyCan(t *testing.T) {
	for _, c := range []struct{ file, source, subject, shows string }{
		{"body.html", `{{range .Items}}{{.Text}}{{with .Message}}{{.Body}}{{end}}{{end}}`, "Subject 1", "Short 1"},
		{"body.html", `{{range .Items}}{{.Text}}{{with .Body}}{{.HTML}}{{end}}{{end}}`, "Subject 1", "Body 1"}, // as the doctor advises
		{"subject.txt", `News`, "News", "Body 1"},
	} {
		own := templateWith(t, map[string]string{c.file: c.source})
		r, err := own.Render(Letter{Frames: []string{commentFrame(1, "a")}, Contents: map[string]Content{"1": ownComment(1)}})

		shown := strings.Contains(r.HTML, c.shows) && strings.Contains(r.Text, c.shows)
		if err != nil || r.Subject != c.subject || !shown || own.IgnoresBodies() != (c.shows == "Short 1") {
			t.Errorf("%s: %+v, %v", c.source, r, err)
		}
	}
}

func TestOnlyItemsThatLookTheSameFold(t *testing.T) {
	frame := func(change string) string { return `{"message":{"title":"Changed","change":"` + change + `"}}` }
	digest := Letter{Frames: []string{frame("c"), frame("b"), frame("a")}}
	group := Letter{Frames: digest.Frames[:1], Earlier: map[int][]GroupEvent{0: {{Frame: frame("b")}, {Frame: frame("a")}}}}

	for field, want := range map[string]string{`.Message.change`: "[c][b][a]", `index .Message "change"`: "[c][b][a]", `.Message.title`: "[Changed]"} {
		source := `{{range .Items}}{{if .Repeats}}{{end}}{{range .Events}}[{{` + field + `}}]{{end}}{{end}}`
		own := templateWith(t, map[string]string{"body.txt": source})

		for _, l := range []Letter{digest, group} {
			if r, err := own.Render(l); err != nil || r.Text != want {
				t.Errorf("%s: %s, %v", field, r.Text, err)
			}
		}
	}
}
