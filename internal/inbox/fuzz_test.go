package inbox

import (
	"encoding/json"
	"reflect"
	"strconv"
	"testing"

	"herald/internal/notify"
)

// FuzzLogEntry: an entry keeps its frame until its ttl is over, and marks keep the frame valid JSON.
func FuzzLogEntry(f *testing.F) {
	for i, ends := range []string{"0", "99", "100", "101", "", "x"} {
		f.Add(notify.StoredHead+`17,"prev":16,"ts":99,"message":1}`, ends, int64(100), strconv.Itoa(i))
	}
	f.Add(notify.StoredHead+`17,"prev":3,"ts":0,}`, "1", int64(100), "")
	f.Fuzz(func(t *testing.T, frame, ends string, now int64, mark string) {
		m, ok := parseEntry(frame, ends, now)
		if !ok {
			return
		}
		want := frame
		if at, err := strconv.ParseInt(ends, 10, 64); err == nil && ends != "0" && now >= at {
			want = ""
		}
		if m.JSON != want || m.Prev < 0 || m.Prev >= m.ID || m.ID > notify.MaxID {
			t.Errorf("%q until %q, at %d: %+v", frame, ends, now, m)
		}
		page := Page{Entries: []notify.Frame{m}}
		sort, _ := strconv.ParseInt(mark, 10, 64)
		page.mark(m.ID, sort, 0)
		if sent := page.Frames()[0].JSON; json.Valid([]byte(want)) && !json.Valid([]byte(sent)) || want == "" && sent != "" {
			t.Errorf("%q with the mark %q is sent as %q", want, mark, sent)
		}
	})
}

func FuzzParseIndex(f *testing.F) {
	f.Add(index{upTo: 9, entries: []indexEntry{{id: 1}, {id: 5, ends: 77, labels: labels{Kind: "a", Workspace: "w"}}, {id: 9, labels: labels{About: "i"}, ref: "c", grouped: true}}}.encode())
	f.Add([]byte{indexVersion, 1, 1, 0, 0, 200})
	f.Fuzz(func(t *testing.T, b []byte) {
		x := parseIndex(b)
		if again := parseIndex(x.encode()); !reflect.DeepEqual(x, again) {
			t.Errorf("%+v becomes %+v", x, again)
		}
	})
}

// FuzzParseSteps: any text is read without a panic, and a step covers no more than its end.
func FuzzParseSteps(f *testing.F) {
	f.Add("1764000000018 17 1216;1764000000001 0 -3;17640")
	f.Fuzz(func(t *testing.T, text string) {
		for _, s := range parseSteps(text) {
			if s.covers(s.upTo + 1) {
				t.Errorf("%q: %+v", text, s)
			}
		}
	})
}
