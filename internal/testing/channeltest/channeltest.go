// Package channeltest is the conformance suite that every delivery.Channel must pass.
package channeltest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/testing/await"
)

// testUser needs escaping, as the IDs of many identity providers do.
const testUser = "auth0|5f"

// Rig is a channel that is ready to send, with fakes of the services behind it.
type Rig struct {
	Channel delivery.Channel
	// Add gives a user a receiver.
	Add func(userID string) Receiver
	// Several is true if a user can have more than one receiver.
	Several bool
	// KeepsReceivers is true if only the backend removes receivers. One that is gone then counts as refusing.
	KeepsReceivers bool
	// Break makes the channel's storage fail from now on; nil if it has none.
	Break func()
}

// Receiver is the far end of a channel.
type Receiver struct {
	// Got returns the messages that it has accepted.
	Got func() []Received
	// Respond makes it respond to further messages so that they have this result. With Retry it asks
	// for a delay of RetryAfter.
	Respond func(delivery.Result)
}

// Received is a message as it arrived.
type Received struct {
	Key  string // by which the receiver recognizes a repeated message
	Body string
}

// RetryAfter is the delay that a busy Receiver asks for.
const RetryAfter = time.Second

// Run tests a channel. start returns a new Rig for each test.
func Run(t *testing.T, start func(t *testing.T) Rig) {
	for name, test := range map[string]func(*testing.T, Rig){
		"is registered":              isRegistered,
		"reaches only its user":      reachesOnlyItsUser,
		"a repeat is recognizable":   repeatIsRecognizable,
		"a digest":                   digestIsOneMessage,
		"a busy receiver":            busyReceiver,
		"a receiver that refuses":    func(t *testing.T, r Rig) { failingReceiver(t, r, delivery.Refused) },
		"a receiver that is gone":    func(t *testing.T, r Rig) { failingReceiver(t, r, delivery.Gone) },
		"concurrent messages":        concurrentMessages,
		"a failure is never success": failureIsNeverSuccess,
	} {
		t.Run(name, func(t *testing.T) { t.Parallel(); test(t, start(t)) })
	}
}

func text(id notify.ID) string { return fmt.Sprintf("order number %d.", id) }

func message(userID string, id notify.ID) delivery.Message {
	frame := fmt.Sprintf(`{"type":"notification","id":%d,"kind":"order","message":{"text":%q}}`, id, text(id))
	return delivery.Message{UserID: userID, ID: id, Frame: frame}
}

// send expects outcomes with these results, in any order.
func send(t *testing.T, r Rig, m delivery.Message, want ...delivery.Result) []delivery.Outcome {
	t.Helper()
	outcomes, err := r.Channel.Send(t.Context(), m)
	var got []delivery.Result
	seen := map[string]bool{}
	for _, o := range outcomes {
		if seen[o.Receiver] || strings.ContainsAny(o.Receiver, "{ \t\r\n") || r.Several && o.Receiver == "" {
			t.Errorf("the receiver %q is invalid or repeated", o.Receiver)
		}
		got, seen[o.Receiver] = append(got, o.Result), true
	}
	if slices.Sort(got); err != nil || !slices.Equal(got, want) {
		t.Errorf("message %d: %+v, %v; want the results %v", m.ID, outcomes, err, want)
	}
	return outcomes
}

// expect checks that a receiver has exactly these messages, in order. Only a queued channel may still
// be sending.
func expect(t *testing.T, r Rig, to Receiver, ids ...notify.ID) []Received {
	t.Helper()
	if r.Channel.Spec().Queued {
		await.True(t, "the messages", func() bool { return len(to.Got()) >= len(ids) })
	}
	got := to.Got()
	if !slices.EqualFunc(got, ids, func(m Received, id notify.ID) bool { return strings.Contains(m.Body, text(id)) }) {
		t.Fatalf("received %q, want the messages %v", got, ids)
	}
	return got
}

func isRegistered(t *testing.T, r Rig) {
	s := r.Channel.Spec()
	if !slices.Contains(via.All(), s) {
		t.Errorf("%+v is not among %+v", s, via.All())
	}
	if s.Several != r.Several {
		t.Errorf("%+v does not say whether a user can have several receivers", s)
	}
	if _, err := notify.ParseRequest([]byte(`{"userId":"a","message":1,"fallback":{"after":"1s","via":["` + s.Name + `"]}}`)); err != nil {
		t.Error(err)
	}
}

func reachesOnlyItsUser(t *testing.T, r Rig) {
	alice, bob := r.Add(testUser), r.Add("bob")
	send(t, r, message(testUser, 1), delivery.Sent)
	send(t, r, message("bob", 2), delivery.Sent)
	expect(t, r, alice, 1)
	expect(t, r, bob, 2)
	if !r.Channel.Spec().Queued {
		send(t, r, message("nobody", 3))
	}
}

func repeatIsRecognizable(t *testing.T, r Rig) {
	to := r.Add(testUser)
	for _, id := range []notify.ID{1, 1, 2} {
		send(t, r, message(testUser, id), delivery.Sent)
	}
	if got := expect(t, r, to, 1, 1, 2); got[0].Key != got[1].Key || got[1].Key == got[2].Key {
		t.Errorf("received %q", got)
	}
}

// digest returns the message of a window about notifications, newest first.
func digest(window notify.ID, ids ...notify.ID) delivery.Message {
	m := message(testUser, ids[0])
	m.Digest = &delivery.Digest{Window: window, Count: len(ids)}
	for _, id := range ids {
		m.Digest.Frames = append(m.Digest.Frames, message(testUser, id).Frame)
	}
	return m
}

// The window identifies a digest, because a repeat leaves out what the user has read meanwhile.
func digestIsOneMessage(t *testing.T, r Rig) {
	to := r.Add(testUser)
	for _, m := range []delivery.Message{digest(1, 3, 2, 1), digest(1, 2), digest(4, 5, 4)} {
		send(t, r, m, delivery.Sent)
	}
	got := expect(t, r, to, 3, 2, 5)
	if got[0].Key != got[1].Key || got[1].Key == got[2].Key {
		t.Errorf("the keys are %q, %q and %q; want only the first two to be equal", got[0].Key, got[1].Key, got[2].Key)
	}
	if !strings.Contains(got[0].Body, text(2)) || !strings.Contains(got[0].Body, text(1)) || strings.Contains(got[1].Body, text(1)) {
		t.Errorf("the digests list other notifications than they were given: %q", got)
	}
}

// A queued channel retries by itself, in order. Any other one leaves that to its caller.
func busyReceiver(t *testing.T, r Rig) {
	busy := r.Add(testUser)
	busy.Respond(delivery.Retry)
	m := message(testUser, 1)
	if r.Channel.Spec().Queued {
		send(t, r, m, delivery.Sent)
		send(t, r, message(testUser, 2), delivery.Sent)
		expect(t, r, busy)
		busy.Respond(delivery.Sent)
		expect(t, r, busy, 1, 2)
		return
	}
	all, want := []Receiver{busy}, []delivery.Result{delivery.Retry}
	if r.Several {
		all, want = append(all, r.Add(testUser)), []delivery.Result{delivery.Sent, delivery.Retry}
	}
	for _, o := range send(t, r, m, want...) {
		if o.Result == delivery.Retry {
			if m.Receiver = o.Receiver; o.RetryAfter != RetryAfter {
				t.Errorf("%+v, want a retry after %v", o, RetryAfter)
			}
		}
	}
	busy.Respond(delivery.Sent)
	send(t, r, m, delivery.Sent)
	for _, to := range all {
		expect(t, r, to, 1)
	}
}

// A receiver that has refused one message gets the next one. One that is gone does not.
func failingReceiver(t *testing.T, r Rig, result delivery.Result) {
	to := r.Add(testUser)
	if to.Respond(result); r.KeepsReceivers {
		result = delivery.Refused
	}
	if r.Channel.Spec().Queued { // it learns of the failure only later
		send(t, r, message(testUser, 1), delivery.Sent)
		return
	}
	send(t, r, message(testUser, 1), result)
	if to.Respond(delivery.Sent); result == delivery.Gone {
		send(t, r, message(testUser, 2))
		expect(t, r, to)
		return
	}
	send(t, r, message(testUser, 2), delivery.Sent)
	expect(t, r, to, 2)
}

func concurrentMessages(t *testing.T, r Rig) {
	all := make([]Receiver, 8)
	for i := range all {
		all[i] = r.Add(fmt.Sprint("user", i))
	}
	var sending sync.WaitGroup
	for i := range all {
		sending.Go(func() { send(t, r, message(fmt.Sprint("user", i), notify.ID(i+1)), delivery.Sent) })
	}
	sending.Wait()
	for i, to := range all {
		expect(t, r, to, notify.ID(i+1))
	}
}

// Any result but Retry and Pause ends the fallback, so the message would be lost.
func failureIsNeverSuccess(t *testing.T, r Rig) {
	r.Add(testUser)
	check := func(ctx context.Context, when string) {
		outcomes, err := r.Channel.Send(ctx, message(testUser, 1))
		if err == nil && (len(outcomes) != 1 || outcomes[0].Result != delivery.Retry && outcomes[0].Result != delivery.Pause) {
			t.Errorf("%s: %+v, want an error or Retry", when, outcomes)
		}
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	check(ended, "after the context has ended")
	if r.Break != nil {
		r.Break()
		check(t.Context(), "without storage")
	}
}
