package email

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"herald/internal/delivery/display"
	"herald/internal/notify/translation/direction"
)

const (
	maxHeadline   = 120 // the longest text, in characters, that can stand in for a title
	subjectTitles = 2   // how many titles a digest's subject names
	// maxSubjectTitle limits each title in a digest's subject, so that "(and 3 more)" still fits into maxSubject.
	maxSubjectTitle = 60
)

// TextIsTitle reports whether the item has no title, but a text that is short enough to stand in for one.
func (it Item) TextIsTitle() bool {
	isShort := utf8.RuneCountInString(it.Text) <= maxHeadline && !strings.Contains(it.Text, "\n")

	return it.Title == "" && isShort && len(it.Earlier) == 0 && it.Body == nil
}

// name returns the title, or else the text.
func (it Item) name() string { return cmp.Or(it.Title, it.Text) }

// setHeadline sets the email's subject, headline and summary. Call it before any item is shortened or left out.
func (p *Page) setHeadline(l Letter) {
	first := p.Items[0]
	ownSubject := cmp.Or(first.TitleLanguage.Mark(first.Title), first.TextLanguage.Mark(first.Text))
	if p.Count == 1 {
		p.Subject = display.OneLine(ownSubject, maxSubject)
		return
	}

	w := p.Email
	count := p.count(p.Email.Unread, p.Count)
	if l.Essential || l.sentAnyway() {
		count = p.count(w.Notifications, p.Count)
	}

	p.Subject = p.digestSubject()
	p.Headline = count
	if schedule := w.schedule(l.Schedule); schedule.Headline != "" {
		p.Headline = schedule.Headline
		p.Summary = count
	}

	hasOtherName := func(it Item) bool { return it.name() != first.name() }
	if !l.aboutOneResource() || slices.ContainsFunc(p.Items, hasOtherName) {
		return
	}

	// Gmail and Outlook put emails in a thread only if they have the same subject.
	p.Subject = display.OneLine(ownSubject, maxSubject)
	if first.Title == "" {
		return
	}

	p.Headline = display.OneLine(first.Title, maxTitle)
	p.Summary = count
	p.SharedTitle = true

	hasOwnLinks := func(it Item) bool { return it.Link != first.Link || len(it.Actions) > 0 }
	if !slices.ContainsFunc(p.Items, hasOwnLinks) {
		p.SharedLink = first.Link
	}
}

// digestSubject names the newest notifications and counts the others: "Bo replied · Export is ready (and 3 more)".
func (p *Page) digestSubject() string {
	var names []string
	for _, it := range p.Items {
		name := direction.Isolate(display.OneLine(it.name(), maxSubjectTitle), p.Dir)
		if len(names) < subjectTitles && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}

	subject := strings.Join(names, " · ")
	if rest := p.Count - len(names); rest > 0 {
		subject += " (" + p.count(p.Email.More, rest) + ")"
	}

	return subject
}
