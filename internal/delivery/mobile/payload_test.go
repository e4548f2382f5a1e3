package mobile

import (
	"maps"
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

func TestAPushArrivesWhole(t *testing.T) {
	eachService(t, func(t *testing.T, s *sender) {
		p := Push{Title: strings.Repeat("t", 500), Text: "<b>", Badge: 3, ID: 9, Kind: "k", URL: "/u?a&b", Workspace: "w", Collapse: "c"}
		s.expect(s.token("a"), p, accepted)
		got := s.Pushes()[0]
		if got.Title != p.Title || got.Text != p.Text || got.Badge != 3 || got.Collapse != "c" ||
			!maps.Equal(got.Data, map[string]string{"id": "9", "kind": "k", "url": "/u?a&b", "workspace": "w"}) {
			t.Errorf("%s", got.Body)
		}
		if !strings.Contains(string(got.Body), `"badge":3`) { // FCM's second badge
			t.Errorf("no badge for iOS: %s", got.Body)
		}
	})
}

func TestWhateverIsLongIsCutToFit(t *testing.T) {
	eachService(t, func(t *testing.T, s *sender) {
		for _, character := range []string{"a", "🎉", `"`, "\x01"} {
			long := strings.Repeat(character, 5000)
			for i, p := range []Push{
				{Title: long, Text: "text", Kind: "kind", URL: "/url"},
				{Title: "title", Text: long, Kind: "kind", URL: "/url"},
				{Title: "title", Text: "text", Kind: long, URL: "/url"},
				{Title: "title", Text: "text", Kind: "kind", URL: long},
				{Title: long, Text: long, Kind: long, URL: long, Workspace: long, Collapse: long},
			} {
				s.expect(s.token("a"), p, accepted)
				all := s.Pushes()
				got := all[len(all)-1]
				if len(got.Body) > maxPayload || i < 2 && len(got.Body) < 3500 {
					t.Errorf("%q, case %d: %d bytes", character, i, len(got.Body))
				}
				for sent, arrived := range map[*string]string{&p.Title: got.Title, &p.Text: got.Text, &p.Kind: got.Data["kind"]} {
					start, isCut := strings.CutSuffix(arrived, "…")
					if !utf8.ValidString(arrived) || !strings.HasPrefix(*sent, start) || isCut == (start == *sent) || i < 4 && start == "" {
						t.Errorf("%q, case %d: %q", character, i, arrived)
					}
				}
				if url := got.Data["url"]; url != map[bool]string{true: "/url"}[i < 3] {
					t.Errorf("%q, case %d: url %q", character, i, url)
				}
			}
		}
	})
}

func TestTTLAndCollapseStayWithinTheLimits(t *testing.T) {
	for ttl, want := range map[time.Duration]int64{time.Millisecond: 1, time.Minute: 60, 366 * 24 * time.Hour: 2419200} {
		if got := (Push{TTL: ttl}).seconds(); got != want {
			t.Errorf("%v is %d s", ttl, got)
		}
	}
	eachService(t, func(t *testing.T, s *sender) {
		long, seen := strings.Repeat("k", 64), map[string]bool{}
		for _, key := range []string{long, long + "1", long + "2", "a\nb", " a", "größe"} {
			s.expect(s.token(key[len(key)-2:]), Push{Title: "Hi", Collapse: key, TTL: 366 * 24 * time.Hour}, accepted)
			id := s.To(s.token(key[len(key)-2:]))[0].Collapse
			if id == "" || seen[id] {
				t.Errorf("%q becomes %q", key, id)
			}
			seen[id] = true
		}
	})
}
