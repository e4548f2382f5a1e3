package email

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	htmltemplate "html/template"
	"io"
	"io/fs"
	"net/url"
	"slices"
	"strings"
	"text/template"

	"herald/internal/input"
)

// Letter is what one e-mail is about.
type Letter struct {
	Frames         []string // notifications as clients get them, newest first; at least one
	Count          int      // of all notifications, also those beyond Frames; default: len(Frames)
	Locale         string   // a language tag; default: English
	Sender         string   // the product's name; optional
	AppURL         *url.URL // relative links are resolved against it; nil: they are left out
	UnsubscribeURL string   // optional
}

// Rendered is the content of an e-mail. Subject is a single line.
type Rendered struct {
	Subject, Text, HTML string
	Language            string // for Content-Language: "de", or "he, en" for a translation among the English fixed texts
}

// Page is what a template gets.
type Page struct {
	*Words
	Locale, Sender, AppURL, UnsubscribeURL string

	Items   []Item
	Count   int
	Heading string // "3 unread notifications"
	More    string // "and 5 more", if Items has fewer than Count
}

// Template makes e-mails. It is safe for concurrent use.
type Template struct{ subject, text, html executor }

type executor interface {
	Execute(io.Writer, any) error
}

//go:embed template
var files embed.FS

var standard = func() *Template {
	t, err := parseTemplate(func(string) ([]byte, error) { return nil, fs.ErrNotExist })
	if err != nil {
		panic(err)
	}
	return t
}()

// Render makes an e-mail with the default template. It fails if there is no frame, or one is not JSON.
func Render(l Letter) (Rendered, error) { return standard.Render(l) }

// ParseTemplate reads subject.txt, body.txt and body.html, and tries them on examples. Where read fails
// with fs.ErrNotExist it uses the default, but one of them must exist.
func ParseTemplate(read func(name string) ([]byte, error)) (*Template, error) {
	found := false
	t, err := parseTemplate(func(name string) ([]byte, error) {
		text, err := read(name)
		found = found || err == nil
		return text, err
	})
	if err != nil {
		return nil, err
	} else if !found {
		return nil, errors.New("has none of subject.txt, body.txt and body.html")
	}
	const example = `{"kind":"example","message":{"title":"a","text":"b","url":"https://example.com/","avatar":"https://example.com/a.png",` +
		`"severity":"info","actions":[{"label":"c"}]},"group":{"actorCount":1,"actors":[{"name":"d"}]}}`
	for _, l := range []Letter{{Frames: []string{example}}, {Frames: []string{example, example}, Count: 3}} {
		if _, err := t.Render(l); err != nil {
			return nil, err
		}
	}
	return t, nil
}

func parseTemplate(read func(name string) ([]byte, error)) (*Template, error) {
	var failed error
	source := func(name string) string {
		text, err := read(name)
		if errors.Is(err, fs.ErrNotExist) {
			text, err = files.ReadFile("template/" + name)
		}
		s := strings.ReplaceAll(string(input.Text(text)), "\r\n", "\n")
		if err == nil && strings.TrimSpace(s) == "" {
			err = fmt.Errorf("%s is empty", name)
		} else if err == nil && strings.ToValidUTF8(s, "") != s {
			err = fmt.Errorf("%s is not UTF-8", name)
		}
		failed = cmp.Or(failed, err)
		return s
	}
	subject, subjectErr := template.New("subject.txt").Parse(source("subject.txt"))
	text, textErr := template.New("body.txt").Parse(source("body.txt"))
	html, htmlErr := htmltemplate.New("body.html").Funcs(htmltemplate.FuncMap{"lines": lines}).Parse(source("body.html"))
	return &Template{subject, text, html}, cmp.Or(failed, subjectErr, textErr, htmlErr)
}

func lines(s string) []string { return strings.Split(s, "\n") }

const (
	maxSubject = 150 // characters
	// maxHTML keeps a message below the 102 KB at which Gmail hides the rest, with the link to unsubscribe.
	maxHTML = 85_000
)

// Render makes an e-mail. It lists fewer notifications if the HTML would be too long.
func (t *Template) Render(l Letter) (Rendered, error) {
	if len(l.Frames) == 0 {
		return Rendered{}, errors.New("an e-mail needs a notification")
	}
	w := wordsFor(l.Locale)
	p := Page{Words: w, Locale: cmp.Or(l.Locale, w.Lang), Sender: l.Sender, UnsubscribeURL: l.UnsubscribeURL, Count: max(l.Count, len(l.Frames))}
	if p.Heading = w.count(w.unread, p.Count); l.AppURL != nil {
		p.AppURL = l.AppURL.String()
	}
	for _, frame := range l.Frames {
		it, err := item(frame, l.Locale, w, l.AppURL)
		if err != nil {
			return Rendered{}, err
		}
		p.Items = append(p.Items, it)
	}
	for ; ; p.Items = slices.Clip(p.Items[:len(p.Items)*3/4]) {
		if rest := p.Count - len(p.Items); rest > 0 {
			p.More = w.count(w.more, rest)
		}
		var subject, text, html strings.Builder
		if err := cmp.Or(t.subject.Execute(&subject, p), t.text.Execute(&text, p), t.html.Execute(&html, p)); err != nil {
			return Rendered{}, err
		}
		if html.Len() <= maxHTML || len(p.Items) == 1 {
			return Rendered{cmp.Or(oneLine(subject.String(), maxSubject), p.Heading), text.String(), html.String(), p.languages()}, nil
		}
	}
}

func (p Page) languages() string {
	for _, it := range p.Items { // all translations are of the locale's language
		tag := cmp.Or(it.TitleLanguage.Lang, it.TextLanguage.Lang)
		if base, _, _ := strings.Cut(strings.ToLower(tag), "-"); base != "" && base != p.Lang {
			return base + ", " + p.Lang
		}
	}
	return p.Lang
}
