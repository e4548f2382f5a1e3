package body

import (
	"cmp"
	"iter"
	"strconv"
	"strings"
	"unicode/utf8"

	"herald/internal/notify/translation/direction"
)

// The plain-text part uses only the conventions of email and Markdown that are readable without rendering.

var plainChecks = strings.NewReplacer(checked, "[x]", unchecked, "[ ]")

var inCell = strings.NewReplacer("```\n", "`", "\n```", "`", "\n", " ")

func writeText(root *block) string { return blockText(root, 0) }

func blockText(b *block, indents int) string {
	switch cmp.Or(b.form, b.tag) {
	case "aside":
		return indent(childrenText(b, indents+1, "\n"), "| ", "| ", indents)
	case "p":
		return direction.Mark(runsText(b), b.dir)
	case "h1", "h2", "h3", "h4", "h5", "h6":
		return strings.Repeat("#", int(b.tag[1]-'0')) + " " + runsText(b)
	case "pre":
		return "```\n" + runsText(b) + "\n```"
	case "hr":
		return "----"
	case "blockquote":
		return indent(childrenText(b, indents+1, "\n\n"), "> ", "> ", indents)
	case "ul", "ol":
		return listText(b, indents)
	case "li":
		return childrenText(b, indents, "\n")
	case "table":
		return tableText(b, indents)
	case "td", "th":
		return inCell.Replace(childrenText(b, indents, " "))
	default:
		return childrenText(b, indents, "\n\n")
	}
}

func childrenText(b *block, indents int, separator string) string {
	texts := make([]string, len(b.children))
	for i, child := range b.children {
		texts[i] = blockText(child, indents)
	}

	return strings.Join(texts, separator)
}

// tableText writes a table as text. Where a merged cell continues, it writes an empty cell, so that values stay in
// their columns.
func tableText(table *block, indents int) string {
	lines := make([]string, len(table.children))

	for y, tr := range table.children {
		var cells []string

		for _, c := range tr.children {
			cells = append(cells, make([]string, max(0, min(c.column, maxSpan)-len(cells)))...)
			cells = append(cells, blockText(c, indents))
		}

		lines[y] = "| " + strings.Join(cells, " | ") + " |"
	}

	return strings.Join(lines, "\n")
}

// indent adds a prefix to each line of a text: the argument first to the first line, and the argument others to the
// remaining lines. At a depth of maxIndents or more, only the first line gets its prefix.
func indent(text, first, others string, indents int) string {
	if indents >= maxIndents {
		return first + text
	}

	return first + strings.ReplaceAll(text, "\n", "\n"+others)
}

func listText(b *block, indents int) string {
	items := make([]string, len(b.children))

	for i, it := range b.children {
		marker := cmp.Or(it.marker, "-") + " "
		if b.tag == "ol" {
			marker = numeral(it.number, b.list.numbering) + ". "
		}

		blank := strings.Repeat(" ", min(utf8.RuneCountInString(marker), 4))
		if it.onlyNests() {
			marker = blank
		}
		if it.check != "" {
			marker += plainChecks.Replace(it.check) + " "
		}

		items[i] = indent(blockText(it, indents+1), marker, blank, indents)
	}

	return strings.Join(items, "\n")
}

var romanDigits = []string{"", "i", "ii", "iii", "iv", "v", "vi", "vii", "viii", "ix"}

func numeral(n int, numbering string) string {
	if numbering == "" || n < 1 || n > 26 {
		return strconv.Itoa(n)
	}

	text := string(rune('a' + n - 1))
	if strings.EqualFold(numbering, "i") {
		text = strings.Repeat("x", n/10) + romanDigits[n%10]
	}

	if numbering == strings.ToUpper(numbering) {
		return strings.ToUpper(text)
	}

	return text
}

// links yields the groups of consecutive runs that have the same link target, or no link.
func links(runs []run) iter.Seq[[]run] {
	return stretches(runs, func(a, b run) bool { return a.href == b.href })
}

// stretches yields the groups of consecutive runs for which alike returns true.
func stretches(runs []run, alike func(a, b run) bool) iter.Seq[[]run] {
	return func(yield func([]run) bool) {
		start := 0

		for end := 1; end <= len(runs); end++ {
			if end < len(runs) && alike(runs[start], runs[end]) {
				continue
			}
			if !yield(runs[start:end]) {
				return
			}

			start = end
		}
	}
}

func runsText(b *block) string {
	var text strings.Builder

	for link := range links(b.runs) {
		label := markedText(link, 0)
		href := link[0].href

		if !strings.Contains(label, strings.TrimPrefix(href, "mailto:")) {
			label = enclose(label, "", " <"+href+">")
		}

		text.WriteString(label)
	}

	if b.verbatim || b.tag == "pre" {
		return text.String()
	}

	return plainChecks.Replace(text.String())
}

// markedText returns runs as plain text, with delimiters such as * around formatted text. It handles the marks in
// inlineForms[index:], and recurses once for each mark that is used.
func markedText(runs []run, index int) string {
	var text strings.Builder

	var used marks
	for _, r := range runs {
		used |= r.marks
	}
	for index < len(inlineForms) && used&inlineForms[index].mark == 0 {
		index++
	}

	if index == len(inlineForms) {
		for _, r := range runs {
			text.WriteString(r.plain())
		}

		return text.String()
	}

	form := inlineForms[index]
	for stretch := range stretches(runs, func(a, b run) bool { return a.marks&form.mark == b.marks&form.mark }) {
		inner := markedText(stretch, index+1)
		if stretch[0].marks&form.mark != 0 {
			if form.mark&(superscript|subscript) != 0 && strings.ContainsAny(strings.TrimSpace(inner), " +-/") {
				inner = enclose(inner, "(", ")")
			}

			inner = enclose(inner, form.before, form.after)
		}

		text.WriteString(inner)
	}

	return text.String()
}

func (r run) plain() string {
	switch {
	case r.image == nil || (r.image.width == emojiWidth && len(r.text) > 0):
		return string(r.text)
	case len(r.text) == 0:
		return "<" + r.image.src + ">"
	default:
		return "[" + string(r.text) + "] <" + r.image.src + ">"
	}
}

// enclose puts delimiters around a text, but inside its leading and trailing spaces.
func enclose(text, before, after string) string {
	words := strings.TrimSpace(text)
	if words == "" {
		return text
	}

	return strings.Replace(text, words, before+words+after, 1)
}
