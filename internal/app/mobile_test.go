package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/redistest"
)

// withApps returns the setting for one app, whose name is "ios".
func withApps(t *testing.T, entry map[string]any) string {
	return "HERALD_MOBILE_APPS_FILE=" + mobiletest.AppsFile(t, map[string]map[string]any{"ios": entry})
}

func addDevice(t *testing.T, g *apptest.Gateway, userID, token, locale string) {
	t.Helper()
	succeed(t, g, "POST", "/users/"+userID+"/devices", fmt.Sprintf(`{"app":"ios","token":%q,"locale":%q}`, token, locale))
}

func succeed(t *testing.T, g *apptest.Gateway, method, path, body string) gatewaytest.Answer {
	t.Helper()
	a := g.Backend(method, path, body)
	if a.Status >= 300 {
		t.Fatalf("%s %s %s: %d %s", method, path, body, a.Status, a.Body)
	}
	return a
}

func awaitPush(t *testing.T, s *mobiletest.Service, token string, n int) mobiletest.Push {
	t.Helper()
	await.True(t, fmt.Sprint("push ", n, " to ", token), func() bool { return len(s.To(token)) >= n })
	return s.To(token)[n-1]
}

func deviceCount(t *testing.T, g *apptest.Gateway, userID string) int {
	t.Helper()
	var list struct{ Devices []struct{} }
	succeed(t, g, "GET", "/users/"+userID+"/devices", "").Decode(t, &list)
	return len(list.Devices)
}

func TestEveryKindOfFallbackReachesPhones(t *testing.T) {
	t.Parallel()
	ios := mobiletest.NewAPNs(t)
	redis, clock := redistest.StartWithClock(t)
	kinds := t.TempDir() + "/kinds.json"
	if err := os.WriteFile(kinds, []byte(`[{"kind":"security","locked":true,"lockedChannels":["mobile"]}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	g := apptest.Start(t, withApps(t, ios.App()), "REDIS_URL="+redis.URL(), "HERALD_KINDS_FILE="+kinds)
	for _, userID := range strings.Fields("plain later member group digest off locked quiet visible hidden") {
		addDevice(t, g, userID, ios.Token(userID), "")
	}
	succeed(t, g, "POST", "/topics/t/members", `{"add":["member"]}`)
	succeed(t, g, "PUT", "/users/off/preferences", `{"channels":{"*":{"mobile":false}}}`)
	succeed(t, g, "PUT", "/users/locked/preferences", `{"channels":{"*":{"mobile":false}}}`)
	succeed(t, g, "PUT", "/users/quiet/preferences", `{"quietHours":{"from":"00:00","to":"24:00"}}`)
	publish := func(fields, more string) string {
		var r struct{ ID json.Number }
		succeed(t, g, "POST", "/notify", `{`+fields+`,"message":{"title":"T","text":"X","url":"/u"},"fallback":{"after":"10m"`+more+`}}`).Decode(t, &r)
		return r.ID.String()
	}
	off, quiet := publish(`"userId":"off"`, ""), publish(`"userId":"quiet"`, "")
	plain := publish(`"userId":"plain","kind":"order","workspace":"acme","collapseKey":"c"`, "")
	succeed(t, g, "POST", "/notify", `{"userId":"plain","message":"after the fallback was planned"}`)
	for userID, hidden := range map[string]bool{"visible": false, "hidden": true} {
		ack := fmt.Sprintf(`{"upTo":%s,"hidden":%t}`, publish(`"userId":"`+userID+`"`, ""), hidden)
		if a := g.Do("POST", "/inbox/ack", ack, "Authorization: Bearer "+gatewaytest.UserToken(userID)); a.Status >= 300 {
			t.Fatalf("%d %s", a.Status, a.Body)
		}
	}
	publish(`"userId":"locked","kind":"security"`, "")
	publish(`"userId":"later","delay":1`, "")
	publish(`"topics":["t"]`, "")
	for range 2 {
		publish(`"userId":"group","group":{"key":"post"}`, "")
		publish(`"userId":"digest"`, `,"digest":"1h"`)
	}
	rdb := redis.Client()

	awaitUnread(t, g, "later", 1)
	awaitUnread(t, g, "member", 1)
	gatewaytest.SetClock(t, g, clock, 11*time.Minute)
	await.True(t, "both notifications to join the digest, and the other pushes", func() bool {
		members := rdb.ZRange(t.Context(), "user:{digest}:digested", 0, -1).Val()
		members = slices.DeleteFunc(members, func(member string) bool { return !strings.HasPrefix(member, "mobile ") })

		return len(members) == 2 && len(ios.Pushes()) >= 6
	})
	gatewaytest.SetClock(t, g, clock, 72*time.Minute)

	p := awaitPush(t, ios.Service, ios.Token("plain"), 1)
	if got := fmt.Sprint(p.Title, p.Text, p.Badge, p.Data); got != `TX2 map[body:{"id":"`+plain+`","kind":"order","url":"/u","workspace":"acme"} id:`+plain+" kind:order url:/u workspace:acme]" {
		t.Errorf("the push is %s", got)
	}
	for userID, want := range map[string]string{"hidden": "T 1", "later": "T 1", "member": "T 1", "locked": "T 1", "group": "T 1", "digest": "T (+1) 2"} {
		if p := awaitPush(t, ios.Service, ios.Token(userID), 1); fmt.Sprint(p.Title, " ", p.Badge) != want {
			t.Errorf("%s: %+v, want the title and badge %s", userID, p, want)
		}
	}
	for path, outcome := range map[string]string{"plain/notifications/" + plain: "sent", "off/notifications/" + off: "turned_off", "quiet/notifications/" + quiet: "quiet"} {
		await.True(t, path+" is "+outcome, func() bool {
			var r struct {
				Channels struct{ Mobile []struct{ Outcome string } }
			}
			g.Backend("GET", "/users/"+path, "").Decode(t, &r)
			return len(r.Channels.Mobile) == 1 && r.Channels.Mobile[0].Outcome == outcome
		})
	}
	if n := len(ios.Pushes()); n != 7 {
		t.Errorf("%d pushes, want 7", n)
	}
	succeed(t, g, "PUT", "/users/quiet/preferences", `{}`)
	awaitPush(t, ios.Service, ios.Token("quiet"), 1)
	if body := g.Do("GET", "/preferences", "", "Authorization: Bearer "+gatewaytest.UserToken("off")).Body; !strings.Contains(body, `"extraChannels":["mobile"]`) {
		t.Errorf("the panel would not show the channel: %s", body)
	}
}

func TestDevicesEndAsSubscriptionsDo(t *testing.T) {
	t.Parallel()
	ios, redis := mobiletest.NewAPNs(t), redistest.Start(t)
	g, bare := apptest.Start(t, withApps(t, ios.App()), "REDIS_URL="+redis.URL()), apptest.Start(t, "REDIS_URL="+redis.URL())
	body := `{"app":"ios","token":"` + ios.Token("phone") + `"}`
	for name, end := range map[string]func(s gatewaytest.Session, id string){
		"deleted": func(s gatewaytest.Session, id string) {
			g.Do("DELETE", "/devices/"+id, "", s.Cookie(), "Origin: "+g.URL)
		},
		"logout": func(s gatewaytest.Session, _ string) {
			bare.Do("DELETE", "/sessions/current", "", s.Cookie(), "Origin: "+bare.URL)
		},
		"revoked":     func(s gatewaytest.Session, _ string) { bare.Backend("DELETE", "/sessions/"+s.Handle, "") },
		"all-revoked": func(gatewaytest.Session, string) { bare.Backend("DELETE", "/users/all-revoked/sessions", "") },
		"all-deleted": func(gatewaytest.Session, string) {
			if a := bare.Backend("DELETE", "/users/all-deleted/devices", ""); strings.TrimSpace(a.Body) != `{"removed":1}` {
				t.Errorf("removing all devices: %d %s", a.Status, a.Body)
			}
		},
		"erased": func(gatewaytest.Session, string) { bare.Backend("DELETE", "/users/erased", "") },
	} {
		var s gatewaytest.Session
		var device struct{ ID string }
		succeed(t, g, "POST", "/sessions", `{"userId":"`+name+`"}`).Decode(t, &s)
		g.Do("POST", "/devices", body, s.Cookie(), "Origin: "+g.URL).Decode(t, &device)
		if list := bare.Backend("GET", "/users/"+name+"/devices", "").Body; !strings.Contains(list, `"id":"`+device.ID+`"`) || strings.Contains(list, ios.Token("phone")) {
			t.Errorf("%s: the list is %s", name, list)
		}
		if end(s, device.ID); deviceCount(t, g, name) != 0 {
			t.Errorf("%s: the device remains", name)
		}
	}
	for i := range 11 {
		addDevice(t, g, "many", ios.Token(fmt.Sprint(i)), "")
	}
	if n := deviceCount(t, g, "many"); n != 10 {
		t.Errorf("%d devices, want 10", n)
	}
	if a := bare.Backend("POST", "/notify", `{"userId":"a","message":1,"fallback":{"after":1,"via":["mobile"]}}`); !strings.Contains(a.Body, "HERALD_MOBILE_APPS_FILE is not set") {
		t.Errorf("no warning in %s", a.Body)
	}
}

func TestABadDeviceNamesItsField(t *testing.T) {
	t.Parallel()
	ios := mobiletest.NewAPNs(t)
	g, token := apptest.Start(t, withApps(t, ios.App())), ios.Token("phone")
	for body, want := range map[string]string{
		`[]`: "JSON object", `{"token":"@"}`: "app is required", `{"app":"web","token":"@"}`: "app must name", `{"app":"ios"}`: "token is required",
		`{"app":"ios","token":7}`: "token must be a string", `{"app":"ios","token":"@ "}`: "token must be", `{"app":"ios","token":"@","locale":"german!"}`: "locale must be",
		`{"app":"ios","token":"@","lang":"de"}`: "lang is unknown", `{"app":"ios","app":"ios","token":"@"}`: "app appears twice",
		`{"app":"ios","token":"@","platform":"iOS"}`: "platform must be", `{"app":"ios","token":"@","platform":1}`: "platform must be a string",
		`{"app":"ios","token":"@","platform":"android"}`: "provider is apns",
	} {
		a := g.Do("POST", "/devices", strings.Replace(body, "@", token, 1), "Authorization: Bearer "+gatewaytest.UserToken("ana"))
		if a.Status != http.StatusBadRequest || !strings.Contains(a.Body, want) || strings.Contains(a.Body, token) {
			t.Errorf("%s: %d %s, want %q", body, a.Status, a.Body, want)
		}
	}
}

func TestABrokenAppsFileFailsAStartButNotAReload(t *testing.T) {
	t.Parallel()
	ios := mobiletest.NewAPNs(t)
	settings := []string{withApps(t, ios.App()), "REDIS_URL=" + redistest.Start(t).URL()}
	g := apptest.Start(t, settings...)
	_, path, _ := strings.Cut(settings[0], "=")
	good, _ := os.ReadFile(path)
	for _, content := range []string{`{"ios":`, string(good)} {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := apptest.Build(t, nil, settings...); (err == nil) != (content == string(good)) {
			t.Errorf("a start with %s: %v", content, err)
		}
		g.Reload()
		addDevice(t, g, "ana", ios.Token("ana"), "") // the app is still known
	}
	succeed(t, g, "POST", "/notify", `{"userId":"ana","message":"hello","fallback":{"after":1}}`)
	awaitPush(t, ios.Service, ios.Token("ana"), 1)
}

func TestEveryKindOfPublishWarnsOfWhatAPushLeavesOut(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t)
	const message = `"message":{"title":"Hi","push":{"data":{"from":"a"}}}}`
	warned := func(method, path, body string) (r struct {
		ID        json.RawMessage
		Broadcast string
	}) {
		a := succeed(t, g, method, path, body)
		if a.Decode(t, &r); !strings.Contains(a.Body, "message.push.data.from is left out: its name is reserved") {
			t.Errorf("%s %s %s: %s", method, path, body, a.Body)
		}
		return r
	}
	for _, fields := range []string{`"userIds":["a","b"]`, `"userId":"a","delay":"1h"`, `"userId":"a","ephemeral":true`, `"topics":["t"],"delay":"1h"`} {
		warned("POST", "/notify", `{`+fields+`,`+message)
	}
	warned("POST", "/notify/batch", `{"notifications":[{"userId":"a",`+message+`]}`)
	warned("PATCH", "/users/a/notifications/"+string(warned("POST", "/notify", `{"userId":"a",`+message).ID), `{`+message)
	warned("PATCH", "/broadcasts/"+warned("POST", "/notify", `{"everyone":true,`+message).Broadcast, `{`+message)
}
