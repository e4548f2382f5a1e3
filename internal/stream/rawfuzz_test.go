package stream

import (
	"encoding/json"
	"regexp"
	"slices"
	"testing"

	"herald/internal/notify"
)

var lineBreak = regexp.MustCompile("\r\n|\r|\n")

// FuzzRawEvents checks that a message is only ever the data of its own event, and can start no other field or event.
func FuzzRawEvents(f *testing.F) {
	f.Add("a\n\nevent: forged\r", "\nid: 1\r\rretry: 1", true, false)
	f.Add(" data: \x00\u2028", ": comment\n", true, true)
	f.Add(`","seq":1,"reset":true`, "\xff", false, false)

	f.Fuzz(func(t *testing.T, first, second string, appends, reset bool) {
		first, second = string([]rune(first)), string([]rune(second)) // the gateway rejects invalid UTF-8

		fields := map[string]any{"type": "live", "seq": 17, "reset": reset}
		if appends {
			fields["append"] = []any{first, map[string]string{"not": "a string"}, second}
		} else {
			fields["message"] = first + second
		}

		frame, _ := json.Marshal(fields)
		encoded := rawEvents.Encode(notify.Frame{Event: "live", JSON: string(frame)})

		var want []string
		if reset || !appends {
			want = []string{"event: replace", "data: ", ""}
		}

		want = append(want, "id: 17")
		for _, line := range lineBreak.Split(first+second, -1) {
			want = append(want, "data: "+line)
		}

		want = append(want, "", "")

		got := lineBreak.Split(string(encoded), -1)
		if !slices.Equal(got, want) {
			t.Errorf("%s became the lines %q, want %q", frame, got, want)
		}
	})
}
