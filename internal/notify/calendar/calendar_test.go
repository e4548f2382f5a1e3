package calendar

import (
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

const request = "BEGIN:VCALENDAR\r\nMETHOD:REQUEST\r\nBEGIN:VEVENT\r\nUID:7\r\nSUMMARY:Café at\r\n  noon\r\n" +
	"DTSTAMP:20270104T090000Z\r\nDTSTART:20270301T090000Z\r\nSEQUENCE:1\r\nATTENDEE:mailto:ana@example.com\r\n" +
	"ORGANIZER;CN=Bo:mailto:bo@example.com\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n"

func with(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(request) }

func inUTF16(t *testing.T, order unicode.Endianness, mark unicode.BOMPolicy) string {
	t.Helper()

	text, err := unicode.UTF16(order, mark).NewEncoder().String(request)
	if err != nil {
		t.Fatal(err)
	}

	return text
}

func TestWhatToolsWriteIsRepaired(t *testing.T) {
	for name, c := range map[string]struct{ content, declared, text, charset string }{
		"well-formed":          {request, "", request, "UTF-8"},
		"a wrong charset":      {request, "us-ascii", request, "UTF-8"},
		"a byte order mark":    {"\ufeff" + request, "", request, "UTF-8"},
		"UTF-16LE with a mark": {inUTF16(t, unicode.LittleEndian, unicode.UseBOM), "", request, "UTF-16"},
		"UTF-16BE with a mark": {inUTF16(t, unicode.BigEndian, unicode.UseBOM), "utf-8", request, "UTF-16"},
		"Latin-1":              {with("é", "\xe9"), "latin1", with("é", "\xe9"), "latin1"},
		"LF":                   {with("\r", ""), "", with("\r", ""), "UTF-8"},
		"CR":                   {with("\n", ""), "", request, "UTF-8"},
		"blank lines":          {"\r\n\r\n" + request, "", request, "UTF-8"},
		"indentation":          {"\n\t\t" + with("\n", "\n\t\t"), "", request, "UTF-8"},
		"later lines indented": {with("\n", "\n    "), "", request, "UTF-8"},
		"a folded character":   {with("é", "\xc3\r\n \xa9"), "", with("\r\n ", ""), "UTF-8"},
		"a folded method":      {with("METHOD:REQ", "method;x=y:r\r\n eq"), "", with("METHOD:REQ", "method;x=y:r\r\n eq"), "UTF-8"},
	} {
		f := Read([]byte(c.content), c.declared, "")
		if f.Text != c.text || f.ContentCharset != c.charset || f.Method != "REQUEST" || f.Warning() != "" {
			t.Errorf("%s: got %+v and the warning %q", name, f, f.Warning())
		}
	}
}

func TestMistakesGetAWarning(t *testing.T) {
	const method = "METHOD:REQUEST\r\n"

	for _, c := range []struct{ content, typeMethod, method, warning string }{
		{request, "request", "REQUEST", ""},
		{with(method, ""), "", "", ""},
		{with(method, ""), "publish", "PUBLISH", ""},
		{with("REQUEST", "PUBLISH", "ORGANIZER", "COMMENT"), "", "PUBLISH", ""},
		{with("REQUEST", "CANCEL", "UID", "STATUS:CANCELLED\r\nUID"), "", "CANCEL", ""},
		{with(method, ""), "cancel", "CANCEL", "add the line METHOD:CANCEL"},
		{with(method, ""), "a\r\nb", "", "do not know"},
		{request, "CANCEL", "REQUEST", "another method"},
		{with("REQUEST", "PUBLISH"), "REQUEST", "PUBLISH", "another method"},
		{with("REQUEST", "CANCELLED"), "", "CANCELLED", "do not know"},
		{with("UID", "STATUS:CANCELLED\r\nUID"), "", "REQUEST", "METHOD:CANCEL"},
		{with(method, "", "UID", "STATUS:CANCELLED\r\nUID"), "", "", "METHOD:CANCEL"},
		{with(method, "", "UID", "ATTENDEE;RSVP=TRUE:mailto:a@example.com\r\nUID"), "", "", "METHOD:REQUEST"},
		{with("ORGANIZER", "COMMENT"), "", "REQUEST", "ORGANIZER"},
		{with("UID", "COMMENT"), "", "REQUEST", "UID"},
		{with("VEVENT", "VTIMEZONE"), "", "REQUEST", "no event"},
		{with("END:VCALENDAR", ""), "", "REQUEST", "no event"},
		{with("\r\n", `\r\n`), "", "", "no event"},
		{"\ufeff" + with("REQUEST", "PUBLISH"), "", "PUBLISH", "byte order mark"},
		{inUTF16(t, unicode.LittleEndian, unicode.IgnoreBOM), "", "", "no event"},
		{"[object Object]", "REQUEST", "", "no event"},
		{with("é", "\xe9"), "", "REQUEST", "not valid UTF-8"},
	} {
		f := Read([]byte(c.content), "", c.typeMethod)

		got := f.Warning()
		if f.Method != c.method || !strings.Contains(got, c.warning) || (got == "") != (c.warning == "") {
			t.Errorf("%q with %q: got %q and %q, want %q and %q", c.content, c.typeMethod, f.Method, got, c.method, c.warning)
		}
	}
}

func TestInvitationNeedsThePropertiesOfItsMethod(t *testing.T) {
	// These are the required properties in the tables of RFC 5546, 3.2.
	for method, required := range map[string]string{
		"REQUEST":        "ATTENDEE DTSTAMP DTSTART ORGANIZER SUMMARY UID",
		"REPLY":          "ATTENDEE DTSTAMP ORGANIZER UID",
		"ADD":            "DTSTAMP DTSTART ORGANIZER SEQUENCE SUMMARY UID",
		"CANCEL":         "DTSTAMP ORGANIZER SEQUENCE UID",
		"REFRESH":        "ATTENDEE DTSTAMP ORGANIZER UID",
		"COUNTER":        "DTSTAMP DTSTART ORGANIZER SUMMARY UID",
		"DECLINECOUNTER": "ATTENDEE DTSTAMP ORGANIZER SEQUENCE UID",
	} {
		for name := range strings.FieldsSeq("ATTENDEE DTSTAMP DTSTART ORGANIZER SEQUENCE SUMMARY UID") {
			f := Read([]byte(with("REQUEST", method, name, "X-"+name)), "", "")

			got, want := f.Warning(), strings.Contains(required, name)
			if (got != "") != want || strings.Contains(got, name) != want {
				t.Errorf("%s without %s: got the warning %q", method, name, got)
			}
		}
	}
}

func TestOnlyAnEventsOwnPropertiesCount(t *testing.T) {
	const (
		zone   = "BEGIN:VTIMEZONE\r\nBEGIN:STANDARD\r\nDTSTART:19701025T030000\r\nEND:STANDARD\r\nEND:VTIMEZONE\r\n"
		alarm  = "BEGIN:VALARM\r\nATTENDEE:mailto:bo@example.com\r\nEND:VALARM\r\n"
		second = "BEGIN:VEVENT\r\nUID:7\r\nEND:VEVENT\r\n"
	)

	for content, want := range map[string]string{
		with("BEGIN:VEVENT", zone+"BEGIN:VEVENT", "UID", alarm+"UID"):    "",
		with("DTSTART", "dtstart;TZID=Europe/Berlin"):                    "",
		with("BEGIN:VEVENT", zone+"BEGIN:VEVENT", "DTSTART", "X-START"):  "lacks DTSTART,",
		with("END:VEVENT", alarm+"END:VEVENT", "ATTENDEE", "X-ATTENDEE"): "lacks ATTENDEE,",
		with("END:VCALENDAR", second+"END:VCALENDAR"):                    "lacks ATTENDEE, DTSTAMP, DTSTART, ORGANIZER, SUMMARY,",
	} {
		f := Read([]byte(content), "", "")

		got := f.Warning()
		if !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%q: got the warning %q, want %q", content, got, want)
		}
	}
}

// The email channel reads a file again with the method that the publish found, and must get the same text.
func FuzzRead(f *testing.F) {
	f.Add(request, "")
	f.Add("\xff\xfeB\x00", "cancel")
	f.Add(with("METHOD:REQUEST\r\n", ""), "cancel")

	f.Fuzz(func(t *testing.T, content, method string) {
		first := Read([]byte(content), "", method)
		if second := Read([]byte(content), "", first.Method); second.Text != first.Text {
			t.Errorf("got %q, and then %q", first.Text, second.Text)
		}

		if strings.ContainsAny(first.Method+first.Warning(), "\r\n;") {
			t.Errorf("got the method %q and the warning %q", first.Method, first.Warning())
		}
	})
}

func TestACharsetWithEscapeSequencesIsKept(t *testing.T) {
	f := Read([]byte(with("Café", "\x1b$B2q5D\x1b(B")), "ISO-2022-JP", "")
	if f.Charset != "ISO-2022-JP" || f.ContentCharset != "ISO-2022-JP" || f.Warning() != "" {
		t.Errorf("got %+v, want the declared charset and no warning", f)
	}
}

func TestUTF16WithoutAMarkKeepsItsDeclaredCharset(t *testing.T) {
	f := Read([]byte("B\x00E\x00G\x00I\x00N\x00"), "UTF-16LE", "")
	if f.ContentCharset != "UTF-16LE" {
		t.Errorf("got %+v, want the declared charset", f)
	}
}
