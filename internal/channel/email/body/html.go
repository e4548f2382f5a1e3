package body

import (
	"cmp"
	"fmt"
	"html"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

type htmlWriter struct {
	strings.Builder
	linkColor string
}

// position is what a block inherits.
type position struct {
	dir, align string
	indents    int
	inTable    bool
	gap        int // above the block, in pixels
}

var lineStart = map[string]string{"ltr": "left", "rtl": "right"}

func writeHTML(root *block, linkColor string) string {
	if len(root.children) == 0 {
		return ""
	}

	w := &htmlWriter{linkColor: html.EscapeString(linkColor)}
	w.block(root, position{}, "")

	return w.String()
}

func (w *htmlWriter) block(b *block, outer position, attributes string) {
	inner := outer
	inner.dir = cmp.Or(b.dir, outer.dir, "ltr")
	inner.align = cmp.Or(b.align, lineStart[inner.dir])
	inner.inTable = outer.inTable || b.tag == "table"

	if b.tag == "li" || b.tag == "tr" { // markers and columns stay in line
		inner.dir = outer.dir
		inner.align = outer.align
	}
	if blockForms[cmp.Or(b.form, b.tag)].indent != "" {
		inner.indents++
	}
	if inner.dir != outer.dir {
		attributes += ` dir="` + inner.dir + `"`
	}

	if b.tag == "table" { // a wide one scrolls, because narrow columns would break every word
		w.WriteString(`<div style="overflow-x:auto">`)
		defer w.WriteString("</div>")
	}

	w.WriteString("<" + b.tag + attributes + ownAttributes(b))
	if style := styleOf(b, outer, inner); style != "" {
		w.WriteString(` style="` + style + `"`)
	}
	w.WriteString(">")

	if b.tag != "hr" {
		w.content(b, inner)
		w.WriteString("</" + b.tag + ">\n")
	}
}

func ownAttributes(b *block) (attributes string) {
	if class := blockForms[cmp.Or(b.form, b.tag)].class; class != "" {
		attributes += ` class="` + class + `"`
	}
	if b.colspan > 1 {
		attributes += fmt.Sprintf(` colspan="%d"`, b.colspan)
	}
	if b.rowspan > 1 {
		attributes += fmt.Sprintf(` rowspan="%d"`, b.rowspan)
	}
	if b.tag == "ol" && b.children[0].number != 1 {
		attributes += fmt.Sprintf(` start="%d"`, b.children[0].number)
	}
	if b.tag == "ol" && b.list.numbering != "" {
		attributes += ` type="` + b.list.numbering + `"`
	}

	return attributes
}

func styleOf(b *block, outer, inner position) string {
	form := blockForms[cmp.Or(b.form, b.tag)]
	start := lineStart[inner.dir]
	styles := []string{form.style}

	if b.tag != "tr" && !b.isCell() {
		styles = append(styles, "margin:"+strconv.Itoa(outer.gap)+"px 0 0")
	}
	if inner.indents <= maxIndents {
		styles = append(styles, strings.ReplaceAll(form.indent, "left", start))
	}
	if b.list != nil && (inner.indents > maxIndents || (b.tag == "ol" && b.last().number > 99)) { // the markers have no room
		styles = append(styles, "list-style-position:inside")
	}
	if inner.align != outer.align || b.tag == "th" {
		styles = append(styles, "text-align:"+inner.align)
	}
	if b.verbatim {
		styles = append(styles, "white-space:pre-wrap")
	}
	if b.tag == "li" && (b.onlyNests() || b.isTask()) {
		styles = append(styles, "list-style-type:none")
	}

	return strings.Join(slices.DeleteFunc(styles, func(s string) bool { return s == "" }), ";")
}

// isTask reports whether an item's check mark takes the place of a bullet.
func (b *block) isTask() bool { return b.check != "" && b.number == 0 }

func (w *htmlWriter) content(b *block, at position) {
	if b.isTask() && at.indents <= maxIndents { // without negative margins, as in Gmail, it is merely indented
		fmt.Fprintf(w, `<span style="display:inline-block;width:20px;margin-%s:-20px">%s </span>`, lineStart[at.dir], b.check)
	} else if b.check != "" {
		w.WriteString(b.check + " ")
	}

	w.runs(b, at)

	for i, child := range b.children {
		inLine := cmp.Or(child.dir, at.dir) == at.dir && cmp.Or(child.align, at.align) == at.align
		if i == 0 && child.tag == "p" && inLine && (b.tag == "li" || b.isCell()) {
			w.runs(child, at)
			continue
		}

		value := ""
		if b.tag == "ol" && i > 0 && child.number != b.children[i-1].number+1 {
			value = fmt.Sprintf(` value="%d"`, child.number)
		}

		at.gap = gapBefore(b, i)
		w.block(child, at, value)
	}
}

func gapBefore(parent *block, i int) int {
	switch child := parent.children[i]; {
	case i == 0:
		return 0
	case child.tag == "li" || (parent.tag == "li" && child.list != nil):
		return 3
	case child.tag[0] == 'h':
		return 18
	default:
		return 12
	}
}

func (w *htmlWriter) runs(b *block, at position) {
	for link := range links(b.runs) {
		href := link[0].href
		if href != "" {
			w.WriteString(`<a class="link" href="` + html.EscapeString(href) + `" style="color:` + w.linkColor + `">`)
		}

		for _, r := range link {
			w.run(r, b, at)
		}

		if href != "" {
			w.WriteString("</a>")
		}
	}
}

func (w *htmlWriter) run(r run, b *block, at position) {
	closing := ""
	for _, form := range inlineForms {
		if r.marks&form.mark != 0 {
			w.WriteString("<" + form.tag + form.attributes + ">")
			closing = "</" + form.tag + ">" + closing
		}
	}

	switch {
	case r.image != nil:
		w.image(r)
	case b.tag == "pre":
		w.code(string(r.text), b.diff)
	default:
		w.words(string(r.text), at.inTable)
	}

	w.WriteString(closing)
}

// columnWidth is that of the default template's text, in pixels. Classic Outlook ignores max-width.
const columnWidth = 510

func (w *htmlWriter) image(r run) {
	w.WriteString(`<img src="` + html.EscapeString(r.image.src) + `" alt="` + html.EscapeString(string(r.text)) + `"`)
	if r.image.width > 0 {
		fmt.Fprintf(w, ` width="%d"`, min(r.image.width, columnWidth))
	}

	w.WriteString(` style="max-width:100%;vertical-align:middle">`)
}

func (w *htmlWriter) code(text string, diff bool) {
	const maxColoredLines = 600 // the markup of more would take their room
	diff = diff && strings.Count(text, "\n") < maxColoredLines

	for line := range strings.Lines(text) {
		if form := diffForms[line[0]]; diff && form != "" {
			w.WriteString("<span" + form + ">" + html.EscapeString(line) + "</span>")
		} else {
			w.WriteString(html.EscapeString(line))
		}
	}
}

// words writes running text. The template breaks long words, but in a table they would widen their column.
func (w *htmlWriter) words(text string, inTable bool) {
	const longWord = 20
	length := 0

	for _, r := range text {
		length++
		if r == ' ' || r > unicode.MaxLatin1 {
			length = 0
		}
		if inTable && length > longWord {
			w.WriteString("<wbr>")
			length = 0
		}

		switch r {
		case '\n':
			w.WriteString("<br>")
		case '<':
			w.WriteString("&lt;")
		case '>':
			w.WriteString("&gt;")
		case '&':
			w.WriteString("&amp;")
		default:
			w.WriteRune(r)
		}
	}
}
