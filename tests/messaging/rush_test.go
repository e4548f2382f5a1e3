package messaging_test

import (
	"encoding/json"
	"flag"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/recipients"
	"herald/internal/testing/await"
)

var rushSize = flag.Int("digests", 100_000, "how many digests TestMeasureDigestRush sends at 09:00")

// rush is a site at 09:00, when many users' digests are due.
type rush struct {
	*digestSite
	digests atomic.Int64 // that the mail server has taken
	before  chan int64   // gets their number when the urgent e-mail arrives
}

// startRush calls hold before the mail server takes a digest.
func startRush(d *digestSite, users int, hold func()) *rush {
	r := &rush{digestSite: d, before: make(chan int64, 1)}
	d.mail.Intercept(func(verb, to string, usual func() string) string {
		switch {
		case verb != ".":
			return usual()
		case to == "ana@example.com":
			r.before <- r.digests.Load()
		default:
			hold()
			r.digests.Add(1)
		}

		return "250 ok"
	})

	d.addReader("ana")
	for first := 0; first < users; first += 1000 {
		list := userRange("user", first, min(1000, users-first))
		r.addReaders(list)
		d.publish("note_a", `"kind":"daily","userIds":`+list+unlessRead)
	}
	d.mailedNow()
	d.setClock(d.utc(tuesday, "09:00"))

	return r
}

// addReaders takes a JSON array.
func (r *rush) addReaders(list string) {
	var userIDs []string
	if err := json.Unmarshal([]byte(list), &userIDs); err != nil {
		r.t.Fatal(err)
	}

	var contacts []recipients.Contact
	for _, userID := range userIDs {
		contacts = append(contacts, recipients.Contact{Email: userID + "@example.com"})
	}
	documents := slices.Repeat([]recipients.Document{{EmailSchedule: map[string]string{"*": recipients.Daily}}}, len(userIDs))

	ctx, store := r.t.Context(), r.preferences()
	for _, err := range append(store.PutEach(ctx, userIDs, documents), store.PutContacts(ctx, userIDs, contacts)) {
		if err != nil {
			r.t.Fatal(err)
		}
	}
}

// sendUrgent returns when its fallback is due.
func (r *rush) sendUrgent() {
	r.send("ana", "urgent", "daily", `,"urgency":"high"`+unlessRead)
	r.setClock(r.now().Add(time.Second))
}

// awaitUrgent returns how many digests came before the urgent e-mail.
func (r *rush) awaitUrgent() int64 {
	await.True(r.t, "the urgent email", func() bool { return len(r.before) > 0 })

	return <-r.before
}

func (r *rush) queued() (n int64) {
	for _, key := range r.rdb.Keys(r.t.Context(), "delivery*:items").Val() {
		n += r.rdb.ZCard(r.t.Context(), key).Val()
	}

	return n
}

func TestUrgentEmailOvertakesDueDigests(t *testing.T) {
	t.Parallel()

	// With one connection, only the digest that is being sent can come first.
	const users = 200
	for _, rate := range []string{"off", "1000/s"} {
		t.Run(rate, func(t *testing.T) {
			d := startDigestSite(t, "HERALD_EMAIL_RATE="+rate, "HERALD_SMTP_CONNECTIONS=1")

			released := make(chan struct{})
			release := sync.OnceFunc(func() { close(released) })
			defer release()

			r := startRush(d, users, func() { <-released })
			await.True(t, "the digests are queued", func() bool { return r.queued() == users })
			r.sendUrgent()
			await.True(t, "the urgent email is queued", func() bool { return r.queued() == users+1 })
			release()

			if n := r.awaitUrgent(); n > 1 {
				t.Errorf("%d digests came before the urgent email", n)
			}
		})
	}
}

func TestEmailToASmallTopicOvertakesDueDigests(t *testing.T) {
	const users = 200
	d := startDigestSite(t, "HERALD_EMAIL_RATE=off", "HERALD_SMTP_CONNECTIONS=1")

	released := make(chan struct{})
	release := sync.OnceFunc(func() { close(released) })
	defer release()

	r := startRush(d, users, func() { <-released })
	await.True(t, "the digests are queued", func() bool { return r.queued() == users })

	d.call("POST", "/topics/watchers/members", `{"add":["ana"]}`)
	d.publish("note_comment", `"kind":"comment","topics":["watchers"],"fallback":{"after":1,"via":["email"]}`)
	await.True(t, "the comment is queued", func() bool { return r.queued() == users+1 })
	release()

	if n := r.awaitUrgent(); n > 1 {
		t.Errorf("%d digests came before the comment", n)
	}
}

// The urgent e-mail comes due while the digests' timers are still being handled.
func TestMeasureDigestRush(t *testing.T) {
	if !*measure {
		t.Skip("needs -measure")
	}

	r := startRush(startDigestSite(t, "HERALD_EMAIL_RATE=off"), *rushSize, func() {})
	await.True(t, "the first digest", func() bool { return r.digests.Load() > 0 })

	r.sendUrgent()
	began, sent := time.Now(), r.digests.Load()
	overtaken := r.awaitUrgent() - sent
	t.Logf("%d digests: %d were sent before the urgent email was due, and %d in the %v until it arrived", *rushSize, sent, overtaken, time.Since(began))

	if !await.Within(time.Hour, func() bool { return r.digests.Load() >= int64(*rushSize) }) {
		t.Fatalf("only %d digests have arrived", r.digests.Load())
	}
	t.Logf("all were sent after %v", time.Since(began))
}
