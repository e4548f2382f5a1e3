package waiting

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"herald/tests/model/site"
)

const quietUntil15 = `{"quietHours":{"from":"11:00","to":"15:00","timezone":"UTC"}}`

func numbered(prefix string, n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint(prefix, i))
	}

	return names
}

func (d deployment) expectFiles(names ...string) {
	d.t.Helper()

	if got := namesOfFiles(d.emails()); !slices.Equal(got, names) {
		d.t.Errorf("at %s, got %q, want %q", d.Now().Format(time.Stamp), got, names)
	}
}

func TestInvitationsKeepTheirOrderAfterEveryWait(t *testing.T) {
	const inDigest = `"fallback":{"after":1,"unless":"never","via":["email"],"digest":"1m"}`

	for name, c := range map[string]struct {
		stop  func(d deployment, stopped bool)
		apart time.Duration
	}{
		"an outage":            {func(d deployment, down bool) { d.Outage("email", down) }, time.Minute},
		"a deferral":           {func(d deployment, busy bool) { d.Busy("email", busy) }, time.Minute},
		"the operator's pause": {holdSending, time.Minute},
		"a pause of days":      {holdSending, 9 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			d := start(t, site.Options{Nodes: 2, Env: []string{"HERALD_FLOOD_LIMIT=off"}})
			c.stop(d, true)

			names := numbered("change", 8)
			for i, name := range names {
				// They differ in everything by which Herald sorts messages into queues and windows.
				labels := fmt.Sprintf(`"workspace":"w%d","kind":"k%d","urgency":%q`, i%2, i%3, []string{"low", "normal", "high"}[i%3])
				fallback := always

				if i == 1 {
					fallback = inDigest
				}

				id := d.notify(withFile(name), labels, fallback)
				d.pass(2 * time.Second)
				d.pass(c.apart)

				if got := d.emailStep(id); got.State != "pending" || (i != 1 && strings.Contains(got.Detail+got.Reason, "digest")) {
					t.Errorf("the timeline says %+v", got)
				}
			}

			d.pass(time.Minute)
			c.stop(d, false)
			d.pass(time.Hour)
			d.expectFiles(names...)
		})
	}
}

func holdSending(d deployment, paused bool) {
	if paused {
		d.Hold()
	} else {
		d.Release()
	}
}

func TestANewInvitationWaitsForOneThatIsRetriedAfterAPause(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.pauseFor(time.Hour)
	d.notify(withFile("invitation"), always)
	d.pass(time.Minute)

	d.Busy("email", true)
	d.pass(time.Hour)
	d.pass(time.Minute)
	d.Busy("email", false)

	d.notify(withFile("cancellation"), `"urgency":"high"`, always)
	d.pass(5 * time.Second)
	d.pass(time.Hour)
	d.expectFiles("invitation", "cancellation")
}

func TestAnInvitationWaitsForOneThatPausedDaysHaveHeld(t *testing.T) {
	const monday = 12 * time.Hour // from the beginning of the test

	for name, c := range map[string]struct {
		held, later   string
		early, atLast []string
	}{
		"an invitation":     {withFile("held"), withFile("later"), nil, []string{"held", "later"}},
		"another file":      {withPDF("held"), withFile("later"), []string{"later"}, []string{"later", "held"}},
		"an urgent one":     {withFile("held"), withFile("later") + `,"urgency":"high"`, []string{"later"}, []string{"later", "held"}},
		"a later text file": {withFile("held"), withPDF("later"), []string{"later"}, []string{"later", "held"}},
		"one that expires":  {withFile("held"), withFile("later") + `,"ttl":"30m"`, []string{"later"}, []string{"later", "held"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			d := start(t, site.Options{})
			d.prefer(`{"pausedDays":["sun"],"digestAt":"09:00","timezone":"UTC"}`)
			d.notify(c.held, always)
			d.pass(time.Minute)
			d.pass(monday + 7*time.Hour)

			id := d.notify(c.later, always)
			d.pass(time.Minute)
			d.expectFiles(c.early...)

			if c.early == nil {
				d.expectForecast(id, sunday.Add(monday+9*time.Hour), "")
			}

			d.pass(3 * time.Hour)
			d.expectFiles(c.atLast...)
		})
	}
}

// The test begins on Sunday at noon. The later invitation is published after the wait, and is expected at the given
// time on Monday.
func TestPausedDaysMoveALaterInvitationOnlyToKeepItsOrder(t *testing.T) {
	const quietMorning = `,"quietHours":{"from":"08:30","to":"12:00","timezone":"UTC"}`

	after := func(delay string) string {
		return `"fallback":{"after":"` + delay + `","unless":"never","via":["email"]}`
	}

	for name, c := range map[string]struct {
		preferences, fields string
		wait, sent          time.Duration
	}{
		"planned on the paused day":  {"", after("2h"), 11 * time.Hour, 9 * time.Hour},
		"due after the digest time":  {"", after("5h"), 19 * time.Hour, 12 * time.Hour},
		"with a longer interval":     {`,"emailSchedule":{"slow":"4h"}`, `"kind":"slow",` + always, 20 * time.Hour, 12 * time.Hour},
		"expiring during quiet time": {quietMorning, `"ttl":"3h",` + after("30m"), 19 * time.Hour, 7*time.Hour + 30*time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			d := start(t, site.Options{})
			d.prefer(`{"pausedDays":["sun"],"digestAt":"09:00","timezone":"UTC"` + c.preferences + `}`)
			d.notify(withFile("held"), always)
			d.pass(2 * time.Second)
			d.pass(c.wait)

			want := sunday.Add(12*time.Hour + c.sent)
			id := d.notify(withFile("later"), c.fields)
			d.expectForecast(id, want, "")
			d.pass(2 * time.Second)

			for d.emailStep(id).State == "pending" {
				d.pass(30 * time.Minute)
			}

			if got := d.emailStep(id); got.State != "sent" || d.Now().Sub(want).Abs() > 5*time.Minute {
				t.Errorf("want it at %v, but at %v: %s", want, d.Now().UTC(), got.Detail)
			}
		})
	}
}

func TestADailyInvitationHoldsNoOtherOnTheDayAfterAPausedOne(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.prefer(`{"pausedDays":["sun"],"digestAt":"17:00","timezone":"UTC","emailSchedule":{"slow":"daily"}}`)
	d.pass(20 * time.Hour)

	d.notify(withFile("daily"), `"kind":"slow"`, always)
	d.pass(time.Minute)
	d.notify(withFile("immediate"), always)
	d.pass(time.Minute)

	d.expectFiles("immediate")
}

func TestAnInvitationWithAWaitOfItsOwnStaysBehindOneThatPausedDaysHaveHeld(t *testing.T) {
	for name, fallback := range map[string]string{
		"the flood limit": always,
		"a digest":        `"fallback":{"after":1,"unless":"never","via":["email"],"digest":"1m"}`,
		"a delay":         `"fallback":{"after":"10m","unless":"never","via":["email"]}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			d := start(t, site.Options{Env: []string{"HERALD_FLOOD_LIMIT=2/1h"}})
			d.prefer(`{"pausedDays":["sun"],"digestAt":"09:00","timezone":"UTC"}`)
			d.notify(withFile("held"), fallback)
			d.pass(11 * time.Minute)
			d.pass(2 * time.Minute)
			d.pass(17 * time.Hour)

			d.notify(withPDF("other"), always)
			d.notify(withPDF("other"), always)
			d.pass(time.Minute)

			id := d.notify(withFile("later"), fallback)
			d.expectForecast(id, sunday.Add(21*time.Hour), "")

			for range 4 {
				d.pass(time.Hour)
			}

			d.expectFiles("other", "other", "held", "later")
		})
	}
}

// The urgent notification takes the digest through the quiet hours, but the invitation stays behind.
func TestTheForecastOfAnInvitationInAnUrgentDigestNamesTheQuietHours(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.prefer(quietUntil15)
	d.notify(`"message":"Alarm","urgency":"high"`, `"fallback":{"after":1,"unless":"never","via":["email"],"digest":"1h"}`)
	d.pass(time.Minute)

	id := d.notify(withFile("invitation"), `"fallback":{"after":"10m","unless":"never","via":["email"],"digest":"1h"}`)
	d.expectForecast(id, sunday.Add(3*time.Hour), "quiet hours")

	d.pass(11 * time.Minute)
	d.pass(time.Hour)
	d.expectEmails(1)

	d.pass(2 * time.Hour)
	d.expectEmails(2)
}

func TestTheForecastOfAFileInADigestIncludesTheFloodLimit(t *testing.T) {
	for name, fields := range map[string]func(string) string{"an invitation": withFile, "another file": withPDF} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			d := start(t, site.Options{Env: []string{"HERALD_FLOOD_LIMIT=1/1h"}})
			d.notify(fields("first"), always)
			d.pass(time.Minute)

			id := d.notify(fields("second"), `"fallback":{"after":1,"unless":"never","via":["email"],"digest":"10m"}`)
			d.pass(time.Minute)
			expected := time.UnixMilli(d.emailStep(id).At)

			for len(d.emails()) < 2 && d.Now().Before(sunday.Add(3*time.Hour)) {
				d.pass(5 * time.Minute)
			}

			if sent := d.expectEmails(2)[1].At; sent.Sub(expected).Abs() > 10*time.Minute {
				t.Errorf("it was expected at %v, and sent at %v", expected.UTC(), sent.UTC())
			}
		})
	}
}

func TestAnExemptInvitationPassesHeldOnes(t *testing.T) {
	const kinds = `[{"kind":"other","label":"Other"},{"kind":"required","label":"Required","locked":true,"lockedChannels":["email"]}]`

	for name, c := range map[string]struct{ preferences, limit, fields string }{
		"urgent, in quiet hours": {quietUntil15, "off", `"kind":"other","urgency":"high"`},
		"urgent, in a pause":     {pausedUntil(sunday.Add(3 * time.Hour)), "off", `"kind":"other","urgency":"high"`},
		"locked, in a pause":     {pausedUntil(sunday.Add(3 * time.Hour)), "off", `"kind":"required"`},
		"urgent, in a flood":     {`{}`, "1/3h", `"kind":"other","urgency":"high"`},
		"locked, in a flood":     {`{}`, "1/3h", `"kind":"required"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			d := start(t, site.Options{KindsFile: kinds, Env: []string{"HERALD_FLOOD_LIMIT=" + c.limit}})
			d.notify(withFile("first"), `"kind":"other"`, always)
			d.pass(time.Minute)
			d.prefer(c.preferences)

			held := d.notify(withFile("held"), `"kind":"other"`, always)
			d.pass(time.Minute)
			d.notify(withFile("exempt"), c.fields, always)
			d.pass(time.Minute)
			d.expectFiles("first", "exempt")

			if got := d.emailStep(held); time.UnixMilli(got.At).Sub(sunday.Add(3*time.Hour)).Abs() > 5*time.Minute {
				t.Errorf("the timeline says %+v", got)
			}

			d.pass(4 * time.Hour)
			d.expectFiles("first", "exempt", "held")
		})
	}
}

func TestAnInvitationIsSentBesideTenResourcesDigests(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	for _, about := range numbered("issue:", 10) {
		d.notify(`"message":"Hi","about":"`+about+`"`, `"fallback":{"after":1,"via":["email"],"digest":"1h","digestBy":"about"}`)
	}

	d.pass(time.Minute)
	d.notify(withFile("invitation"), always)
	d.pass(time.Minute)
	d.expectFiles("invitation")
}

// withPDF is withFile for a file that is no invitation.
func withPDF(name string) string {
	return withContent(name, "%PDF-1.7")
}

func TestLeftoverFilesWaitDuringTheNextPause(t *testing.T) {
	for name, fields := range map[string]func(string) string{"invitations": withFile, "other files": withPDF} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			d := start(t, site.Options{Env: []string{"HERALD_FLOOD_LIMIT=2/1h"}})
			d.pauseFor(time.Hour)

			names := numbered("invoice", 4)
			for _, name := range names {
				d.notify(fields(name), always)
			}

			d.pass(time.Minute)
			d.pass(time.Hour)
			d.expectFiles(names[:2]...)

			d.pauseFor(5 * time.Hour)
			d.pass(4 * time.Hour)
			d.expectFiles(names[:2]...)

			d.pass(2 * time.Hour)
			d.expectFiles(names...)
		})
	}
}

func TestTheFilesOfASummaryGoOnDuringThePause(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{Env: []string{"HERALD_FLOOD_LIMIT=2/1h", "HERALD_LOG_RETENTION=7d"}})
	d.pauseFor(30 * day)

	names := numbered("invoice", 5)
	for _, name := range names {
		d.notify(withFile(name), always)
	}

	d.pass(time.Minute)

	for range 6 * 4 {
		d.pass(6 * time.Hour)
	}

	for range 3 {
		d.pass(2 * time.Hour)
	}

	d.expectFiles(names...)
}

// The app of startTexts rejects some attempts at the texts with these titles.
const (
	failsTwice  = "Your appointment is on Monday" // the first two get a 503
	tooFast     = "Your table is ready"           // the first two get a 429, with a Retry-After of four minutes
	neverWorks  = "Your code is 0000"             // all get a 500
	resendFails = "Your parcel has arrived"       // the second gets a 500
)

// startTexts runs a site with the custom channel "sms", and returns a function that lists the texts that it has sent.
func startTexts(t *testing.T, maxLength string, env ...string) (deployment, func() []string) {
	var (
		mu    sync.Mutex
		texts []string
	)

	attempts := map[string]int{}

	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request struct{ Data struct{ Title, Text string } }

		_ = json.NewDecoder(r.Body).Decode(&request)

		mu.Lock()
		defer mu.Unlock()

		title := request.Data.Title
		attempts[title]++

		switch {
		case title == failsTwice && attempts[title] <= 2:
			w.WriteHeader(http.StatusServiceUnavailable)
		case title == tooFast && attempts[title] <= 2:
			w.Header().Set("Retry-After", "240")
			w.WriteHeader(http.StatusTooManyRequests)
		case title == resendFails && attempts[title] == 2, title == neverWorks:
			w.WriteHeader(http.StatusInternalServerError)
		default:
			texts = append(texts, strings.TrimSpace(title+"\n"+request.Data.Text))
		}
	}))
	t.Cleanup(app.Close)

	file := filepath.Join(t.TempDir(), "channels.json")
	channel := `[{"name":"sms","everyone":true,"rate":"100/1s",` + maxLength + `"url":"` + app.URL + `","secret":"whsec_` + strings.Repeat("c2VjcmV0", 5) + `"}]`

	if err := os.WriteFile(file, []byte(channel), 0o600); err != nil {
		t.Fatal(err)
	}

	return start(t, site.Options{Env: append(env, "HERALD_CHANNELS_FILE="+file)}), func() []string {
		mu.Lock()
		defer mu.Unlock()

		return slices.Clone(texts)
	}
}

const requiredText = `"fallback":{"after":1,"unless":"never","via":["sms"]}`

func TestRequiredTextsNeverShareAMessage(t *testing.T) {
	for name, c := range map[string]struct {
		limit string
		hold  func(d deployment, held bool)
		after []int // how many have been sent after each step of 100 minutes
	}{
		"quiet hours":             {"off", func(d deployment, _ bool) { d.prefer(quietUntil15) }, []int{0, 6}},
		"the flood limit":         {"2/90m", func(deployment, bool) {}, []int{4, 6}},
		"quiet hours and a flood": {"3/90m", func(d deployment, _ bool) { d.prefer(quietUntil15) }, []int{0, 3, 6}},
		"the operator's pause":    {"off", holdSending, []int{6}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			d, texts := startTexts(t, `"maxLength":160,`, "HERALD_FLOOD_LIMIT="+c.limit)
			c.hold(d, true)

			want := numbered("Your appointment is at 1", 6)
			for _, text := range want {
				d.notify(`"message":{"title":"`+text+`"}`, requiredText)
				d.pass(2 * time.Second)
			}

			c.hold(d, false)

			for _, n := range c.after {
				d.pass(100 * time.Minute)

				if got := texts(); !slices.Equal(got, want[:n]) {
					t.Fatalf("got %q, want %d", got, n)
				}
			}
		})
	}
}

func TestOtherTextsStillShareADigest(t *testing.T) {
	for maxLength, want := range map[string]int{`"maxLength":160,`: 3, "": 1} {
		t.Run(maxLength, func(t *testing.T) {
			t.Parallel()

			d, texts := startTexts(t, maxLength)
			d.prefer(quietUntil15)

			for range 2 {
				d.notify(`"message":"Required"`, requiredText)
				d.notify(`"message":"Optional"`, `"fallback":{"after":1,"unless":"read","via":["sms"]}`)
				d.notify(`"message":"Collected"`, `"fallback":{"after":1,"unless":"never","via":["sms"],"digest":"1m"}`)
			}

			d.pass(time.Hour)
			d.pass(3 * time.Hour)

			if got := texts(); len(got) != want {
				t.Errorf("got %q", got)
			}
		})
	}
}

func TestANewTextDoesNotOvertakeAFloodedOne(t *testing.T) {
	t.Parallel()

	d, texts := startTexts(t, `"maxLength":160,`, "HERALD_FLOOD_LIMIT=1/1h")

	want := numbered("Text ", 4)
	for _, text := range want {
		d.notify(`"message":{"title":"`+text+`"}`, requiredText)
		d.pass(2 * time.Second)
		d.pass(35 * time.Minute)
	}

	for range 3 {
		d.pass(61 * time.Minute)
	}

	if got := texts(); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestANewTextDoesNotOvertakeOneThatIsRetried(t *testing.T) {
	t.Parallel()

	d, texts := startTexts(t, `"maxLength":160,`)

	want := []string{failsTwice, "It has moved to Tuesday", "It is cancelled"}
	for i, text := range want {
		d.notify(`"message":{"title":"`+text+`"}`, fmt.Sprintf(`"fallback":{"after":%d,"unless":"never","via":["sms"]}`, 1+2*i))
	}

	d.pass(2 * time.Second)
	d.pass(time.Minute)
	d.pass(time.Hour)

	if got := texts(); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestANewTextDoesNotShortenTheRetryAfterOfAnEarlierOne(t *testing.T) {
	t.Parallel()

	d, texts := startTexts(t, `"maxLength":160,`, "HERALD_FLOOD_LIMIT=off")
	want := []string{tooFast, "We are waiting", "We have given it away"}

	id := d.notify(`"message":{"title":"`+tooFast+`"}`, requiredText)
	d.pass(2 * time.Second)

	for _, text := range want[1:] {
		d.notify(`"message":{"title":"`+text+`"}`, `"fallback":{"after":30,"unless":"never","via":["sms"]}`)

		got := d.stepOf(id, "sms")
		if wait := time.UnixMilli(got.At).Sub(d.Now()); !strings.Contains(got.Detail, "429") || wait < 3*time.Minute {
			t.Errorf("the timeline expects it in %v: %s", wait, got.Detail)
		}

		d.pass(time.Minute)

		if got := texts(); len(got) > 0 {
			t.Errorf("got %q before Retry-After had passed", got)
		}

		d.pass(3*time.Minute + 30*time.Second)
	}

	if got := texts(); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestANewTextDoesNotProlongTheDayOfAFailingOne(t *testing.T) {
	t.Parallel()

	d, texts := startTexts(t, `"maxLength":160,`)
	id := d.notify(`"message":{"title":"`+neverWorks+`"}`, requiredText)

	for quarter := range 4 * 32 {
		if quarter == 4*21 {
			d.notify(`"message":{"title":"Late"}`, requiredText)
		}

		d.pass(15*time.Minute + time.Second)
	}

	if got := d.stepOf(id, "sms"); got.Reason != "given_up" || !slices.Equal(texts(), []string{"Late"}) {
		t.Errorf("got %q, and the failing text has: %s", texts(), got.Detail)
	}
}

func TestAFailingTextDoesNotHoldBackAnUrgentOne(t *testing.T) {
	t.Parallel()

	d, texts := startTexts(t, `"maxLength":160,`)
	d.notify(`"message":{"title":"`+tooFast+`"}`, requiredText)
	d.pass(time.Minute)
	d.notify(`"message":{"title":"Your code is 1234"},"urgency":"high"`, requiredText)
	d.pass(time.Minute)

	if got := texts(); !slices.Equal(got, []string{"Your code is 1234"}) {
		t.Errorf("got %q", got)
	}
}

func TestTheResendOfATextThatHasWaitedIsRetried(t *testing.T) {
	t.Parallel()

	d, texts := startTexts(t, `"maxLength":160,`)
	d.prefer(quietUntil15)
	id := d.notify(`"message":{"title":"`+resendFails+`"}`, requiredText)
	d.pass(time.Minute)
	d.pass(4 * time.Hour)

	d.call("POST", "/users/ana/notifications/"+id+"/resend", `{"via":["sms"]}`)
	d.pass(time.Second)
	d.pass(time.Hour)

	if got := texts(); !slices.Equal(got, []string{resendFails, resendFails}) {
		t.Errorf("got %q", got)
	}
}

func TestTheResendOfAnInvitationIsRetried(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	id := d.notify(withFile("invitation"), always)
	d.pass(time.Minute)

	d.Busy("email", true)
	d.call("POST", "/users/ana/notifications/"+id+"/resend", `{"via":["email"]}`)
	d.pass(time.Second)
	d.Busy("email", false)
	d.pass(time.Hour)

	d.expectEmails(2)
}

func TestACancellationOfAnotherKindWaitsForAFloodedInvitation(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{Env: []string{"HERALD_FLOOD_LIMIT=1/1h"}})
	d.notify(withFile("first"), `"kind":"created","workspace":"acme"`, always)
	d.notify(withFile("second"), `"kind":"created","workspace":"acme"`, always)
	d.pass(time.Minute)

	id := d.notify(withFile("cancellation"), `"kind":"canceled","workspace":"acme"`, always)
	d.notify(withFile("elsewhere"), `"kind":"created","workspace":"beta"`, always)
	d.pass(time.Minute)
	d.expectFiles("first", "elsewhere")

	if got := d.emailStep(id); time.UnixMilli(got.At).Before(sunday.Add(time.Hour)) {
		t.Errorf("the timeline says %+v", got)
	}

	d.pass(2 * time.Hour)
	d.expectFiles("first", "elsewhere", "second", "cancellation")
}

func TestInvitationsFollowThePausesEmailAfterQuietHours(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.prefer(`{"quietHours":{"from":"12:30","to":"15:00","timezone":"UTC"}}`)
	d.pauseFor(time.Hour)
	d.notify(withFile("invitation"), always)
	d.notify(`"message":"A like"`, byEmail)
	d.pass(time.Minute)
	d.pass(time.Hour)
	d.notify(withFile("cancellation"), always)
	d.pass(time.Minute)
	d.pass(3 * time.Hour)

	emails := d.expectEmails(3)
	d.expectText(emails[0], "A like")
	d.expectFiles("invitation", "cancellation")
}
