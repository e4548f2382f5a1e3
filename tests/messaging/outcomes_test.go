package messaging_test

import (
	"strings"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
)

// sendMixedGroups gives four users a mention and a comment in one group, and returns the states of their rows, with "?"
// for the message's. Two get a digest with an earlier notification, and two have turned off the group's newest event.
func (s *channelSite) sendMixedGroups(channel string) map[string]string {
	states := map[string]string{
		"group": "? ?", "group-partial": "? ? skipped/turned_off",
		"digest": "? ? ?", "digest-partial": "? ? ? skipped/turned_off",
	}

	for userID := range states {
		s.addUsers(userID)
		s.call("PATCH", "/users/"+userID+"/preferences", `{"channels":{"like":{"`+channel+`":false}}}`)

		fields := fallbackField("10m", "", channel)
		if strings.HasPrefix(userID, "digest") {
			fields = fallbackField("1s", "10m", channel)
			s.send(userID, "single", "comment", fields)
		}

		s.send(userID, "a", "mention", inOneGroup+fields)
		s.send(userID, "b", "comment", inOneGroup+fields)
		if strings.HasSuffix(userID, "partial") {
			s.send(userID, "c", "like", inOneGroup+fields)
		}
	}

	s.mailedNow()
	s.moveTo(s.now().Add(10 * time.Minute))

	return states
}

func (s *channelSite) awaitOutcome(states map[string]string, channel, outcome string) {
	s.t.Helper()

	for userID, pattern := range states {
		s.awaitStates(userID, channel, strings.ReplaceAll(pattern, "?", outcome))
	}
}

func TestBounceAndResendReachEveryShownEvent(t *testing.T) {
	s := startChannelSite(t)
	s.MixKinds()
	states := s.sendMixedGroups("email")
	s.awaitOutcome(states, "email", "sent")
	s.mailedNow("digest-partial: a b single", "digest: a b single", "group-partial: a b", "group: a b")

	for userID := range states {
		s.call("POST", "/email/events", `{"email":"`+userID+`@example.com","type":"bounce","detail":"550 5.1.1 no such user"}`)
	}
	s.awaitOutcome(states, "email", "failed/rejected")

	s.resendNewest("group")
	s.resendNewest("digest")
	s.awaitStates("group", "email", "sent sent")
	s.awaitStates("digest", "email", "sent sent sent") // a failed digest is resent as a whole
	s.mailedNow("digest: a b single", "group: a b")
}

func TestResentGroupIsNoLongerMissed(t *testing.T) {
	s := startChannelSite(t)
	s.MixKinds()
	s.send("ana", "a", "mention", inOneGroup+unlessRead)
	s.send("ana", "b", "comment", inOneGroup+unlessRead)
	s.mailedNow()
	s.awaitStates("ana", "email", "skipped/no_receiver skipped/no_receiver")

	s.addReader("ana")
	s.resendNewest("ana")
	s.awaitStates("ana", "email", "sent sent")
	s.mailedNow("ana: a b")

	_, text := s.emailSummary("ana")
	if strings.Contains(text, "not emailed") {
		t.Error(text)
	}
}

func TestMissingAddressSkipsOnlyTheEventsThatAreDue(t *testing.T) {
	s := startChannelSite(t)
	s.send("ana", "a", "comment", inOneGroup+fallbackField("10m", "", "email"))
	s.send("ana", "b", "comment", inOneGroup+inAnHour)
	s.mailedBy(s.now().Add(10 * time.Minute))

	s.addReader("ana")
	s.awaitStates("ana", "email", "skipped/no_receiver pending/planned")
	s.mailedAt(s.now().Add(50*time.Minute), "ana: a b")
}

func TestExpoReceiptReachesEveryShownEvent(t *testing.T) {
	s := startChannelSite(t)
	s.MixKinds()
	s.expo.FailInReceipts("MessageTooBig")

	s.awaitOutcome(s.sendMixedGroups("mobile"), "mobile", "failed/rejected")
}

func TestWebhookResultReachesEveryShownEvent(t *testing.T) {
	s := startChannelSite(t)
	s.MixKinds()
	s.setBackendFails(true)

	states := s.sendMixedGroups("webhook")
	s.awaitOutcome(states, "webhook", "pending/(queued|retrying)") // only an item has a receipt for the attempts

	s.setBackendFails(false)
	s.setClock(s.now().Add(10 * time.Minute))
	s.awaitOutcome(states, "webhook", "sent")
}

func TestSkippedMessageLeavesNoRowOnAnEventThatNeverNamedItsChannel(t *testing.T) {
	s := startChannelSite(t)
	s.MixKinds()
	s.addUsers("off", "read")
	reasons := map[string]string{"off": "turned_off", "read": "read", "nobrowser": "no_receiver"}

	for userID := range reasons {
		s.send(userID, "a", "mention", `,"about":"issue"`+inOneGroup+fallbackField("10m", "", "webpush"))
		s.send(userID, "b", "comment", `,"about":"issue"`+inOneGroup+inAnHour)
	}
	s.call("PATCH", "/users/off/preferences", `{"channels":{"*":{"webpush":false}}}`)
	s.call("POST", "/users/read/inbox/read", `{"about":"issue"}`)
	s.moveTo(s.now().Add(10 * time.Minute))

	for userID, reason := range reasons {
		s.awaitStates(userID, "webpush", "skipped/"+reason+" -")
	}
}

func TestResendKeepsItsUrgency(t *testing.T) {
	s := startChannelSite(t)
	s.addUsers("single", "copy", "group", "normal")
	fields := fallbackField("10m", "", "email")

	s.send("single", "a", "comment", highUrgency+fields)
	s.broadcast("copy", "a", "comment", highUrgency+fields)
	s.send("group", "a", "comment", inOneGroup+highUrgency+fields)
	s.send("group", "b", "comment", inOneGroup+fields)
	s.send("normal", "a", "comment", fields)
	s.mailedBy(s.now().Add(10*time.Minute), "copy: a", "group: a b", "normal: a", "single: a")

	for userID := range s.browsers {
		s.setQuietHours(userID, s.now().Add(-time.Hour), s.now().Add(5*time.Hour))
		s.resendNewest(userID)
	}

	s.awaitStates("normal", "email", "pending/quiet_hours")
	s.mailedNow("copy: a", "group: a b", "single: a")
}

func TestRecalledBroadcastHasNotTheOutcomeOfItsGroup(t *testing.T) {
	s := startChannelSite(t)
	s.addUsers("ana")
	s.call("POST", "/topics/watchers/members", `{"add":["ana"]}`)
	s.send("ana", "good", "comment", inOneGroup+inAnHour)

	var bad struct{ Broadcast string }
	gatewaytest.Answer{Body: s.publish("note_bad", `"topics":["watchers"],"kind":"comment"`+inOneGroup+inAnHour)}.Decode(t, &bad)
	s.awaitStates("ana", "email", "pending/planned pending/planned")

	s.call("DELETE", "/broadcasts/"+bad.Broadcast+"?only=event", "")
	s.mailedNow()
	s.mailedBy(s.now().Add(time.Hour), "ana: good")

	timeline := s.call("GET", "/users/ana/timeline?notification="+bad.Broadcast, "")
	if !strings.Contains(timeline, "recalled it from its group") || strings.Contains(timeline, `"state":"sent"`) {
		t.Error(timeline)
	}
}

func TestAdviceNamesTheEventWhoseResendWorks(t *testing.T) {
	s := startChannelSite(t)
	s.send("ana", "a", "comment", inOneGroup+inAnHour)
	s.addUsers("ana")
	s.mailedBy(s.now().Add(time.Hour), "ana: a")
	s.call("POST", "/email/events", `{"email":"ana@example.com","type":"bounce","detail":"550 5.1.1 no such user"}`)
	s.send("ana", "b", "comment", inOneGroup+inAnHour)

	_, advice, _ := strings.Cut(s.call("GET", "/users/ana/timeline", ""), "the notification to resend is ")
	id, _, _ := strings.Cut(advice, ".")
	s.call("POST", "/users/ana/notifications/"+id+"/resend", `{"via":["email"]}`)

	s.awaitStates("ana", "email", "sent sent")
}

func TestBounceOfAResendLeavesItsDigestAlone(t *testing.T) {
	s := startChannelSite(t)
	s.addUsers("ana")
	s.send("ana", "a", "comment", fallbackField("1s", "10m", "email"))
	s.send("ana", "b", "comment", fallbackField("1s", "10m", "email"))
	s.mailedNow()
	s.mailedBy(s.now().Add(10*time.Minute), "ana: a b")

	s.resendNewest("ana")
	s.awaitStates("ana", "email", "sent sent")
	s.call("POST", "/email/events", `{"email":"ana@example.com","type":"bounce","detail":"550 5.1.1 no such user"}`)

	s.awaitStates("ana", "email", "sent failed/rejected")
}
