package notify

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"
)

func TestEveryDurationTakesSecondsOrAUnit(t *testing.T) {
	for value, want := range map[string]time.Duration{
		`600`: 10 * time.Minute, `"600"`: 10 * time.Minute, `6e2`: 10 * time.Minute, `"10m"`: 10 * time.Minute, `"1d"`: 24 * time.Hour,
		`"PT10M"`: 10 * time.Minute, `599.998`: 10 * time.Minute,
	} {
		r, err := ParseRequest(fmt.Appendf(nil, `{"userId":"a","message":1,"ttl":%s,"delay":%[1]s,"fallback":{"after":%[1]s}}`, value))
		if err != nil || r.TTL != want || r.When.Delay != want {
			t.Fatalf("%s: %+v, %v", value, r, err)
		}
		rules, err := ParseFallbackRules("*=" + strings.Trim(value, `"`) + ":acked:webpush")
		if err != nil || rules[0].After != r.Fallback.After {
			t.Errorf("%s in a rule: %+v, %v", value, rules, err)
		}
		if stored, _, ok := ParseFallbackCode(string(r.Fallback.AppendCode(nil, 0))); !ok || stored.After != want {
			t.Errorf("%s is stored as %v", value, stored.After)
		}
	}
}

func TestDeliverAtAsProgramsPrintIt(t *testing.T) {
	parse := func(at string) (Request, error) {
		return ParseRequest([]byte(`{"userId":"a","message":1,"deliverAt":"` + at + `"}`))
	}
	for _, at := range []string{"2027-01-15 09:30:00+00:00", "2027-01-15 09:30:00+00", "2027-01-15T10:30+01:00"} {
		if r, err := parse(at); err != nil || r.When.At != time.Date(2027, 1, 15, 9, 30, 0, 0, time.UTC) {
			t.Errorf("%s: %v, %v", at, r.When.At, err)
		}
	}
	if _, err := parse("2027-01-15T09:30:00"); err == nil || !strings.HasPrefix(err.Error(), "deliverAt has no time zone") {
		t.Errorf("without a zone: %v", err)
	}
}

func TestIDsAsStringsAndFloats(t *testing.T) {
	// ids reads the value in each place that takes an id.
	ids := func(value string) [5]ID {
		upTo, _ := ParseUpTo([]byte(`{"upTo":` + value + `}`))
		ack, _ := ParseAck([]byte(`{"upTo":` + value + `,"after":` + value + `}`))
		frame, _ := ParseClientFrame([]byte(`{"type":"read","upTo":` + value + `}`))
		marks, _ := ParseMarkRequest([]byte(`{"ids":[` + value + `],"read":true}`))
		return [...]ID{upTo, ack.UpTo, ack.After, frame.UpTo, append(marks.IDs, 0)[0]}
	}
	const id = 1798000000123
	for _, value := range []string{`"1798000000123"`, `" 01798000000123 "`, `1798000000123.0`, `1.798000000123E12`, `1.798000000123e+12`} {
		if got := ids(value); got != [...]ID{id, id, id, id, id} {
			t.Errorf("%s: %v", value, got)
		}
	}
	for _, value := range []string{`1.5`, `-1`, `"-1"`, `""`, `"0x11"`, `"34/2"`, `9007199254740993.0`, `1e99`, `1e999999999`, `true`} {
		if _, err := ParseUpTo([]byte(`{"upTo":` + value + `}`)); err == nil || ids(value) != [5]ID{} {
			t.Errorf("%s is an id", value)
		}
	}
	if user, err := ParseUserID([]byte(`42.0`)); user != "42" {
		t.Errorf("the user 42.0 is %q, %v", user, err)
	}
}

func failure[T any](parse func([]byte) (T, error)) func(string) error {
	return func(body string) error {
		_, err := parse([]byte(body))
		return err
	}
}

func TestInvalidJSONHasAPlace(t *testing.T) {
	for body, want := range map[string]string{
		"{\n  'a': 1}":          `found '\'' at line 2, column 3 (byte offset 4); strings need straight double quotes`,
		`{"ä":None}`:            "found None at line 1, column 6 (byte offset 6)",
		`{"a":[1,]}`:            "found ']' at line 1, column 9 (byte offset 8); remove the comma",
		`{"a":"b`:               "found the end of the text at line 1, column 8",
		"{\"a\":\"b\nc\"}":      `found '\n' at line 1, column 8`,
		`{"a":{"b":1.}}`:        "found '}' at line 1, column 13",
		`{"a":"\x"}`:            "found 'x' at line 1, column 8",
		`{} {}`:                 "found '{' at line 1, column 4",
		"{\"a\":\"gr\xfcn\"}":   "not valid UTF-8: found the byte 0xFC at line 1, column 9",
		"{\x00}\x00":            "not UTF-16",
		`{"a":` + nested(200):   "nested deeper than 100 levels: found '[' at line 1",
		`{"a":// no comment 1}`: "JSON has no comments",
	} {
		for name, parse := range map[string]func(string) error{
			"publish": failure(ParseRequest), "batch": failure(ParseBatch), "update": failure(ParseEdit), "state": failure(ParseMarkRequest),
			"read": failure(ParseUpTo), "ack": failure(ParseAck), "session": failure(ParseSessionRequest), "presence": failure(ParsePresenceRequest),
			"frame": failure(ParseClientFrame),
		} {
			if err := parse(body); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s %.20q: %v, want %s", name, body, err, want)
			}
		}
	}
}

func TestAValueOfTheWrongShapeIsNotCalledTooDeep(t *testing.T) {
	const deep = `[[[[[{"a":[1]}]]]]]`

	publish := func(fields string) string { return `{"userId":"a","message":1,` + fields + `}` }

	for _, c := range []struct {
		parse      func(string) error
		body, want string
	}{
		{failure(ParseRequest), publish(`"fallback":[[{"after":1,"via":["webpush"]}]]`), "fallback[0] must be a JSON object"},
		{failure(ParseRequest), publish(`"fallback":{"after":1,"via":[["webpush"]]}`), "fallback.via must be one of"},
		{failure(ParseRequest), publish(`"fallback":[{"after":1,"via":[{"name":"webpush"}]}]`), "fallback[0].via must be one of"},
		{failure(ParseRequest), publish(`"fallback":{"steps":[{"after":1}]}`), "fallback.steps is not a known field"},
		{failure(ParseRequest), publish(`"fallback":{"after":` + deep + `}`), "fallback.after must"},
		{failure(ParseRequest), `{"userIds":[["a"]],"message":1}`, "userIds[0] must be"},
		{failure(ParseRequest), `{"topics":[["a"]],"message":1}`, "topics[0] must be"},
		{failure(ParsePresenceRequest), `{"userIds":[{"id":"a"}]}`, "userIds[0] must be"},
		{failure(ParsePresenceRequest), `{"filter":` + deep + `}`, "filter is not a known field"},
		{failure(ParseMarkRequest), `{"read":true,"ids":` + deep + `}`, "ids[0] must be"},
		{failure(ParseUpTo), `{"upTo":` + deep + `}`, "upTo must be"},
		{failure(ParseAck), `{"upTo":` + deep + `}`, "upTo must be"},
		{failure(ParseAck), deep, "must be a JSON object"},
		{failure(ParseClientFrame), `{"type":"read","upTo":` + deep + `}`, "upTo must be"},
	} {
		err := c.parse(c.body)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %s", c.body, err, c.want)
		}
	}
}

func TestErrorsInABatchKeepTheirIndex(t *testing.T) {
	for item, want := range map[string]string{
		`{"userIds":["a",""],"message":1}`:                    "notifications[1].userIds[1] must be",
		`{"userIds":["a","a"],"message":1}`:                   "notifications[1].userIds[1] repeats",
		`{"userId":"a","message":1,"fallback":{}}`:            "notifications[1].fallback.after is required",
		`{"userId":"a","message":1,"fallback":{"via":["x"]}}`: "notifications[1].fallback.via must be",
		`{"userId":"a","message":1,"fallback":1}`:             "notifications[1].fallback must be",
		`{"userId":"a","message":1,"x":1}`:                    "notifications[1].x is not",
		`1`:                                                   "notifications[1] must be a JSON object",
		`{"userId":"a","message":NaN}`:                        "notifications[1] is not valid JSON: found NaN",
		"{\"userId\":\"a\",\"message\":\"],\xff\"}":           "notifications[1] is not valid UTF-8",
		`{"userId":"a","message":` + nested(200) + `}`:        "notifications[1] is nested deeper",
	} {
		items, err := ParseBatch([]byte(`{"notifications":[{"userIds":["x","y"],"message":["],\"",{}]},` + item + `]}`))
		if err == nil {
			if err = items[1].Err; items[0].Users[0] != "x" {
				t.Errorf("%.50s changed the first item: %v", item, items[0].Users)
			}
		}
		if err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%.50s: %v, want %s", item, err, want)
		}
	}
}

// series joins n texts with commas. %d in the format is the index.
func series(n int, format string) string {
	list := make([]string, n)
	for i := range list {
		list[i] = strings.ReplaceAll(format, "%d", fmt.Sprint(i))
	}
	return strings.Join(list, ",")
}

func TestALargeRequestIsRejectedBeforeItIsExpanded(t *testing.T) {
	users := `"userIds":[` + series(MaxRecipients, "%d") + `]`
	batch := func(n int, item string) string { return `{"notifications":[` + series(n, item) + `]}` }
	lastItem := func(body string) error {
		items, err := ParseBatch([]byte(body))
		if err != nil {
			return fmt.Errorf("the whole batch: %w", err)
		}
		return items[len(items)-1].Err
	}
	for name, c := range map[string]struct {
		parse      func(string) error
		body, want string
		mostKiB    uint64 // besides the copy of the body
	}{
		"200 × 1,000 users":     {failure(ParseBatch), batch(200, `{`+users+`,"message":1}`), "more than 1000 users together", 300},
		"the same, all invalid": {lastItem, batch(200, `{`+users+`}`), "notifications[199].message is required", 4000}, // 16 bytes an id under the race detector
		"unknown fields":        {lastItem, batch(1000, `{"x":1}`), "notifications[999].x is not", 2000},
		"a long name":           {failure(ParseRequest), `{"` + strings.Repeat("x_", 400_000) + `":1}`, "not a known field", 1000},
		"nesting":               {failure(ParseRequest), `{"message":` + strings.Repeat("[", 1<<20), "nested deeper", 100},
		"repeated fields":       {failure(ParseRequest), `{` + series(200, users) + `}`, "appears twice", 300},
		"presence":              {failure(ParsePresenceRequest), `{"userIds":[` + series(100_000, "%d") + `]}`, "1 to 1000", 300},
		"marks":                 {failure(ParseMarkRequest), `{"ids":[` + series(100_000, "%d") + `]}`, "1 to 100", 100},
		"session data":          {failure(ParseSessionRequest), `{"data":{` + series(90_000, `"%d":1`) + `}}`, "more than 1000 fields", 400},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		err := c.parse(c.body)
		runtime.ReadMemStats(&after)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %s", name, err, c.want)
		}
		kib := (after.TotalAlloc - before.TotalAlloc) >> 10
		if t.Logf("%s: %d KiB for %d KiB", name, kib, len(c.body)>>10); kib > c.mostKiB+uint64(len(c.body)>>10) {
			t.Errorf("%s allocates %d KiB", name, kib)
		}
	}
}

func TestAnAckThatEndsBeforeItBeginsIsRejected(t *testing.T) {
	if _, err := ParseAck([]byte(`{"after":5,"upTo":4}`)); err == nil || err.Error() != "after must not be above upTo" {
		t.Error(err)
	}
}
