package inbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"herald/internal/notify"
)

func rangeReply(fields ...string) string {
	reply := fmt.Sprintf("*1\r\n*2\r\n$4\r\n17-0\r\n*%d\r\n", len(fields))
	for _, f := range fields {
		reply += fmt.Sprintf("$%d\r\n%s\r\n", len(f), f)
	}
	return reply
}

// FuzzParseEntries: any frame survives, a reply that is cut off is an error, and any text is read without a
// panic.
func FuzzParseEntries(f *testing.F) {
	for _, text := range []string{"", "{}", "\r\n*1\r\n", rangeReply("f"), "*99999999999999999999\r\n", "*1\r\n*2\r\n$-1\r\n"} {
		f.Add(text, uint(20))
	}
	f.Fuzz(func(t *testing.T, text string, cut uint) {
		_, _ = parseEntries(text)
		reply := rangeReply("f", text, "n", "1", "x", "99")
		got, err := parseEntries(reply + "*0\r\n" + rangeReply("f", text, "n", "2"))
		if want := []entry{{17, text, "99"}, {17, text, ""}}; err != nil || !slices.Equal(got, want) {
			t.Errorf("%+v, %v; want %+v", got, err, want)
		}
		short := reply[:1+cut%uint(len(reply)-1)]
		if got, err := parseEntries(short); err == nil {
			t.Errorf("%q is read as %+v", short, got)
		}
	})
}

func TestAnErrorAmongRangesIsReturned(t *testing.T) {
	const moved = "MOVED 1 127.0.0.1:1"
	if got, err := parseEntries(rangeReply("f", "{}") + "-" + moved + "\r\n"); err == nil || err.Error() != moved {
		t.Errorf("%+v, %v", got, err)
	}
}

// FuzzParseMarks: the lists are whole records, in the order of the text.
func FuzzParseMarks(f *testing.F) {
	const header = "\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	for _, text := range []string{"", "x", header, header + "\x00\x00\x00\x00\x00\x8a\x00\x00"} {
		f.Add(text, int64(17))
	}
	f.Fuzz(func(t *testing.T, text string, id int64) {
		lists, whole := parseMarks(text)
		records := strings.Join(lists[:], "")
		if len(records)%markRecord != 0 || !whole && records != "" || !strings.HasPrefix(text[min(markHeader, len(text)):], records) {
			t.Errorf("%q is read as %q, whole: %t", text, lists, whole)
		}
		if mark := lists.of(notify.ID(id)); mark != markNone && records == "" {
			t.Errorf("%d has the mark %d in %q", id, mark, text)
		}
	})
}
