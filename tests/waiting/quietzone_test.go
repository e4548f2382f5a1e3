package waiting

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"herald/tests/model/site"
)

// Each test begins at 12:00 in UTC, which is 21:00 in Tokyo and 14:00 in Rome.
const (
	quietNight = `{"quietHours":{"from":"20:00","to":"07:00"}}`
	inTokyo    = `{"email":"ana@example.com","timezone":"Asia/Tokyo"}`
	inRome     = `{"email":"ana@example.com","timezone":"Europe/Rome"}`
)

// fetching returns the options for a site whose app returns these preferences.
func fetching(t *testing.T, preferences string) site.Options {
	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, preferences) }))
	t.Cleanup(app.Close)

	return site.Options{SMS: true, Env: []string{"HERALD_RECIPIENTS_URL=" + app.URL + "/{userId}", "HERALD_RECIPIENTS_TIMEOUT=10s"}}
}

// expectQuietPages fails unless ana's pages are silent, or are not.
func (d deployment) expectQuietPages(want bool) {
	d.t.Helper()

	page := openStream(d, "ana", "&quiet=1")
	defer page.close()

	d.call("POST", "/notify", `{"userId":"ana","ephemeral":true,"message":"Typing"}`)

	frames := page.readUntil("Typing")
	if event := frames[len(frames)-1]; strings.Contains(event, `"quiet":true`) != want {
		d.t.Errorf("an ephemeral event arrives as %s, but quiet should be %t", event, want)
	}
}

func TestQuietHoursWithoutAZoneUseTheUsersZone(t *testing.T) {
	for name, c := range map[string]struct {
		fetched, contact, stored string
	}{
		"of the contact":             {"", inTokyo, quietNight},
		"of the preference":          {"", "", `{"timezone":"Asia/Tokyo",` + quietNight[1:]},
		"the contact's first":        {"", inTokyo, `{"timezone":"Europe/Rome",` + quietNight[1:]},
		"of fetched quiet hours":     {`{"quietHours":{"from":"02:00","to":"03:00","timezone":"Asia/Tokyo"}}`, "", quietNight},
		"fetched, of the contact":    {quietNight, inTokyo, `{}`},
		"fetched, of the preference": {quietNight, "", `{"timezone":"Asia/Tokyo"}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			options := site.Options{SMS: true}
			if c.fetched != "" {
				options = fetching(t, c.fetched)
			}

			d := start(t, options)
			if c.contact != "" {
				d.call("PUT", "/users/ana/contact", c.contact)
			}

			d.prefer(`{"linked":{"sms":{}}}`)
			d.prefer(c.stored)
			d.AddBrowser("ana")
			d.expectQuietPages(true)

			id := d.notify(`"message":"At night","fallback":{"after":1,"via":["email","webpush","sms"]}`)
			d.pass(time.Minute)
			d.expectForecast(id, sunday.Add(10*time.Hour), "quiet hours")

			d.pass(9 * time.Hour)
			if got := d.Received(); len(got) != 0 {
				t.Fatalf("%d messages at night", len(got))
			}

			d.pass(time.Hour)
			d.pass(time.Minute)
			d.expectQuietPages(false)

			if got := d.Received(); len(got) != 3 {
				t.Errorf("%d messages in the morning", len(got))
			}
		})
	}
}

func TestQuietHoursFollowAChangeOfTheUsersZone(t *testing.T) {
	for name, request := range map[string][3]string{
		"another contact": {"PUT", "/users/ana/contact", inRome},
		"the preference":  {"PATCH", "/users/ana/preferences", `{"timezone":"Europe/Rome"}`},
	} {
		for _, source := range []string{"stored", "fetched", "in a Cluster"} {
			t.Run(name+", "+source, func(t *testing.T) {
				t.Parallel()

				options := site.Options{Cluster: source == "in a Cluster"}
				if source == "fetched" {
					options = fetching(t, quietNight)
				}

				d := start(t, options)
				d.call("PUT", "/users/ana/contact", inTokyo)
				d.prefer(`{"timezone":"Europe/Rome"}`)

				if source != "fetched" {
					d.prefer(quietNight)
				}

				d.notify(`"message":"At night"`, byEmail)
				d.pass(time.Minute)

				if name == "the preference" { // the contact loses its zone, which moves nothing
					d.call("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)
					d.expectQuietPages(true)
					d.pass(time.Minute)
				}

				d.expectEmails(0)

				d.call(request[0], request[1], request[2])
				d.expectQuietPages(false)
				d.pass(10 * time.Second)
				d.expectEmails(1)
			})
		}
	}
}

func TestNewQuietHoursNeedAZone(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	expectRejected := func(method, body string) {
		t.Helper()

		response := d.Backend(method, "/users/ana/preferences", body)
		if text := fmt.Sprint(response.Status, " ", string(response.Body)); !strings.HasPrefix(text, "400") || !strings.Contains(text, "quietHours.timezone") {
			t.Errorf("%s %s: %s", method, body, text)
		}
	}

	expectRejected("PUT", quietNight)
	expectRejected("PATCH", quietNight)
	d.prefer(`{"quietHours":{"from":"00:00","to":"24:00"}}`) // the whole day is the same in every zone

	d.call("PUT", "/users/ana/contact", inTokyo)
	d.prefer(quietNight)
	d.call("DELETE", "/users/ana/contact", "")
	d.expectQuietPages(true)
	d.prefer(`{"timezone":null}`)
	d.expectQuietPages(false)

	d.prefer(`{"muted":["ads"]}`)
	d.call("PUT", "/users/ana/preferences", quietNight)
	expectRejected("PATCH", `{"quietHours":{"to":"08:00"}}`)

	d.prefer(`{"timezone":"Asia/Tokyo"}`)
	d.expectQuietPages(true)

	if got := string(d.call("GET", "/users/ana/preferences", "").Body); !strings.Contains(got, quietNight[1:len(quietNight)-1]) {
		t.Errorf("the quiet hours have got a zone of their own: %s", got)
	}
}
