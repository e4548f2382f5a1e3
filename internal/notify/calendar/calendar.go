// Package calendar reads an attached iCalendar file (RFC 5545) as far as an email needs it. Package notify asks for the
// file's method and its mistakes, and the email channel for the copy that goes into an invitation's body. It stores
// nothing.
//
// A strict parser would not do, because the files that need help are those that break the standard.
package calendar

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"herald/internal/base/input"
)

var (
	foldedLine = regexp.MustCompile(`\r?\n[ \t]`) // RFC 5545, 3.1
	methodLine = regexp.MustCompile(`(?im)^METHOD(?:;[^:\n]*)?:([a-z0-9-]{1,40})[ \t\r]*$`)
	firstLine  = regexp.MustCompile(`(?i)^BEGIN:VCALENDAR[ \t]*(\r?\n)`)
	lastLine   = regexp.MustCompile(`(?i)\n([ \t]*)END:VCALENDAR\s*$`)
	component  = regexp.MustCompile(`(?s)\nBEGIN:V(EVENT|TODO|JOURNAL|FREEBUSY).*?(?:\nEND:V(?:EVENT|TODO|JOURNAL|FREEBUSY)|$)`)
	alarm      = regexp.MustCompile(`(?s)\nBEGIN:VALARM.*?\nEND:VALARM`)
)

// methods maps each method of RFC 5546 to the properties that it requires of an event (3.2), besides those that all
// invitations need. PUBLISH is sent as an ordinary attachment, so nothing is required of it here.
var methods = map[string][]string{
	"PUBLISH":        {},
	"REQUEST":        {"ATTENDEE", "DTSTART", "SUMMARY"},
	"REPLY":          {"ATTENDEE"},
	"ADD":            {"DTSTART", "SEQUENCE", "SUMMARY"},
	"CANCEL":         {"SEQUENCE"},
	"REFRESH":        {"ATTENDEE"},
	"COUNTER":        {"DTSTART", "SUMMARY"},
	"DECLINECOUNTER": {"ATTENDEE", "SEQUENCE"},
}

// Is reports whether an attachment's name or media type says that it is a calendar file.
func Is(name, mediaType string) bool {
	mediaType, _, _ = strings.Cut(mediaType, ";")

	return mediaType == "text/calendar" || mediaType == "application/ics" || strings.EqualFold(path.Ext(name), ".ics")
}

// MethodIn returns the value of a text's METHOD line in upper case, or "".
func MethodIn(text string) string {
	match := methodLine.FindStringSubmatch(foldedLine.ReplaceAllString(text, ""))
	if match == nil {
		return ""
	}

	return strings.ToUpper(match[1])
}

// IsInvitation reports whether a file with this method is an invitation. PUBLISH asks for no reply (RFC 5546, 3.2.1).
func IsInvitation(method string) bool { return method != "" && method != "PUBLISH" }

// File is a calendar file in the form that mail programs can read.
type File struct {
	Text    string // a well-formed file's content is unchanged
	Charset string // of Text
	Method  string // of Text, in upper case; "" if it has none

	// ContentCharset is the charset of the original content. It differs from Charset only for UTF-16.
	ContentCharset string

	typeMethod       string
	isRepaired       bool // not counting an added method
	isMethodAdded    bool
	isCharsetGuessed bool
}

// Read repairs what editors and templates do to a calendar file: a byte order mark, UTF-16 with one, CR as the line
// end, leading blank lines, and indentation. charset and method are the parameters of the file's media type, and
// may be "". The method is added to a file that has none.
func Read(content []byte, charset, method string) File {
	f := File{typeMethod: strings.ToUpper(method)}
	f.decode(content, charset)

	if !strings.Contains(strings.TrimSpace(f.Text), "\n") {
		f.Text = strings.ReplaceAll(f.Text, "\r", "\r\n")
	}

	// An indented line continues the previous one. Templates often leave the first line unindented, so use the last.
	last := lastLine.FindStringSubmatch(f.Text)
	if last != nil {
		f.Text = strings.ReplaceAll(f.Text, "\n"+last[1], "\n")
	}

	f.Text = strings.TrimLeft(f.Text, "\ufeff \t\r\n")
	f.Method = MethodIn(f.Text)
	f.isRepaired = f.Text != string(content)

	if f.Method == "" && methods[f.typeMethod] != nil && firstLine.MatchString(f.Text) {
		f.Text = firstLine.ReplaceAllString(f.Text, "${0}METHOD:"+f.typeMethod+"${1}")
		f.Method = f.typeMethod
		f.isMethodAdded = true
	}

	return f
}

// decode sets Text and the charsets. It trusts the bytes more than the declared charset, which is often a default.
func (f *File) decode(content []byte, declared string) {
	f.Text = string(input.Text(content))
	f.Charset = "UTF-8"
	unfolded := foldedLine.ReplaceAllString(f.Text, "")

	switch {
	case !strings.HasSuffix(string(content), f.Text): // input.Text has done more than remove a byte order mark
		f.ContentCharset = "UTF-16"
	case declared != "" && strings.ContainsAny(f.Text, "\x00\x1b"): // UTF-16LE and ISO-2022-JP can pass for UTF-8
		f.Charset = declared
	case utf8.ValidString(f.Text):
	case utf8.ValidString(unfolded): // a line was folded in the middle of a character
		f.Text = unfolded
	default:
		f.Charset = cmp.Or(declared, "windows-1252")
		f.isCharsetGuessed = declared == "" || strings.EqualFold(declared, "UTF-8")
	}

	f.ContentCharset = cmp.Or(f.ContentCharset, f.Charset)
}

// Warning returns the worst reason why the file will not do what its sender evidently meant, or "". The text continues a
// sentence that begins with the file, and quotes nothing from it but methods.
func (f *File) Warning() string {
	text := strings.ToUpper(foldedLine.ReplaceAllString(f.Text, ""))
	missing := missingProperties(text, f.Method)
	events := len(component.FindAllStringIndex(text, 2))

	switch {
	case !firstLine.MatchString(text) || !lastLine.MatchString(text) || events == 0:
		return "has no event that a calendar can read: it needs a VEVENT between BEGIN:VCALENDAR and END:VCALENDAR"
	case f.typeMethod != "" && f.Method != "" && f.typeMethod != f.Method:
		return "has METHOD:" + f.Method + ", and is sent as that, although its type names another method"
	case methods[cmp.Or(f.Method, f.typeMethod, "PUBLISH")] == nil:
		return "has a method that calendars do not know: use one such as METHOD:REQUEST or METHOD:CANCEL"
	case events == 1 && f.Method != "CANCEL" && f.Method != "PUBLISH" && strings.Contains(text, "\nSTATUS:CANCELLED"):
		return "has STATUS:CANCELLED, but only a file with METHOD:CANCEL cancels an event"
	case f.Method == "" && strings.Contains(text, ";RSVP=TRUE"):
		return "asks for a reply, but is not sent as an invitation: add the line METHOD:REQUEST"
	case len(missing) > 0:
		return "lacks " + strings.Join(missing, ", ") + ", without which calendars may ignore an event with METHOD:" + f.Method
	case IsInvitation(f.Method) && f.isMethodAdded:
		return "has a method only in its type, so the attached copy lacks it: add the line METHOD:" + f.Method
	case !IsInvitation(f.Method) && f.isRepaired: // only an invitation has a second copy
		return "may show no event in mail programs: save it as UTF-8 with CRLF, and without a byte order mark or indentation"
	case f.isCharsetGuessed:
		return "is not valid UTF-8, so its text may be garbled: save it as UTF-8, or name its charset in the type"
	}

	return ""
}

// missingProperties returns the required properties that any component of an invitation lacks. text must be unfolded
// and in upper case. The DTSTART of a time zone and the ATTENDEE of an alarm do not count.
func missingProperties(text, method string) (missing []string) {
	if !IsInvitation(method) {
		return nil
	}

	for _, match := range component.FindAllStringSubmatch(alarm.ReplaceAllString(text, ""), -1) {
		required := []string{"DTSTAMP", "ORGANIZER", "UID"}
		if match[1] == "EVENT" {
			required = append(required, methods[method]...)
		}

		for _, name := range required {
			if !strings.Contains(match[0], "\n"+name+":") && !strings.Contains(match[0], "\n"+name+";") {
				missing = append(missing, name)
			}
		}
	}

	slices.Sort(missing)

	return slices.Compact(missing)
}
