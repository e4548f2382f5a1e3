package notify

import (
	"encoding/json"
	"net/url"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

// FuzzParseLiveUpdate checks what the store relies on. It puts the message into frames as it is, and joins appends by
// cutting off their brackets.
func FuzzParseLiveUpdate(f *testing.F) {
	for _, fields := range []string{
		`"message":null,"version":3`, `"append": [ 1, "a\n", {"b":[]} ] ,"id":"x","ttl":"1m"`, `"append":[null],"id":17`,
		`"append":[]`, `"append":[1],"message":1`, `"append":[1],"version":0`, `"message":1,"id":"x"`,
	} {
		f.Add([]byte(`{"about":"lot:1",` + fields + `}`))
	}

	f.Fuzz(func(t *testing.T, body []byte) {
		u, err := ParseLiveUpdate(body)
		if err != nil {
			return
		}

		checkResource(t, u.Thing)

		if !json.Valid([]byte(u.Message)) || !utf8.ValidString(u.Message) || len(u.Message) > MaxUpdateBytes {
			t.Fatalf("accepted the message %q", u.Message)
		}
		if len(u.ID) > 128 || (u.ID != "" && !u.Append) || (u.Version != "" && u.Append) {
			t.Fatalf("accepted %+v", u)
		}
		if !u.Append {
			return
		}

		var messages []json.RawMessage
		inner := u.Message[1 : len(u.Message)-1]

		err = json.Unmarshal([]byte("["+inner+","+inner+"]"), &messages)
		if err != nil || u.Message[0] != '[' {
			t.Errorf("the append %q cannot be joined with another one: %v", u.Message, err)
		}
	})
}

func FuzzParseWatchQuery(f *testing.F) {
	f.Add("watch=lot:1&watch=status&workspace=acme")
	f.Add("watch=%22%5C%0A&workspace=")
	f.Add("watch=" + strings.Repeat("ä", 127))
	f.Add(strings.Repeat("watch=a&", MaxWatches))

	f.Fuzz(func(t *testing.T, text string) {
		query, _ := url.ParseQuery(text)
		names := query["watch"]

		watches, err := ParseWatchQuery(names, query["workspace"])
		if err != nil {
			return
		}
		if len(watches) != len(names) || len(watches) > MaxWatches {
			t.Fatalf("%d names gave %d watches", len(names), len(watches))
		}

		for i, w := range watches {
			checkResource(t, w.Thing)

			if w != (Watch{Thing: Thing{About: names[i], Workspace: query.Get("workspace")}}) {
				t.Errorf("%q gave %+v", names[i], w)
			}
		}
	})
}

// FuzzParseWatches covers the body of a stream and the frames that a visitor may send, which need no credentials.
func FuzzParseWatches(f *testing.F) {
	f.Add(`"about":"lot:1","seq":17,"answered":true,"viewers":3`)
	f.Add(`"about":17,"workspace":"a\"b","seq":1.7e3`)
	f.Add(`"about":"a"},{"about":"b"`)

	f.Fuzz(func(t *testing.T, fields string) {
		watches, _ := ParseWatches([]byte(`{"watch":[{` + fields + `}]}`))

		for _, frameType := range []string{"watch", "unwatch"} {
			frame, err := ParseClientFrame([]byte(`{"type":"` + frameType + `",` + fields + `}`))
			if err == nil {
				watches = append(watches, frame.Watch)
			} else if !json.Valid(ErrorFrame(err.Error())) {
				t.Errorf("the error frame for %v is not JSON", err)
			}
		}

		for _, w := range watches {
			checkResource(t, w.Thing)

			if w.Seq < 0 || w.Seq > 1<<53 {
				t.Errorf("accepted the seq %d", w.Seq)
			}
		}
	})
}

// checkResource checks that an accepted name is within the limits, and that a frame repeats it unchanged.
func checkResource(t *testing.T, resource Thing) {
	t.Helper()

	both := resource.About + " " + resource.Workspace
	if resource.About == "" || len(resource.About) > 255 || !utf8.ValidString(both) || strings.ContainsFunc(both, unicode.IsControl) {
		t.Errorf("accepted %+v", resource)
	}

	var frame struct{ About, Workspace string }
	text := resource.FrameHead("live") + "}"

	err := json.Unmarshal([]byte(text), &frame)
	if err != nil || frame.About != resource.About || frame.Workspace != resource.Workspace {
		t.Errorf("the frame of %+v is %s: %v", resource, text, err)
	}
}
