package bounces

import (
	"testing"
	"time"

	"herald/internal/recipients"
	"herald/internal/redis/keyschema"
)

// age moves all stored times and expiries of the notes into the past, as if that much time had passed.
func (r *rig) age(by time.Duration) {
	ctx := r.t.Context()

	for _, key := range r.client.Keys(ctx, "*").Val() {
		left := r.client.PTTL(ctx, key).Val()
		if left < 0 {
			continue
		}

		for _, z := range r.client.ZRangeWithScores(ctx, key, 0, -1).Val() {
			r.check(r.client.ZIncrBy(ctx, key, -float64(by.Milliseconds()), z.Member.(string)).Err())
		}

		r.check(r.client.PExpire(ctx, key, left-by).Err())
	}
}

// complain applies a complaint about home, and reports whether Ana is then unsubscribed. It resubscribes her.
func (r *rig) complain(e Event) bool {
	e.Address = home
	e.Complaint = true
	r.expect("", e)

	ended, _, err := r.d.Recipients.Resubscribe(r.t.Context(), "ana", recipients.Resubscription{UserAsked: true})
	r.check(err)

	return len(ended) == 1 && ended[0].How == recipients.ByComplaint
}

func TestComplaintCountsFor90Days(t *testing.T) {
	const workspaceSender = "hello@acme.example"

	for name, c := range map[string]struct {
		days   time.Duration
		tagged bool
		event  Event
		counts bool
	}{
		"day 8":                     {8, false, Event{}, true},
		"day 89":                    {89, false, Event{At: time.Now()}, true},
		"day 91":                    {91, false, Event{}, false},
		"from a former sender":      {89, false, Event{Sender: sender}, true},
		"from a workspace's sender": {89, false, Event{Sender: workspaceSender}, true},
		"from another sender":       {8, false, Event{Sender: "news@example.com"}, false},
		"untagged, as the email":    {89, false, Event{Untagged: true}, true},
		"untagged, unlike ours":     {8, true, Event{Untagged: true}, false},
		"with our Message-ID":       {89, true, Event{Untagged: true, MessageID: messageID("ana", 1)}, true},
		"with another Message-ID":   {8, true, Event{Untagged: true, MessageID: "1@news.example"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.d.Tagged = c.tagged
			r.mail("ana", home, 1, 0)
			r.check(r.SendingFrom(t.Context(), workspaceSender))
			r.age(c.days * keyschema.Day)

			r.d.Sender = "new@example.com"
			r.d.Tagged = true
			r.mail("bo", home, 2, 0)

			if r.complain(c.event) != c.counts {
				t.Errorf("counts is not %t", c.counts)
			}
		})
	}
}

func TestAfterAWeekOnlyComplaintsCount(t *testing.T) {
	r := newRig(t)
	r.mail("ana", home, 1, 0)
	r.age(8 * keyschema.Day)

	if r.client.Exists(t.Context(), r.notesKey("ana")).Val() != 0 {
		t.Error("the notes about single emails are still stored")
	}

	r.expect("", dead(home, 0))
	if !r.complain(Event{}) {
		t.Error("the complaint is ignored")
	}
}

func TestReplayedComplaintUndoesNoResubscribe(t *testing.T) {
	r := newRig(t)
	r.mail("ana", home, 1, 0)
	at := time.Now()
	r.complain(Event{At: at})

	const month = 30 * keyschema.Day
	r.age(month)
	r.mail("ana", home, 2, 0)

	if r.complain(Event{At: at.Add(-month)}) {
		t.Error("the old complaint counts again")
	}
	if !r.complain(Event{At: time.Now()}) {
		t.Error("a new complaint is ignored")
	}
}

func TestErasureFindsAnAddressThatAnotherUserKeepsAlive(t *testing.T) {
	r := newRig(t)
	r.mail("ana", home, 1, 0)
	r.age(89 * keyschema.Day)
	r.mail("bo", home, 2, 0)
	r.age(89 * keyschema.Day)

	r.check(r.d.Recipients.EraseContact(t.Context(), "ana"))
	r.check(r.Erase(t.Context(), "ana"))

	users := r.client.ZRange(t.Context(), r.addressKey(hashAddress(home)), 0, -1).Val()
	keys := r.client.Keys(t.Context(), "user:{ana}:mailed1*").Val()
	if len(users) != 1 || users[0] != "bo" || len(keys) > 0 {
		t.Errorf("the address lists %q, and Ana has %q", users, keys)
	}
}
