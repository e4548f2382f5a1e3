package waiting

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/tests/model/site"
)

const inEmailDigest = `"fallback":{"after":1,"unless":"read","via":["email"],"digest":"10m"}`

// failureRow is an entry of the failures page.
type failureRow struct {
	Notification  int64
	Notifications []int64
	ResendAs      int64
	Channel       string
	Title, State  string
	Events        int
	StateAt       int64
}

// expectRows fails unless the failures page has entries with these states, and returns them.
func (d deployment) expectRows(states ...string) []failureRow {
	d.t.Helper()

	var page struct{ Failures []failureRow }
	d.Operate("GET", "/failures.json?limit=100", "").Decode(d.t, &page)

	if !slices.EqualFunc(page.Failures, states, func(row failureRow, state string) bool { return row.State == state }) {
		d.t.Fatalf("the failures page has %d entries, want %q: %.600s", len(page.Failures), states, fmt.Sprintf("%+v", page.Failures))
	}

	return page.Failures
}

// clickResend sends the request of "Resend all shown" for a row. The row's own button adds what the operator has seen.
func (d deployment) clickResend(row failureRow, ownButton bool) (queued bool) {
	d.t.Helper()

	path := fmt.Sprintf("/resend?user=ana&notification=%d&channel=%s&liftSuppression=true", row.ResendAs, row.Channel)
	if ownButton {
		path += fmt.Sprintf("&seenAt=%d&includeDiscarded=%t", row.StateAt, row.State == "discarded")
	}

	var response struct{ Queued bool }
	d.Operate("POST", path, "").Decode(d.t, &response)

	return response.Queued
}

// comments sends ana numbered comments, and returns their IDs.
func (d deployment) comments(first, n int, fields ...string) (ids []string) {
	for i := first; i < first+n; i++ {
		ids = append(ids, d.notify(append(fields, fmt.Sprintf(`"message":{"title":"Comment <%d>"}`, i))...))
	}

	return ids
}

func (d deployment) moveAna() { d.call("PUT", "/users/ana/contact", `{"email":"ana@new.example"}`) }

func (d deployment) expectComments(want int) {
	d.t.Helper()

	if listed, counted := d.tally(); listed+counted != want {
		d.t.Errorf("the emails list %d comments and count %d, want %d in all", listed, counted, want)
	}
}

func TestAFailedDigestIsOneFailureAndIsResentAsOneEmail(t *testing.T) {
	for name, resend := range map[string]func(deployment, failureRow){
		"on the failures page": func(d deployment, row failureRow) {
			if !d.clickResend(row, false) || d.clickResend(row, false) {
				d.t.Error("only the first of two clicks must queue the email")
			}
		},
		"on the user's page": func(d deployment, _ failureRow) {
			var response struct{ Resent []struct{ Count int } }
			d.Operate("POST", "/resend-missed.json?user=ana", "{}").Decode(d.t, &response)

			if len(response.Resent) != 1 || response.Resent[0].Count != 130 {
				d.t.Errorf("resent %+v, want one email with 130 notifications", response.Resent)
			}
		},
		"by the API, twice": func(d deployment, row failureRow) {
			for range 2 {
				d.call("POST", fmt.Sprintf("/users/ana/notifications/%d/resend", row.Notification), `{"via":["email"]}`)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			d := start(t, site.Options{})
			d.RejectAddress("ana@example.com")
			ids := d.comments(0, 130, inEmailDigest)
			d.pass(time.Minute)
			d.pass(10 * time.Minute)

			var api struct{ Failures []failureRow }
			d.call("GET", "/failures", "").Decode(t, &api)

			if len(api.Failures) != 1 || len(api.Failures[0].Notifications) != 130 {
				t.Fatalf("the API lists %d failures, want one with 130 notifications", len(api.Failures))
			}

			d.moveAna()
			d.Hold()
			resend(d, d.expectRows("failed")[0])
			d.pass(time.Minute)
			d.expectRows("pending")
			d.expectEmails(0)

			d.Release()
			d.pass(time.Minute)
			d.expectEmails(1)
			d.expectComments(130)
			d.expectRows("sent")

			if oldest := d.emailStep(ids[0]); oldest.State != "sent" || !strings.Contains(oldest.Detail, "resend") {
				t.Errorf("the timeline says %+v", oldest)
			}
			if page := d.Operate("GET", "/explain.json?user=ana", ""); strings.Count(string(page.Body), "was resent via") != 1 {
				t.Error("the user's page lacks one line for the resend")
			}
		})
	}
}

func TestAResentDigestLeavesOutWhatWasReadOrDiscarded(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.RejectAddress("ana@example.com")
	d.comments(0, 3, inEmailDigest, `"kind":"comment"`)
	d.notify(inEmailDigest, `"message":"Grouped","kind":"like","group":{"key":"likes"}`)
	d.comments(3, 4, inEmailDigest, `"kind":"flood"`)
	newest := d.comments(7, 1, inEmailDigest, `"kind":"comment"`)[0]
	d.pass(time.Minute)
	d.pass(10 * time.Minute)

	d.call("POST", "/users/ana/inbox/state", `{"read":true,"ids":[`+newest+`]}`)
	d.call("POST", "/sending/discard", `{"workspace":null,"kind":"flood"}`)
	d.moveAna()

	d.clickResend(d.expectRows("failed")[0], false)
	d.pass(time.Minute)

	d.expectText(d.expectEmails(1)[0], "Grouped")
	d.expectComments(3)
	d.expectRows("sent")
}

func TestADigestThatFailsAgainOrBouncesStaysOneFailure(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.comments(0, 5, inEmailDigest)
	d.pass(time.Minute)
	d.pass(10 * time.Minute)
	d.expectEmails(1)

	d.Bounce("ana@example.com")
	d.RejectAddress("ana@example.com")
	d.pass(time.Minute)
	d.clickResend(d.expectRows("failed")[0], false)
	d.pass(time.Minute)

	d.moveAna()
	d.clickResend(d.expectRows("failed")[0], false)
	d.pass(time.Minute)

	if resent := d.expectEmails(2)[1]; len(commentNumber.FindAllString(resent.Plain, -1)) != 5 {
		t.Errorf("the resent email lacks some of the five comments:\n%s", resent.Plain)
	}
}

func TestADigestForABlockedAddressIsOneEntry(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.notify(byEmail, `"message":"First"`)
	d.pass(time.Minute)
	d.Bounce("ana@example.com")

	ids := d.comments(0, 5, inEmailDigest)
	d.call("POST", "/users/ana/inbox/state", `{"read":true,"ids":[`+ids[2]+`]}`)
	d.pass(time.Minute)
	d.pass(10 * time.Minute)

	d.clickResend(d.expectRows("failed", "failed")[0], false)
	d.pass(time.Minute)
	d.expectEmails(2)
	d.expectComments(4)
}

func TestAFailedDigestIsResentAsOneOnEveryChannel(t *testing.T) {
	for _, channel := range []string{"webpush", "sms", "webhook"} {
		t.Run(channel, func(t *testing.T) {
			t.Parallel()

			d := start(t, site.Options{SMS: true})
			d.AddBrowser("ana")
			d.prefer(`{"linked":{"sms":{}}}`)
			d.Outage(channel, true)
			d.comments(0, 3, `"fallback":{"after":1,"unless":"read","via":["`+channel+`"],"digest":"10m"}`)

			d.pass(time.Minute)

			for range 9 {
				d.pass(day)
			}

			d.Outage(channel, false)
			d.Release()
			d.pass(time.Hour)
			d.clickResend(d.expectRows("failed")[0], false)
			d.pass(time.Minute)

			if got := d.Received(); len(got) != 1 || !strings.Contains(got[0].Text, "3") {
				t.Errorf("got %+v, want one digest of three", got)
			}

			d.expectRows("sent")
		})
	}
}

func TestAFailedGroupIsOneFailureUnderItsTitle(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.RejectAddress("ana@example.com")
	d.comments(0, 4, `"group":{"key":"issue"},"fallback":{"after":"5m","unless":"read","via":["email"]}`)
	d.pass(10 * time.Minute)

	row := d.expectRows("failed")[0]
	if row.Title != "Comment <3>" || row.Events != 4 {
		t.Errorf("the row is %+v", row)
	}

	d.moveAna()
	d.clickResend(row, false)
	d.pass(time.Minute)
	d.expectEmails(1)
}

func TestEmailsThatFailedAndWereThenDiscardedAreResentOnlyOnRequest(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.RejectAddress("ana@example.com")
	d.Hold()
	d.comments(0, 2, byEmail, `"kind":"flood"`)
	d.pass(time.Minute)
	d.Release()
	d.pass(time.Minute)

	d.call("POST", "/sending/discard", `{"workspace":null,"kind":"flood"}`)
	d.moveAna()

	rows := d.expectRows("discarded", "discarded")
	if d.clickResend(rows[0], false) {
		t.Error("a page that was loaded before the discard resends the email")
	}

	d.Operate("POST", "/resend-missed.json?user=ana", "{}")
	d.pass(time.Minute)
	d.expectEmails(0)

	d.clickResend(rows[0], true)
	d.pass(time.Minute)
	d.expectEmails(1)

	d.Operate("POST", "/resend-missed.json?user=ana", `{"includeDiscarded":true}`)
	d.pass(time.Minute)
	d.expectComments(2)
	d.expectRows("sent", "sent")
}

// search returns what "Search all timelines" finds, as "title: notifications in the digest, events in the group".
func (d deployment) search(channel string) (found []string) {
	for position := "0-0"; position != ""; {
		var step struct {
			Failures []failureRow
			Next     string
		}
		d.Operate("GET", "/missed.json?channel="+channel+"&position="+position, "").Decode(d.t, &step)

		for _, row := range step.Failures {
			found = append(found, fmt.Sprintf("%s: %d, %d", row.Title, len(row.Notifications), row.Events))
		}

		position = step.Next
	}

	slices.Sort(found)

	return found
}

func TestASearchFindsEachMessageThatIsStillNotSentOnce(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.RejectAddress("ana@example.com")
	d.comments(0, 3, inEmailDigest)
	d.comments(3, 4, `"group":{"key":"issue"},"fallback":{"after":"5m","unless":"read","via":["email"]}`)
	d.comments(7, 1, byEmail)
	d.comments(8, 1, byEmail, `"kind":"flood"`)
	read := d.comments(9, 1, byEmail)[0]
	d.pass(time.Minute)
	d.pass(10 * time.Minute)

	d.call("POST", "/users/ana/inbox/state", `{"read":true,"ids":[`+read+`]}`)
	d.call("POST", "/sending/discard", `{"workspace":null,"kind":"flood"}`)

	want := []string{"Comment <2>: 3, 0", "Comment <6>: 0, 4", "Comment <7>: 0, 0"}
	if found := d.search(""); !slices.Equal(found, want) {
		t.Errorf("found %q, want %q", found, want)
	}

	if found := d.search("webpush"); len(found) > 0 {
		t.Errorf("found %q for another channel", found)
	}

	d.moveAna()
	d.Operate("POST", "/resend-missed.json?user=ana", "{}")
	d.pass(time.Minute)
	d.expectEmails(3)

	if found := d.search("email"); len(found) > 0 {
		t.Errorf("found %q after the resend", found)
	}
}

func TestResendingEachNotificationOfAFailedDigestSendsOneEmail(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.RejectAddress("ana@example.com")
	ids := d.comments(0, 3, inEmailDigest)
	d.pass(time.Minute)
	d.pass(10 * time.Minute)
	d.moveAna()

	resend := func(id string) {
		d.call("POST", "/users/ana/notifications/"+id+"/resend", `{"via":["email"]}`)
		d.pass(time.Minute)
	}

	for _, id := range ids {
		resend(id)
	}

	d.expectEmails(1)

	d.pass(10 * time.Minute)
	resend(ids[0])
	d.expectEmails(2)
}

func TestAResendWithTheDiscardedNotificationsSendsTheWantedOneOnce(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.RejectAddress("ana@example.com")
	d.comments(0, 3, inEmailDigest, `"kind":"flood"`)
	d.comments(3, 1, inEmailDigest, `"kind":"comment"`)
	d.pass(time.Minute)
	d.pass(10 * time.Minute)
	d.call("POST", "/sending/discard", `{"workspace":null,"kind":"flood"}`)
	d.moveAna()

	d.Operate("POST", "/resend-missed.json?user=ana", `{"includeDiscarded":true}`)
	d.pass(time.Minute)
	d.expectEmails(1)
	d.expectComments(4)
}
