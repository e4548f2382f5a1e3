package sendpolicy

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"herald/internal/delivery"
	"herald/internal/notify"
)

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
	due := DecisionScope{Trigger: EntryDue}
	turn := DecisionScope{Trigger: EntryTurn}
	hourly := DecisionScope{Trigger: EntryDue, Entry: QueueEntry{Fallback: notify.Fallback{Digest: time.Hour}}}
	resend := DecisionScope{Trigger: Resent, ID: 2}
	oneReceiver := DecisionScope{Trigger: EntryTurn, Entry: QueueEntry{Receiver: "phone"}}
	window := DecisionScope{Trigger: WindowCloses, Window: testWindow}
	windowAgain := DecisionScope{Trigger: WindowCloses, Window: testWindow, Repeated: true}
	outbox := DecisionScope{Trigger: OutboxRetry, ID: 2}

	for _, row := range []struct {
		rule         string
		scope        DecisionScope
		events, want string
	}{
		{"nothing is due", due, "comment, comment pending", ""},
		{"one message for all", due, "comment planned, comment planned", "lists [2 1] ends [1 2]"},
		{"pending events come forward", due, "mention planned, comment pending", "lists [2 1] ends [1 2]"},
		{"others are quoted", due, "comment, mention planned, comment", "lists [3 2 1] ends [2]"},
		{"an excused event is not shown", due, "mention planned, comment pending off", "lists [1] ends [1]"},
		{"an excuse ends only due events", due, "comment planned off, mention pending", "turned_off [1]"},
		{"each has its reason", due, "a planned seen, b planned gone, a planned seen, a planned left, a planned", "lists [5] ends [5]; left_topic [4]; seen [3 1]; gone [2]"},
		{"a repeated message does not grow", oneReceiver, "comment planned sent, comment pending", "lists [1] ends [1]"},

		{"quiet hours hold it", due, "comment planned quiet", "lists [1] ends [1] after quiet_hours"},
		{"an urgent event passes them", due, "mention pending urgent, comment planned quiet", "lists [2 1] ends [1 2] urgently"},
		{"but not if it is excused", due, "mention pending urgent off, comment planned quiet", "lists [2] ends [2] after quiet_hours"},
		{"or was sent", due, "mention urgent, comment planned quiet", "lists [2 1] ends [2] after quiet_hours"},

		{"a digest collects it", hourly, "comment planned", "lists [1] ends [1] after digest"},
		{"so does the reader's schedule", due, "daily planned, mention", "lists [2 1] ends [1] after digest"},
		{"but not once it is queued", turn, "daily planned", "lists [1] ends [1]"},
		{"or if it is urgent", hourly, "daily planned urgent", "lists [1] ends [1] urgently"},
		{"an urgent event with its own fallback ends no schedule", due, "daily pending urgent, daily planned", "lists [2 1] ends [1 2] urgently after digest"},
		{"a later event keeps its schedule", due, "mention planned, daily pending", "lists [1] ends [1]"},
		{"an earlier one comes forward", due, "daily pending, mention planned", "lists [2 1] ends [1 2]"},

		{"old events are counted", due, "comment planned old, comment, comment, comment, comment, comment, comment planned", "lists [7 6 5 4 3 2] ends [1 7]"},
		{"an old event is listed if there is room", due, "comment planned old, comment planned", "lists [2 1] ends [1 2]"},
		{"an old mention is listed", due, "mention planned old, comment old, comment", "lists [3 1] ends [1]"},
		{"so is an old urgent event", due, "comment planned old urgent, comment", "lists [2 1] ends [1] urgently"},

		{"the head of a skipped message stops waiting", turn, "mention planned off, comment waiting", "turned_off [1]; cancelled [2]"},
		{"unless another is pending", turn, "mention planned off, review pending, comment waiting", "turned_off [1]"},
		{"so does an excused head", turn, "mention planned, comment waiting off", "lists [1] ends [1]; turned_off [2]"},

		{"a resend keeps urgency and lines", resend, "mention old urgent, comment quiet, review", "lists [2 1] ends [2] urgently"},
		{"an excused resend sends nothing", resend, "comment, comment left", "left_topic [2]"},
		{"a resend stands for its kind", resend, "comment, comment", "lists [2 1] ends [1 2]"},
		{"but not for an earlier fallback", due, "mention planned, comment pending received", "lists [2 1] ends [1 2]"},
		{"release 0.4.0 noted a message only there", due, "comment unnoted, comment unnoted received", ""},

		{"what was sent is not due", due, "comment planned sent", ""},
		{"an ack covers earlier events of its kind", due, "comment planned, comment acked, mention", "acked [1]"},
		{"but no other kind", due, "mention planned, comment pending acked", "lists [1] ends [1]"},
		{"a retry outlasts its forgotten event", oneReceiver, "comment planned forgotten, comment sent", "lists [2] ends []"},

		{"a digest is about those that have joined", window, "comment joined off, mention pending", "turned_off [1]"},
		{"it brings others forward", window, "comment joined, mention pending", "lists [2 1] ends [1 2]"},
		{"unless it is repeated", windowAgain, "comment listed sent, mention pending", "lists [1] ends [1]"},

		{"a stored message does not grow", outbox, "mention marked, comment marked sent, review pending", "lists [2 1] ends [1 2]"},
		{"it stays for what it has brought forward", outbox, "mention marked, comment marked sent off", "lists [1] ends [1]; turned_off [2]"},
		{"but not for what it only quotes", outbox, "mention marked off, comment sent", "cancelled [2]; turned_off [1]"},
		{"a seen mark ends it", outbox, "comment marked, comment marked sent seen", "seen [2 1]"},
		{"an ack does not", outbox, "comment marked, comment marked sent acked", "lists [2 1] ends [1 2]"},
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
