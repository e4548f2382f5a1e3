package backup

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"herald/internal/base/plural"
	"herald/internal/inbox"
	"herald/internal/notify/translation"
)

const (
	previewRows = 3
	// previewRunes is how much of a text is shown. The inbox cuts a message without text at the same length.
	previewRunes = 280
)

// preview picks the rows that a dry run shows: the first few, the first without text, and the first with a backslash.
type preview struct {
	rows                          []*inbox.ImportRow
	showsTextless, showsBackslash bool

	textless      int64 // rows without a title or text
	firstTextless *inbox.ImportRow
}

// add examines a row. isNew says whether the import would store it.
func (p *preview) add(row *inbox.ImportRow, isNew bool) {
	shown := translation.Parse(row.Draft.Message).In("")
	text := shown.Title + shown.Text

	textless := strings.TrimSpace(text) == ""
	if textless {
		p.textless++
		p.firstTextless = cmp.Or(p.firstTextless, row)
	}
	if !isNew {
		return
	}

	hasBackslash := strings.Contains(text, `\`)
	if len(p.rows) < previewRows || (textless && !p.showsTextless) || (hasBackslash && !p.showsBackslash) {
		p.rows = append(p.rows, row)
		p.showsTextless = p.showsTextless || textless
		p.showsBackslash = p.showsBackslash || hasBackslash
	}
}

func (p *preview) warnings() []string {
	if p.textless == 0 {
		return nil
	}

	draft := &p.firstTextless.Draft

	return []string{fmt.Sprintf(`message has no title or text in %s, so the inbox shows its JSON, such as %.100s for user %q: `+
		`name the fields "title", "text" and "url", unless your page has a renderer for them`,
		plural.Count(p.textless, typeNotification), draft.Message, draft.UserID)}
}

// lines formats the rows as the inbox would show them (see web/inbox/content.js).
func (p *preview) lines() (lines []string) {
	for _, row := range p.rows {
		lines = append(lines, "", heading(row))

		shown := translation.Parse(row.Draft.Message).In("")
		if shown.Title == "" && shown.Text == "" {
			shown.Text = string(row.Draft.Message)
		}

		for _, part := range [][2]string{{"title:", shown.Title}, {"text:", shown.Text}, {"link:", shown.URL}} {
			label := part[0]

			// Print real line breaks, so that they cannot be confused with a backslash and an n.
			for line := range strings.Lines(shorten(part[1])) {
				lines = append(lines, fmt.Sprintf("  %-6s %s", label, strings.TrimRight(line, "\r\n")))
				label = ""
			}
		}
	}

	return lines
}

func heading(row *inbox.ImportRow) string {
	parts := []string{fmt.Sprintf("user %q", row.Draft.UserID), time.UnixMilli(row.SentAt).UTC().Format("2006-01-02 15:04 UTC")}
	if row.Draft.Kind != "" {
		parts = append(parts, "kind "+row.Draft.Kind)
	}
	if row.Draft.Workspace != "" {
		parts = append(parts, "workspace "+row.Draft.Workspace)
	}
	if row.Draft.About != "" {
		parts = append(parts, "about "+row.Draft.About)
	}
	if row.Draft.Ref != "" {
		parts = append(parts, "ref "+row.Draft.Ref)
	}

	if row.Read {
		parts = append(parts, "read")
	} else {
		parts = append(parts, "unread")
	}
	if row.Archived {
		parts = append(parts, "archived")
	}

	return strings.Join(parts, ", ")
}

func shorten(text string) string {
	runes := []rune(text)
	if len(runes) <= previewRunes {
		return text
	}

	return string(runes[:previewRunes]) + "…"
}
