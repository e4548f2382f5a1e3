package waiting

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/tests/model/site"
)

// These tests check the sentences below the tables of docs/reference/holding-messages.md.

const quietAfternoon = `{"quietHours":{"from":"11:00","to":"15:00","timezone":"UTC"}}`

// emailHolds has a way to hold ana's next email for at least an hour, for each setting that makes email wait.
var emailHolds = map[string]func(d deployment){
	"quiet hours":  func(d deployment) { d.prefer(quietAfternoon) },
	"a pause":      func(d deployment) { d.pauseFor(3 * time.Hour) },
	"a paused day": func(d deployment) { d.prefer(`{"pausedDays":["sun"]}`) },
	"a schedule":   func(d deployment) { d.prefer(`{"emailSchedule":{"*":"daily"}}`) },
	"an interval":  func(d deployment) { d.prefer(`{"emailSchedule":{"*":"3h"}}`) },
	"the flood limit": func(d deployment) {
		for range 2 {
			d.notify(`"message":"Uses up the flood limit"`, byEmail)
			d.Settle()
		}
	},
	operatorsPause: func(d deployment) { d.Hold() },
}

var lowFloodLimit = site.Options{Env: []string{"HERALD_FLOOD_LIMIT=2/3h"}}

// countMessages returns how many messages with a text have arrived on a channel.
func (d deployment) countMessages(channel, text string) (n int) {
	for _, m := range d.Received() {
		if m.Channel == channel && strings.Contains(m.Text, text) {
			n++
		}
	}

	return n
}

func TestQuietHoursHoldTextsAndPushesUntilThePauseIsChecked(t *testing.T) {
	for pause, want := range map[time.Duration]int{time.Hour: 1, 5 * time.Hour: 0} {
		t.Run(pause.String(), func(t *testing.T) {
			t.Parallel()

			d := start(t, site.Options{SMS: true})
			d.AddBrowser("ana")
			d.prefer(`{"linked":{"sms":{}}}`)
			d.prefer(quietAfternoon)
			d.pauseFor(pause)

			d.notify(`"message":"Held"`, `"fallback":{"after":1,"unless":"read","via":["webpush","sms"]}`)
			d.pass(4 * time.Hour)
			d.pass(2 * time.Hour)

			for _, channel := range []string{"webpush", "sms"} {
				if got := d.countMessages(channel, "Held"); got != want {
					t.Errorf("%s: got %d messages, want %d", channel, got, want)
				}
			}
		})
	}
}

func TestOnlySomeWaitsEndBeforeTheTTL(t *testing.T) {
	endsEarly := map[string][]string{
		`"inbox":true`:  {"the flood limit"},
		`"inbox":false`: {"the flood limit", "a pause", "a paused day", "a schedule", "an interval"},
	}

	for inbox, early := range endsEarly {
		for name, hold := range emailHolds {
			t.Run(fmt.Sprint(name, ",", inbox), func(t *testing.T) {
				t.Parallel()

				d := start(t, lowFloodLimit)
				hold(d)

				d.notify(`"message":"Expiring","ttl":"30m"`, inbox, always)
				for range 40 {
					d.pass(time.Minute)
				}

				d.Release()
				d.pass(2 * day)

				sent := d.countMessages("email", "Expiring") > 0
				if want := slices.Contains(early, name); sent != want {
					t.Errorf("sent is %t, want %t", sent, want)
				}
			})
		}
	}
}

func TestAWeeklyEmailComesOnAnEarlierDayBeforeItsTTLEnds(t *testing.T) {
	t.Parallel()

	d := start(t, retention("30d"))
	d.prefer(`{"emailSchedule":{"*":"weekly"}}`)
	d.pass(2 * day)

	d.notify(`"message":"Expiring","ttl":"48h"`, byEmail)
	d.pass(day)
	d.expectEmails(0)

	d.pass(22 * time.Hour)
	d.expectText(d.expectEmails(1)[0], "Expiring")
}

func TestAResendWaitsOnlyForQuietHoursAndTheOperator(t *testing.T) {
	for name, hold := range emailHolds {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			d := start(t, lowFloodLimit)
			id := d.notify(`"message":"Resent"`)
			hold(d)

			d.call("POST", "/users/ana/notifications/"+id+"/resend", `{"via":["email"]}`)
			d.pass(time.Minute)

			waits := d.countMessages("email", "Resent") == 0
			if want := name == "quiet hours" || name == operatorsPause; waits != want {
				t.Errorf("waits is %t, want %t", waits, want)
			}

			d.Release()
			d.pass(4 * time.Hour)

			if got := d.countMessages("email", "Resent"); got != 1 {
				t.Errorf("got %d emails in the end", got)
			}
		})
	}
}

func TestAMuteOrASwitchSkipsAResend(t *testing.T) {
	for name, turnOff := range map[string]func(d deployment){
		"a mute":               func(d deployment) { d.call("PUT", "/users/ana/inbox/mutes/issue:1", "") },
		"the inbox's switch":   func(d deployment) { d.prefer(`{"channels":{"*":{"inbox":false}}}`) },
		"the channel's switch": func(d deployment) { d.prefer(`{"channels":{"*":{"email":false}}}`) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			d := start(t, site.Options{})
			id := d.notify(`"message":"Resent","about":"issue:1"`)
			turnOff(d)

			d.call("POST", "/users/ana/notifications/"+id+"/resend", `{"via":["email"]}`)
			d.pass(time.Hour)
			d.expectEmails(0)
		})
	}
}

func TestAnEventFromRedisIgnoresPreferences(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.prefer(quietAfternoon)
	d.prefer(`{"channels":{"*":{"inbox":false}}}`)
	d.pauseFor(day)

	stream := openStream(d, "ana", "")
	defer stream.close()

	if err := d.Redis().Publish(context.Background(), "user:ana:events", `"From Redis"`).Err(); err != nil {
		t.Fatal(err)
	}

	frames := stream.readUntil("From Redis")
	if event := frames[len(frames)-1]; strings.Contains(event, `"quiet"`) {
		t.Error(event)
	}
}
