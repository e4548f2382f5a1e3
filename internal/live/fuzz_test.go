package live_test

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"herald/internal/live"
	"herald/internal/notify"
	"herald/internal/testing/apptest"
	"herald/internal/testing/gatewaytest"
)

// FuzzParsePublic checks that HERALD_LIVE_PUBLIC makes exactly its names and prefixes public.
func FuzzParsePublic(f *testing.F) {
	f.Add("lot:*, status", "lot:1")
	f.Add("status,", "status:2")
	f.Add("a, * ", "b")
	f.Add("a*b,.*", "ab")

	f.Fuzz(func(t *testing.T, setting, name string) {
		list, err := live.ParsePublic(setting)
		if err != nil {
			return
		}

		want := false

		for entry := range strings.SplitSeq(setting, ",") {
			entry = strings.TrimSpace(entry)
			if entry == "*" {
				t.Fatalf("%q has a lone *", setting)
			}

			pattern := strings.ReplaceAll(regexp.QuoteMeta(entry), `\*`, `(?s:.*)`)
			want = want || (entry != "" && regexp.MustCompile("^"+pattern+"$").MatchString(name))
		}

		// A regular expression takes an invalid byte for U+FFFD, but no such name gets as far as Has.
		if name == string([]rune(name)) && list.Has(notify.Thing{About: name}) != want {
			t.Errorf("by %q, whether %q is public must be %t", setting, name, want)
		}
		if list.Has(notify.Thing{About: name, Workspace: "acme"}) {
			t.Errorf("by %q, %q is public in a workspace", setting, name)
		}
	})
}

// privateText is the message of all that startWithSecrets stores. No response repeats it from a request by chance.
const privateText = "only-for-ana-7f3a9c"

// startWithSecrets starts a gateway on which only ana may watch some resources, whose names are close to public ones.
func startWithSecrets(f *testing.F) *apptest.Gateway {
	g := apptest.Start(f, public, "HERALD_MAX_CONNECTIONS_PER_ADDRESS=10000")

	for _, name := range []string{`"about":"secret"`, `"about":"lot"`, `"about":"status:2"`, `"about":"lot:1","workspace":"acme"`} {
		for path, fields := range map[string]string{"/live": `"append":["` + privateText + `"]`, "/live/access": `"allow":["ana"]`} {
			got := g.Backend("POST", path, "{"+name+","+fields+"}")
			if got.Status != http.StatusOK {
				f.Fatalf("POST %s: %d %s", path, got.Status, got.Body)
			}
		}
	}

	return g
}

// FuzzQueryWithoutCredentials checks that no query makes a stream fail, or opens one without ?visitor or for a private name.
func FuzzQueryWithoutCredentials(f *testing.F) {
	for _, query := range []string{
		"visitor&watch=status&watch=lot:1", "visitor=1&raw&watch=lot:1&since=17", "visitor&raw&watch=secret",
		"visitor&watch=lot:1&workspace=acme", "visitor=false&visitor&watch=lot", "raw&watch=status%3A2",
	} {
		f.Add(uint8(0), query)
		f.Add(uint8(1), query)
	}

	g := startWithSecrets(f)
	paths := []string{"/events?", "/poll?wait=0&", "/ws?"}
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

	f.Fuzz(func(t *testing.T, path uint8, text string) {
		query, _ := url.ParseQuery(text[:min(len(text), 2000)])

		response, err := client.Get(g.URL + paths[int(path)%len(paths)] + query.Encode())
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()

		if response.StatusCode >= http.StatusInternalServerError {
			body, _ := io.ReadAll(response.Body)
			t.Fatalf("%s %s", response.Status, body)
		}
		if response.StatusCode >= http.StatusBadRequest {
			return
		}

		if !query.Has("visitor") {
			t.Errorf("%s without ?visitor", response.Status)
		}

		for _, name := range query["watch"] {
			if !isPublic(name, query.Get("workspace")) {
				t.Errorf("%s for the private resource %q", response.Status, name)
			}
		}
	})
}

func isPublic(about, workspace string) bool {
	return workspace == "" && (about == "status" || strings.HasPrefix(about, "lot:"))
}

// FuzzVisitorFrames checks that no two frames get a visitor anything but public resources, denials, errors and pongs.
func FuzzVisitorFrames(f *testing.F) {
	anasToken := `{"type":"token","token":"` + gatewaytest.UserToken("ana") + `"}`

	f.Add(anasToken, `{"type":"watch","about":"secret"}`)
	f.Add(`{"type":"watch","about":"lot:1"}`, `{"type":"watch","about":"lot:1","workspace":"acme","seq":1,"answered":true}`)
	f.Add(`{"type":"unwatch","about":"lot"}`, `{"type":"read","upTo":1}`)
	f.Add(`{"type":"ping"}`, `{"type":"watch","about":"status","about":"status:2"}`)

	g := startWithSecrets(f)

	f.Fuzz(func(t *testing.T, first, second string) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		conn, _, err := websocket.Dial(ctx, g.URL+"/ws?visitor&token="+gatewaytest.UserToken("ana"), nil)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.CloseNow()

		// The answer to the last watch needs Redis, so it does not overtake a denial.
		const last = "lot:the last watch"

		for _, text := range []string{first, second, `{"type":"watch","about":"` + last + `"}`} {
			valid := strings.ToValidUTF8(text[:min(len(text), notify.MaxClientFrame)], "")

			err = conn.Write(ctx, websocket.MessageText, []byte(valid))
			if err != nil {
				t.Fatal(err)
			}
		}

		for frame := (reply{}); frame.About != last; {
			_, text, err := conn.Read(ctx)
			if err != nil {
				t.Fatal(err)
			}

			frame = reply{}
			err = json.Unmarshal(text, &frame)

			switch {
			case err != nil || strings.Contains(string(text), privateText):
				t.Fatalf("got %s: %v", text, err)
			case frame.Type == "live" && frame.Denied == isPublic(frame.About, frame.Workspace):
				t.Fatalf("got %s, but exactly the private resources must be denied", text)
			case !slices.Contains([]string{"hello", "live", "error", "ping", "pong"}, frame.Type):
				t.Fatalf("got %s, which is only for users", text)
			}
		}
	})
}
