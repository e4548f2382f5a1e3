package notify

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestMessageKeepsHalfSurrogatesAndRepeatedNames(t *testing.T) {
	for _, message := range []string{
		`"\ud800"`,
		`"\udc00\ud800"`,
		`{"\ud800":1}`,
		`{"title":"cut \ud83d"}`,
		`{"a":1,"a":2}`,
		`{"a":{"b":1,"\u0062":2}}`,
		`[` + strings.Repeat(`{"a":"\ud800","a":2},`, 2*MaxNesting) + `1]`,
	} {
		if err := CheckJSON([]byte(message)); err != nil {
			t.Errorf("CheckJSON(%.40s): %v", message, err)
		}

		body := `{"userId":"a","message":` + message + `}`

		request, err := ParseRequest([]byte(body))
		if err != nil || string(request.Message) != message {
			t.Errorf("%.40s became %.40s: %v", message, request.Message, err)
		}

		items, err := ParseBatch([]byte(`{"notifications":[` + body + `]}`))
		if err != nil || items[0].Err != nil || string(items[0].Message) != message {
			t.Errorf("%.40s changed in a batch: %v", message, err)
		}
	}
}

func TestMembersReportsEachRepeatedName(t *testing.T) {
	var got []string

	err := Members([]byte(` { "a" : 1 , "\u0061" : [ "\ud800" ] , "\ud83d\ude00":{} } `), func(name string, value []byte) error {
		got = append(got, name+"="+string(value))
		return nil
	})

	want := []string{`a=1`, `a=[ "\ud800" ]`, `😀={}`}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestHalfSurrogateIsRejectedWhereTextIsDecoded(t *testing.T) {
	err := Members([]byte(`{"\ud800":1}`), func(string, []byte) error { return nil })
	if !errors.Is(err, errHalf) {
		t.Errorf("in a name: %v", err)
	}

	for _, kind := range []string{`\ud800`, `\udc00`, `\ud800a`, `\ud800\u0041`, `\ud800\ud800`} {
		_, err := ParseRequest([]byte(`{"userId":"a","message":1,"kind":"` + kind + `"}`))
		if err == nil || err.Error() != "kind "+errHalf.Error() {
			t.Errorf("in the kind %s: %v", kind, err)
		}
	}
}

func TestSyntaxErrorPointsAtTheMistake(t *testing.T) {
	// The mistake is at the start of the second string.
	for _, text := range [][2]string{
		{``, ``},
		{` `, ``},
		{`[1, `, `]`},
		{`{"a":1 , `, `}`},
		{`[1,`, `,2]`},
		{`[`, `,]`},
		{`[1 `, `2]`},
		{`[1`, `}`},
		{`{"a" `, `1}`},
		{`{"a": `, `}`},
		{`{"a"`, `,1}`},
		{`{`, `1:2}`},
		{`[`, `nil]`},
		{`[`, `tru`},
		{`[true`, `e]`},
		{`[0`, `1]`},
		{`[1.`, ``},
		{`[-`, `]`},
		{`["\`, `x"]`},
		{`["\`, `u12G4"]`},
		{`[`, `\n]`},
		{`1 `, `2`},
		{`1`, `,`},
		{strings.Repeat(`[`, MaxNesting), `[]`},
		{strings.Repeat(`{"a": `, MaxNesting), `{}`},
	} {
		err := CheckJSON([]byte(text[0] + text[1]))

		mistake, ok := errors.AsType[*syntaxError](err)
		if !ok || mistake.offset != len(text[0]) {
			t.Errorf("%.40q: %v, want offset %d", text, err, len(text[0]))
		}
	}
}

func BenchmarkParseBySize(b *testing.B) {
	for _, rows := range []int{1, 20, 200} {
		row := `{"id":12345,"done":false,"text":"` + strings.Repeat("x", 64) + `"}`
		body := []byte(`{"userId":"42","message":[` + strings.Repeat(row+",", rows-1) + row + `]}`)

		b.Run(fmt.Sprintf("%d bytes", len(body)), func(b *testing.B) {
			b.ReportAllocs()

			for b.Loop() {
				if _, err := ParseRequest(body); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
