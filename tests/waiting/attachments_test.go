package waiting

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/tests/model/site"
)

// withFile returns the fields of a notification whose subject is name, and whose file is called name.ics.
func withFile(name string) string {
	return withContent(name, "BEGIN:VCALENDAR\r\nMETHOD:REQUEST\r\nEND:VCALENDAR\r\n")
}

func withContent(name, file string) string {
	content := base64.StdEncoding.EncodeToString([]byte(file))

	return fmt.Sprintf(`"message":"Short","email":{"subject":%q,"html":"The body of %[1]s","replyTo":"desk@example.com",`+
		`"attachments":[{"name":"%[1]s.ics","content":%q}]}`, name, content)
}

// namesOfFiles returns the subjects of the emails that have their own file, body and reply address.
func namesOfFiles(emails []site.Message) (names []string) {
	for _, m := range emails {
		isWhole := strings.Contains(m.Raw, "filename="+m.Subject+".ics") && strings.Contains(m.Plain, "The body of "+m.Subject)
		if isWhole && m.Header.Get("Reply-To") == "<desk@example.com>" {
			names = append(names, m.Subject)
		}
	}

	return names
}

func TestEachNotificationWithFilesWaitsAndGetsItsOwnEmail(t *testing.T) {
	const inDigest = `"fallback":{"after":1,"unless":"read","via":["email"],"digest":"1h"}`

	for name, c := range map[string]struct{ preferences, fallback string }{
		"a pause":      {pausedUntil(sunday.Add(time.Hour)), always},
		"a long pause": {pausedUntil(sunday.Add(30 * day)), always},
		"a paused day": {`{"pausedDays":["sun"]}`, byEmail},
		"a schedule":   {`{"emailSchedule":{"*":"daily"}}`, always},
		"an interval":  {`{"emailSchedule":{"*":"1h"}}`, byEmail},
		"a digest":     {`{}`, inDigest},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			d := start(t, retention("7d"))
			d.prefer(c.preferences)

			names := []string{"first", "second", "third", "fourth"}
			var ids []string
			for _, name := range names {
				ids = append(ids, d.notify(withFile(name), c.fallback))
				d.notify(`"message":"A like after the `+name+`"`, c.fallback)
			}
			d.pass(time.Minute)
			d.expectEmails(0)

			d.pass(6 * day)
			d.Settle()

			emails := d.expectEmails(1 + len(names))
			d.expectText(emails[0], "A like after the first", "A like after the fourth")
			if got := namesOfFiles(emails); !slices.Equal(got, names) || strings.Contains(emails[0].Plain, "Short") {
				t.Errorf("got the files %q, and the digest\n%s", got, emails[0].Plain)
			}
			if got := d.emailStep(ids[1]); got.State != "sent" || strings.Contains(got.Detail, "digest") {
				t.Errorf("the timeline says %+v", got)
			}
		})
	}
}

func TestEmailsWithFilesObeyTheFloodLimit(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{Env: []string{"HERALD_FLOOD_LIMIT=2/1h"}})

	var names []string
	for i := range 7 {
		names = append(names, fmt.Sprint("invoice", i))
		d.notify(withFile(names[i]), always)
		d.pass(2 * time.Second)
	}

	for _, sent := range []int{2, 4, 6, 7} {
		if got := namesOfFiles(d.expectEmails(sent)); !slices.Equal(got, names[:sent]) {
			t.Fatalf("got %q", got)
		}

		d.pass(time.Hour + time.Minute)
	}
}

func TestAHeldInvitationIsNotOvertakenWhileItIsRetried(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.pauseFor(time.Hour)
	d.notify(withFile("invitation"), always)
	d.notify(withFile("cancellation"), always)

	d.Busy("email", true)
	d.pass(time.Hour + 10*time.Minute)
	d.Busy("email", false)
	d.pass(time.Hour)

	if got := namesOfFiles(d.expectEmails(2)); !slices.Equal(got, []string{"invitation", "cancellation"}) {
		t.Errorf("got %q", got)
	}
}

func TestQuietHoursKeepInvitationsInOrder(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{Env: []string{"HERALD_FLOOD_LIMIT=off"}, Nodes: 2})
	d.prefer(`{"quietHours":{"from":"11:00","to":"15:00","timezone":"UTC"}}`)

	var names []string
	for i := range 12 {
		names = append(names, fmt.Sprint("change", i))
		id := d.notify(withFile(names[i]), always)
		d.expectForecast(id, sunday.Add(3*time.Hour), "quiet hours")
	}

	d.pass(time.Hour)
	d.expectEmails(0)
	d.pass(3 * time.Hour)

	if got := namesOfFiles(d.expectEmails(len(names))); !slices.Equal(got, names) {
		t.Errorf("got %q", got)
	}
}

func TestAResendLeavesTheFilesOfAHeldEmail(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.pauseFor(day)

	id := d.notify(`"message":"Invoice","email":{"attachments":[{"name":"a.pdf","content":"`+strings.Repeat("AAAA", 10_000)+`"}]}`, always)
	d.pass(time.Minute)
	d.call("POST", "/users/ana/notifications/"+id+"/resend", `{"via":["email"]}`)
	d.pass(time.Minute)
	d.pass(day)

	if original := d.expectEmails(2)[1]; len(original.Files) != 1 {
		t.Error(original.Files)
	}
}

func TestUrgentFilesLeaveTheRestOfADigestInQuietHours(t *testing.T) {
	t.Parallel()

	const inDigest = `"fallback":{"after":1,"unless":"read","via":["email"],"digest":"10m"}`

	d := start(t, site.Options{})
	d.prefer(`{"quietHours":{"from":"11:00","to":"15:00","timezone":"UTC"}}`)
	d.notify(`"message":"A like"`, inDigest)
	d.notify(withFile("invitation"), inDigest)
	d.notify(withFile("cancellation"), `"urgency":"high"`, inDigest)

	d.pass(time.Hour)
	if got := namesOfFiles(d.expectEmails(2)); !slices.Equal(got, []string{"invitation", "cancellation"}) {
		t.Errorf("got %q", got)
	}

	d.pass(3 * time.Hour)
	d.expectText(d.expectEmails(3)[2], "A like")
}
