package body

import (
	"cmp"
	"iter"
	"regexp"
	"strconv"
	"strings"
)

// attributes are those of the tag that is being read.
type attributes map[string]string

func (a attributes) has(name string) bool {
	_, ok := a[name]

	return ok
}

func (a attributes) hasClass(name string) bool {
	return strings.Contains(" "+a["class"]+" ", " "+name+" ")
}

// number returns an attribute's integer, which may be in pixels.
func (a attributes) number(name string) (_ int, ok bool) {
	if a[name] == "" {
		return 0, false
	}

	n, err := strconv.ParseInt(strings.TrimSuffix(strings.TrimSpace(a[name]), "px"), 10, 32)

	return int(n), err == nil
}

// check returns the state of a check box, in any editor's spelling, or "".
func (a attributes) check() string {
	switch cmp.Or(a["data-checked"], a["aria-checked"], a["data-list"]) {
	case "true", "checked":
		return checked
	case "false", "unchecked":
		return unchecked
	}

	isBox := strings.EqualFold(a["type"], "checkbox") || a["data-type"] == "checkbox_item" || a.hasClass("chcklst-box")

	switch {
	case !isBox:
		return ""
	case a.has("checked") || a.hasClass("checked"):
		return checked
	default:
		return unchecked
	}
}

// boxForm returns the entry of blockForms for an element that is set apart, or "".
func (a attributes) boxForm(name string) string {
	isAlert := a.hasClass("markdown-alert") || a.hasClass("attention-header") || a.hasClass("notice-block")

	switch {
	case name == "details":
		return name
	case name == "aside" && !a.hasClass("quote"): // such as a link's preview, which is not the author's words
		return name
	case isAlert && (name == "div" || name == "blockquote"):
		return "alert"
	default:
		return ""
	}
}

// isInline reports whether a division is part of the sentence around it, as Trix's mentions are.
func (a attributes) isInline() bool {
	for name, value := range declarations(strings.ToLower(a["style"])) {
		if name == "display" {
			return strings.HasPrefix(value, "inline")
		}
	}

	return a.hasClass("attachment--content")
}

// playerSource matches the attributes from which a page's script builds a player.
var playerSource = regexp.MustCompile(`^data-.*(video|audio|embed).*-(src|url)$`)

// player returns the address of the video that an element is a placeholder for, or "".
func (a attributes) player() (address string) {
	for name, value := range a {
		if strings.HasPrefix(name, "data-") && playerSource.MatchString(name) {
			address = max(address, value) // the same one each time, if there are several
		}
	}

	return address
}

// declarations returns the properties of a style with their values.
func declarations(style string) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for declaration := range strings.SplitSeq(style, ";") {
			name, value, _ := strings.Cut(declaration, ":")
			value, _, _ = strings.Cut(value, "!")

			if !yield(strings.TrimSpace(name), strings.TrimSpace(value)) {
				return
			}
		}
	}
}

// indent returns the level of an item in one of Quill's lists, which are flat.
func (a attributes) indent() int {
	_, level, _ := strings.Cut(a["class"], "ql-indent-")
	if level == "" {
		return 0
	}

	return max(0, strings.IndexByte("0123456789", level[0]))
}

// readAttributes takes the meaning from what editors and pastes write in place of elements.
func (s *state) readAttributes(a attributes, r role) {
	s.hidden = s.hidden || a.has("hidden")
	s.diff = s.diff || cmp.Or(a["data-language"], a["lang"]) == "diff"
	s.setAlign(strings.ToLower(a["align"]), r)
	s.setDirection(strings.ToLower(a["dir"]), r)

	for class := range strings.FieldsSeq(a["class"]) {
		if strings.HasSuffix(strings.ToLower(class), "strikethrough") {
			s.marks |= struck
		}

		switch class {
		case "hidden", "tw-hidden", "d-none", "sr-only", "visually-hidden", "katex-html", "heading-anchor":
			s.hidden = true
		case "mention", "user-mention":
			s.marks |= isolated
		case "meta": // Discourse shows it over a linked image
			s.hidden = s.hidden || s.href != ""
		case "line-through", "bbcode-s":
			s.marks |= struck
		case "deletion", "del", "diff-del":
			s.setMarkOutsideCode(struck)
		case "addition", "ins", "diff-ins":
			s.setMarkOutsideCode(underlined)
		case "bbcode-b":
			s.marks |= bold
		case "bbcode-i":
			s.marks |= italic
		case "diff", "language-diff", "lang-diff", "highlight-source-diff":
			s.diff = true
		case "ql-code-block-container", "ql-code-block":
			s.textTag = "pre"
		case "ql-direction-rtl":
			s.setDirection("rtl", r)
		case "ql-align-center", "ql-align-right":
			s.setAlign(strings.TrimPrefix(class, "ql-align-"), r)
		}
	}

	s.readStyle(strings.ToLower(a["style"]), r)
}

func (s *state) readStyle(style string, r role) {
	clips := strings.Contains(style, "overflow") && strings.Contains(style, "hidden")

	for name, value := range declarations(style) {
		switch name {
		case "mso-list": // Word writes a list as paragraphs, each with its marker as text
			s.isMarker = value == "ignore"
		case "font-weight":
			weight, _ := strconv.Atoi(value)
			if value != "inherit" {
				s.setMark(bold, strings.HasPrefix(value, "bold") || weight >= 600)
			}
		case "font-style":
			if value != "inherit" {
				s.setMark(italic, value == "italic" || value == "oblique")
			}
		case "text-decoration", "text-decoration-line": // a child cannot undo it
			if strings.Contains(value, "line-through") {
				s.marks |= struck
			}
			if strings.Contains(value, "underline") {
				s.marks |= underlined
			}
		case "vertical-align":
			s.marks |= verticalMarks[value]
		case "text-align":
			s.setAlign(value, r)
		case "direction":
			s.setDirection(value, r)
		case "white-space":
			s.keepsLines = strings.HasPrefix(value, "pre")
		case "display", "visibility":
			s.hidden = s.hidden || value == "none" || value == "hidden" || value == "collapse"
		case "opacity", "max-height":
			s.hidden = s.hidden || isZero(value)
		case "color":
			s.hidden = s.hidden || transparent.MatchString(value)
		case "height", "width":
			s.hidden = s.hidden || (clips && (isZero(value) || value == "1px"))
		case "left", "top", "text-indent":
			s.hidden = s.hidden || offScreen.MatchString(value)
		case "font-size":
			s.invisible = isZero(value) || value == "1px" || (s.invisible && relativeSize.MatchString(value))
		}
	}

	if r == division && s.keepsLines && strings.Contains(style, "monospace") { // pasted from a code editor
		s.textTag = "pre"
	}
}

var (
	verticalMarks = map[string]marks{"super": superscript, "sub": subscript}

	transparent  = regexp.MustCompile(`^(transparent|rgba\(.*, *0\))$`)
	offScreen    = regexp.MustCompile(`^-\d{4}`)
	relativeSize = regexp.MustCompile(`^(inherit|[\d.]+(em|%))$`)
)

func isZero(length string) bool {
	return strings.Contains(length, "0") && !strings.ContainsAny(length, "123456789(")
}

func (s *state) setMark(m marks, on bool) {
	s.marks &^= m
	if on {
		s.marks |= m
	}
}

// setMarkOutsideCode leaves a block of code alone, whose diff has its own signs.
func (s *state) setMarkOutsideCode(m marks) {
	if s.textTag != "pre" {
		s.marks |= m
	}
}

func (s *state) setAlign(value string, r role) {
	if r >= division && r != table && (value == "left" || value == "center" || value == "right") {
		s.align = value
	}
}

func (s *state) setDirection(value string, r role) {
	switch {
	case value != "ltr" && value != "rtl" && value != "auto":
	case r < division:
		s.marks |= isolated
	case value == "auto":
		s.dir = ""
	default:
		s.dir = value
	}
}
