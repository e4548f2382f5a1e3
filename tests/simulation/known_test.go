package simulation

import (
	"slices"
	"testing"
	"time"
)

// TestIntegrationShortLives plays the shortest lives of faults that the gateway once had.
func TestIntegrationShortLives(t *testing.T) {
	playShortLives(t, setup{}, shortLives())
	playShortLives(t, setup{Limits: true}, shortLivesWithLimits())
	playShortLives(t, setup{ShortLog: true}, shortLivesWithShortLog())
	playShortLives(t, setup{SMS: true}, shortLivesWithSMS())
}

func playShortLives(t *testing.T, s setup, lives map[string][]step) {
	s.Start = time.Date(2031, time.June, 2, 12, 10, 0, 0, time.UTC)
	s.Nodes = 1

	for name, steps := range lives {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			g := generator{}
			g.setup = s
			g.add(steps...)
			g.Steps = slices.Insert(g.Steps, 0, step{Do: setAddress, User: "ana"}, step{Do: join, User: "ana", Topic: topics[0]})

			report(t, g.life, judged(play(t, g.life, siteOptions())))
		})
	}
}

func comment(changes ...func(*event)) step {
	e := event{Users: []string{"ana"}, Kind: "comment.new", About: "issue:1", Group: "thread"}
	e.Fallback = fallback{After: 2 * time.Minute, Unless: "read", Via: []string{"email"}}

	for _, change := range changes {
		change(&e)
	}

	return step{Do: publish, Event: e}
}

// emailOnly returns the publish of a long email-only notification that waits for a digest.
func emailOnly(padding int, ttl time.Duration) step {
	e := event{Users: []string{"ana"}, Kind: "comment.new", NoBell: true, Padding: padding, TTL: ttl}
	e.Fallback = fallback{After: 2 * time.Minute, Digest: 10 * time.Minute}

	return step{Do: publish, Event: e}
}

func pause(d time.Duration) step { return step{Do: wait, Wait: d} }

func shortLivesWithLimits() map[string][]step {
	ownDigest := comment(func(e *event) {
		e.Group = ""
		e.Fallback = fallback{After: time.Second, Digest: time.Minute, DigestBy: "about", Via: []string{"email"}}
	})
	closing := pause(2 * time.Minute)

	mention := func(e *event) { e.Kind = "mention" }
	about := func(resource string) func(*event) { return func(e *event) { e.About = resource } }

	withFiles := func(kind string, files fileSet) step {
		e := event{Users: []string{"ana"}, Kind: kind, Email: true, Files: files}
		e.Fallback = fallback{After: 2 * time.Minute, Digest: 10 * time.Minute, Unless: "never", Via: []string{"email"}}

		return step{Do: publish, Event: e}
	}

	ofResource := func(files fileSet) step {
		s := withFiles("mention", files)
		s.Event.About = "issue:1"
		s.Event.Fallback.DigestBy = "about"

		return s
	}

	return map[string][]step{
		"invoice of another kind follows an invitation over the flood limit": append(
			slices.Repeat([]step{withFiles("mention", invitation)}, floodCount+1),
			withFiles("comment.new", smallFiles), pause(3*time.Minute), pause(11*time.Minute),
		),
		"invoice opens a digest about its resource, and both count toward the flood limit": {
			ofResource(smallFiles), pause(3 * time.Minute), ofResource(smallFiles), ofResource(""), ofResource(""),
			pause(3 * time.Minute), pause(11 * time.Minute),
		},
		"groups of two kinds reach the flood limit together": {
			comment(), comment(mention), comment(mention, about("issue:2")), comment(about("issue:2")),
			comment(about("issue:3")), pause(3 * time.Minute),
		},
		"loop of short digests about one thing": {ownDigest, closing, ownDigest, closing, ownDigest, closing, closing},
		"continued digest would expire over the flood limit": append(
			slices.Repeat([]step{emailOnly(5*hugeText, 45*time.Minute)}, 10),
			pause(3*time.Minute), pause(11*time.Minute), pause(30*time.Minute+30*time.Second),
		),
	}
}

func shortLivesWithShortLog() map[string][]step {
	return map[string][]step{
		"inbox is trimmed after an email-only notification was recalled": {
			emailOnly(0, 0), {Do: recall, How: "id", Target: 1, User: "ana"}, {Do: fillLog, User: "ana"}, {Do: checkpoint},
		},
	}
}

func shortLivesWithSMS() map[string][]step {
	text := func(unless string) step {
		return comment(func(e *event) {
			e.Fallback = fallback{After: 2 * time.Minute, Unless: unless, Via: []string{"sms"}}
		})
	}

	return map[string][]step{
		"retried text leads with another event": {
			patchLink("ana", "{}"), {Do: outage, How: "busy", Channel: "sms"}, text("read"), text("seen"), untilDue,
			{Do: mark, How: "seen", Target: 4, User: "ana"}, pause(time.Minute),
		},
	}
}

// shortLives are Ana's. A step's Target is the place of a publish in its list, from 1.
func shortLives() map[string][]step {
	digest := func(e *event) { e.Fallback.Digest = time.Hour }
	brief := func(e *event) { e.TTL = 90 * time.Second }
	webhook := func(e *event) { e.Fallback.Via = []string{"webhook"} }
	push := func(e *event) { e.Fallback.Via = []string{"webpush"} }
	browser := step{Do: addDevice, User: "ana", Channel: "webpush"}
	quietAfternoon := step{
		Do: prefer, How: "PATCH", User: "ana", Body: `{"quietHours":{"from":"12:00","to":"20:00","timezone":"UTC"}}`,
	}
	single := func(e *event) { e.Group = "" }
	mention := func(e *event) { e.Kind = "mention" }
	ownTimer := func(e *event) { e.Urgency = "low" }
	unlessAcked := func(e *event) { e.Fallback.Unless = "acked" }
	muting := func(kind string) step {
		return step{Do: prefer, How: "PATCH", User: "ana", Body: `{"muted":["` + kind + `"]}`}
	}
	on := func(do action, how string, target int) step {
		return step{Do: do, How: how, Target: target, User: "ana", Channel: "email"}
	}

	return map[string][]step{
		"resend before an earlier fallback is due": {
			comment(webhook), comment(), {Do: resend, Target: 2, User: "ana", Channel: "webhook"},
		},
		"urgent event joins a postponed window that is empty": {
			{Do: prefer, How: "PATCH", User: "ana", Body: `{"quietHours":{"from":"12:00","to":"20:00","timezone":"UTC"}}`},
			comment(single, digest), untilDue, untilDue, on(mark, "read", 2), comment(single, digest, func(e *event) { e.Urgency = "high" }),
		},
		"group forgets the event of a retried push": {
			browser, browser, {Do: outage, How: "busy", Channel: "webpush"}, comment(), comment(push), comment(), untilDue,
			comment(), comment(), comment(), comment(), comment(), {Do: repair}, {Do: wait, Wait: 21 * time.Minute},
		},
		"skipped event heads a retried message": {
			{Do: deleteAddress, User: "ana"}, comment(func(e *event) { e.Fallback.After = time.Hour }), comment(), untilDue,
			{Do: setAddress, User: "ana"}, {Do: outage, How: "busy", Channel: "email"}, untilDue,
		},
		"digest bounces after an event was resent": {
			comment(single), comment(digest), untilDue, on(resend, "", 2), {Do: checkpoint}, comment(digest, ownTimer),
			comment(digest, single), untilDue, {Do: wait, Wait: 2 * time.Hour}, on(bounce, "", 0),
		},
		"recall of the resent event": {
			comment(ownTimer), comment(), untilDue, {Do: throttle, How: "pause"}, on(resend, "", 2), on(recall, "id", 2), {Do: checkpoint},
		},
		"event that a webhook has quoted is shown again": {comment(), comment(webhook), untilDue, on(recall, "id", 2)},
		"discarded event is shown again after a resend": {
			comment(), {Do: discard, Kind: "comment.new"}, comment(), untilDue, on(resend, "", 3), {Do: checkpoint}, on(recall, "id", 3),
		},
		"retried webhook is left with what it has quoted": {
			{Do: outage, Channel: "webhook"}, comment(webhook), comment(), untilDue, on(recall, "id", 2), {Do: checkpoint},
		},
		"event is shown again after a skipped webhook": {
			{Do: outage, Channel: "webhook"}, comment(), comment(webhook), untilDue, on(recall, "id", 3), {Do: checkpoint},
		},
		"event that was left out is shown again": {
			comment(unlessAcked), on(mark, "seen", 1), comment(), untilDue, on(recall, "id", 3),
		},
		"event on another channel is shown again": {
			comment(webhook), comment(unlessAcked), on(mark, "acked", 2), untilDue, on(recall, "id", 2),
		},
		"retried webhook is muted with what it only showed": {
			{Do: outage, Channel: "webhook"}, comment(webhook), comment(), comment(), untilDue, muting("comment.new"), {Do: checkpoint},
		},
		"group expires after an event was seen": {
			comment(unlessAcked), on(mark, "seen", 1), comment(func(e *event) { e.TTL = time.Hour }),
		},
		"skipped event is recalled": {
			comment(func(e *event) { e.Fallback = fallback{} }), comment(unlessAcked), on(mark, "acked", 2), untilDue, on(recall, "id", 2),
		},
		"retried message ends before the digest of its head": {
			{Do: outage, How: "busy", Channel: "email"}, comment(), comment(digest), untilDue,
			on(recall, "id", 2), untilDue, {Do: repair}, {Do: wait, Wait: 21 * time.Minute}, {Do: wait, Wait: time.Minute},
		},
		"read position between an event and its item": {comment(), comment(single), comment(), on(mark, "readUpTo", 2)},
		"another kind follows an ack":                 {comment(unlessAcked), comment(unlessAcked), on(mark, "acked", 2), comment(mention)},
		"failed digest is resent as a whole": {
			{Do: rejectAddress, User: "ana"}, comment(single, digest), comment(single, digest), comment(digest), pause(time.Hour),
			{Do: setAddress, User: "ana"}, on(resend, "", 2), pause(time.Minute),
		},
		"recall of a later event during a resend": {
			comment(), untilDue, {Do: throttle, How: "pause"}, on(resend, "", 1), comment(), on(recall, "id", 5),
		},
		"push without a browser":                   {comment(single, push)},
		"recall of a whole item":                   {comment(), comment(), on(recall, "item", 2)},
		"brief event of the same kind":             {comment(), comment(brief)},
		"event joins after a recall and a message": {comment(), comment(), comment(), on(recall, "id", 3), untilDue, comment()},
		"group is read while its webhook is retried": {
			{Do: outage, Channel: "webhook"}, comment(webhook), comment(webhook), untilDue, comment(webhook), untilDue, on(mark, "read", 5),
		},
		"event joins an unread group below the read position": {
			comment(), comment(), on(mark, "readUpTo", 2), on(mark, "unread", 2), comment(),
		},
		"unread group beside a newer one in a digest": {
			comment(digest), untilDue, comment(digest), on(mark, "read", 3), comment(digest), untilDue, on(mark, "unread", 3),
		},
		"seen while its webhook is retried": {
			{Do: outage, Channel: "webhook"}, comment(webhook, unlessAcked, single), comment(webhook, unlessAcked), untilDue,
			on(mark, "seen", 3), {Do: checkpoint}, {Do: repair}, {Do: wait, Wait: 21 * time.Minute},
		},
		"urgent event is due with one that has a schedule": {
			{Do: prefer, How: "PATCH", User: "ana", Body: `{"emailSchedule":{"comment.new":"daily"}}`},
			comment(func(e *event) { e.Urgency = "high" }), comment(), {Do: checkpoint}, untilDue,
		},
		"retried webhook leaves out recalled events": {
			{Do: outage, Channel: "webhook"}, comment(webhook), comment(webhook), comment(webhook), untilDue,
			on(recall, "id", 3), on(recall, "id", 4), comment(), {Do: checkpoint}, {Do: repair}, {Do: wait, Wait: 21 * time.Minute},
		},
		"new contact moves a daily digest": {
			{Do: prefer, How: "PATCH", User: "ana", Body: `{"emailSchedule":{"*":"daily"}}`}, comment(single), untilDue,
			{Do: deleteAddress, User: "ana"}, {Do: setAddress, User: "ana", Body: "-05:00"}, {Do: checkpoint}, {Do: wait, Wait: 21 * time.Hour},
		},
		"resend quotes no discarded event of another kind": {
			comment(mention), comment(), {Do: discard, Kind: "mention"}, untilDue, on(resend, "", 2), {Do: checkpoint},
		},
		"resend is retried while a discard frees bodies": {
			{Do: outage, How: "busy", Channel: "email"}, comment(single, func(e *event) { e.Email = true }), on(resend, "", 2),
			{Do: checkpoint}, {Do: discard, Kind: "comment.new"}, pause(time.Minute), pause(time.Minute),
		},
		"skipped comments share the key of two mentions": {
			{Do: prefer, How: "PATCH", User: "ana", Body: `{"channels":{"comment.new":{"email":false}}}`},
			comment(mention), comment(), comment(), comment(), comment(), comment(), comment(mention),
		},
		"read event without a fallback is in a message that is sent anyway": {
			comment(func(e *event) { e.Fallback.Unless = "never" }), comment(func(e *event) { e.Fallback = fallback{} }), on(mark, "read", 2),
		},
		"group with an urgent event will join a postponed window": {
			browser, {Do: prefer, How: "PATCH", User: "ana", Body: `{"quietHours":{"from":"12:00","to":"20:00","timezone":"UTC"}}`},
			comment(single, push, digest, func(e *event) { e.TTL = 3 * time.Hour }), untilDue, untilDue,
			comment(push, digest), comment(func(e *event) { e.Urgency = "high" }), {Do: checkpoint}, pause(3 * time.Minute),
		},
		"group with an urgent event will join an open window in a pause": {
			browser, comment(single, push, digest), untilDue, {Do: prefer, How: "PATCH", User: "ana", Body: `{"pausedUntil":"in 3h"}`},
			comment(func(e *event) { e.Urgency = "high" }), untilDue, comment(push, digest), {Do: checkpoint},
			pause(3 * time.Minute), pause(time.Hour), pause(10 * time.Minute),
		},
		"group with an urgent event will join a future window in a pause": {
			browser, {Do: prefer, How: "PATCH", User: "ana", Body: `{"pausedUntil":"in 3h"}`},
			comment(single, push, digest, func(e *event) { e.Fallback.After = 4 * time.Minute }),
			comment(func(e *event) { e.Urgency = "high" }), pause(3 * time.Minute), comment(push, digest), {Do: checkpoint},
			pause(90 * time.Second), pause(3 * time.Minute), pause(time.Hour), pause(10 * time.Minute),
		},
		"event that a resend has counted is followed by another email": slices.Concat(
			[]step{comment(webhook)}, slices.Repeat([]step{comment(digest)}, 7),
			[]step{untilDue, on(resend, "", 8), {Do: checkpoint}},
		),
		"long email-only texts share a digest": {emailOnly(longText, 0), emailOnly(longText, 0)},
		"email-only notification would expire before its daily digest": {
			{Do: prefer, How: "PATCH", User: "ana", Body: `{"emailSchedule":{"*":"daily"}}`},
			emailOnly(0, time.Hour), pause(3 * time.Minute), pause(56*time.Minute + 35*time.Second),
		},
		"group's webhook and its digest are due together": {
			comment(mention, webhook), comment(webhook, digest, func(e *event) { e.Fallback.After = time.Second }),
			pause(5 * time.Second), pause(5 * time.Hour),
		},
		"invitation will open a digest in quiet hours": {
			quietAfternoon,
			comment(single, digest, func(e *event) { e.Email = true }, func(e *event) { e.Files = invitation }),
			comment(single, digest, func(e *event) { e.Fallback.After = 3 * time.Minute }), {Do: checkpoint},
		},
		"expired event in a living group": {comment(brief), comment()},
		"webhook for two events":          {comment(webhook), comment(webhook)},
		"webhook that fails for over a day": {
			{Do: outage, Channel: "webhook"}, comment(webhook, single), comment(webhook, single), untilDue, {Do: wait, Wait: 36 * time.Hour},
		},
	}
}
