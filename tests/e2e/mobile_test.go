package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/redistest"
)

func TestIntegrationPhonesOfAThousandUsersThroughFaults(t *testing.T) {
	t.Parallel()
	const users = 1000
	fcm, apns, expo := mobiletest.NewFCM(t), mobiletest.NewAPNs(t), mobiletest.NewExpo(t)
	apps := []struct {
		name string
		*mobiletest.Service
		token func(string) string
	}{{"android", fcm.Service, fcm.Token}, {"ios", apns.Service, apns.Token}, {"expo", expo.Service, expo.Token}}
	file := mobiletest.AppsFile(t, map[string]map[string]any{"android": fcm.App(), "ios": apns.App(), "expo": expo.App()})
	settings := gatewaytest.Settings(redistest.Start(t).URL(), "HERALD_REDIS_TIMEOUT=2s", "HERALD_MOBILE_APPS_FILE="+file)
	first := gatewaytest.Start(t, settings...)

	type phone struct {
		app        int
		token, id  string
		dead, read bool
	}
	phones, ids := map[string][]phone{}, []string{}
	for u := range users {
		userID := fmt.Sprint("u", u)
		ids = append(ids, `"`+userID+`"`)
		for i := range 2 {
			p := phone{app: (u + i) % 3, dead: (2*u+i)%10 == 3, read: u%20 == 0}
			p.token = apps[p.app].token(fmt.Sprint(userID, "-", i))
			var r struct{ ID string }
			first.Backend("POST", "/users/"+userID+"/devices", fmt.Sprintf(`{"app":%q,"token":%q}`, apps[p.app].name, p.token)).Decode(t, &r)
			if p.id = r.ID; p.dead {
				apps[p.app].Kill(p.token)
			}
			phones[userID] = append(phones[userID], p)
		}
	}
	for _, a := range apps {
		a.Fail(3, http.StatusTooManyRequests, 1)
		a.Fail(3, http.StatusServiceUnavailable, 0)
	}
	apns.RevokeKey()
	expo.HoldReceipts(true)
	published := first.Backend("POST", "/notify", `{"userIds":[`+strings.Join(ids, ",")+`],"message":"hello","fallback":{"after":10,"unless":"read"}}`)
	if published.Status != http.StatusOK {
		t.Fatalf("%d %s", published.Status, published.Body)
	}
	for userID, list := range phones {
		if list[0].read {
			var inbox struct{ Last int64 }
			first.Do("GET", "/inbox", "", bearer(userID)).Decode(t, &inbox)
			if a := first.Do("POST", "/inbox/read", fmt.Sprintf(`{"upTo":%d}`, inbox.Last), bearer(userID)); a.Status != http.StatusOK {
				t.Fatalf("%d %s", a.Status, a.Body)
			}
		}
	}
	if !await.Within(time.Minute, func() bool { return len(fcm.Pushes()) > 50 && first.Metric(`herald_mobile_paused{app="ios"}`) == 1 }) {
		t.Fatal("no pushes, or no pause")
	}
	second := gatewaytest.Start(t, settings...)
	first.Kill()
	eventually(t, "the second node's pause", func() bool { return second.Metric(`herald_mobile_paused{app="ios"}`) == 1 })
	apns.RotateKey()
	expo.HoldReceipts(false)

	pushed := func() map[string]int {
		badges := map[string]int{}
		for _, a := range apps {
			for _, p := range a.Pushes() {
				badges[p.Token] = p.Badge
			}
		}
		return badges
	}
	wrong := func(userID string, badges map[string]int) string {
		listed := second.Backend("GET", "/users/"+userID+"/devices", "").Body
		for _, p := range phones[userID] {
			if badge, got := badges[p.token]; got != (!p.dead && !p.read) || got && badge != 1 || strings.Contains(listed, p.id) == p.dead {
				return fmt.Sprintf("%s: %+v got a push: %v, badge %d; the devices are %s", userID, p, got, badge, listed)
			}
		}
		return ""
	}
	var problem string
	for userID := range phones {
		if !await.Within(2*time.Minute, func() bool { problem = wrong(userID, pushed()); return problem == "" }) {
			t.Fatal(problem)
		}
	}
	badges := pushed()
	for userID := range phones {
		if problem := wrong(userID, badges); problem != "" {
			t.Error(problem)
		}
	}
	log := first.Log() + second.Log()
	for _, list := range phones {
		if strings.Contains(log, list[0].token) || strings.Contains(log, list[1].token) {
			t.Fatalf("the log has a token of %+v", list)
		}
	}
}
