// Package waiting tests what holds a message back, on whole gateways whose clock the tests move.
package waiting

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
	"herald/tests/model/site"
)

const day = 24 * time.Hour

// sunday is when each test begins.
var sunday = time.Date(2031, time.June, 1, 12, 0, 0, 0, time.UTC)

func TestMain(m *testing.M) { gatewaytest.Main(m) }

type deployment struct {
	*site.Site
	t *testing.T
}

// start runs a site in which ana has an email address.
func start(t *testing.T, o site.Options) deployment {
	t.Helper()

	o.Start = sunday
	d := deployment{site.Start(t, o), t}
	d.call("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)

	return d
}

func retention(period string) site.Options {
	return site.Options{Env: []string{"HERALD_LOG_RETENTION=" + period}}
}

// call sends a backend's request that must succeed.
func (d deployment) call(method, path, body string) site.Response {
	d.t.Helper()

	response := d.Backend(method, path, body)
	if response.Status >= 300 {
		d.t.Fatalf("%s %s %s: %d %s", method, path, body, response.Status, response.Body)
	}

	return response
}

func (d deployment) prefer(body string) { d.call("PATCH", "/users/ana/preferences", body) }

func (d deployment) pauseFor(length time.Duration) { d.prefer(pausedUntil(d.Now().Add(length))) }

func pausedUntil(end time.Time) string {
	return fmt.Sprintf(`{"pausedUntil":%q}`, end.UTC().Format(time.RFC3339))
}

const byEmail = `"fallback":{"after":1,"unless":"read","via":["email"]}`

// notify sends ana a notification, and returns its id.
func (d deployment) notify(fields ...string) string {
	d.t.Helper()

	var receipt struct{ ID json.Number }
	d.call("POST", "/notify", `{"userId":"ana",`+strings.Join(fields, ",")+`}`).Decode(d.t, &receipt)

	return receipt.ID.String()
}

// pass moves the clock, and lets the gateway do what has become due.
func (d deployment) pass(length time.Duration) {
	d.Advance(length)
	d.Settle()
}

func (d deployment) emails() []site.Message {
	return slices.DeleteFunc(d.Received(), func(m site.Message) bool { return m.Channel != "email" })
}

// expectEmails fails unless exactly n emails have arrived so far, and returns them.
func (d deployment) expectEmails(n int) []site.Message {
	d.t.Helper()

	emails := d.emails()
	if len(emails) != n {
		var subjects []string
		for _, m := range emails {
			subjects = append(subjects, m.At.Format(time.Stamp)+" "+m.Subject)
		}

		d.t.Fatalf("at %s, got the emails %q, want %d", d.Now().Format(time.Stamp), subjects, n)
	}

	return emails
}

// expectText fails unless both parts of an email have each of the texts.
func (d deployment) expectText(m site.Message, texts ...string) {
	d.t.Helper()

	for _, text := range texts {
		if !strings.Contains(m.Plain, text) || !strings.Contains(m.HTML, text) {
			d.t.Errorf("the email lacks %q:\n%s", text, m.Plain)
		}
	}
}

type step struct {
	State, Reason, Detail string
	At                    int64
}

// emailStep returns what the timeline says about the email for one of ana's notifications.
func (d deployment) emailStep(id string) step {
	d.t.Helper()

	return d.stepOf(id, "email")
}

func (d deployment) stepOf(id, channel string) step {
	d.t.Helper()

	var timeline struct {
		Notifications []struct{ Channels map[string]step }
	}
	d.call("GET", "/users/ana/timeline?notification="+id, "").Decode(d.t, &timeline)

	return timeline.Notifications[0].Channels[channel]
}

// expectForecast fails unless the timeline expects a notification's email within a minute of a time.
func (d deployment) expectForecast(id string, want time.Time, words string) {
	d.t.Helper()

	got := d.emailStep(id)
	if time.UnixMilli(got.At).Sub(want).Abs() > time.Minute || !strings.Contains(got.Detail, words) {
		d.t.Errorf("want %v and %q, got %v: %s", want, words, time.UnixMilli(got.At).UTC(), got.Detail)
	}
}
