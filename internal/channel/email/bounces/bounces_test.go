package bounces

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

const home, work = "ana@example.com", "ana@example.org"

const sender = "notify@example.com"

func messageID(userID string, id notify.ID) string {
	return hash(fmt.Sprint(userID, id)) + "01234567@example.com"
}

type rig struct {
	*Store
	t      *testing.T
	client *redis.Client

	mu      sync.Mutex
	effects []string
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, client: redistest.StartAlone(t).Client()}
	note := func(effect string) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.effects = append(r.effects, effect)
	}

	r.Store = New(r.client, redisx.Keyspace{}, time.Minute, Deps{
		Recipients: recipients.NewStore(r.client, redisx.Keyspace{}, time.Minute),
		Sender:     sender,
		Mask:       func(reason, _ string) string { return reason },
		Undelivered: func(_ context.Context, userID string, id notify.ID, _ delivery.Outcome) error {
			note(fmt.Sprintf("%s failed %d", userID, id))
			return nil
		},
		Complained: func(context.Context, string, notify.ID) error { return nil },
		Suppressed: func(_ context.Context, userID, _, _ string, _ recipients.Bounce) error {
			note(userID + " suppressed")
			return nil
		},
	})
	return r
}

func (r *rig) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Error(err)
	}
}

func (r *rig) mail(userID, address string, id notify.ID, age time.Duration) {
	ctx := r.t.Context()
	r.check(r.client.HSet(ctx, inbox.Keys{}.State(userID), "last", 1).Err())
	r.check(r.d.Recipients.PutContacts(ctx, []string{userID}, []recipients.Contact{{Email: address}}))
	r.check(r.Sending(ctx, userID, address, messageID(userID, id), id, time.Now().Add(-age)))
}

// expect applies the events three times at once, as a provider's retries may.
func (r *rig) expect(want string, events ...Event) {
	r.t.Helper()

	var requests sync.WaitGroup
	for range 3 {
		requests.Go(func() { r.check(r.Apply(r.t.Context(), events)) })
	}
	requests.Wait()

	slices.Sort(r.effects)
	if got := strings.Join(r.effects, ", "); got != want {
		r.t.Errorf("got %q, want %q", got, want)
	}
	r.effects = nil
}

func dead(address string, age time.Duration) Event {
	return Event{Address: address, Suppress: true, At: time.Now().Add(-age)}
}

func TestBouncesFindTheirEmails(t *testing.T) {
	for name, scene := range map[string]func(r *rig){
		"unknown or forgotten address": func(r *rig) {
			r.mail("ana", home, 1, noteTTL+time.Hour)
			r.expect("", dead(home, 0), dead(work, 0))
		},
		"another spelling": func(r *rig) {
			r.mail("ana", "Ana@bücher.example", 1, 0)
			r.expect("ana failed 1, ana suppressed", dead("ana@XN--bcher-kva.example", 0))
		},
		"full mailbox, then dead": func(r *rig) {
			r.mail("ana", home, 1, time.Second)
			r.mail("ana", home, 2, 0)
			r.expect("ana failed 2", Event{Address: home})
			r.expect("ana suppressed", dead(home, 0))
		},
		"out of order": func(r *rig) {
			r.mail("ana", home, 1, 5*time.Hour)
			r.mail("ana", home, 2, 3*time.Hour)
			r.mail("ana", home, 3, time.Hour)
			r.expect("ana failed 3, ana suppressed", dead(home, 0), dead(home, time.Minute))
			r.expect("ana failed 1", dead(home, 4*time.Hour))
		},
		"burst": func(r *rig) {
			r.mail("ana", home, 1, 4*time.Second)
			r.mail("ana", home, 2, 3*time.Second)
			r.expect("ana failed 2, ana suppressed", dead(home, time.Second))
			r.expect("ana failed 1", dead(home, 0))
		},
		"provider's clock is behind": func(r *rig) {
			r.mail("ana", home, 1, time.Hour)
			event := dead(home, time.Second)
			r.check(r.Sending(r.t.Context(), "ana", home, "", 2, event.At.Add(time.Second)))
			r.expect("ana failed 2, ana suppressed", event)
		},
		"former address": func(r *rig) {
			r.mail("ana", home, 1, time.Hour)
			r.mail("ana", work, 2, 0)
			r.expect("ana failed 1", dead(home, 0))
		},
		"shared address": func(r *rig) {
			r.mail("ana", home, 1, time.Hour)
			r.mail("bo", home, 2, 0)
			r.expect("ana suppressed, bo failed 2, bo suppressed", dead(home, 0))
		},
		"reported after a resend": func(r *rig) {
			r.mail("ana", home, 1, time.Hour)
			r.check(r.EndSuppression(r.t.Context(), "ana"))
			r.mail("ana", home, 1, 0)
			r.expect("", dead(home, time.Minute))
			r.expect("ana failed 1, ana suppressed", dead(home, 0))
		},
		"retried after an error": func(r *rig) {
			r.mail("ana", home, 1, 0)
			broken := *r.Store
			broken.d.Suppressed = func(context.Context, string, string, string, recipients.Bounce) error { return redisx.ErrUnavailable }

			event := dead(home, 0)
			if err := broken.Apply(r.t.Context(), []Event{event}); !errors.Is(err, redisx.ErrUnavailable) {
				r.t.Errorf("got %v", err)
			}
			r.expect("ana failed 1, ana suppressed", event)
		},
	} {
		t.Run(name, func(t *testing.T) { scene(newRig(t)) })
	}
}

func TestComplaintUndoesNoLaterResubscribe(t *testing.T) {
	r := newRig(t)
	complain := func(address string, at time.Time, want bool) {
		t.Helper()
		r.expect("", Event{Address: address, Complaint: true, At: at})

		choice, _, err := r.d.Recipients.ReadUser(t.Context(), "ana", false)
		if err != nil || (choice.WishesFor(notify.Labels{Kind: "news"}, recipients.Email, notify.UrgencyHigh).TurnedOff != "") != want {
			t.Errorf("unsubscribed is not %t; %v", want, err)
		}
		r.check(r.d.Recipients.Erase(t.Context(), "ana"))
	}

	r.mail("ana", home, 1, 3*time.Hour)
	r.mail("ana", home, 2, time.Hour)
	first := time.Now().Add(-time.Minute)
	complain(home, first, true)
	complain(home, time.Time{}, false)

	r.mail("ana", home, 3, 0)
	complain(home, first, false)
	complain(home, first.Add(-2*time.Hour), false)
	complain(home, time.Now(), true)

	r.mail("ana", home, 4, 0)
	r.mail("ana", work, 5, 0)
	complain(home, time.Now(), false)
}

func TestErasureLeavesNoNote(t *testing.T) {
	r := newRig(t)
	r.mail("ana", home, 1, time.Hour)
	for i := range maxNotes {
		r.mail("ana", work, notify.ID(2+i), 0)
	}
	if n := r.client.ZCard(t.Context(), r.notesKey("ana")).Val(); n != maxNotes {
		t.Errorf("%d notes", n)
	}

	r.expect(fmt.Sprint("ana failed ", maxNotes+1), Event{Address: work, Inconclusive: true, MessageID: messageID("ana", maxNotes+1)})

	r.check(r.d.Recipients.EraseContact(t.Context(), "ana"))
	r.check(r.Erase(t.Context(), "ana"))
	r.expect("", dead(home, 0), dead(work, 0))
	if err := r.Sending(t.Context(), "ana", work, "", 1, time.Now()); !errors.Is(err, delivery.ErrNoContact) {
		t.Errorf("an attempt that was under way is not stopped: %v", err)
	}

	for _, pattern := range []string{"*mailed1*", "*strike1"} {
		if keys := r.client.Keys(t.Context(), pattern).Val(); len(keys) > 0 {
			t.Errorf("left: %q", keys)
		}
	}
}

type roundTrips int

func (*roundTrips) DialHook(next redis.DialHook) redis.DialHook { return next }

func (n *roundTrips) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		*n++
		return next(ctx, cmd)
	}
}

func (n *roundTrips) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		*n++
		return next(ctx, cmds)
	}
}

func TestEmailCostsOneMoreRoundTrip(t *testing.T) {
	r := newRig(t)
	r.mail("ana", home, 1, 0)
	var n roundTrips
	r.client.AddHook(&n)

	_, _, err := r.d.Recipients.ReadUser(t.Context(), "ana", true)
	r.check(err)
	r.check(r.Sending(t.Context(), "ana", home, "", 2, time.Now()))

	if n != 2 {
		t.Errorf("%d round trips, want one for the preferences and one for the note", n)
	}
}
