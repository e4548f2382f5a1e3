package mobile

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/channel/push"
	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/notify/pushjson"
	"herald/internal/queue/delayed"
	"herald/internal/testing/await"
	"herald/internal/testing/channeltest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/redistest"
)

type fakeUsers struct{ undelivered atomic.Int64 }

func (*fakeUsers) Unread(context.Context, string) (int, time.Duration, error) { return 7, 0, nil }
func (*fakeUsers) BadgeField(userID string) (key, field string)               { return userID, "badge" }
func (*fakeUsers) Locale(context.Context, string) (string, error)             { return "", nil }
func (u *fakeUsers) Undelivered(context.Context, string, notify.ID, delivery.Outcome) {
	u.undelivered.Add(1)
}

func embeddedRedis(t *testing.T) *redis.Client {
	rdb := redis.NewClient(&redis.Options{Addr: miniredis.RunT(t).Addr(), MaxRetries: -1})
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

func newChannel(t *testing.T, rdb redis.UniversalClient, apps map[string]map[string]any) *Channel {
	c := New(rdb, push.New(rdb, nil, push.Options{Budget: time.Minute}), new(fakeUsers), Options{Budget: time.Minute, firstReceipt: 20 * time.Millisecond})
	setApps(t, c, apps)
	t.Cleanup(c.Close)
	return c
}

func setApps(t *testing.T, c *Channel, apps map[string]map[string]any) {
	t.Helper()
	file, err := LoadApps(mobiletest.AppsFile(t, apps), os.ReadFile, c.Apps())
	if err != nil {
		t.Fatal(err)
	}
	c.SetApps(file)
}

func register(t *testing.T, c *Channel, userID, app, token string) {
	t.Helper()
	d, err := c.ParseDevice(pushjson.Marshal(object{"app": app, "token": token}))
	if err == nil {
		err = c.Register(t.Context(), userID, d)
	}
	if err != nil {
		t.Error(err)
	}
}

func deviceCount(t *testing.T, c *Channel, userID string) int {
	t.Helper()
	list, err := c.Devices(t.Context(), userID)
	if err != nil {
		t.Fatal(err)
	}
	return len(list)
}

// sendOne sends to a user who has one device.
func sendOne(t *testing.T, c *Channel, userID string, want delivery.Result) delivery.Outcome {
	t.Helper()
	outcomes, err := c.Send(t.Context(), delivery.Message{UserID: userID, ID: 1, Frame: `{"id":1,"message":"hello"}`})
	if err != nil || len(outcomes) != 1 || outcomes[0].Result != want {
		t.Fatalf("%s: %+v, %v; want the result %v", userID, outcomes, err, want)
	}
	return outcomes[0]
}

func TestChannel(t *testing.T) {
	channeltest.Run(t, func(t *testing.T) channeltest.Rig {
		rdb, apps := embeddedRedis(t), map[string]map[string]any{}
		c := newChannel(t, rdb, apps)
		add := func(userID string) channeltest.Receiver { // an app of its own, because a mock fails for all tokens
			service, name := mobiletest.NewAPNs(t), fmt.Sprint("app", len(apps))
			apps[name] = service.App()
			setApps(t, c, apps)
			register(t, c, userID, name, service.Token(name))
			return channeltest.Receiver{
				Got: func() (list []channeltest.Received) {
					for _, p := range service.Pushes() {
						list = append(list, channeltest.Received{Key: p.Collapse, Body: p.Text})
					}
					return list
				},
				Respond: func(r delivery.Result) {
					switch r {
					case delivery.Gone:
						service.Kill(service.Token(name))
					case delivery.Retry:
						service.Fail(1, http.StatusTooManyRequests, int(channeltest.RetryAfter.Seconds()))
					case delivery.Refused:
						service.Script(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusRequestEntityTooLarge) })
					}
				},
			}
		}
		return channeltest.Rig{Channel: c, Add: add, Several: true, Break: func() { _ = rdb.Close() }}
	})
}

func TestOnlyAGoneTokenIsRemoved(t *testing.T) {
	t.Parallel()
	ios := mobiletest.NewAPNs(t)
	c := newChannel(t, embeddedRedis(t), map[string]map[string]any{"ios": ios.App()})
	register(t, c, "foreign", "ios", ios.Token("foreign"))
	ios.Foreign(ios.Token("foreign"))
	sendOne(t, c, "foreign", delivery.Refused)

	ios.Advance(-time.Minute)
	ios.Kill(ios.Token("renewed"))
	ios.Advance(time.Minute)
	register(t, c, "renewed", "ios", ios.Token("renewed"))
	sendOne(t, c, "renewed", delivery.Refused)

	register(t, c, "dead", "ios", ios.Token("dead"))
	ios.Kill(ios.Token("dead"))
	sendOne(t, c, "dead", delivery.Gone)
	for userID, want := range map[string]int{"foreign": 1, "renewed": 1, "dead": 0} {
		if n := deviceCount(t, c, userID); n != want {
			t.Errorf("%s has %d devices, want %d", userID, n, want)
		}
	}
	if st := c.Attempts()["ios"]; paused(c, "ios") != "" || st["bad_token"] != 1 {
		t.Errorf("%+v", st)
	}
}

func paused(c *Channel, app string) (why string) {
	apps, _ := c.AppReports()
	return delivery.Report{Apps: &apps}.PausedApps()[app]
}

// stopClock gives an app a gate whose time passes only when the test says so.
func stopClock(c *Channel, app string) *time.Time {
	now := time.Now()
	c.apps.Load().byName[app].gate = delivery.NewGate(delivery.GateOptions{Now: func() time.Time { return now }})
	return &now
}

func TestResumeMakesAPausedAppTryAgain(t *testing.T) {
	t.Parallel()
	ios := mobiletest.NewAPNs(t)
	c := newChannel(t, embeddedRedis(t), map[string]map[string]any{"ios": ios.App()})
	register(t, c, "ana", "ios", ios.Token("ana"))

	ios.RevokeKey()
	stopClock(c, "ios")
	sendOne(t, c, "ana", delivery.Retry)
	if o := sendOne(t, c, "ana", delivery.Retry); o.Status != 0 {
		t.Fatalf("a request during the pause: %+v", o)
	}

	c.Resume()
	if o := sendOne(t, c, "ana", delivery.Retry); o.Status == 0 {
		t.Errorf("no request after the resume: %+v", o)
	}
}

func TestRejectedCredentialsPauseOnlyTheirApp(t *testing.T) {
	t.Parallel()
	rdb, ios, android := embeddedRedis(t), mobiletest.NewAPNs(t), mobiletest.NewFCM(t)
	apps := map[string]map[string]any{"ios": ios.App(), "android": android.App()}
	c := newChannel(t, rdb, apps)
	register(t, c, "ana", "ios", ios.Token("ana"))
	register(t, c, "bo", "android", android.Token("bo"))
	ios.RevokeKey()
	stopClock(c, "ios")
	for range 5 {
		if o := sendOne(t, c, "ana", delivery.Retry); !o.Blameless {
			t.Errorf("%+v counts against the message", o)
		}
	}
	sendOne(t, c, "bo", delivery.Sent)
	if st := c.Attempts(); paused(c, "ios") == "" || st["ios"]["bad_credentials"] != 1 || st["ios"][postponed] != 4 || paused(c, "android") != "" {
		t.Errorf("%+v", st)
	}
	ios.RotateKey()
	setApps(t, c, apps)
	sendOne(t, c, "ana", delivery.Sent)
	if why := paused(c, "ios"); why != "" {
		t.Errorf("still paused: %s", why)
	}
}

func TestAnotherNodeReadsExposReceipts(t *testing.T) {
	t.Parallel()
	rdb, service := embeddedRedis(t), mobiletest.NewExpo(t)
	apps := map[string]map[string]any{"expo": service.App()}
	first := newChannel(t, rdb, apps)
	service.HoldReceipts(true)
	for _, userID := range []string{"live", "dead", "renewed"} {
		if register(t, first, userID, "expo", service.Token(userID)); userID != "live" {
			service.Kill(service.Token(userID))
		}
		sendOne(t, first, userID, delivery.Sent)
	}
	register(t, first, "renewed", "expo", service.Token("renewed"))

	second := newChannel(t, rdb, apps)
	for age, want := range map[time.Duration]time.Duration{time.Minute: time.Minute, time.Hour: 15 * time.Minute, 25 * time.Hour: 0} {
		next := second.readReceipt(t.Context(), delayed.Entry{Text: ticket{"expo", "d", "unknown", 1}.String(), Age: age})
		if want == 0 && next != nil || want != 0 && (len(next) != 1 || next[0].After != want) {
			t.Errorf("after %v: %+v, want a pause of %v", age, next, want)
		}
	}
	var running sync.WaitGroup
	running.Go(func() { second.Run(t.Context()) })
	t.Cleanup(running.Wait)
	service.HoldReceipts(false)
	await.True(t, "the receipts", func() bool {
		return second.Attempts()["expo"]["sent"] == 1 && second.users.(*fakeUsers).undelivered.Load() == 2
	})
	for userID, want := range map[string]int{"live": 1, "renewed": 1, "dead": 0} {
		if n := deviceCount(t, second, userID); n != want {
			t.Errorf("%s has %d devices, want %d", userID, n, want)
		}
	}
}

func TestIntegrationATokenHasOneOwnerUnderRaces(t *testing.T) {
	t.Parallel()
	rdb, ios := redistest.StartCluster(t, 3, false).Client(), mobiletest.NewAPNs(t)
	c := newChannel(t, rdb, map[string]map[string]any{"ios": ios.App()})
	users := []string{"ana", "Bo", "cy"}
	for round := range 200 {
		var racing sync.WaitGroup
		for _, userID := range append(users, users...) {
			racing.Go(func() { register(t, c, userID, "ios", ios.Token("shared")) })
		}
		racing.Wait()
		stored := int64(0)
		for _, userID := range users {
			stored += rdb.HLen(t.Context(), c.o.Keys.UserKey(userID, "mobile1")).Val()
		}
		if stored != 1 {
			t.Fatalf("round %d: the token has %d owners", round, stored)
		}
		last := users[round%3]
		if register(t, c, last, "ios", strings.ToUpper(ios.Token("shared"))); deviceCount(t, c, last) != 1 || deviceCount(t, c, users[(round+1)%3]) != 0 {
			t.Fatalf("round %d: %s has registered last, and is not the only owner", round, last)
		}
	}
}

func TestADeviceLastsFor270Days(t *testing.T) {
	t.Parallel()
	rdb := embeddedRedis(t)
	c := newChannel(t, rdb, map[string]map[string]any{})
	for days, want := range map[int]int{269: 1, 271: 0} {
		d := Device{Endpoint: "token", At: time.Now().AddDate(0, 0, -days).UnixMilli()}
		value, _ := json.Marshal(d)
		rdb.HSet(t.Context(), c.o.Keys.UserKey("ana", "mobile1"), d.ID(), value)
		if n := deviceCount(t, c, "ana"); n != want {
			t.Errorf("%d devices after %d days", n, days)
		}
	}
}

// Until Expo has accepted a push, its 403 can mean a foreign token as well as wrong credentials.
func TestAForeignTokenHoldsNobodyBackOnANewNode(t *testing.T) {
	t.Parallel()
	service := mobiletest.NewExpo(t)
	c := newChannel(t, embeddedRedis(t), map[string]map[string]any{"expo": service.App()})
	for _, userID := range []string{"foreign", "ana"} {
		register(t, c, userID, "expo", service.Token(userID))
	}
	service.Protected(service.Token("foreign"))
	sendOne(t, c, "foreign", delivery.Retry)
	sendOne(t, c, "ana", delivery.Sent)
	sendOne(t, c, "foreign", delivery.Refused)
	if st := c.Attempts()["expo"]; paused(c, "expo") != "" || deviceCount(t, c, "foreign") != 1 {
		t.Errorf("%+v", st)
	}
}

// The refused pushes of a large broadcast would otherwise win every probe.
func TestDoubtedRefusalsHoldBackOnlyThemselves(t *testing.T) {
	t.Parallel()
	ios := mobiletest.NewAPNs(t)
	c := newChannel(t, embeddedRedis(t), map[string]map[string]any{"ios": ios.App()})
	stopClock(c, "ios")
	for _, userID := range []string{"a", "b", "c", "d", "e", "kept", "kept"} {
		register(t, c, userID, "ios", ios.Token(userID))
		ios.Script(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadRequest) })
		sendOne(t, c, userID, map[bool]delivery.Result{false: delivery.Refused, true: delivery.Retry}[userID == "kept"])
	}
	if sendOne(t, c, "kept", delivery.Retry); c.Attempts()["ios"][postponed] != 1 {
		t.Errorf("no pause: %+v", c.Attempts())
	}
	register(t, c, "ana", "ios", ios.Token("ana"))
	sendOne(t, c, "ana", delivery.Sent)
}

func TestAPushThatNoServiceHasSeenEndsNoPause(t *testing.T) {
	t.Parallel()
	rdb, ios := embeddedRedis(t), mobiletest.NewAPNs(t)
	c := newChannel(t, rdb, map[string]map[string]any{"ios": ios.App()})
	register(t, c, "ana", "ios", ios.Token("ana"))
	if err := c.Register(t.Context(), "bo", Device{App: "ios", Endpoint: "token-of-the-former-provider"}); err != nil {
		t.Fatal(err)
	}
	ios.RevokeKey()
	now := stopClock(c, "ios")
	sendOne(t, c, "ana", delivery.Retry)
	*now = now.Add(time.Minute)
	sendOne(t, c, "bo", delivery.Refused)
	if paused(c, "ios") == "" {
		t.Error("the pause has ended")
	}
}

func TestADigestOpensItsNewestItem(t *testing.T) {
	t.Parallel()
	ios := mobiletest.NewAPNs(t)
	c := newChannel(t, embeddedRedis(t), map[string]map[string]any{"ios": ios.App()})
	if err := c.Register(t.Context(), "ana", Device{App: "ios", Endpoint: ios.Token("ana"), Locale: "de-AT"}); err != nil {
		t.Fatal(err)
	}
	frames := []string{`{"id":2,"message":{"title":"New","url":"/en","translations":{"de":{"title":"Neu","url":"/de"}}}}`, `{"id":1,"message":"old"}`}
	if _, err := c.Send(t.Context(), delivery.Message{UserID: "ana", ID: 2, Frame: frames[0], Digest: &delivery.Digest{Window: 1, Frames: frames, Count: 2}}); err != nil {
		t.Fatal(err)
	}
	if got := ios.Pushes(); len(got) != 1 || fmt.Sprint(got[0].Title, got[0].Data) != `Neu (+1)map[body:{"id":"2","url":"/de"} id:2 url:/de]` {
		t.Errorf("%+v", got)
	}
}
