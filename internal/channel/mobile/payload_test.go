package mobile

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"herald/internal/delivery"
	"herald/internal/delivery/pushtext"
	"herald/internal/notify"
	"herald/internal/notify/pushjson"
	"herald/internal/notify/pushoptions"
	"herald/internal/testing/mobiletest"
)

func TestAPushArrivesWhole(t *testing.T) {
	eachService(t, func(t *testing.T, s *sender) {
		p := Push{Title: strings.Repeat("t", 500), Text: "<b>", Badge: 3, ID: 9, Kind: "k", URL: "/u?a&b", Workspace: "w", Tag: "c"}
		s.expect(s.token("a"), p, accepted)
		got := s.Pushes()[0]
		delete(got.Data, "body") // TestAnExpoAppGetsTheData has it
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
				{Title: long, Text: long, Kind: long, URL: long, Workspace: long},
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
			tag, _ := tagOf(delivery.Message{}, delivery.Content{CollapseKey: key})
			s.expect(s.token(key[len(key)-2:]), Push{Title: "Hi", Tag: tag, TTL: 366 * 24 * time.Hour}, accepted)
			id := s.To(s.token(key[len(key)-2:]))[0].Collapse
			if id == "" || seen[id] {
				t.Errorf("%q becomes %q", key, id)
			}
			seen[id] = true
		}
	})
}

// shown sends a push to a new phone, and returns what it shows.
func (s *sender) shown(h mobiletest.Handset, token string, p Push) mobiletest.Notification {
	s.t.Helper()
	phone := s.Phone(token, h)
	s.expect(token, p, accepted)
	tray := phone.Screen().Tray
	if len(tray) != 1 {
		s.t.Fatalf("the phone shows %v", tray)
	}
	return tray[0]
}

func TestAnExpoAppGetsTheData(t *testing.T) {
	eachService(t, func(t *testing.T, s *sender) {
		p := Push{Title: "Hi", ID: 9, URL: "/u", Options: pushoptions.Options{Data: map[string]string{"note": ""}}}
		got := s.shown(mobiletest.Handset{Platform: mobiletest.IOS, ExpoApp: true}, s.token("a"), p)
		if fmt.Sprint(got.Tap) != "map[id:9 note: url:/u]" {
			t.Error(got.Tap)
		}
	})
}

func TestAURLThatFitsOnlyOnceReachesANativeApp(t *testing.T) {
	s, url := newSender(t, "apns"), "/"+strings.Repeat("u", 3000)
	if got := s.shown(mobiletest.Handset{Platform: mobiletest.IOS}, s.token("a"), Push{Title: "Hi", URL: url}); got.Tap["url"] != url {
		t.Error(got.Tap)
	}
}

func TestTheDataStaysWholeBesideTheLargestOfEverything(t *testing.T) {
	eachService(t, func(t *testing.T, s *sender) {
		for _, character := range []string{"a", `"`, "\u2028"} {
			fill := func(bytes int) string { return strings.Repeat(character, bytes/len(character)) }
			note := strings.Repeat(character, (pushoptions.MaxData-len(`{"note":""}`))/pushjson.Size(character))
			actor := notify.Actor{ID: fill(128), Name: fill(256), Avatar: fill(1024)}
			p := Push{
				Title: fill(5000), Text: fill(5000), ID: notify.MaxID, Kind: fill(128), Workspace: fill(128), URL: "/u", TTL: maxTTL,
				Urgency: notify.UrgencyHigh, Tag: strings.Repeat(`"`, 64), Series: true,
				Group:   &pushtext.Group{Key: fill(128), Actors: []notify.Actor{actor, actor, actor}},
				Options: pushoptions.Options{Data: map[string]string{"note": note}, Sound: pushoptions.Sound{Given: true, Name: fill(128)}, AndroidChannel: fill(128)},
			}
			got := s.shown(mobiletest.Handset{Platform: mobiletest.IOS, ExpoApp: true}, s.token(character), p)
			if size := len(s.To(s.token(character))[0].Body); got.Tap["note"] != note || got.Title == "" || size > maxPayload {
				t.Errorf("%q: %d bytes show %.200v", character, size, got)
			}
		}
	})
}

func TestAGroupLosesItsAvatarsBeforeItsActorsOrItsText(t *testing.T) {
	eachService(t, func(t *testing.T, s *sender) {
		actor := notify.Actor{ID: "a", Name: "Ana", Avatar: strings.Repeat("a", 1024)}
		p := Push{Title: strings.Repeat("t", 500), Text: strings.Repeat("t", 500), URL: "/u", Group: &pushtext.Group{Actors: slices.Repeat([]notify.Actor{actor}, 4)}}
		s.expect(s.token("a"), p, accepted)
		got := s.Pushes()[0]
		if group := got.Data["group"]; strings.Count(group, "Ana") != 4 || strings.Contains(group, "avatar") || got.Text != p.Text || got.Data["url"] != "/u" {
			t.Errorf("%s", got.Body)
		}
		if p.Group.Actors[0] != actor {
			t.Error("the user's other devices have lost the avatar")
		}
	})
}

func TestTagsDifferUnlessOnePushReplacesTheOther(t *testing.T) {
	group, seen := json.RawMessage(`{"key":"7"}`), map[string]bool{}
	for _, userID := range []string{"ana", "bo"} {
		for _, c := range []struct {
			m delivery.Message
			c delivery.Content
		}{
			{}, {m: delivery.Message{Digest: &delivery.Digest{Window: 7}}}, {m: delivery.Message{Digest: &delivery.Digest{Window: 8}}},
			{c: delivery.Content{Group: group, CollapseKey: "\x1facme"}}, {c: delivery.Content{Group: group, CollapseKey: "\x1fglobex"}},
		} {
			c.m.UserID, c.m.ID = userID, 7
			tag, series := tagOf(c.m, c.c)
			c.m.ID++
			if next, _ := tagOf(c.m, c.c); seen[tag] || (next == tag) != series {
				t.Errorf("%+v: %q, then %q", c, tag, next)
			}
			seen[tag] = true
		}
	}
}

func TestACollapseKeyHasATagForEachWorkspace(t *testing.T) {
	seen := map[string]bool{}

	for _, workspace := range []string{"", "acme", "beta"} {
		tag, _ := tagOf(delivery.Message{}, delivery.Content{CollapseKey: "build", Workspace: workspace})
		if seen[tag] || !appleCollapseID.MatchString(tag) || (tag == "build") != (workspace == "") {
			t.Errorf("the tag in %q is %q", workspace, tag)
		}

		seen[tag] = true
	}
}

// FCM keeps only four collapse keys for an offline phone.
func TestASingleItemHasNoCollapseKeyOnAndroid(t *testing.T) {
	for _, series := range []bool{false, true} {
		p := Push{Title: "Hi", Tag: "t", Series: series, Android: true}
		if fcm, expo := fcmRequest("a", p), expoPayload("a", p); strings.Contains(string(fcm), "collapse_key") != series || strings.Contains(string(expo), "collapseId") != series {
			t.Errorf("%s\n%s", fcm, expo)
		}
	}
}

func TestADigestHasOnlyTheSoundAndChannelOfAllItsItems(t *testing.T) {
	const newest = `{"message":{"push":{"data":{"a":1},"sound":false,"androidChannel":"ads"}}}`
	for older, want := range map[string]string{
		`{"message":{"push":{"data":{"a":2},"sound":false,"androidChannel":"ads"}}}`: "{map[a:1] {true } ads}",
		`{"message":"Your account is locked"}`:                                       "{map[a:1] {false } }",
	} {
		m := delivery.Message{Frame: newest, Digest: &delivery.Digest{Frames: []string{newest, older}, Count: 2}}
		content, _ := m.Content()
		if got := fmt.Sprint(pushOf(m, content).Options); got != want {
			t.Errorf("%s: %s", older, got)
		}
	}
}

func TestAndroidsLauncherCountsEachItemOnceThroughExpo(t *testing.T) {
	for items, want := range map[int]int{0: 1, 3: 3} {
		if got := expoFields("token", Push{Android: true, Badge: 5, Items: items})["badge"]; got != want {
			t.Errorf("%d items: the badge is %v, want %d", items, got, want)
		}
	}
}

func TestAPushShowsItsActorsAndPicture(t *testing.T) {
	eachService(t, func(t *testing.T, s *sender) {
		c := newChannel(t, embeddedRedis(t), map[string]map[string]any{"app": s.entry})
		c.o.AppURL = &url.URL{Scheme: "https", Host: "example.com"}
		register(t, c, "ana", "app", s.token("ana"))
		text := strings.Repeat("x", 5000)

		for i, avatar := range []string{"/bo.png", "http://example.com/bo.png", "/" + strings.Repeat("ü", 900)} {
			frame := `{"message":"` + text + `","group":{"actorCount":4,"actors":[{"id":"b","name":"Bo","avatar":"` + avatar + `"}]}}`
			if _, err := c.Send(t.Context(), delivery.Message{UserID: "ana", ID: 1, Frame: frame}); err != nil {
				t.Fatal(err)
			}

			got := s.Pushes()[i]
			if got.Title != "Bo and 3 others" || len(got.Text) < roomy || len(got.Body) > maxPayload {
				t.Errorf("%.30s: %s", avatar, got.Body)
			}
			for _, part := range []string{`"image":`, `"image":"https://example.com/bo.png"`, `"mutable`} {
				if strings.Contains(string(got.Body), part) != (i == 0) {
					t.Errorf("%.30s: %s is wrong in %s", avatar, part, got.Body)
				}
			}
		}
	})
}
