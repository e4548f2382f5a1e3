package app_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/operate/explain"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

// fallsBack publishes with a fallback that is due at once.
func (v visitor) fallsBack(via, more string) string {
	v.t.Helper()
	return v.send(`"userId":"$","fallback":{"after":1,"via":[` + via + `]}` + more)
}

// reads waits until the summary and the sentences about a notification have all parts, except those that begin with
// "!". Without an id it reads the newest one.
func (v visitor) reads(id string, parts ...string) {
	v.t.Helper()
	if id != "" {
		id = "?notification=" + id
	}
	var text string
	wrong := func(part string) bool {
		part, unwanted := strings.CutPrefix(part, "!")
		return strings.Contains(text, part) == unwanted
	}
	if !await.Within(time.Minute, func() bool {
		summary, words := summarize(timelineOf(v.t, v.g, v.name, id))
		text = summary + ": " + words
		return !slices.ContainsFunc(parts, wrong)
	}) {
		v.t.Fatalf("%s: %s\nwant %q", v.name, text, parts)
	}
}

func (v visitor) subscribes(b *pushtest.Browser) {
	v.t.Helper()
	expectAnswer(v.t, v.g.Do("POST", "/push/subscriptions", b.Subscription, "Authorization: Bearer "+gatewaytest.UserToken(v.name)), 204, "")
}

func (v visitor) report() (u explain.User) {
	v.t.Helper()
	admin := *v.g
	admin.URL = v.g.AdminURL
	admin.Backend("GET", "/explain.json?user="+v.name, "").Decode(v.t, &u)
	return u
}

func hookSettings(t *testing.T, h http.HandlerFunc) []string {
	backend := httptest.NewServer(h)
	t.Cleanup(backend.Close)
	return []string{"HERALD_WEBHOOK_URL=" + backend.URL, "HERALD_WEBHOOK_EVENTS=notification.unacked", "HERALD_WEBHOOK_SECRET=whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="}
}

func TestTheTimelineComparesAnAddressWithTodays(t *testing.T) {
	t.Parallel()
	mail := mailtest.StartMock(t, mailtest.MockOptions{})
	mail.Apply(mailtest.Rule{Verb: "RCPT", Reply: "550 5.1.1 no such user"}, "bo@")
	g := apptest.Start(t, mailSettings("smtp://"+mail.Addr, "HERALD_EMAIL_RATE=off")...)
	ana, bo := visitor{t, g, "ana"}, visitor{t, g, "bo"}
	for _, v := range []visitor{ana, bo} {
		v.do("PUT", "/users/$/contact", `{"email":"$@exmaple.example"}`)
		v.fallsBack(`"email"`, "")
	}
	ana.reads("", "email=sent", "spam folder", "!another address", "!not recorded")
	bo.reads("", "email=failed", "correct it", "!another address", "!not recorded")
	for _, v := range []visitor{ana, bo} {
		v.do("PUT", "/users/$/contact", `{"email":"$@example.com"}`)
		v.reads("", "another address than the one that is stored now", "resend it", "!spam", "!correct it", "!exmaple")
		v.do("DELETE", "/users/$/contact", "")
		v.reads("", "address has been deleted since", "Store an address", "!spam", "!correct it")
	}

	if lead := ana.report().Lead; lead != nil {
		t.Errorf("without a failure the report leads with %+v", lead)
	}
	for _, newer := range []int{0, 25} { // the failure leaves the first page
		for range newer {
			bo.send(`"userId":"$"`)
		}
		if lead := bo.report().Lead; lead == nil || !strings.Contains(lead.Text, "failed via email") || !strings.Contains(lead.Text, "no such user") || lead.Advice == "" {
			t.Errorf("with %d newer notifications the report leads with %+v", newer, lead)
		}
	}
}

func TestTheTimelineNamesWhoDecided(t *testing.T) {
	t.Parallel()
	backend := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"muted":["ads"]}`) }))
	t.Cleanup(backend.Close)
	mail, redis := mailtest.StartMock(t, mailtest.MockOptions{}), redistest.Start(t)
	start := func(kinds string) *apptest.Gateway {
		path := filepath.Join(t.TempDir(), "kinds.json")
		if err := os.WriteFile(path, []byte(kinds), 0o600); err != nil {
			t.Fatal(err)
		}
		return apptest.Start(t, mailSettings("smtp://"+mail.Addr, "REDIS_URL="+redis.URL(), "HERALD_KINDS_FILE="+path,
			"HERALD_RECIPIENTS_URL="+backend.URL+"/{userId}", "HERALD_RECIPIENTS_TIMEOUT=10s")...)
	}
	g := start(`[{"kind":"likes","default":{"email":false}},{"kind":"tips","default":{"inbox":false}}]`)
	const soon, later = `"userId":"$","fallback":{"after":1,"via":["email"]}`, `"userId":"$","fallback":{"after":"1h","via":["email"]}`
	ways := []struct {
		user, preferences, kind, fields string
		says, afterwards                []string // the latter with a catalogue that locks e-mail, and has no defaults
	}{
		{"default", `{}`, "likes", soon,
			[]string{"email=skipped/turned_off", "was off by default for its kind in HERALD_KINDS_FILE", "Change the default", "!user's preferences"},
			[]string{"was off by default", "now locks it", "no need to turn on", "!Change the default"}},
		{"own", `{"channels":{"news":{"email":false}}}`, "news", soon,
			[]string{"the user's preferences had this channel turned off", "can turn on email", "!HERALD_KINDS_FILE"},
			[]string{"the user's preferences had this channel turned off", "now locks it", "!can turn on"}},
		{"forecast", `{}`, "likes", later,
			[]string{"email=pending/planned", "will be skipped, because this channel is off by default", "the user has not turned it on", "Change the default", "!Wait"},
			[]string{"Wait until", "!skipped"}},
		{"opt-in", `{}`, "tips", soon,
			[]string{"muted: ", "its kind was off by default in HERALD_KINDS_FILE", "let the user opt in", "!unmute", "!HERALD_RECIPIENTS_URL"},
			[]string{"was off by default", "no longer muted"}},
		{"muter", `{"muted":["news"]}`, "news", soon,
			[]string{"the user's preferences had its kind muted", "can unmute", "!HERALD_"},
			[]string{"the user's preferences had its kind muted", "can unmute"}},
		{"backend", `{}`, "ads", soon,
			[]string{"HERALD_RECIPIENTS_URL had its kind muted", "in your backend", "!The user can", "!HERALD_KINDS_FILE"},
			[]string{"HERALD_RECIPIENTS_URL had its kind muted"}},
		{"backend-later", `{}`, "ads", `"userId":"$","delay":1`,
			[]string{"HERALD_RECIPIENTS_URL had its kind muted"},
			[]string{"HERALD_RECIPIENTS_URL had its kind muted"}},
		{"member", `{}`, "tips", `"topics":["t"]`,
			[]string{"its kind was off by default", "let the user opt in"},
			[]string{"preferences or a default had its kind muted", "no longer muted"}}, // only the node had known
	}
	succeed(t, g, "POST", "/topics/t/members", `{"add":["member"]}`)
	for _, way := range ways {
		v := visitor{t, g, way.user}
		v.do("PUT", "/users/$/contact", `{"email":"$@example.com"}`)
		v.do("PUT", "/users/$/preferences", way.preferences)
		v.do("POST", "/notify", `{"message":1,"kind":"`+way.kind+`",`+way.fields+`}`)
	}
	for _, way := range ways {
		visitor{t, g, way.user}.reads("", way.says...)
	}
	g.Stop()
	g = start(`[{"kind":"*","lockedChannels":["email"]}]`)
	for _, way := range ways {
		visitor{t, g, way.user}.reads("", way.afterwards...)
	}
}

func TestTheTimelineSaysWhatBecameOfADevice(t *testing.T) {
	t.Parallel()
	ios, service := mobiletest.NewAPNs(t), pushtest.Start(t)
	g := apptest.Start(t, withApps(t, ios.App()), "HERALD_PUSH_HOSTS=127.0.0.1")
	ana, bo, cy := visitor{t, g, "ana"}, visitor{t, g, "new-owner"}, visitor{t, g, "cy"}
	shared := service.Subscribe()
	register := func(v visitor, phone string, b *pushtest.Browser) {
		addDevice(t, g, v.name, ios.Token(phone), "")
		v.subscribes(b)
	}
	const both = `"mobile","webpush"`
	register(ana, "shared", shared)
	register(cy, "own", service.Subscribe())
	before, lacking := ana.fallsBack(both, ""), bo.fallsBack(both, "")
	cy.fallsBack(both, "")
	ana.reads(before, "mobile=sent/sent webpush=sent", "!Another account", "!removed")
	cy.reads("", "mobile=sent/sent webpush=sent")
	bo.reads(lacking, "mobile=skipped/no_receiver webpush=skipped/no_receiver", "Let your app register", "turn on push")

	register(bo, "shared", shared)
	after := ana.fallsBack(both, "")
	ana.reads(before, "Another account registered this device", "Another account registered this browser", "!"+bo.name)
	ana.reads(after, "mobile=skipped/no_receiver webpush=skipped/no_receiver", "Another account had registered the user's device",
		"Another account had registered the user's browser", "log in on it again", "!Let your app register", "!"+bo.name)
	bo.reads(lacking, "has a registered device now", "has a browser with a push subscription now", "!Let your app register", "!Another account")

	register(ana, "shared", shared)
	ana.reads(after, "Another account had registered", "has a registered device now", "!log in on it again")
	ana.reads(ana.fallsBack(both, ""), "mobile=sent/sent webpush=sent", "!Another account")

	cy.do("DELETE", "/users/$/push/subscriptions", "")
	cy.do("DELETE", "/users/$/devices/"+timelineOf(t, g, "cy", "").MobileDevices[0].ID, "")
	cy.reads("", "This device has been removed since", "This browser has been removed since", "Let your app register", "!Another account")

	ana.do("DELETE", "/users/$", "")
	register(cy, "shared", shared)
	ana.reads(ana.fallsBack(both, ""), "mobile=skipped/no_receiver webpush=skipped/no_receiver", "!Another account")
}

func TestTheRecordOfAMessageOutlastsItsNotification(t *testing.T) {
	t.Parallel()
	mail, ios, service := mailtest.StartMock(t, mailtest.MockOptions{}), mobiletest.NewAPNs(t), pushtest.Start(t)
	g := apptest.Start(t, slices.Concat(hookSettings(t, func(http.ResponseWriter, *http.Request) {}),
		mailSettings("smtp://"+mail.Addr, withApps(t, ios.App()), "HERALD_PUSH_HOSTS=127.0.0.1", "HERALD_LOG_LENGTH=10", "HERALD_EMAIL_RATE=off"))...)
	const all, sent = `"email","mobile","webhook","webpush"`, " email=sent/sent mobile=sent/sent webhook=sent/sent webpush=sent/sent"
	v := visitor{t, g, "ana"}
	v.do("PUT", "/users/$/contact", `{"email":"$@example.com"}`)
	addDevice(t, g, v.name, ios.Token(v.name), "")
	v.subscribes(service.Subscribe())
	const digest = `"userId":"$","fallback":{"after":1,"digest":1,"via":[` + all + `]}`
	recalled := []string{v.fallsBack(all, ""), v.send(digest)}
	trimmed := []string{v.fallsBack(all, ""), v.send(digest)}
	for _, id := range slices.Concat(recalled, trimmed) {
		v.reads(id, sent)
	}
	for _, id := range recalled {
		v.do("DELETE", "/users/$/notifications/"+id, "")
	}
	v.reads(v.fallsBack(all, ""), sent) // its receipt removes those from before the log's start
	for _, id := range recalled {
		v.reads(id, "recalled"+sent, "!no longer known")
	}
	for range 10 {
		v.send(`"userId":"$"`)
	}
	v.reads(v.fallsBack(all, ""), sent)
	page := timelineOf(t, g, v.name, "").Notifications
	for _, id := range trimmed {
		v.reads(id, "trimmed"+sent, "!no longer known")
		if !slices.ContainsFunc(page, func(a explain.Answer) bool { return fmt.Sprint(a.ID) == id }) {
			t.Errorf("the page lacks the trimmed %s", id)
		}
	}
}

func TestAMessageIsRecordedIfItsNotificationEndsOnTheWay(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ via, digest string }{
		"webpush": {"webpush", ""}, "mobile": {"mobile", ""}, "webhook": {"webhook", ""},
		"webpush digest": {"webpush", `,"digest":1`}, "webhook digest": {"webhook", `,"digest":1`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			arrived, recalled := make(chan struct{}, 1), make(chan struct{})
			slow := func(_ http.ResponseWriter, r *http.Request) {
				_, _ = io.Copy(io.Discard, r.Body)
				select {
				case arrived <- struct{}{}:
				default:
				}
				select {
				case <-recalled:
				case <-t.Context().Done():
				}
			}
			ios, browser := mobiletest.NewAPNs(t), pushtest.Start(t).Subscribe()
			ios.Script(slow)
			browser.Answer(slow)
			v := visitor{t, apptest.Start(t, append(hookSettings(t, slow), withApps(t, ios.App()), "HERALD_PUSH_HOSTS=127.0.0.1")...), "ana"}
			addDevice(t, v.g, v.name, ios.Token(v.name), "")
			v.subscribes(browser)
			id := v.send(`"userId":"$","fallback":{"after":1,"via":["` + c.via + `"]` + c.digest + `}`)
			await.True(t, "the request", func() bool { return len(arrived) > 0 })
			v.do("DELETE", "/users/$/notifications/"+id, "")
			close(recalled)
			v.reads(id, "recalled "+c.via+"=sent/sent")
		})
	}
}

func TestWhatLeavesADigestBeforeItsRetryWasNotSent(t *testing.T) {
	t.Parallel()
	var up atomic.Bool
	var accepted sync.Map // the ids in the accepted requests
	hook := func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); up.Load() {
			for _, id := range regexp.MustCompile(`"id":(\d{13})`).FindAllSubmatch(body, -1) {
				accepted.Store(string(id[1]), true)
			}
			return
		}
		w.WriteHeader(http.StatusInternalServerError)
	}
	server, clock := redistest.StartWithClock(t)
	v := visitor{t, apptest.Start(t, append(hookSettings(t, hook), "REDIS_URL="+server.URL())...), "ana"}
	const digest = `"userId":"$","fallback":{"after":1,"digest":"10m","via":["webhook"]}`
	kept, recalled := v.send(digest), v.send(digest)
	v.reads(kept, "It is in a digest")
	v.reads(recalled, "It is in a digest")
	gatewaytest.AwaitNotDue(t, v.g, 1)
	gatewaytest.SetClock(t, v.g, clock, 11*time.Minute)
	v.reads(kept, "webhook=pending", "responded with 500")
	v.do("DELETE", "/users/$/notifications/"+recalled, "")
	up.Store(true)
	v.reads(kept, "webhook=sent")
	if _, underWay := accepted.Load(recalled); !underWay {
		v.reads(recalled, "recalled webhook=skipped/recalled")
	}
}

func TestTheRecordOfAMessageOutlastsATTL(t *testing.T) {
	t.Parallel()
	redis, clock := redistest.StartWithClock(t)
	v := visitor{t, apptest.Start(t, append(hookSettings(t, func(http.ResponseWriter, *http.Request) {}), "REDIS_URL="+redis.URL())...), "ana"}
	id := v.fallsBack(`"webhook"`, `,"ttl":"10m"`)
	v.reads(id, "webhook=sent")
	clock.Set(11 * time.Minute)
	v.reads(v.fallsBack(`"webhook"`, ""), "webhook=sent")
	v.reads(id, "expired webhook=sent", "!no longer known")
}

func TestWhatIsScheduledHasNotBeenSent(t *testing.T) {
	t.Parallel()
	v := visitor{t, apptest.Start(t), "ana"}
	v.do("POST", "/topics/$/members", `{"add":["$"]}`)
	for audience, path := range map[string]string{`"userId":"$"`: "/scheduled/", `"topics":["$"]`: "/broadcasts/"} {
		id := v.send(audience + `,"delay":"1h"`)
		if a := timelineOf(t, v.g, v.name, "?notification="+id).Notifications[0]; a.Cause != explain.Scheduled || a.SentAt != 0 || !a.At.After(time.Now()) {
			t.Errorf("%s: %+v", audience, a)
		}
		v.do("DELETE", path+id, "")
		if a := timelineOf(t, v.g, v.name, "?notification="+id).Notifications[0]; a.SentAt > time.Now().UnixMilli() {
			t.Errorf("%s, cancelled: %+v", audience, a)
		}
	}
}
