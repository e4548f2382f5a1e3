package explain

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"herald/broker"
	"herald/internal/message/via"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
	"herald/internal/store/history"
	"herald/internal/store/inbox"
	"herald/internal/store/recipients"
	"herald/notify"
)

// facts are what one request has learned about a user. It is owned by that request.
type facts struct {
	sending sending
	userID  string
	private bool // titles and addresses may be shown
	nodes   []Node

	// Set by load.
	journal      []history.Event
	journalSince time.Time            // older events may be missing; zero: none is
	copies       map[notify.ID]string // the broadcast of each copy
	skipped      map[string]time.Time // the broadcasts that have stored no copy
	positions    map[string]notify.ID // by device
	contact      recipients.Contact
	choice       recipients.Choice
	optOuts      []recipients.Unsubscribe

	// Set by findPlans.
	searched   map[notify.ID]bool
	plans      map[notify.ID]plan // by the notification that has planned it
	searchTime time.Duration      // of all searches so far; each group of a page needs another
	incomplete bool               // the search has not ended

	// Filled as they are needed.
	channels    map[string]channelFacts
	choices     map[notify.Thing]*recipients.Choice // see readChoice
	registered  map[string]registered               // by channel
	fetched     func() *recipients.Preferences      // see fetchedPreferences
	groups      map[notify.ID]*inbox.Group          // see groupAfter
	groupThings map[notify.ID]notify.Thing          // see groupThing
	answers     map[notify.ID]Answer                // see rowOf
	names       map[string]string                   // see readName
	wasSent     func(messageID string) bool         // see withMessageID
	merged      []history.Event                     // the result of events
}

// load reads what Redis has about the user, beside the notifications.
func (e *Explainer) load(ctx context.Context, f *facts) (err error) {
	if err = e.readJournal(ctx, f); err != nil {
		return err
	}
	if f.positions, err = e.Broker.Boxes().Positions(ctx, f.userID); err != nil {
		return err
	}
	if f.contact, err = e.Broker.Preferences().Contact(ctx, f.userID); err != nil {
		return err
	}
	if f.optOuts, err = e.Broker.Preferences().Unsubscribes(ctx, f.userID); err != nil {
		return err
	}
	choices, errs := e.Broker.Preferences().ReadEach(ctx, []string{f.userID})
	if f.choice = choices[0]; errs[0] != nil || e.Broadcasts == nil {
		return errs[0]
	}
	f.copies, f.skipped, err = e.Broadcasts.Notes(ctx, f.userID)
	return err
}

func (e *Explainer) readJournal(ctx context.Context, f *facts) (err error) {
	f.merged = nil
	if f.journal, f.journalSince, err = e.Journal.read(ctx, f.userID); len(f.journal) >= olderJournalLength {
		f.journalSince = f.journal[len(f.journal)-1].At
	}
	return err
}

// olderJournalLength is what release 0.4.0 trimmed a journal to. Such journals may still be stored.
const olderJournalLength = 1000

// events returns those of the journal and those that only nodes remember, the newest first. The caller must not
// change them.
func (f *facts) events() []history.Event {
	if f.merged != nil {
		return f.merged
	}
	type identity struct {
		at   int64
		what history.What
	}
	all, stored := slices.Clone(f.journal), map[identity]bool{}
	for _, e := range f.journal {
		stored[identity{e.At.UnixMilli(), e.What}] = true
	}
	for _, n := range f.nodes {
		for _, e := range n.Events {
			if !stored[identity{e.At.UnixMilli(), e.What}] {
				all = append(all, e)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b history.Event) int { return b.At.Compare(a.At) })
	f.merged = all
	return all
}

// since returns when the nodes begin to remember.
func (f *facts) since() (latest time.Time) {
	for _, n := range f.nodes {
		if n.Since.After(latest) {
			latest = n.Since
		}
	}
	return latest
}

// plan is a fallback that is still in the queue into which its publish has put it.
type plan struct {
	notify.Fallback
	urgency notify.Urgency
	due     time.Time
	group   bool

	byChannel map[string]plan // of a group, whose fallbacks may differ
}

// on returns the plan for a channel.
func (p plan) on(channel string) plan {
	if own, ok := p.byChannel[channel]; ok {
		return own
	}
	return p
}

// planners returns the notifications whose fallbacks are about the one with an id, and the times of their publishes.
func planners(id notify.ID, fr frame, group inbox.Plans) map[notify.ID]int64 {
	published, at := map[notify.ID]int64{}, cmp.Or(fr.TS, int64(id))
	for _, planner := range group.Planners {
		published[planner] = min(int64(planner), at)
	}
	if len(published) == 0 {
		published[id] = min(int64(id), at)
	}
	return published
}

// findPlans looks for the fallbacks of notifications, given the times of their publishes. A fallback moves from its
// queue to the journal, a digest or the receipt, so those must be read afterwards.
func (e *Explainer) findPlans(ctx context.Context, f *facts, published map[notify.ID]int64) error {
	before, after := time.Second, time.Duration(0) // an id may be ahead of its time
	if redisx.Clustered(e.Redis) {                 // the entry is added first, perhaps by another server's clock
		before, after = inbox.PublishTime, time.Second
	}
	var spans []delayed.Span
	for id, at := range published {
		if !f.searched[id] {
			f.searched[id], spans = true, append(spans, delayed.Span{From: at - before.Milliseconds(), To: at + after.Milliseconds()})
		}
	}
	if len(spans) == 0 {
		return nil
	}
	began := time.Now()
	within, cancel := context.WithTimeout(ctx, search-f.searchTime)
	defer cancel()
	keys := broker.Fallbacks(e.Keys)
	for _, lane := range via.Lanes {
		entries, err := keys.In(lane).Find(within, e.Redis, f.userID, spans)
		f.incomplete = f.incomplete || err != nil
		for _, entry := range entries {
			e.addPlan(within, f, entry)
		}
	}
	f.searchTime += time.Since(began)
	return e.readJournal(ctx, f)
}

func (e *Explainer) addPlan(ctx context.Context, f *facts, entry delayed.Entry) {
	words := append(strings.SplitN(entry.Text, " ", 3), "")
	code, group := strings.CutSuffix(words[0], via.GroupMark)
	fallback, urgency, ok := notify.ParseFallbackCode(code)
	if !ok { // the timer of a digest, or what follows an urgent event
		return
	}
	id, err := e.Broker.FallbackID(ctx, entry, words[1])
	if err != nil {
		f.incomplete = f.incomplete || !errors.Is(err, broker.ErrNotYet)
		return
	}
	fallback.Via = slices.Concat(fallback.Via, f.plans[id].Via) // each retry has its own entry
	f.plans[id] = plan{Fallback: fallback, urgency: urgency, due: time.UnixMilli(entry.Added).Add(fallback.After), group: group}
}
