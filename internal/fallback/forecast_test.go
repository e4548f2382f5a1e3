package fallback

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/publishing/broker"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
	"herald/limiter"
)

// letter has the traits of email.
var letter = via.Register(via.Spec{Name: "letter", Personal: true, Scheduled: true, FloodLimited: true, Standalone: true})

// steppedSender handles alice's entries and timers in the order of their times, and moves Redis's clock to each.
type steppedSender struct {
	*office
	server  *miniredis.Miniredis
	letters *tape
	now     time.Time
	due     []dueEntry
}

type dueEntry struct {
	delayed.Entry
	at time.Time
}

func newSteppedSender(t *testing.T, floodLimit int) *steppedSender {
	s := &steppedSender{server: miniredis.RunT(t), letters: &tape{spec: letter}}
	s.setClock(time.Now().UTC().Truncate(24 * time.Hour).Add(60 * time.Hour)) // at noon

	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: s.server.Addr()}, time.Minute))
	t.Cleanup(func() { _ = rdb.Close() })

	options := Options{Queue: delayed.Options{Budget: time.Minute}}
	if floodLimit > 0 {
		options.FloodLimit = limiter.Limit{N: floodLimit, Per: time.Hour}
	}

	s.office = &office{T: t, rdb: rdb, b: broker.New(rdb, broker.Options{Budget: time.Minute, LogRetention: 30 * 24 * time.Hour})}
	s.f = New(rdb, Deps{Broker: s.b, Channels: []delivery.Channel{s.letters}}, options)

	return s
}

// setClock rounds up to a whole second, which is all that a decision knows of a clock that differs from the node's.
func (s *steppedSender) setClock(now time.Time) {
	s.now = now.Add(time.Second - 1).Truncate(time.Second)
	s.server.SetTime(s.now)
}

// add publishes a notification, and returns its message as the timeline would pass it to a forecast.
func (s *steppedSender) add(fields, emailID string) *sendpolicy.PendingMessage {
	s.setClock(s.now.Add(7 * time.Second))

	r, err := notify.ParseRequest([]byte(`{"userId":"alice","message":1,` + fields + `}`))
	s.must(err)

	r.Draft.EmailID = emailID
	published, _, err := s.b.Publish(s.Context(), []notify.Draft{r.Draft}, broker.Idempotency{})
	s.must(err)

	e := dueEntry{UserID: "alice", Added: s.now.UnixMilli(), at: s.now.Add(r.Draft.Fallback.After)}
	entry := sendpolicy.QueueEntry{Fallback: *r.Draft.Fallback, Urgency: r.Draft.Urgency}
	entry.Reference = broker.KnownReference(e.Entry, published[0].ID)
	e.Text = entry.Text()
	s.due = append(s.due, e)

	scope := sendpolicy.DecisionScope{UserID: "alice", Entry: entry, ID: published[0].ID}
	candidates, err := s.f.sources.EntryCandidates(s.Context(), scope, nil, letter)
	s.must(err)

	return &sendpolicy.PendingMessage{Candidates: candidates, Due: e.at}
}

// run handles entries until none is left, and returns the times of the messages that have included each notification.
func (s *steppedSender) run() map[notify.ID][]time.Time {
	sent := map[notify.ID][]time.Time{}

	for steps := 0; len(s.due) > 0; steps++ {
		slices.SortStableFunc(s.due, func(a, b dueEntry) int { return a.at.Compare(b.at) })
		e := s.due[0]
		s.due = s.due[1:]

		if e.at.After(s.now) {
			s.setClock(e.at)
		}

		if next := s.f.handle(s.Context(), e.Entry); len(next) > 0 || steps > 200 {
			s.Fatalf("in step %d, %q goes on as %v", steps, e.Text, next)
		}

		for _, m := range s.letters.take() {
			frames := []string{m.Frame}
			if m.Digest != nil {
				frames = m.Digest.Frames
			}

			for _, frame := range frames {
				id, _, _ := notify.ParseStored(frame)
				sent[id] = append(sent[id], s.now)
			}
		}

		s.collect()
	}

	return sent
}

// collect takes over the timers and the postponed entries that the sender has stored.
func (s *steppedSender) collect() {
	schedule := func(e delayed.Entry, at time.Time) {
		if due := (dueEntry{e, at}); !slices.Contains(s.due, due) {
			s.due = append(s.due, due)
		}
	}

	for _, e := range takePostponed(s.T, s.f) {
		choice, _, err := s.f.preferences.ReadUser(s.Context(), "alice", false)
		s.must(err)
		schedule(e, choice.QuietUntil(s.now))
	}

	for _, key := range s.server.Keys() {
		if !strings.HasSuffix(key, ":due") {
			continue
		}

		members, _ := s.server.ZMembers(key)
		s.server.Del(key)

		for _, member := range members {
			var closes, window int64

			if _, err := fmt.Sscanf(member, "%d alice digest letter %d", &closes, &window); err == nil {
				schedule(delayed.Entry{UserID: "alice", Added: closes, Text: fmt.Sprint("digest letter ", window)}, time.UnixMilli(closes))
			}
		}
	}
}

func TestEachEmailIsSentOnceAndWhenItWasForecast(t *testing.T) {
	t.Parallel()

	for seed := range uint64(12) {
		rng := rand.New(rand.NewPCG(seed, 0))
		pick := func(choices ...string) string { return choices[rng.IntN(len(choices))] }

		// What quiet hours release at once reaches the flood limit in no fixed order, so a user has only one of the two.
		floodLimit := rng.IntN(3)
		quietHours := ""

		if floodLimit == 0 {
			quietHours = `,"quietHours":{"from":"12:20","to":"18:00","timezone":"UTC"}`
		}

		s := newSteppedSender(t, floodLimit)
		pausedFor := func(length time.Duration) string {
			return fmt.Sprintf(`,"pausedUntil":%q`, s.now.Add(length).Format(time.RFC3339))
		}

		preferences := `{"timezone":"UTC"` + quietHours +
			pick("", "", pausedFor(2*time.Hour), pausedFor(20*24*time.Hour)) +
			pick("", "", `,"emailSchedule":{"a":"daily"}`) + "}"
		s.prefer("alice", preferences)

		var pending []*sendpolicy.PendingMessage
		var ids []notify.ID

		for range 6 {
			fields := fmt.Sprintf(`"kind":%q,"urgency":%q,"about":"issue:1","fallback":{"after":%q,"unless":"never","via":["letter"]%s}`,
				pick("a", "b"), pick("normal", "normal", "normal", "high"), pick("1m", "10m", "1h"),
				pick("", `,"digest":"30m"`, `,"digest":"12m","digestBy":"about"`))

			m := s.add(fields, pick("", "", notify.AttachmentsMark, notify.AttachmentsMark+notify.InvitationMark))
			pending = append(pending, m)
			ids = append(ids, m.Candidates[0].ID)
		}

		forecasts, err := s.f.sources.Forecast(t.Context(), s.now, pending...)
		s.must(err)

		sent := s.run()

		for i, id := range ids {
			// The forecast leaves out the seconds for which one window waits for another.
			want := forecasts[id][letter.Name]
			if len(sent[id]) != 1 || (!want.MayFlood && sent[id][0].Sub(want.At).Abs() > 10*time.Second) {
				t.Errorf("seed %d, %s: number %d was sent at %v, and forecast for %v", seed, preferences, i, sent[id], want.At)
			}
		}
	}
}
