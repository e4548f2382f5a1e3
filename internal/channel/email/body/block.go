package body

import (
	"bytes"
	"cmp"
	"slices"
	"unicode/utf8"

	"herald/internal/notify/translation/direction"
)

// block is a node of a parsed body, such as a paragraph, a list or a table cell. It holds either runs of text or child
// blocks. tag is the HTML element that represents the block in the output.
type block struct {
	tag      string
	form     string // the key of the block's styling in blockForms; if empty, tag is the key
	runs     []run
	children []*block

	dir, align string
	verbatim   bool // the block is a paragraph whose white space must be preserved
	diff       bool // the block is code whose lines begin with + and -

	list   *list  // for a list: the list in the input HTML from which this block was made
	level  int    // for a list: the nesting level that the input declares
	number int    // for an item in an ordered list
	check  string // for an item: checked, unchecked or ""
	marker string // for an item in an unordered list: the text to show instead of a bullet

	column, colspan, rowspan int // for a table cell
}

// run is a piece of text with uniform formatting, or an image.
type run struct {
	format
	text  []byte // for an image, its alt text
	image *image
}

type format struct {
	marks marks
	href  string
}

// The symbols for a check box. Without the variation selector U+FE0E, phones would draw the checked box as an emoji but
// the unchecked box as text.
const checked, unchecked = "☑\ufe0e", "☐"

func (b *block) last() *block {
	if len(b.children) == 0 {
		return &block{}
	}

	return b.children[len(b.children)-1]
}

func (b *block) isCell() bool { return b.tag == "td" || b.tag == "th" }

// normalize removes empty blocks, and gives each block the text direction of its first letter. It reports whether the
// block shows anything.
func (b *block) normalize() (shows bool) {
	b.tidyRuns()
	findLoneImages(b.runs)

	shows = len(b.runs) > 0 || b.tag == "hr" || b.check != ""

	b.children = slices.DeleteFunc(b.children, func(child *block) bool {
		childShows := child.normalize()
		shows = shows || childShows

		b.dir = cmp.Or(b.dir, child.dir)

		return !childShows && !child.isCell() && child.tag != "tr" // keep an empty row, because a cell above may span it
	})

	if b.tag == "table" {
		placeCells(b)
	}

	if b.tag == "ul" {
		b.tidyMarkers()
	}

	if b.tag == "ol" && b.list.endsAtOne {
		for i, child := range b.children {
			child.number = len(b.children) - i
		}
	}

	return shows
}

func (b *block) tidyRuns() {
	for i := range b.runs {
		r := &b.runs[i]
		r.text = withoutUnsubscribeLinks(r.text)

		if b.dir == "" && r.marks&(code|isolated) == 0 {
			b.dir = direction.FirstLetter(string(r.text))
		}
	}

	for len(b.runs) > 0 {
		last := &b.runs[len(b.runs)-1]
		last.text = bytes.TrimRight(last.text, " \t\n\u00a0\u200b")
		if len(last.text) > 0 || last.image != nil {
			return
		}

		b.runs = b.runs[:len(b.runs)-1]
	}
}

// head returns the beginning of a block, with about size bytes of content. It reports whether anything was cut off.
func (b *block) head(size int) (_ *block, cut bool) {
	c := cutter{left: size, worthSplitting: size / 4}
	head := c.take(b)

	return head, c.cut
}

// cutter shortens a body until it takes at most cutter.left bytes. It prefers to cut between blocks. It cuts within a
// block only if at least worthSplitting bytes would otherwise stay unused.
type cutter struct {
	left, worthSplitting int
	cut                  bool
}

// markupSize is a lower bound for the bytes of markup that any block takes.
const markupSize = 16

func (c *cutter) take(b *block) *block {
	head := *b
	head.runs = c.takeRuns(b.runs)
	head.children = nil

	for _, child := range b.children {
		c.left -= markupSize + len(blockForms[child.tag].style) + len(blockForms[child.tag].frame)
		if c.cut || c.left < 0 {
			c.cut = true
			break
		}

		splits := child.tag != "tr" || c.left >= c.worthSplitting
		part := c.take(child)

		if !c.cut || (splits && len(part.runs)+len(part.children) > 0) {
			head.children = append(head.children, part)
		}
	}

	return &head
}

func (c *cutter) takeRuns(runs []run) []run {
	splits := c.left >= c.worthSplitting

	for i, r := range runs {
		c.left -= r.markupSize()
		if len(r.text) <= c.left {
			c.left -= len(r.text)
			continue
		}

		c.cut = true
		if !splits {
			return nil
		}
		if c.left <= 0 || r.image != nil {
			return runs[:i]
		}

		r.text = wholeWords(r.text, c.left)

		return append(runs[:i:i], r)
	}

	return runs
}

func (r run) markupSize() int {
	size := len(r.href)
	if r.image != nil {
		size += len(r.image.src)
	}

	for _, form := range inlineForms {
		if r.marks&form.mark != 0 {
			size += 2*len(form.tag) + len(form.attributes)
		}
	}

	return size
}

// wholeWords shortens a text that is longer than size. It cuts after a line if possible, or else after a word, or else
// after a character.
func wholeWords(text []byte, size int) []byte {
	for _, separator := range []byte("\n ") {
		if end := bytes.LastIndexByte(text[:size], separator); end > size/2 {
			return text[:end]
		}
	}

	for size > 0 && !utf8.RuneStart(text[size]) {
		size--
	}

	return text[:size]
}
