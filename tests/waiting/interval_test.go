package waiting

import (
	"strings"
	"testing"
	"time"

	"herald/tests/model/site"
)

func TestAnIntervalCollectsEmailUntilItsEnd(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.call("PUT", "/workspaces/acme", `{"name":"Acme"}`)
	d.prefer(`{"emailSchedule":{"build":"1h","deploy":"10m"}}`)

	first := d.notify(`"kind":"build","message":"First"`, `"fallback":{"after":60,"via":["email"]}`)
	d.expectForecast(first, sunday.Add(61*time.Minute), "email interval")

	d.pass(time.Minute)
	d.notify(`"kind":"build","message":"Second","about":"a"`, `"fallback":{"after":1,"via":["email"],"digest":1,"digestBy":"about"}`)
	d.notify(`"kind":"build","message":"At Acme","workspace":"acme"`, byEmail)
	read := d.notify(`"kind":"build","message":"Was read"`, byEmail)

	// None of these brings the hour forward.
	d.notify(`"kind":"deploy","message":"Shorter interval"`, byEmail)
	d.notify(`"message":"Short digest"`, `"fallback":{"after":1,"via":["email"],"digest":1}`)
	d.notify(`"kind":"build","message":"Expiring","inbox":false,"ttl":"30m"`)
	d.pass(11 * time.Minute)
	d.pass(18 * time.Minute)

	d.call("POST", "/users/ana/inbox/state", `{"read":true,"ids":[`+read+`]}`)
	d.expectForecast(first, sunday.Add(61*time.Minute), "email interval")

	var early string
	for _, m := range d.emails() {
		early += m.Plain
	}
	if !strings.Contains(early, "Expiring") || !strings.Contains(early, "Shorter interval") || strings.Contains(early, "Second") {
		t.Error(early)
	}

	before := len(d.emails())
	d.pass(33 * time.Minute)

	for _, m := range d.expectEmails(before + 2)[before:] {
		if strings.Contains(m.Plain, "At Acme") {
			continue
		}

		d.expectText(m, "First", "Second")
		if strings.Contains(m.Plain, "Was read") {
			t.Error(m.Plain)
		}
	}
}

func TestIntervalsAreCheckedAndWrittenInHoursWherePossible(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})

	for given, want := range map[string]string{
		`"1m"`: `"1m"`, `"60m"`: `"1h"`, `"90m"`: `"90m"`, `"1h30m"`: `"90m"`, `"720m"`: `"12h"`,
		`"0m"`: "", `"721m"`: "", `"13h"`: "", `"90s"`: "", `"1.5h"`: "", `"-1h"`: "", `"1d"`: "", `"hourly"`: "", `""`: "", `60`: "",
	} {
		response := d.Backend("PATCH", "/users/ana/preferences", `{"emailSchedule":{"*":`+given+`}}`)

		status, text := 200, `{"*":`+want+`}`
		if want == "" {
			status, text = 400, "whole minutes"
		}

		if response.Status != status || !strings.Contains(string(response.Body), text) {
			t.Errorf("%s: %d %s", given, response.Status, response.Body)
		}
	}

	const options = `"schedules":["immediate","daily","weekly"],"intervals":["1h"]`
	if got := string(d.call("GET", "/users/ana/preferences?include=options", "").Body); !strings.Contains(got, options) {
		t.Error(got)
	}
}
