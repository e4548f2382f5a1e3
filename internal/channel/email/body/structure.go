package body

import (
	"cmp"
	"strings"
)

// list is an open list of the input. Its items make the blocks, because in some editors each has its own kind and level.
type list struct {
	tag       string
	level     int    // how many lists are directly around it
	check     string // of all items
	numbering string // a, A, i, I or ""
	start     int
	reversed  bool
	endsAtOne bool // it is reversed, without a start
}

func (s *state) beginList(a attributes) {
	l := &list{tag: "ul", start: 1, check: a.check()}
	if s.name == "ol" {
		l.tag = "ol"
	}

	if start, ok := a.number("start"); ok {
		l.start = start
		l.reversed = a.has("reversed")
	} else {
		l.endsAtOne = a.has("reversed")
	}

	if len(a["type"]) == 1 && strings.Contains("aAiI", a["type"]) {
		l.numbering = a["type"]
	}
	for _, n := range numberings {
		if strings.Contains(a["style"], n.style) {
			l.numbering = n.letter
		}
	}
	if s.list != nil {
		l.level = s.list.level + 1
	}

	s.list = l
}

var numberings = []struct{ style, letter string }{
	{"lower-alpha", "a"}, {"lower-latin", "a"}, {"upper-alpha", "A"}, {"upper-latin", "A"}, {"lower-roman", "i"}, {"upper-roman", "I"},
}

// strayItems is the list of items that are in none.
var strayItems = &list{tag: "ul"}

func (p *parser) beginItem(s *state, a attributes) {
	l := cmp.Or(s.list, strayItems)

	tag := l.tag
	if a.has("data-list") && a["data-list"] != "ordered" {
		tag = "ul"
	}

	for level := l.level + a.indent(); level > 0 && s.parent.last().list != nil; level-- {
		s.enter(s.parent.last().last())
	}

	owner := s.parent.last()
	number := owner.last().number + 1
	if l.reversed {
		number -= 2
	}

	if owner.list != l || owner.tag != tag {
		owner = p.add(s.parent, &block{tag: tag, list: l, dir: s.dir})
		number = l.start
	}
	if value, ok := a.number("value"); ok {
		number = value
	}
	if tag == "ul" {
		number = 0
	}

	s.enter(p.add(owner, &block{tag: "li", number: number, check: cmp.Or(a.check(), l.check), dir: s.dir}))
}

// onlyNests reports whether an item only holds a list of the next level, and so has no marker.
func (b *block) onlyNests() bool {
	return b.check == "" && len(b.children) == 1 && b.children[0].list != nil
}

// maxSpan is the most columns or rows that a cell covers.
const maxSpan = 50

// grid is an open table of the input. Its first row makes the block, so that a caption comes before it.
type grid struct{ table *block }

func (s *state) beginTable(a attributes) {
	s.grid = &grid{}
	if a["role"] == "presentation" || a["role"] == "none" { // its cells become paragraphs
		s.grid = nil
	}
}

func (p *parser) beginRow(s *state) {
	if s.grid == nil {
		return
	}

	if s.grid.table == nil {
		s.grid.table = p.add(s.parent, &block{tag: "table", dir: s.dir})
	}

	p.add(s.grid.table, &block{tag: "tr"})
}

func (p *parser) beginCell(s *state, a attributes) {
	if s.grid == nil {
		s.align = ""
		return
	}
	if s.grid.table == nil {
		p.beginRow(s)
	}

	columns, _ := a.number("colspan")
	rows, _ := a.number("rowspan")
	c := &block{tag: s.name, align: s.align, colspan: min(columns, maxSpan), rowspan: min(rows, maxSpan)}
	if p.innermost("thead") > p.innermost("table") {
		c.tag = "th"
	}

	s.enter(p.add(s.grid.table.last(), c))
}
