package email

import (
	"html/template"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"herald/internal/delivery/display"
)

// Step is what the page behind an unsubscribe link shows.
type Step string

// The steps.
const (
	Ask        Step = "ask"
	Done       Step = "done"
	Undone     Step = "undone"
	Expired    Step = "expired"     // it is too late to undo
	NotOffered Step = "not_offered" // the link does not have the choice; the page asks again
	Invalid    Step = "invalid"
	Failed     Step = "failed"
)

// Choice is what a reader stops. The narrow ones are the values of the form's field "only".
type Choice string

// The choices.
const (
	OnlyThing     Choice = "about"
	Daily         Choice = "daily" // it stops nothing, but collects the e-mails
	OnlyKind      Choice = "kind"
	OnlyWorkspace Choice = "workspace"
	Everything    Choice = ""
)

// UnsubscribeView is the content of the page. Only Step is required.
type UnsubscribeView struct {
	Step   Step
	Locale string
	Sender string
	Brand  Brand
	AppURL string // the page links to the app, and to the settings in it
	Action string // where the forms post to; default: the page's own URL

	Offers        []Choice // those that are not made yet
	Title         string   // that the e-mail had, and that names its thing
	KindLabel     string
	PartOfLabel   bool // the label is that of a wider pattern
	InWorkspace   bool
	WorkspaceName string
	Registered    bool     // Daily is limited to the workspace
	SomeLocked    bool     // some kinds are sent in spite of an unsubscribe
	Unmutable     []string // the labels of the kinds that are sent in spite of a mute

	Already []Choice // what the reader has stopped or collected, as far as it concerns this e-mail
	Weekly  bool     // such e-mails come once a week
	Off     bool     // such e-mails are off, by anybody's switch

	Stopped   Choice // with Done, and with Undone if KnowsUndone
	Widened   bool   // with Done: the reader had asked for less
	UndoToken string // with Done

	KnowsUndone bool

	Retry url.Values // with Failed: the form to post again; nil: the page is reloaded
}

// phrase is a text around a name, whose direction must not affect it.
type phrase struct{ Before, Name, After string }

// fill puts a name in place of the # in a text.
func fill(text, name string) phrase {
	before, after, _ := strings.Cut(text, "#")
	if strings.HasSuffix(name, ".") { // "Acme Inc." also ends the sentence
		after = strings.TrimPrefix(after, ".")
	}

	return phrase{before, display.OneLine(name, maxWorkspaceName), after}
}

// option is the wording of a choice: before it is made, afterwards, and once it is undone.
type option struct {
	Choice              Choice
	Label, Done, Undone phrase
	Title               string // of the thing
	Hint                string // what it will do
	Reach               string // in which workspaces
}

func (v UnsubscribeView) option(choice Choice, w *Words) option {
	p := pageWordsOf[w.Lang]
	o := option{Choice: choice, Undone: fill(p.TheseUndone, "")}
	if v.InWorkspace {
		o.Reach = p.KindHint
	}

	switch choice {
	case OnlyThing:
		o.Label, o.Done = fill(p.Thing, ""), fill(p.ThingDone, "")
		o.Undone = fill(p.ThingUndone, "")
		o.Title, o.Hint = v.Title, p.ThingHint
		o.Reach = ""
	case Daily:
		o.Hint = p.DailyThese
		if v.Registered {
			o.Reach = p.WorkspaceHint
		}

		o.Label, o.Done = fill(p.Daily, ""), fill(o.Hint, "")
		o.Undone = fill(p.DailyUndone, "")
	case OnlyKind:
		label := ""
		if v.KindLabel != "" && v.PartOfLabel {
			label = " (" + p.PartOf + ")"
			o.Hint = p.PartOfHint
		} else if v.KindLabel != "" {
			label = " (#)"
		}

		o.Label = fill(strings.Replace(p.Kind, "#", label, 1), v.KindLabel)
		o.Done = fill(strings.Replace(p.KindDone, "#", label, 1), v.KindLabel)
		o.Undone = fill(strings.Replace(p.KindUndone, "#", label, 1), v.KindLabel)
	case OnlyWorkspace:
		o.Label, o.Done = fill(p.Unnamed, ""), fill(p.UnnamedDone, "")
		o.Reach = p.WorkspaceHint
		if v.WorkspaceName != "" {
			o.Label, o.Done = fill(p.Named, v.WorkspaceName), fill(p.NamedDone, v.WorkspaceName)
			o.Undone = fill(p.NamedUndone, v.WorkspaceName)
		}
	default:
		o.Label, o.Done = fill(p.All, ""), fill(p.AllDone, "")
		o.Undone = fill(p.AllUndone, "")
	}

	return o
}

// unsubscribed reports whether the reader's own unsubscribe covers the e-mail.
func (v UnsubscribeView) unsubscribed() bool {
	return slices.ContainsFunc(v.Already, Choice.unsubscribes)
}

func (c Choice) unsubscribes() bool { return c != OnlyThing && c != Daily }

// facts returns the sentences about what is set already, in the field Done.
func (v UnsubscribeView) facts(w *Words) (facts []option) {
	p := pageWordsOf[w.Lang]

	for _, choice := range v.Already {
		o := v.option(choice, w)
		switch choice {
		case OnlyThing:
			o.Done = fill(p.Muted, "")
		case Daily: // the schedule may be wider or narrower than this page would have made it
			o.Done = fill(p.DailyThese, "")
		}
		facts = append(facts, o)
	}

	if v.Weekly {
		facts = append(facts, option{Done: fill(p.WeeklyThese, "")})
	}
	if v.Off && !v.unsubscribed() {
		facts = append(facts, option{Done: fill(p.OffText, "")})
	}

	return facts
}

func (v UnsubscribeView) heading(w *Words) string {
	p := pageWordsOf[w.Lang]

	switch {
	case v.Step == Ask && v.unsubscribed():
		return w.Done
	case v.Step == Ask && v.Off:
		return p.Off
	case v.Step == Done && v.Stopped == OnlyThing:
		return p.Muted
	case v.Step == Done && v.Stopped == Daily:
		return p.DailyDone
	}

	headings := map[Step]string{
		Ask: w.Question, Done: w.Done, Undone: p.Undone, Expired: p.Expired, NotOffered: p.NotOffered, Invalid: w.Invalid, Failed: w.Failed,
	}

	return headings[v.Step]
}

// unbroken keeps a line from ending in the "e-" of "e-mail".
func unbroken(text string) template.HTML {
	return template.HTML(hyphenated.ReplaceAllString(template.HTMLEscapeString(text), `<span class="word">$0</span>`))
}

var hyphenated = regexp.MustCompile(`(?i)\be-mails?`)

var page = template.Must(
	template.New("unsubscribe.html").Funcs(template.FuncMap{"unbroken": unbroken}).ParseFS(files, "template/unsubscribe.html"),
)

// UnsubscribePage returns HTML that loads only the logo, and has no script.
func UnsubscribePage(v UnsubscribeView) (string, error) {
	w := wordsFor(v.Locale)

	var options []option
	for _, choice := range v.Offers {
		options = append(options, v.option(choice, w))
	}

	// An undo must not promise e-mail that something else still stops.
	stillOff := v.Off || v.unsubscribed()
	namesUndone := v.KnowsUndone && (v.Stopped == OnlyThing || !stillOff)

	var html strings.Builder
	err := page.Execute(&html, map[string]any{
		"View": v, "Words": w, "Page": pageWordsOf[w.Lang], "Heading": v.heading(w), "Colors": v.Brand.palette(),
		"Options": options, "Facts": v.facts(w), "Stopped": v.option(v.Stopped, w),
		"Unsubscribes": v.Stopped.unsubscribes(), "NamesUndone": namesUndone, "CanRetry": v.Retry != nil,
		"SettingsURL": settingsURL(v.AppURL), "Settings": mailWordsOf[w.Lang].settings,
		"StillArrive": fill(pageWordsOf[w.Lang].StillArrive, ""),
	})

	return html.String(), err
}
