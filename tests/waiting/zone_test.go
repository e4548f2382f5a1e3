package waiting

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"herald/tests/model/site"
)

// startWithApp runs a site whose app returns quiet hours in a zone, unless down is set.
func startWithApp(t *testing.T, zone string) (_ deployment, down *atomic.Bool) {
	t.Helper()

	down = new(atomic.Bool)
	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if down.Load() {
			w.WriteHeader(http.StatusInternalServerError)

			return
		}

		_, _ = io.WriteString(w, `{"quietHours":{"from":"02:00","to":"03:00","timezone":"`+zone+`"}}`)
	}))
	t.Cleanup(app.Close)

	env := []string{"HERALD_RECIPIENTS_URL=" + app.URL + "/{userId}", "HERALD_RECIPIENTS_TIMEOUT=10s"}

	return start(t, site.Options{Env: env}), down
}

func TestTheZoneOfFetchedQuietHoursRanksAfterStoredOnes(t *testing.T) {
	t.Parallel()

	d, _ := startWithApp(t, "Asia/Tokyo")
	d.prefer(`{"emailSchedule":{"*":"daily"}}`)

	id := d.notify(`"message":"A like"`, byEmail)
	d.notify(`"message":"Another like"`, byEmail)
	d.pass(time.Minute)
	d.expectForecast(id, sunday.Add(12*time.Hour), "Monday 09:00 in Asia/Tokyo")

	options := d.call("GET", "/users/ana/preferences?include=options", "").Body
	if !strings.Contains(string(options), `"timezone":"Asia/Tokyo"`) {
		t.Errorf("%s", options)
	}

	d.pass(12 * time.Hour)
	d.expectText(d.expectEmails(1)[0], "21:00 JST")

	d.prefer(`{"timezone":"Europe/Rome"}`)
	id = d.notify(`"message":"A third like"`, byEmail)
	d.pass(time.Minute)
	d.expectForecast(id, sunday.Add(19*time.Hour), "Europe/Rome")
}

func TestPausedDaysFollowTheZoneOfFetchedQuietHours(t *testing.T) {
	t.Parallel()

	d, _ := startWithApp(t, "Pacific/Auckland") // where it is Monday
	d.prefer(`{"pausedDays":["sun"]}`)
	d.notify(`"message":"A like"`, byEmail)
	d.pass(time.Minute)
	d.expectEmails(1)
}

func TestAFailedFetchDoesNotMoveADigest(t *testing.T) {
	for zone, wait := range map[string]time.Duration{"Australia/Brisbane": 11 * time.Hour, "America/New_York": time.Hour} {
		t.Run(zone, func(t *testing.T) {
			t.Parallel()

			d, down := startWithApp(t, zone)
			d.prefer(`{"emailSchedule":{"*":"daily"}}`)
			id := d.notify(`"message":"A like"`, byEmail)
			d.pass(time.Minute)

			down.Store(true)
			d.call("DELETE", "/users/ana/preferences/cache", "")
			d.notify(`"message":"Another like"`, byEmail)
			d.pass(wait - 10*time.Minute)
			d.expectForecast(id, sunday.Add(wait), "09:00")
			d.expectEmails(0)

			down.Store(false)
			d.pass(15 * time.Minute)
			d.expectText(d.expectEmails(1)[0], "A like", "Another like")
		})
	}
}
