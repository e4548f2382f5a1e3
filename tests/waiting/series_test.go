package waiting

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/tests/model/site"
)

// alert is a notification that repeats under one collapse key. Its texts are numbered from 1.
type alert struct {
	deployment
	fields string
	ids    []string
}

// afterThree is due between the fourth and the fifth notification of an alert that repeats every minute.
func afterThree(more string) string { return `"fallback":{"after":210,` + more + `}` }

var mailedAfterThree = afterThree(`"unless":"seen","via":["email"]`)

func startAlert(t *testing.T, o site.Options, fields string) *alert {
	t.Helper()
	t.Parallel()

	o.SMS = true
	a := &alert{deployment: start(t, o), fields: fields}
	a.prefer(`{"linked":{"sms":{}}}`)

	return a
}

// send sends the next notification. fields, if any, replace the usual ones.
func (a *alert) send(fields ...string) {
	message := fmt.Sprintf(`"collapseKey":"disk","message":"Alert-%d"`, len(a.ids)+1)
	a.ids = append(a.ids, a.notify(message, cmp.Or(strings.Join(fields, ","), a.fields)))
}

// repeat sends n notifications, and lets a minute pass after each.
func (a *alert) repeat(n int) {
	for range n {
		a.send()
		a.pass(time.Minute)
	}
}

func (a *alert) newest() string { return a.ids[len(a.ids)-1] }

var alertNumber = regexp.MustCompile(`Alert-(\d+)`)

// expect fails unless the channel's messages so far have had exactly these notifications, as in "4 8".
func (a *alert) expect(channel, want string) {
	a.t.Helper()

	var got []string

	for _, m := range a.Received() {
		var numbers []string
		for _, match := range alertNumber.FindAllStringSubmatch(m.Text, -1) {
			numbers = append(numbers, match[1])
		}

		if m.Channel == channel {
			got = append(got, strings.Join(slices.Compact(numbers), "+"))
		}
	}

	if strings.Join(got, " ") != want {
		a.t.Fatalf("at %s, %s has had %q, want %q", a.Now().Format(time.Stamp), channel, got, want)
	}
}

func (a *alert) expectState(id, channel, state string) {
	a.t.Helper()

	if got := a.stepOf(id, channel); got.State != state {
		a.t.Errorf("the timeline has %+v on %s, want %s", got, channel, state)
	}
}

func TestARepeatingAlertSendsOneMessageForEachWait(t *testing.T) {
	t.Parallel()

	for name, o := range map[string]site.Options{"one node": {}, "two nodes": {Nodes: 2}, "a cluster": {Cluster: true}} {
		t.Run(name, func(t *testing.T) {
			a := startAlert(t, o, `"workspace":"acme",`+afterThree(`"via":["email","webpush","mobile","sms","webhook"]`))
			a.AddBrowser("ana")
			a.AddPhone("ana")

			due := a.Now().Add(210 * time.Second)

			a.repeat(3)
			a.expectForecast(a.newest(), due, "due")
			a.repeat(6)
			a.pass(time.Hour)

			for _, channel := range []string{"email", "webpush", "mobile", "sms", "webhook"} {
				a.expect(channel, "4 8 9")
				a.expectState(a.ids[2], channel, "skipped")
				a.expectState(a.ids[3], channel, "sent")
				a.expectState(a.newest(), channel, "sent")
			}
		})
	}
}

func TestEntriesThatAreDueTogetherSendOneMessage_Race(t *testing.T) {
	a := startAlert(t, site.Options{Nodes: 2}, afterThree(`"via":["email","sms","webhook"]`))
	due := a.Now().Add(210 * time.Second)

	for i := range 60 {
		a.send()

		if i == 0 {
			a.pass(2 * time.Minute)
		}
	}

	a.expectForecast(a.newest(), due, "due")
	a.pass(5 * time.Minute)
	a.pass(time.Minute)

	for _, channel := range []string{"email", "sms", "webhook"} {
		a.expect(channel, "60")
	}
}

func TestEachStepKeepsItsOwnWait(t *testing.T) {
	a := startAlert(t, site.Options{}, `"fallback":[{"after":90,"via":["sms"]},{"after":270,"unless":"read","via":["email"]}]`)

	a.repeat(6)
	a.expect("sms", "2 4 6")
	a.expect("email", "5")
}

func TestAWaitStartsAgainOnceItsConditionIsMet(t *testing.T) {
	t.Parallel()

	for name, meet := range map[string]func(*alert){
		"seen":  func(a *alert) { a.User("ana", "POST", "/inbox/seen", `{"upTo":`+a.ids[1]+`}`) },
		"read":  func(a *alert) { a.User("ana", "POST", "/inbox/read", `{"upTo":`+a.ids[1]+`}`) },
		"acked": func(a *alert) { a.User("ana", "POST", "/inbox/ack", `{"upTo":`+a.ids[1]+`}`) },
		"acked with a gap": func(a *alert) {
			a.User("ana", "POST", "/inbox/ack", `{"after":`+a.ids[0]+`,"upTo":`+a.ids[1]+`}`)
		},
		"recalled": func(a *alert) { a.call("DELETE", "/users/ana/notifications/"+a.ids[1], "") },
	} {
		t.Run(name, func(t *testing.T) {
			a := startAlert(t, site.Options{}, afterThree(`"unless":"acked","via":["email"]`))

			a.repeat(2)
			meet(a)
			a.repeat(3)
			a.expect("email", "")
			a.repeat(1)
			a.expect("email", "6")
		})
	}
}

func TestAUserWhoIsWatchingGetsNoMessage(t *testing.T) {
	a := startAlert(t, site.Options{}, afterThree(`"unless":"acked","via":["email"]`))

	for range 8 {
		a.repeat(1)
		a.User("ana", "POST", "/inbox/ack", `{"upTo":`+a.newest()+`}`) // only after the entries that are due
	}

	a.pass(time.Hour)
	a.expect("email", "")
}

func TestOnlyTheSameFallbackKeepsTheWait(t *testing.T) {
	t.Parallel()

	never := afterThree(`"unless":"never","via":["email"]`)
	file := `"email":{"attachments":[{"name":"a.txt","type":"text/plain","content":"YQ=="}]},` + mailedAfterThree

	for name, c := range map[string]struct{ first, second, early, late string }{
		"another urgency":   {mailedAfterThree, `"urgency":"high",` + mailedAfterThree, "2", "2"},
		"another order":     {afterThree(`"via":["sms","email"]`), afterThree(`"via":["email","sms"]`), "2", "2"},
		"another condition": {mailedAfterThree, afterThree(`"unless":"read","via":["email"]`), "", "2"},
		"another channel":   {mailedAfterThree, afterThree(`"unless":"seen","via":["email","sms"]`), "", "2"},
		"no fallback":       {mailedAfterThree, `"kind":"ok"`, "", ""},
		"never":             {never, never, "", "2"},
		"a file before":     {file, mailedAfterThree, "", "2"},
		"a file after":      {mailedAfterThree, file, "", "2"},
	} {
		t.Run(name, func(t *testing.T) {
			a := startAlert(t, site.Options{}, c.first)

			a.repeat(1)
			a.send(c.second)
			a.pass(3 * time.Minute)
			a.expect("email", c.early)
			a.pass(time.Hour)
			a.expect("email", c.late)
		})
	}
}

func TestAHeldAlertSendsOneMessageWithTheNewestText(t *testing.T) {
	t.Parallel()

	const quiet = `{"quietHours":{"from":"00:00","to":"24:00","timezone":"UTC"}}`

	for name, c := range map[string]struct {
		channel    string
		hold, free func(*alert)
	}{
		"quiet hours":    {"email", func(a *alert) { a.prefer(quiet) }, func(a *alert) { a.prefer(`{"quietHours":null}`) }},
		"quiet texts":    {"sms", func(a *alert) { a.prefer(quiet) }, func(a *alert) { a.prefer(`{"quietHours":null}`) }},
		"a user's pause": {"email", func(a *alert) { a.pauseFor(day) }, func(a *alert) { a.prefer(`{"pausedUntil":null}`) }},
		"paused sending": {"email", func(a *alert) { a.Hold() }, func(a *alert) { a.Release() }},
		"paused nodes":   {"webhook", func(a *alert) { a.Pause() }, func(a *alert) { a.Resume() }},
	} {
		t.Run(name, func(t *testing.T) {
			a := startAlert(t, site.Options{}, afterThree(`"unless":"seen","via":["`+c.channel+`"]`))

			c.hold(a)
			a.repeat(7)
			a.expect(c.channel, "")
			a.expectState(a.newest(), c.channel, "pending")

			c.free(a)
			a.pass(10 * time.Second)
			a.pass(10 * time.Second)
			a.expect(c.channel, "7")

			a.pass(time.Hour)
			a.expect(c.channel, "7")
			a.expectState(a.newest(), c.channel, "sent")
		})
	}
}

func TestARetryHasTheNewestText(t *testing.T) {
	t.Parallel()

	for _, channel := range []string{"email", "webpush", "sms", "webhook"} {
		t.Run(channel, func(t *testing.T) {
			a := startAlert(t, site.Options{}, `"fallback":{"after":"5h","unless":"seen","via":["`+channel+`"]}`)
			a.AddBrowser("ana")
			a.Outage(channel, true)

			a.repeat(2)
			a.pass(5 * time.Hour)
			a.repeat(1)

			a.Outage(channel, false)
			a.pass(time.Hour)
			a.pass(time.Hour)
			a.expect(channel, "3")

			a.pass(day)
			a.expect(channel, "3")
			a.expectState(a.newest(), channel, "sent")
		})
	}
}

func TestAnAlertKeepsItsPlaceInADigest(t *testing.T) {
	t.Parallel()

	for _, channel := range []string{"email", "webhook"} {
		t.Run(channel, func(t *testing.T) {
			a := startAlert(t, site.Options{}, afterThree(`"unless":"seen","via":["`+channel+`"],"digest":150`))

			a.repeat(6)
			a.expect(channel, "")
			a.repeat(1)
			a.expect(channel, "7")

			a.pass(time.Hour)
			a.pass(time.Hour)
			a.expect(channel, "7")
			a.expectState(a.newest(), channel, "sent")
		})
	}
}

func TestAFloodedAlertSendsOneDigest(t *testing.T) {
	a := startAlert(t, site.Options{Env: []string{"HERALD_FLOOD_LIMIT=1/1h"}}, mailedAfterThree)

	a.repeat(12)
	a.expect("email", "4")

	a.pass(2 * time.Hour)
	a.pass(2 * time.Hour)
	a.expect("email", "4 12")
}

func TestAnUrgentReplacementPassesQuietHours(t *testing.T) {
	a := startAlert(t, site.Options{}, mailedAfterThree)
	a.prefer(`{"quietHours":{"from":"11:00","to":"18:00","timezone":"UTC"}}`)

	a.repeat(5)
	a.send(`"urgency":"high"`, mailedAfterThree)
	a.pass(time.Minute)
	a.expect("email", "6")

	a.pass(7 * time.Hour)
	a.expect("email", "6")
}

func TestWhatFollowsALookKeepsThePlaceInQuietHours(t *testing.T) {
	a := startAlert(t, site.Options{}, mailedAfterThree)
	a.prefer(`{"quietHours":{"from":"00:00","to":"24:00","timezone":"UTC"}}`)

	a.repeat(8)
	a.User("ana", "POST", "/inbox/seen", `{"upTo":`+a.ids[2]+`}`)
	a.prefer(`{"quietHours":null}`)
	a.pass(10 * time.Second)
	a.expect("email", "8")
}

func TestABroadcastKeepsTheWait(t *testing.T) {
	a := startAlert(t, site.Options{}, "")
	a.call("POST", "/topics/ops/members", `{"add":["ana"]}`)

	for i := range 5 {
		a.call("POST", "/notify", fmt.Sprintf(`{"topics":["ops"],"collapseKey":"disk","message":"Alert-%d",%s}`, i+1, mailedAfterThree))
		a.Settle()
		a.pass(time.Minute)
	}

	a.expect("email", "4")
}

func TestAHeldAlertTakesLittleRoom(t *testing.T) {
	a := startAlert(t, site.Options{}, `"fallback":[{"after":60,"via":["sms"]},{"after":61,"via":["email"],"digest":"1h"}]`)
	a.prefer(`{"quietHours":{"from":"11:00","to":"18:00","timezone":"UTC"}}`)

	for range 150 {
		a.send()
	}

	a.pass(2 * time.Minute)

	for _, key := range a.Redis().Keys(t.Context(), "user:{ana}:*").Val() {
		if n := a.Redis().ZCard(t.Context(), key).Val(); n > 5 && !strings.HasSuffix(key, ":changes") {
			t.Errorf("%s has %d members", key, n)
		}
	}

	a.pass(7 * time.Hour)
	a.pass(time.Minute)
	a.expect("email", "150")
	a.expect("sms", "150")
}

func TestAnAlertWithAShortDelayTakesLittleRoom(t *testing.T) {
	a := startAlert(t, site.Options{}, `"fallback":{"after":1,"via":["email"]}`)
	a.prefer(`{"quietHours":{"from":"11:00","to":"18:00","timezone":"UTC"}}`)

	for range 30 {
		a.send()
		a.pass(time.Second)
	}

	a.pass(2 * time.Minute)

	if n := a.Redis().ZCard(t.Context(), "user:{ana}:postponed").Val(); n == 0 || n > 15 {
		t.Errorf("%d messages wait for the end of quiet hours", n)
	}

	a.pass(7 * time.Hour)
	a.expect("email", "30")
}

func TestARetryForOneBrowserLeavesTheReplacementToAll(t *testing.T) {
	a := startAlert(t, site.Options{}, `"fallback":{"after":"5h","via":["webpush"]}`)
	a.AddBrowser("ana")
	a.AddBrowser("ana")
	a.Busy("webpush", true)

	a.repeat(2)
	a.pass(5 * time.Hour)
	a.expect("webpush", "2")

	a.repeat(1)
	a.Busy("webpush", false)
	a.pass(2 * time.Hour)
	a.expect("webpush", "2 3")

	a.pass(4 * time.Hour)
	a.expect("webpush", "2 3 3 3")
}

func TestAFailedWaitIsListedUnderTheNewestNotification(t *testing.T) {
	a := startAlert(t, site.Options{}, `"fallback":{"after":"5h","via":["sms"]}`)
	a.Busy("sms", true)

	a.repeat(1)
	a.pass(5 * time.Hour)
	a.repeat(1)
	a.pass(6 * time.Hour)
	a.pass(8 * day)

	a.expectGivenUp("sms", a.newest())
}
