package email

import (
	"cmp"
	"html/template"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"herald/internal/delivery/display"
)

// PageState says which screen the page behind an unsubscribe link shows.
type PageState string

// The states of the unsubscribe page.
const (
	Ask        PageState = "ask"
	Done       PageState = "done"
	Undone     PageState = "undone"
	Expired    PageState = "expired"     // it is too late to undo
	NotOffered PageState = "not_offered" // the link does not offer the posted choice, so the page asks again
	Invalid    PageState = "invalid"
	Failed     PageState = "failed"
)

// UnsubscribeChoice is an option on the unsubscribe page. The page's form posts the choice in its field "only", except
// for the choice Everything.
type UnsubscribeChoice string

// The options on the unsubscribe page.
const (
	OnlyResource UnsubscribeChoice = "about"
	Daily        UnsubscribeChoice = "daily" // stops nothing, but puts the email's kinds on a daily schedule
	// DailyEntries is like Daily, but also covers related kinds. If the email's kind matches a pattern such as
	// "comment.*" in the kinds file (the operator's settings for each kind), it covers all kinds with that pattern.
	DailyEntries  UnsubscribeChoice = "entry_daily"
	OnlyKind      UnsubscribeChoice = "kind"
	OnlyEntry     UnsubscribeChoice = "entry"
	OnlyWorkspace UnsubscribeChoice = "workspace"
	Everything    UnsubscribeChoice = ""
)

// CoversEntries reports whether the choice applies to whole patterns of the kinds file (UnsubscribeView.Entries), and
// not just to the email's own kinds.
func (c UnsubscribeChoice) CoversEntries() bool { return c == OnlyEntry || c == DailyEntries }

func (c UnsubscribeChoice) isSchedule() bool { return c == Daily || c == DailyEntries }

func (c UnsubscribeChoice) unsubscribes() bool { return c != OnlyResource && !c.isSchedule() }

// UnsubscribeView is the data for the unsubscribe page. Only Step is required.
type UnsubscribeView struct {
	Step   PageState
	Locale string
	Sender string
	Brand  Brand
	AppURL string // the page links to the app, and to its notification settings
	Action string // the URL that the forms post to; default: the page's own URL

	Template *Template // provides the translations; default: the built-in ones
	// Product is the name of the product in which the user has an account. Sender can differ from it, because Sender
	// may be a workspace's name.
	Product   string
	Address   string // the recipient's email address, masked
	EmailOnly bool   // the email has a notification that is not in the inbox

	Offers        []UnsubscribeChoice // the choices that the user has not made yet
	Main          UnsubscribeChoice   // the choice that the page shows first
	Title         string              // the title from the email, used as the name of the resource
	Labels        []string            // the labels of the email's kinds, if all of them have one
	Entries       []string            // the kinds file's wildcard patterns that match the email's kinds
	InWorkspace   bool
	WorkspaceName string
	Registered    bool     // the workspace is registered, so Daily applies only in that workspace
	StaysHere     bool     // OnlyKind and OnlyEntry apply only to the workspace
	SomeLocked    bool     // some kinds are still sent after an unsubscribe
	Unmutable     []string // the labels of the kinds that are still sent after OnlyResource
	Nested        []string // the labels of the kinds that are still sent after OnlyEntry

	Already []UnsubscribeChoice // the choices that the user has already made, and that affect this email
	Weekly  bool                // such emails are already sent once a week
	Off     bool                // such emails are already off, whoever turned them off

	UndoTokens map[UnsubscribeChoice]string // for Ask: the tokens of the choices in Already that can still be undone

	// Stopped is the choice that the user made. It is set if Step is Done. If Step is Undone, it is valid only if
	// KnowsUndone is true.
	Stopped   UnsubscribeChoice
	Widened   bool   // for Done: more email was stopped than the user had asked for
	UndoToken string // for Done: the token that the undo button posts

	KnowsUndone bool

	Retry url.Values // for Failed: the form to post again, or nil to reload the page
}

// maxPageName is the maximum length of a name or title within a sentence, in characters.
const maxPageName = 100

// sentence returns text as HTML, with its # replaced by a list of names. Each name is wrapped in <bdi>, so that a
// right-to-left name does not reorder the sentence.
func (p *pageWords) sentence(text string, names ...string) template.HTML {
	before, after, _ := strings.Cut(text, "#")

	isolated := make([]string, len(names))
	for i, name := range names {
		isolated[i] = "<bdi>" + template.HTMLEscapeString(display.OneLine(name, maxPageName)) + "</bdi>"
	}

	list := strings.Join(isolated, p.Comma)
	if strings.HasSuffix(list, ".</bdi>") { // the period of "Acme Inc." also ends the sentence
		after = strings.TrimPrefix(after, ".")
	}

	return template.HTML(template.HTMLEscapeString(before) + list + template.HTMLEscapeString(after))
}

// option holds the texts that the page shows for a choice: to offer it, to confirm it, and to confirm its undoing.
type option struct {
	Choice              UnsubscribeChoice
	Label, Done, Undone template.HTML
	Title               string        // the resource's title
	Hint                template.HTML // says what the choice will apply to
	Reach               string        // says in which workspaces it applies
	Except              template.HTML // says which emails will still be sent
	UndoToken           string        // set for a fact that can still be undone
}

// quotedLabels returns the quoted labels of the kinds that a choice covers. It returns none if they would not describe
// the choice exactly.
func (v UnsubscribeView) quotedLabels(choice UnsubscribeChoice, w *Words) (quoted []string) {
	coversLess := len(v.Entries) > 0 && !choice.CoversEntries()
	if coversLess || len(v.Labels) > maxLabels {
		return nil
	}

	for _, label := range v.Labels {
		quoted = append(quoted, strings.Replace(w.Email.Quote, "#", display.OneLine(label, maxName), 1))
	}

	return quoted
}

func (v UnsubscribeView) option(choice UnsubscribeChoice, w *Words) option {
	p := w.Page
	say := p.sentence
	labels := v.quotedLabels(choice, w)

	o := option{Choice: choice, Undone: say(p.TheseUndone)}
	if v.InWorkspace {
		o.Reach = p.Everywhere
	}

	switch choice {
	case OnlyResource:
		o = option{Choice: choice, Label: say(p.Thing), Done: say(p.ThingDone), Undone: say(p.ThingUndone), Title: v.Title}
		o.Hint = o.Done
		if v.Title != "" {
			o.Label = say(p.Titled, v.Title)
		}
		if len(v.Unmutable) > 0 {
			o.Except = say(p.StillArrive, v.Unmutable...)
			o.Hint += " " + o.Except
		}
	case Daily, DailyEntries:
		o.Label = say(p.Daily)
		o.Done = say(p.DailyThese)
		o.Undone = say(p.DailyUndone)
		o.Except = say(p.Urgent)
		if len(labels) > 0 {
			o.Hint = say(p.DailyHint, labels...)
			o.Done = say(p.DailyLabelled, labels...)
		}
		if v.Registered {
			o.Reach = p.OnlyHere
		}
	case OnlyKind, OnlyEntry:
		o.Label = say(p.Kind)
		o.Done = say(p.KindDone)
		if len(labels) > 0 {
			o.Label = say(p.Labelled, labels...)
			o.Done = say(p.LabelledDone, labels...)
			o.Undone = say(p.LabelledUndone, labels...)
		}
		if v.StaysHere {
			o.Reach = p.OnlyHere
		}
		if choice == OnlyEntry && len(v.Nested) > 0 {
			o.Except = say(p.StillArrive, v.Nested...)
		}
	case OnlyWorkspace:
		o.Label = say(p.Unnamed)
		o.Done = say(p.UnnamedDone)
		o.Reach = ""
		if v.WorkspaceName != "" {
			o.Label = say(p.Named, v.WorkspaceName)
			o.Done = say(p.NamedDone, v.WorkspaceName)
			o.Undone = say(p.NamedUndone, v.WorkspaceName)
			// Say that only this workspace is affected. Otherwise the user could take the workspace's name for the name
			// of the email's sender.
			o.Reach = p.OnlyHere
		}
	default:
		o.Label = say(p.All)
		o.Done = say(p.AllDone)
		o.Undone = say(p.AllUndone)
	}

	if v.SomeLocked && (choice == OnlyWorkspace || choice == Everything) {
		o.Except = say(w.Essential)
	}

	return o
}

// menu is the layout of the page's options.
type menu struct {
	Main    *option // nil if the email is already off
	Heading string  // the heading above Others
	Others  []option
	Wider   *option // the option that stops all email; set only if Main is a narrower option
}

func (v UnsubscribeView) menu(w *Words) menu {
	if v.Step != Ask && v.Step != NotOffered {
		return menu{}
	}

	p := w.Page
	leads := slices.Contains(v.Offers, v.Main) && !v.Off && !v.unsubscribed()

	m := menu{Heading: p.Others}
	if leads && (v.Main == OnlyWorkspace || v.Main == Everything) {
		m.Heading = p.Fewer
	}

	for _, choice := range v.Offers {
		o := v.option(choice, w)

		switch {
		case leads && choice == v.Main:
			m.Main = &o
		case leads && choice == Everything:
			m.Wider = &o
		default:
			m.Others = append(m.Others, o)
		}
	}

	return m
}

// unsubscribed reports whether one of the user's own unsubscribes covers the email.
func (v UnsubscribeView) unsubscribed() bool {
	return slices.ContainsFunc(v.Already, UnsubscribeChoice.unsubscribes)
}

// facts returns a sentence about each of the user's settings that already affects this email. Each sentence is in an
// option's Done field.
func (v UnsubscribeView) facts(w *Words) (facts []option) {
	p := w.Page

	for _, choice := range v.Already {
		o := v.option(choice, w)
		o.UndoToken = v.UndoTokens[choice]

		switch choice {
		case OnlyResource:
			o.Done = p.sentence(p.Muted)
		case Daily:
			// Do not name the kinds, because the user's daily schedule may cover more or fewer kinds than this page
			// offers.
			o.Done = p.sentence(p.DailyThese)
		}
		facts = append(facts, o)
	}

	if v.Weekly {
		facts = append(facts, option{Done: p.sentence(p.WeeklyThese)})
	}
	if v.Off && !v.unsubscribed() {
		facts = append(facts, option{Done: p.sentence(p.OffText)})
	}

	return facts
}

// namesUndone reports whether the page may say that the emails of the undone choice will resume. Another setting may
// still stop them, or the user may have made the same choice again before reloading the page.
func (v UnsubscribeView) namesUndone() bool {
	switch {
	case !v.KnowsUndone:
		return false
	case v.Stopped == OnlyResource:
		return !slices.Contains(v.Already, OnlyResource)
	case v.Stopped.isSchedule() && slices.Contains(v.Already, Daily):
		return false
	default:
		return !v.Off && !v.unsubscribed()
	}
}

func (v UnsubscribeView) heading(w *Words) string {
	p := w.Page

	switch {
	case v.Step == Ask && v.unsubscribed():
		return w.Done
	case v.Step == Ask && v.Off:
		return p.Off
	case v.Step == Done && v.Stopped == OnlyResource:
		return p.Muted
	case v.Step == Done && v.Stopped.isSchedule():
		return p.DailyDone
	}

	headings := map[PageState]string{
		Ask: w.Question, Done: w.Done, Undone: p.Undone, Expired: p.Expired, NotOffered: p.NotOffered, Invalid: w.Invalid, Failed: w.Failed,
	}

	return headings[v.Step]
}

// keepHyphenatedWords escapes a text, and keeps a line from breaking inside the word "e-mail".
func keepHyphenatedWords(text string) template.HTML {
	return template.HTML(hyphenated.ReplaceAllString(template.HTMLEscapeString(text), `<span class="word">$0</span>`))
}

var hyphenated = regexp.MustCompile(`(?i)\be-mails?`)

var page = template.Must(
	template.New("unsubscribe.html").Funcs(template.FuncMap{"unbroken": keepHyphenatedWords}).ParseFS(files, "template/unsubscribe.html"),
)

// UnsubscribePage renders the page. The HTML has no script, and loads nothing but the logo.
func UnsubscribePage(v UnsubscribeView) (string, error) {
	w := cmp.Or(v.Template, standard).languages.closest(v.Locale)

	var html strings.Builder
	err := page.Execute(&html, map[string]any{
		"View": v, "Words": w, "Page": w.Page, "Heading": v.heading(w), "Colors": v.Brand.palette(),
		"Menu": v.menu(w), "Entries": strings.Join(v.Entries, " "), "Facts": v.facts(w), "Stopped": v.option(v.Stopped, w),
		"Unsubscribes": v.Stopped.unsubscribes(), "NamesUndone": v.namesUndone(), "CanRetry": v.Retry != nil,
		"SentTo": w.Page.sentence(w.Page.SentTo, v.Address), "StaysInApp": !v.EmailOnly && (v.Main != OnlyResource || v.Step == Done),
		"SettingsURL": settingsURL(v.AppURL), "Settings": w.Email.Settings,
	})

	return html.String(), err
}
