package email

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	htmltemplate "html/template"
	"io"
	"io/fs"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"text/template"
	"time"

	"herald/internal/base/input"
	"herald/internal/delivery"
	"herald/internal/delivery/display"
)

// Letter is what one e-mail is about.
type Letter struct {
	Frames         []string       // notifications as clients get them, in a digest's order; at least one
	Count          int            // of all notifications, also those beyond Frames; default: len(Frames)
	Locale         string         // a language tag; default: English
	Zone           *time.Location // default: UTC
	Brand          Brand
	Sender         string   // the product's name; optional
	AppURL         *url.URL // the default link, and the base of relative ones; nil: those are left out
	UnsubscribeURL string   // optional
	SettingsURL    string   // optional

	Earlier map[int][]GroupEvent // of groups, newest first, by index in Frames; optional
	NoActor map[int]bool         // see delivery.Groups; optional

	Items []delivery.DigestItem // see delivery.Digest; optional

	OneThing   bool     // the notifications beyond Frames are about the thing of the first
	Schedule   string   // "daily" or "weekly", if it is that digest of the reader
	Continued  bool     // it has what an earlier digest had no room for
	KindLabels []string // of all its kinds; optional

	MayContinue bool // see delivery.Digest
	Pause       delivery.PauseStage
	Complete    map[string]bool // the frames of the items that have delivery.DigestItem.Complete; optional

	Workspaces    map[string]Workspace // of the frames, by id; optional
	WorkspaceName string               // of the registered workspace that all frames are of, if any
	SharedLogo    bool                 // the logo is not that workspace's own

	Essential bool // the reader cannot turn it off, so it is no reminder of something unread
	Test      bool // the doctor sends it

	Contents map[string]Content // of the frames, by emailId; optional
	reserved int                // bytes of maxBody that headers take
}

// Rendered is the content of an e-mail. Subject is a single line.
type Rendered struct {
	Subject, Text, HTML string
	Language            string // for Content-Language: "de", or "he, en" for a translation among the English fixed texts

	listing *delivery.Listing
}

// Page is what a template gets.
type Page struct {
	*Words
	Palette
	Locale, Sender, Logo, AppURL, UnsubscribeURL string

	WorkspaceName string // as in Letter
	SharedLogo    bool

	Items []Item
	Count int
	More  string // "and 5 more", if Items stand for fewer than Count

	Subject           string
	Headline, Summary string // above the items of a digest; Summary is their number, unless Headline is
	SharedTitle       bool   // Headline is the title of all items
	SharedLink        string // where they then all lead, if none has actions
	Why               string // the reason for this e-mail

	SettingsURL, Settings, EarlierLabel string

	Follows   string // "5 more follow in another email"; More then leaves those out
	Continues string // says that this is that other email, or that the user's pause has held its notifications
	Compact   bool   // there are so many items that the simple ones should take one line each

	Conversation bool   // Items are single events, oldest first, and may have a Body
	ReadMore     string // the link after a Body that is cut

	// Only operators' templates show these.
	Heading string // "3 unread notifications"
	Reason  string // the same for all kinds

	mixed    bool // it is about several things, so its Items stay as they are in any digest
	listing  *delivery.Listing
	unlisted int // the number in More
	room     int // for both encoded parts, in bytes

	mustFollow func(frame string) bool // reports whether a notification gets a further email if it is not listed
	following  int                     // how many of all notifications would, if the template shows Follows
	mayCompact bool
}

// Template makes e-mails. It is safe for concurrent use.
type Template struct {
	subject, text, html executor
	languages           languageSet

	announces bool // both bodies show Page.Follows
	condenses bool // both bodies show Item.Repeats, so its digests are folded and shortened

	ignoresBodies bool
	printed       [][]string // the bodies' matches of printedField
}

// IgnoresBodies reports whether e-mails show only messages, because one of the operator's templates lacks Item.Body.
func (t *Template) IgnoresBodies() bool { return t.ignoresBodies }

// printsBodies tries both parts on an example.
func (t *Template) printsBodies() bool {
	content := Content{HTML: "<b>example body</b>", Text: "example body"}
	r, err := t.Render(Letter{Frames: []string{example}, Contents: map[string]Content{"f": content}})

	return err == nil && strings.Contains(r.HTML, content.HTML) && strings.Contains(r.Text, content.Text)
}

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
// with fs.ErrNotExist it uses the default, but one of them must exist, or one of wordFiles.
func ParseTemplate(read func(name string) ([]byte, error), wordFiles ...string) (*Template, error) {
	found := len(wordFiles) > 0
	t, err := parseTemplate(func(name string) ([]byte, error) {
		text, err := read(name)
		found = found || err == nil
		return text, err
	})
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, errors.New("has none of subject.txt, body.txt and body.html, and no words.<tag>.json")
	}

	err = t.tryExamples()
	if err != nil {
		return nil, err
	}

	t.ignoresBodies = !t.printsBodies()
	t.languages, err = languages.with(wordFiles, read)
	if err != nil {
		return nil, err
	}

	return t, nil
}

const example = `{"kind":"example","ts":1,"emailId":"f","message":{"title":"a","text":"b","url":"https://example.com/","avatar":"https://example.com/a.png",` +
	`"severity":"info","actions":[{"label":"c"}]},"group":{"actorCount":1,"actors":[{"name":"d"}]}}`

func (t *Template) tryExamples() error {
	earlier := map[int][]GroupEvent{0: {{Frame: strings.Replace(example, `"b"`, `"e"`, 1), HasActor: true}}}
	for _, l := range []Letter{{Frames: []string{example}, Earlier: earlier}, {Frames: []string{example, example}, Count: 3}} {
		if _, err := t.Render(l); err != nil {
			return err
		}
	}
	return nil
}

// fieldPrefix matches a template action up to the name of a field. It does not match a template comment.
const fieldPrefix = `\{\{([^}/]*[\s(|])?(\$\w*)?\.`

var (
	repeatsField = regexp.MustCompile(fieldPrefix + `Repeats\b`)
	followsField = regexp.MustCompile(fieldPrefix + `Follows\b`)
)

// parseTemplate uses the default for each missing file.
func parseTemplate(read func(name string) ([]byte, error)) (*Template, error) {
	var failed error
	sources := map[string]string{}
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
		sources[name] = s
		return s
	}
	funcs := template.FuncMap{"lines": lines, "button": button, "orBlank": orBlank, "wrap": wrap, "wrapLabel": wrapLabel}
	subject, subjectErr := template.New("subject.txt").Funcs(funcs).Parse(source("subject.txt"))
	text, textErr := template.New("body.txt").Funcs(funcs).Parse(source("body.txt"))
	html, htmlErr := htmltemplate.New("body.html").Funcs(funcs).Parse(source("body.html"))
	if err := cmp.Or(failed, subjectErr, textErr, htmlErr); err != nil {
		return nil, err
	}
	for _, t := range slices.Concat(subject.Templates(), text.Templates()) {
		walk(t.Root, blankArguments)
		walk(t.Root, blankOutput)
	}
	for _, t := range html.Templates() {
		walk(t.Tree.Root, blankArguments)
		walk(t.Tree.Root, disguiseConditionals)
	}

	return &Template{
		subject: subject, text: text, html: html, languages: languages,
		announces: followsField.MatchString(sources["body.txt"]) && followsField.MatchString(sources["body.html"]),
		condenses: repeatsField.MatchString(sources["body.txt"]) && repeatsField.MatchString(sources["body.html"]),
		printed:   printedField.FindAllStringSubmatch(sources["body.txt"]+" "+sources["body.html"], -1),
	}, nil
}

// button lets a template lay out a link like a notification's actions.
func button(label, link string) []Action { return []Action{{label, link}} }

func lines(s string) []string { return strings.Split(s, "\n") }

const (
	maxSubject = 150 // characters
	// maxBody is for both encoded parts. With the headers it keeps a message below the 102 KB at which Gmail hides
	// the rest, including the unsubscribe link.
	maxBody = 96_000
)

// Render makes an e-mail. It cuts texts or lists fewer notifications if the message would be too long.
func (t *Template) Render(l Letter) (Rendered, error) {
	if len(l.Frames) == 0 {
		return Rendered{}, errors.New("an email needs a notification")
	}
	w := t.languages.closest(l.Locale)
	p := Page{Words: w, Palette: l.Brand.palette(), Logo: l.Brand.Logo, Locale: cmp.Or(l.Locale, w.Lang), Sender: l.Sender, UnsubscribeURL: l.UnsubscribeURL, Count: max(l.Count, len(l.Frames))}
	p.WorkspaceName, p.SharedLogo = l.WorkspaceName, l.SharedLogo
	p.Heading, p.Reason = l.purpose(w, p.Count)
	p.Why, p.EarlierLabel = l.footerReason(w), w.Email.Earlier
	p.SettingsURL, p.Settings = l.SettingsURL, w.Email.Settings
	if l.AppURL != nil {
		p.AppURL = l.AppURL.String()
	}

	subject := display.OneLine(l.fields().Subject, maxSubject)
	p.Conversation = !t.ignoresBodies && slices.ContainsFunc(slices.Collect(maps.Values(l.Contents)), Content.HasBody)

	p.ReadMore = w.Email.ReadMore
	p.mixed = l.mixed()
	p.room = maxBody - l.reserved

	p.Continues = l.introduction(w)
	p.mayCompact = l.Pause != delivery.NoPause
	p.mustFollow = func(frame string) bool { return l.MayContinue || l.isComplete(frame) }
	if t.announces && p.Count > 1 {
		p.following = p.countFollowing(l.itemFrames())
	}

	for i, frame := range l.Frames {
		it, err := item(frame, l, w)
		if err != nil {
			return Rendered{}, err
		}
		it.complete = l.isComplete(frame)
		if l.NoActor[i] {
			it.dropAuthor()
		}
		if err := it.addEarlier(l.Earlier[i], l, w, t); err != nil {
			return Rendered{}, err
		}
		p.Items = append(p.Items, it)
	}

	p.setHeadline(l)
	p.Subject = cmp.Or(subject, p.Subject)

	rows := l.rows(p.Items, t)
	listed := len(rows)

	if p.Conversation {
		var err error
		if rows, err = t.withBodies(p, rows, l); err != nil {
			return Rendered{}, err
		}
	}

	if p.mixed && len(rows) < listed {
		kept := p.withRows(rows)
		p.Subject = kept.digestSubject()
	}

	r, err := t.fit(p, rows)
	if err != nil {
		return r, err
	}

	if p.following > 1 && !l.MayContinue {
		r.listing.NoteAlike(l.alike(t))
	}
	if p.Count > 1 {
		l.noteOmissions(r.listing, rows)
	}

	return r, nil
}

// introduction returns the sentence above an email that continues an earlier one, or that the user's pause has held.
func (l Letter) introduction(w *Words) string {
	switch {
	case l.Continued:
		return w.Email.Continues
	case l.Pause == delivery.DuringPause:
		return w.Email.DuringPause
	case l.Pause == delivery.AfterPause:
		return w.Email.AfterPause
	}

	return ""
}

const testReason = "You are receiving this email because somebody ran gateway doctor with your address."

// purpose returns Page.Heading and Page.Reason for an e-mail with count notifications.
func (l Letter) purpose(w *Words, count int) (heading, reason string) {
	switch {
	case l.Test:
		return "Test message", testReason
	case l.Essential:
		return w.count(w.Email.Important, count), w.Email.EssentialReason
	case l.sentAnyway():
		return w.count(w.Email.Notifications, count), w.Email.TurnedOn
	}

	return w.count(w.Email.Unread, count), w.Reason
}

func (t *Template) execute(p Page) (Rendered, error) {
	if p.Conversation && !p.mixed {
		p = p.asConversation()
	}

	var subject, text, html strings.Builder
	if err := cmp.Or(t.subject.Execute(&subject, p), t.text.Execute(&text, p), t.html.Execute(&html, p)); err != nil {
		return Rendered{}, err
	}

	return Rendered{
		Subject:  cmp.Or(display.OneLine(subject.String(), maxSubject), p.Heading),
		Text:     text.String(),
		HTML:     restoreConditionals(html.String()),
		Language: p.languages(),
		listing:  p.listing,
	}, nil
}

// Section is the part of a digest under one heading.
type Section struct {
	Workspace string // the id; empty: there is no heading
	Name      string // of the workspace, if it is registered
	Items     []Item
}

// Sections returns Items in one section or, if they are of several workspaces, in one for each. Items without a
// workspace come first, then the workspace with the newest item.
func (p Page) Sections() []Section {
	sections := []Section{{}}
	for _, it := range p.Items {
		i := slices.IndexFunc(sections, func(s Section) bool { return s.Workspace == it.Workspace })
		if i < 0 {
			i, sections = len(sections), append(sections, Section{Workspace: it.Workspace, Name: it.WorkspaceName})
		}
		sections[i].Items = append(sections[i].Items, it)
	}
	if named := len(sections) - 1; named < 2 {
		return []Section{{Items: p.Items}}
	}
	for i, s := range sections {
		sections[i].Workspace = display.OneLine(s.Workspace, maxTitle)
	}
	return slices.DeleteFunc(sections, func(s Section) bool { return len(s.Items) == 0 })
}

// NamedSections is Sections for a template that shows no ids: the items of all workspaces without a name come first,
// in one section. An e-mail of a single workspace has no heading.
func (p Page) NamedSections() []Section {
	if p.WorkspaceName != "" {
		return []Section{{Items: p.Items}}
	}

	sections := []Section{{}}
	for _, it := range p.Items {
		i := 0
		if it.WorkspaceName != "" {
			i = slices.IndexFunc(sections, func(s Section) bool { return s.Workspace == it.Workspace })
		}
		if i < 0 {
			i = len(sections)
			sections = append(sections, Section{Workspace: it.Workspace, Name: it.WorkspaceName})
		}
		sections[i].Items = append(sections[i].Items, it)
	}

	return slices.DeleteFunc(sections, func(s Section) bool { return len(s.Items) == 0 })
}

// languages names the first language of an item that is not that of the fixed texts, and then theirs.
func (p Page) languages() string {
	own, _, _ := strings.Cut(p.Lang, "-")
	for _, it := range p.Items {
		tag := cmp.Or(it.TitleLanguage.Lang, it.TextLanguage.Lang)
		if base, _, _ := strings.Cut(tag, "-"); base != "" && base != own {
			return base + ", " + p.Lang
		}
	}
	return p.Lang
}
