package redisx

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// assembly is a script while it is being assembled. Its text has no comments, except for the files' names.
type assembly struct {
	settings Settings
	included map[string]bool // by path
	names    names
	text     strings.Builder
	inserts  []string // a placeholder in text, what replaces it, and so on
}

// source is a file while it is being read.
type source struct {
	lua      *Lua
	path     string
	settings Settings // those that it has declared
	hasCode  bool     // so far
	skipTo   string   // the line that ends a statement that is being left out; "": none
}

// include appends a file that l refers to, unless the script already has it.
func (a *assembly) include(l *Lua, file string) {
	for _, used := range append([]*Lua{lua}, l.Uses...) {
		if rest, ok := strings.CutPrefix(file, used.Name+"/"); ok {
			l, file = used, rest
		}
	}
	s := &source{lua: l, path: l.Name + "/" + file, settings: Settings{}}
	if a.included[s.path] {
		return
	}
	a.included[s.path] = true
	lines, err := l.linesOf(file)
	if err != nil {
		s.fail("%v", err)
	}
	for _, line := range lines {
		a.line(s, line)
	}
	if s.skipTo != "" {
		s.fail("a statement that depends on a setting has no line %q", s.skipTo)
	}
}

func (s *source) fail(format string, args ...any) {
	panic("redisx: " + s.path + ": " + fmt.Sprintf(format, args...))
}

func (a *assembly) line(s *source, line sourceLine) {
	switch {
	case s.skipTo != "":
		if line.text == s.skipTo {
			s.skipTo = ""
		} else if strings.HasPrefix(line.text, strings.TrimSuffix(s.skipTo, "end")+"else") {
			s.fail("a statement that depends on a setting cannot have an else")
		}
	case line.directive != nil:
		a.directive(s, line.directive)
	case s.never(line.text[line.margin:]):
		s.skipTo = line.text[:line.margin] + "end"
	default:
		if !s.hasCode {
			a.text.WriteString("-- " + s.path + "\n")
		}
		s.hasCode = true
		for _, part := range line.parts {
			if value, ok := s.settings[part]; ok {
				part = literal(value)
			}
			a.text.WriteString(part)
		}
		a.text.WriteByte('\n')
	}
}

// never reports whether a line begins an if statement whose condition a setting makes false.
func (s *source) never(code string) bool {
	condition, isIf := strings.CutPrefix(code, "if ")
	if !isIf {
		return false
	}
	name, rest, _ := strings.Cut(condition, " ")
	return s.settings[name] == false && (rest == "then" ||
		strings.HasPrefix(rest, "and ") && strings.HasSuffix(rest, " then") && !strings.Contains(rest, " or "))
}

func (a *assembly) directive(s *source, words []string) {
	verb, words := words[0], words[1:]
	if s.hasCode && verb != "insert" {
		s.fail("the directive %s must stand before the code", verb)
	}
	if at := slices.Index(words, "if"); at >= 0 {
		if a.setting(s, strings.Join(words[at+1:], " ")) != true {
			return
		}
		words = words[:at]
	}
	if verb == "defer" {
		a.includeDeferred(s, words)
		return
	}
	for _, word := range words {
		switch verb {
		case "include":
			a.include(s.lua, word)
		case "settings":
			if !isCapital(word[0]) {
				s.fail("the setting %s must begin with a capital letter", word)
			}
			s.settings[word] = a.setting(s, word)
			literal(s.settings[word]) // it panics for a wrong type, also if the setting is not used
		case "keys", "fields":
			a.names.columns = s.declare(a.names.columns, word, verb == "keys")
		case "args":
			a.names.args = s.declare(a.names.args, word, false)
		case "insert":
			placeholder := "  --#insert " + word + "\n"
			a.text.WriteString(placeholder)
			a.inserts = append(a.inserts, placeholder, fmt.Sprintln(a.setting(s, word)))
		default:
			s.fail("unknown directive %q", verb)
		}
	}
}

// deferredStart and deferredEnd enclose a deferred file. They define a stand-in, which runs the file and then replaces
// itself with the file's function of the same name.
const (
	deferredStart = "local function %s(...) local loaded do\n"
	deferredEnd   = "loaded = %[1]s end %[1]s = loaded return loaded(...) end\n"
)

// includeDeferred appends a file that runs only when one of its functions is first called. words are that function's
// name and the file's.
func (a *assembly) includeDeferred(s *source, words []string) {
	if len(words) != 2 {
		s.fail("the directive defer takes a function and a file")
	}
	name, file := words[0], words[1]

	// Later code cannot see what the file includes.
	visible := maps.Clone(a.included)

	fmt.Fprintf(&a.text, deferredStart, name)
	a.include(s.lua, file)
	fmt.Fprintf(&a.text, deferredEnd, name)

	a.included = visible
}

func (a *assembly) setting(s *source, name string) any {
	value, ok := a.settings[name]
	if !ok {
		s.fail("there is no setting %s", name)
	}
	return value
}

// literal returns a setting in the syntax of Lua 5.1, which has decimal escapes only.
func literal(value any) string {
	switch v := value.(type) {
	case bool, int, int64:
		text := fmt.Sprint(v)
		if text[0] == '-' { // after a minus it would begin a comment
			return "(" + text + ")"
		}
		return text
	case string:
		var quoted []byte
		for _, c := range []byte(v) {
			if c < ' ' || c > '~' || c == '\'' || c == '\\' {
				quoted = fmt.Appendf(quoted, `\%03d`, c)
			} else {
				quoted = append(quoted, c)
			}
		}
		return "'" + string(quoted) + "'"
	}
	panic(fmt.Sprintf("redisx: a setting of a script cannot be a %T", value))
}
