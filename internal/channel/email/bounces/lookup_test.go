package bounces

import (
	"fmt"
	"runtime"
	"sync/atomic"
	"testing"
	"time"
)

func TestWhoseEmailAnEventIsAbout(t *testing.T) {
	const news = "news@example.com"

	for name, scene := range map[string]func(r *rig){
		"another's": func(r *rig) {
			r.mail("ana", home, 1, 0)
			r.expect("", Event{Address: home, Sender: news}, Event{Address: home, MessageID: messageID("news", 1)})
			r.expect("ana suppressed", Event{Address: home, Sender: news, Suppress: true})
			r.expect("ana failed 1", dead(home, 0))
		},
		"another's bounce is no strike": func(r *rig) {
			r.mail("ana", home, 1, time.Hour)
			r.expect("", Event{Address: home, Sender: news, Inconclusive: true})
			r.mail("ana", home, 2, 0)
			r.expect("ana failed 2", unclear(0, ""))
		},
		"a former sender counts for seven days": func(r *rig) {
			r.d.Sender = news
			r.mail("bo", work, 1, noteTTL+time.Hour)
			r.d.Sender = "former@example.com"
			r.mail("bo", work, 2, noteTTL-time.Hour)
			r.d.Sender = sender
			r.mail("ana", home, 3, 0)

			r.expect("", Event{Address: home, Sender: news})
			r.expect("ana failed 3", Event{Address: home, Sender: "Former@Example.com"})
		},
		"the Message-ID names the email": func(r *rig) {
			r.mail("ana", home, 1, time.Hour)
			r.mail("ana", home, 2, 0)
			r.mail("bo", home, 3, 0)
			r.expect("ana failed 1, ana suppressed, bo suppressed", Event{Address: home, Suppress: true, MessageID: "<" + messageID("ana", 1) + ">"})
		},
		"sent by release 0.6.0": func(r *rig) {
			r.mail("ana", home, 1, time.Hour)
			old := mail{hashAddress(home), 2, time.Now().UnixMilli()}
			r.check(r.client.ZAdd(r.t.Context(), r.notesKey("ana"), dated(mailNote+old.String(), time.Now())).Err())
			r.check(r.client.Del(r.t.Context(), r.sendersKey()).Err())

			r.expect("", Event{Address: home, MessageID: "<abc@example.com>"}, Event{Address: home, Sender: news})
			r.expect("ana failed 2", Event{Address: home, MessageID: messageID("ana", 2), Sender: sender})
		},
	} {
		t.Run(name, func(t *testing.T) { scene(newRig(t)) })
	}
}

func TestWhichComplaintCounts(t *testing.T) {
	for name, c := range map[string]struct {
		event       Event
		untaggedAge time.Duration // of an e-mail to another user at the address; 0: there is none
		counts      bool
	}{
		"tagged":                          {Event{Tagged: true, Sender: sender}, 0, true},
		"tagged, with a replaced id":      {Event{Tagged: true, Sender: sender, MessageID: "1@relay.example"}, 0, true},
		"tagged by another deployment":    {Event{Tagged: true, Sender: "staging@example.com"}, 0, false},
		"untagged":                        {Event{Untagged: true}, 0, false},
		"untagged, with our id":           {Event{Untagged: true, MessageID: messageID("ana", 1)}, 0, true},
		"untagged, as a recent email was": {Event{Untagged: true}, time.Hour, true},
		"untagged, as an old email was":   {Event{Untagged: true}, complaintTTL + time.Hour, false},
		"campaign":                        {Event{Untagged: true, Campaign: true}, time.Hour, false},
		"of a provider without tags":      {Event{}, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			if c.untaggedAge != 0 {
				r.mail("bo", home, 1, c.untaggedAge)
			}

			r.d.Tagged = true
			r.mail("ana", home, 1, 0)

			c.event.Address = home
			c.event.Complaint = true
			r.check(r.Apply(t.Context(), []Event{c.event}))

			counted := r.client.ZScore(t.Context(), r.notesKey("ana"), complaintNote).Err() == nil
			if counted != c.counts {
				t.Errorf("counted: %t", counted)
			}
		})
	}
}

func TestLastReleaseReadsTheNoteOfAnEmail(t *testing.T) {
	sent := mail{hashAddress(home), 1700000000007, 1700000000000}
	note := sent.sentNote("a@b.c", true)

	var read mail
	var id string
	_, err := fmt.Sscanf(note, "m %s %d %d %s", &read.address, &read.id, &read.at, &id)
	if err != nil || read != sent || id != hashMessageID("a@b.c") || len(note) > 64 {
		t.Errorf("read %v, %v", read, err)
	}
}

func TestWorkFollowsTheDistinctAddresses(t *testing.T) {
	const users, events = 250, 4000
	r := newRig(t)

	var masked atomic.Int64
	r.d.Mask = func(reason, _ string) string {
		masked.Add(1)
		return reason
	}

	for i := range users {
		r.mail(fmt.Sprint("user", i), home, 1, time.Hour)
	}

	var batch []Event
	for i := range events {
		batch = append(batch, dead(home, time.Duration(i)*time.Millisecond), dead(fmt.Sprint(i%10, "@example.com"), 0))
	}

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	r.check(r.Apply(t.Context(), batch))
	runtime.ReadMemStats(&after)

	allocated := after.TotalAlloc - before.TotalAlloc
	t.Logf("%d KiB allocated, %d reasons masked", allocated>>10, masked.Load())
	if allocated > 24<<20 || masked.Load() > 10 {
		t.Error("the work grows with the events")
	}
	if len(r.effects) != 2*users {
		t.Errorf("%d effects, want a failure and a suppression for each user", len(r.effects))
	}
}
