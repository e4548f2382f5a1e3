package waiting

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"herald/tests/model/site"
)

const always = `"fallback":{"after":1,"unless":"never","via":["email"]}`

func invoice(name, body string) string {
	return fmt.Sprintf(`"message":{"title":%q,"text":%q},"email":{"subject":"Your invoice","replyTo":"billing@example.com","html":%q}`,
		name, strings.Repeat("Thank you. ", 70)+"Regards.", body)
}

func TestARequiredEmailKeepsItsContentWhereverItWaits(t *testing.T) {
	for name, preferences := range map[string]string{
		"a pause":         pausedUntil(sunday.Add(time.Hour)),
		"a paused day":    `{"pausedDays":["sun"]}`,
		"a schedule":      `{"emailSchedule":{"*":"daily"}}`,
		"an interval":     `{"emailSchedule":{"*":"1h"}}`,
		"the flood limit": `{}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			d := start(t, site.Options{Env: []string{"HERALD_FLOOD_LIMIT=1/1h"}})
			d.notify(`"message":"Uses up the flood limit"`, byEmail)
			d.Settle()
			d.prefer(preferences)

			required := d.notify(invoice("Invoice 7", "<p>The total is 42 euros.</p>"), always)
			ordinary := d.notify(`"message":"A like","email":{"html":"The body of a like"}`, byEmail)
			d.notify(`"message":"In a group","email":{"html":"The body of a group"},"group":{"key":"k"}`, always)
			d.pass(day)
			d.Settle()

			digest := d.expectEmails(2)[1]
			d.expectText(digest, "The total is 42 euros.", "Regards.", "A like", "In a group")

			if strings.Contains(digest.Plain, "The body of") || digest.Header.Get("Reply-To") != "" {
				t.Error(digest.Header, digest.Plain)
			}

			for id, want := range map[string]string{required: "left out its own subject and reply address", ordinary: "left out any body"} {
				if got := d.emailStep(id); got.State != "sent" || !strings.Contains(got.Detail, want) {
					t.Errorf("want %q: %+v", want, got)
				}
			}
		})
	}
}

func TestAFallbacksOwnDigestStillShowsOnlyMessages(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.pauseFor(time.Hour)
	d.notify(invoice("Invoice 7", "The total"), `"fallback":{"after":1,"unless":"never","via":["email"],"digest":1}`)
	d.notify(`"message":"A like"`, byEmail)
	d.pass(2 * time.Hour)

	if digest := d.expectEmails(1)[0]; strings.Contains(digest.Plain, "The total") {
		t.Error(digest.Plain)
	}
}

func TestRequiredEmailsThatDoNotFitAreNeverOnlyCounted(t *testing.T) {
	t.Parallel()

	const invoices = 20

	d := start(t, retention("7d"))
	d.pauseFor(20 * day)

	for i := range invoices {
		d.notify(invoice(fmt.Sprint("Invoice ", i), strings.Repeat("item ", 2000)+fmt.Sprintf("Total %d.", i)), always)
	}
	d.notify(invoice("Twice", "Identical"), always)
	d.notify(invoice("Twice", "Identical"), always)
	d.pass(6*day + time.Minute)
	d.Settle()

	var all string
	for _, m := range d.emails() {
		all += m.Plain
	}

	for i := range invoices {
		if n := strings.Count(all, fmt.Sprintf("%d.\n", i)); n == 0 {
			t.Errorf("invoice %d is missing", i)
		}
	}
	if strings.Count(all, "Total") != invoices || strings.Count(all, "Identical") != 1 || countedLine.MatchString(all) {
		t.Errorf("%d totals and %d identical rows in %d emails", strings.Count(all, "Total"), strings.Count(all, "Identical"), len(d.emails()))
	}
}

func TestTheTimelineSaysThatAnotherInvoicesSubjectWasUsed(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.pauseFor(time.Hour)

	first := d.notify(`"message":"Invoice 1","about":"account:1","email":{"subject":"First","html":"One euro"}`, always)
	second := d.notify(`"message":"Invoice 2","about":"account:1","email":{"subject":"Second","html":"Two euros"}`, always)
	d.pass(2 * time.Hour)
	d.expectText(d.expectEmails(1)[0], "One euro", "Two euros")

	for id, want := range map[string]bool{first: true, second: false} {
		if got := d.emailStep(id).Detail; strings.Contains(got, "left out its own subject") != want {
			t.Errorf("%s: %s", id, got)
		}
	}
}
