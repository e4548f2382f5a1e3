package verdict

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/delivery"
	"herald/internal/message/via"
	"herald/internal/store/inbox"
	"herald/internal/store/recipients"
	"herald/notify"
)

// groupCase returns a group on e-mail. Each event is a kind and its facts, and their ids count from 1. The reader wants
// the kind "daily" once a day.
func groupCase(scope Scope, events string) *Case {
	reader := &Reader{Choice: &recipients.Choice{}, Retention: 30 * 24 * time.Hour}
	reader.Choice.EmailSchedule = map[string]string{"daily": recipients.Daily}

	scope.Channel = via.Spec{Name: recipients.Email, Personal: true}
	c := &Case{Scope: scope, group: &inbox.Group{}}

	for event := range strings.SplitSeq(events, ",") {
		words := strings.Fields(event)
		is := func(word string) bool { return slices.Contains(words[1:], word) }

		c.group.ID++
		frame := fmt.Sprintf(`{"type":"notification","id":%d,"prev":0,"ts":1,"kind":%q,"message":1}`, c.group.ID, words[0])

		it := scope.item(inbox.Notification{JSON: frame, Seen: is("seen")}, notify.FallbackSeen)
		it.ID = c.group.ID
		it.Event = &inbox.GroupEvent{Notification: it.Receipt, ID: it.ID, Kind: it.Kind, Recent: !is("old")}
		it.Reader = reader
		it.due = is("due")
		it.owed = is("due") || is("owed")
		it.hidden = is("hidden")
		it.Gone = is("gone")
		it.LeftTopic = is("left")
		it.Stored.Quiet = is("quiet")

		if is("off") {
			it.Stored.TurnedOff = delivery.User
		}
		if is("urgent") {
			it.Urgency = notify.UrgencyHigh
		}
		if is("waiting") {
			it.Receipt.Deliveries = []inbox.Delivery{{Channel: recipients.Email, Outcome: inbox.DeliveryWaiting}}
		}

		c.items = append(c.items, it)
		c.group.Events = append(c.group.Events, it.Event)
	}

	return c
}

func describe(v *Verdict) string {
	if v.Action == delivery.Skip {
		return fmt.Sprint(v.Reason, " ", EventIDs(v.Items()))
	}

	lines := []notify.ID{v.ID}
	for _, earlier := range v.Earlier {
		id, _, _ := notify.ParseStored(earlier.Frame)
		lines = append(lines, id)
	}

	text := fmt.Sprint("lists ", lines, " ends ", EventIDs(v.Ended))
	if v.Urgency == notify.UrgencyHigh {
		text += " urgently"
	}
	if v.Action == delivery.Wait {
		text += " after " + v.Reason
	}

	return text
}

func TestGroupRules(t *testing.T) {
	due := Scope{Trigger: EntryDue}
	turn := Scope{Trigger: EntryTurn}
	hourly := Scope{Trigger: EntryDue, Entry: Entry{Fallback: notify.Fallback{Digest: time.Hour}}}
	resend := Scope{Trigger: Resent, ID: 2}

	for _, row := range []struct {
		rule         string
		scope        Scope
		events, want string
	}{
		{"nothing is due", due, "comment, comment owed", ""},
		{"one message for all", due, "comment due, comment due", "lists [2 1] ends [1 2]"},
		{"pending events come forward", due, "mention due, comment owed", "lists [2 1] ends [1 2]"},
		{"others are quoted", due, "comment, mention due, comment", "lists [3 2 1] ends [2]"},
		{"an excused event is not shown", due, "mention due, comment owed off", "lists [1] ends [1]"},
		{"an excuse ends only due events", due, "comment due off, mention owed", "turned_off [1]"},
		{"each has its reason", due, "a due seen, a due gone, a due seen, a due left, a due", "lists [5] ends [5]; left_topic [4]; seen [3 1]; gone [2]"},
		{"a repeated message does not grow", turn, "comment due, comment owed hidden", "lists [1] ends [1]"},

		{"quiet hours hold it", due, "comment due quiet", "lists [1] ends [1] after quiet_hours"},
		{"an urgent event passes them", due, "mention owed urgent, comment due quiet", "lists [2 1] ends [1 2] urgently"},
		{"but not if it is excused", due, "mention owed urgent off, comment due quiet", "lists [2] ends [2] after quiet_hours"},
		{"or was sent", due, "mention urgent, comment due quiet", "lists [2 1] ends [2] after quiet_hours"},

		{"a digest collects it", hourly, "comment due", "lists [1] ends [1] after digest"},
		{"so does the reader's schedule", due, "daily due, mention", "lists [2 1] ends [1] after digest"},
		{"but not once it is queued", turn, "daily due", "lists [1] ends [1]"},
		{"or if it is urgent", hourly, "daily due urgent", "lists [1] ends [1] urgently"},
		{"an urgent event with its own fallback ends no schedule", due, "daily owed urgent, daily due", "lists [2 1] ends [1 2] urgently after digest"},
		{"a later event keeps its schedule", due, "mention due, daily owed", "lists [1] ends [1]"},
		{"an earlier one comes forward", due, "daily owed, mention due", "lists [2 1] ends [1 2]"},

		{"old events are counted", due, "comment due old, comment due", "lists [2] ends [1 2]"},
		{"an old mention is listed", due, "mention due old, comment old, comment", "lists [3 1] ends [1]"},
		{"so is an old urgent event", due, "comment due old urgent, comment", "lists [2 1] ends [1] urgently"},

		{"the head of a skipped message stops waiting", turn, "mention due off, comment waiting", "turned_off [1]; cancelled [2]"},
		{"unless another is pending", turn, "mention due off, review owed, comment waiting", "turned_off [1]"},
		{"so does an excused head", turn, "mention due, comment waiting off", "lists [1] ends [1]; turned_off [2]"},

		{"a resend keeps urgency and lines", resend, "mention old urgent, comment due quiet, review hidden", "lists [2 1] ends [2] urgently"},
		{"an excused resend sends nothing", resend, "comment due, comment due left", "left_topic [2]"},
	} {
		var got []string
		for _, v := range groupCase(row.scope, row.events).Decide() {
			got = append(got, describe(v))
		}

		if strings.Join(got, "; ") != row.want {
			t.Errorf("%s: %q gives %q, want %q", row.rule, row.events, got, row.want)
		}
	}
}
