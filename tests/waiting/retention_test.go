package waiting

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/tests/model/site"
)

// expectGivenUp fails unless the failures page lists exactly these of ana's notifications for a channel, alone or
// in a digest.
func (d deployment) expectGivenUp(channel string, want ...string) {
	d.t.Helper()

	var got []string

	await.True(d.t, "the failures on "+channel, func() bool {
		var page struct {
			Failures []struct {
				Notification  json.Number
				Notifications []json.Number
				Reason        string
			}
		}
		d.call("GET", "/failures?channel="+channel, "").Decode(d.t, &page)

		got = nil

		for _, f := range page.Failures {
			if f.Notifications == nil {
				f.Notifications = []json.Number{f.Notification}
			}

			for _, id := range f.Notifications {
				got = append(got, id.String()+strings.TrimPrefix(f.Reason, "given_up"))
			}
		}

		return len(got) >= len(want)
	})

	slices.Sort(got)

	if !slices.Equal(got, want) {
		d.t.Errorf("the failures on %s are %q, want %q", channel, got, want)
	}
}

func (d deployment) emailSummary() string {
	var timeline struct {
		Summary struct{ Email struct{ Text string } }
	}
	d.call("GET", "/users/ana/timeline", "").Decode(d.t, &timeline)

	return timeline.Summary.Email.Text
}

func TestAnInvoiceFailsIfAnOutageLastsFromItsSummaryUntilAfterTheRetention(t *testing.T) {
	t.Parallel()

	d := start(t, retention("7d"))
	d.pauseFor(20 * day)
	id := d.notify(`"message":"Invoice"`, always)

	d.pass(5*day + 21*time.Hour)
	d.Outage("email", true)

	for range 2 {
		d.pass(day)

		if got := d.emailSummary(); strings.Contains(got, "Nothing stops") {
			t.Error(got)
		}
	}

	d.Outage("email", false)
	d.pass(time.Hour)
	d.expectGivenUp("email", id)

	got := d.emailStep(id)
	if got.State != "failed" || got.Reason != "given_up" || !strings.Contains(got.Detail, "retention") {
		t.Errorf("%+v", got)
	}

	if got := d.emailSummary(); !strings.Contains(got, "The last email failed") {
		t.Error(got)
	}
}

func TestADueMessageFailsWhenTheRetentionRemovesIt(t *testing.T) {
	const inDigest = `"fallback":{"after":1,"unless":"read","via":["email"],"digest":60}`

	for name, hinder := range map[string]func(deployment){
		"an outage":            func(d deployment) { d.Outage("email", true) },
		"a busy mailbox":       func(d deployment) { d.Busy("email", true) },
		"the operator's pause": func(d deployment) { d.Hold() },
		"paused nodes":         func(d deployment) { d.Pause() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			d := start(t, retention("8h"))
			hinder(d)

			var lost []string

			for i, fallback := range []string{byEmail, inDigest} {
				lost = append(lost,
					d.notify(`"message":"Lost"`, fallback),
					d.notify(fmt.Sprintf(`"message":"In a group","group":{"key":"g%d"}`, i), fallback),
					d.notify(withFile("first"), fallback),
					d.notify(withFile("second"), fallback))

				d.notify(`"message":"Read","kind":"news"`, fallback)
				d.notify(`"message":"Expires","ttl":3600`, fallback)
				d.notify(`"message":"Replaced","collapseKey":"c"`, fallback)
				d.notify(`"message":"Recalled","about":"order:1"`, fallback)
				d.pass(2 * time.Minute)
			}

			d.notify(`"message":"Replaces","collapseKey":"c"`)
			d.call("DELETE", "/users/ana/notifications?about=order:1", "")
			d.call("POST", "/users/ana/inbox/read", `{"kinds":["news"]}`)

			d.pass(7 * time.Hour)
			d.expectGivenUp("email")

			d.pass(4 * time.Hour)
			d.expectGivenUp("email", lost...)
		})
	}
}

func TestEveryChannelFailsAfterTheRetention(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{SMS: true, Env: []string{"HERALD_LOG_RETENTION=8h"}})
	d.prefer(`{"linked":{"sms":{}}}`)
	d.AddBrowser("ana")
	d.AddPhone("ana")
	d.Pause()

	id := d.notify(`"message":"Lost","fallback":{"after":1,"via":["webpush","mobile","sms","webhook"]}`)
	d.pass(time.Minute)
	d.pass(day)

	for _, channel := range []string{"webpush", "mobile", "sms", "webhook"} {
		d.expectGivenUp(channel, id)
	}
}

func TestOnlyWhatWasDueFailsAfterTheRetention(t *testing.T) {
	t.Parallel()

	d := start(t, retention("2h"))
	d.prefer(`{"quietHours":{"from":"11:00","to":"18:00","timezone":"UTC"}}`)

	id := d.notify(`"message":"Held by quiet hours"`, always)
	d.notify(`"message":"Not due","fallback":{"after":"3h","via":["email"]}`)
	d.notify(`"message":"Due as it ends","fallback":{"after":"2h","via":["email"]}`)
	d.notify(`"message":"Its digest is not due","fallback":{"after":1,"via":["email"],"digest":"3h"}`)

	d.pass(time.Minute)
	d.pass(7 * time.Hour)
	d.expectGivenUp("email", id)
}

func TestAPausedQueueGivesUpAfterAWeek(t *testing.T) {
	t.Parallel()

	d := start(t, retention("60d"))
	d.Hold()

	single := d.notify(`"message":"Invoice"`, always)
	listed := d.notify(`"message":"A like","fallback":{"after":1,"via":["email"],"digest":1}`)

	d.pass(time.Minute)
	d.pass(7*day + time.Hour)
	d.expectGivenUp("email", single, listed)
}

func TestADigestFailsIfQuietHoursNeverEndAfterAnotherWait(t *testing.T) {
	t.Parallel()

	d := start(t, retention("90d"))
	d.Hold()
	id := d.notify(`"message":"Invoice"`, `"fallback":{"after":1,"unless":"never","via":["email"],"digest":60}`)
	d.pass(time.Minute)
	d.pass(3 * day)

	d.prefer(`{"quietHours":{"from":"00:00","to":"24:00"}}`)
	d.Release()

	d.pass(time.Hour)
	d.pass(4 * day)

	d.expectEmails(0)
	d.expectGivenUp("email", id)
}

// No node does anything during a jump of the clock.
func TestADigestFailsIfNoNodeRunsForTwoWeeks(t *testing.T) {
	t.Parallel()

	d := start(t, retention("90d"))
	id := d.notify(`"message":"Invoice"`, `"fallback":{"after":1,"unless":"never","via":["email"],"digest":"1h"}`)
	d.pass(time.Minute)
	d.pass(14 * day)

	d.expectEmails(0)
	d.expectGivenUp("email", id)
}

// A group's next event does not cancel the message of an earlier one, so it cannot be the reason for a skip.
func TestTheTimelineDoesNotBlameANewerEventWhenTheRetentionHasRemovedAGroup(t *testing.T) {
	t.Parallel()

	d := start(t, retention("2d"))
	d.AddBrowser("ana")
	d.prefer(`{"quietHours":{"from":"00:00","to":"24:00"}}`)
	d.notify(`"message":"Older"`)

	var ids []string
	for _, actor := range []string{"bo", "cy"} {
		group := `"group":{"key":"thread","actor":{"id":"` + actor + `","name":"` + actor + `"}}`
		ids = append(ids, d.notify(`"message":"Comment"`, group, `"fallback":{"after":"2m","unless":"read","via":["webpush"]}`))
		d.pass(3 * time.Minute)
	}

	d.pass(day)
	d.notify(`"message":"Newer"`)
	d.pass(day + time.Hour)

	if got := d.stepOf(ids[0], "webpush"); got.State != "skipped" || got.Reason == "replaced" {
		t.Errorf("%+v", got)
	}
}

func TestEachMemberOfALongDigestFailsAfterTheRetention(t *testing.T) {
	t.Parallel()

	const inDigest = `"fallback":{"after":1,"unless":"read","via":["email"],"digest":60}`

	d := start(t, retention("8h"))
	d.Hold()

	var lost []string
	for range 10 {
		lost = append(lost, d.notify(`"message":"Lost"`, inDigest))
	}

	d.pass(2 * time.Minute)
	d.pass(5 * time.Hour)

	for range 70 {
		d.notify(`"message":"Still stored"`, inDigest)
	}

	// Quiet hours keep the digest from being reviewed, while further notifications join it.
	d.prefer(`{"quietHours":{"from":"00:00","to":"24:00"}}`)
	d.Release()
	d.pass(2 * time.Minute)
	d.pass(4 * time.Hour)

	for range 10 {
		d.notify(`"message":"After the retention"`, inDigest)
	}

	d.pass(2 * time.Minute)
	d.prefer(`{"quietHours":null}`)
	d.pass(time.Minute)
	d.expectGivenUp("email", lost...)
}
