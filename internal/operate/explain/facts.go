package explain

import (
	"context"
	"slices"
	"time"

	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/queue/delayed"
	"herald/internal/recipients"
)

// facts are what one request has learned about a user. It is owned by that request.
type facts struct {
	sending sendingPauses
	userID  string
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
	searched    map[notify.ID]bool
	origins     map[notify.ID]notify.ID // of groups, by their planners
	seriesFirst map[notify.ID]notify.ID // the first notification of each series, by its newest
	planned     []delayed.Entry         // fallbacks that are still in the queue into which their publish has put them
	forecasts   sendpolicy.Forecasts
	searchedAll bool          // no older notification can have such a fallback
	searchTime  time.Duration // of all searches so far; each group of a page needs another
	incomplete  bool          // the search has not ended

	// Filled as they are needed.
	channels    map[string]channelFacts
	choices     map[notify.Thing]*recipients.Choice    // see readChoice
	registered  map[string]registered                  // by channel
	askApp      func() (recipients.Preferences, error) // Explainer.Preferences, called once
	groups      map[notify.ID]*inbox.Group             // see groupAfter
	lastGoneAt  map[notify.ID]time.Time                // likewise; see trail
	groupThings map[notify.ID]notify.Thing             // see groupResource
	readAhead   map[notify.ID]inbox.Notification       // see readReceipts
	answers     map[notify.ID]Answer                   // see rowOf
	names       map[string]string                      // see readName
	mailedAt    func(messageID string) int64           // see withMessageID
	merged      []history.Event                        // the result of events
	filesErr    error                                  // see attachments
}

// load reads what Redis has about the user, beside the notifications.
func (e *Explainer) load(ctx context.Context, f *facts) (err error) {
	if f.positions, err = e.Broker.Boxes().Positions(ctx, f.userID); err != nil {
		return err
	}
	if f.contact, err = e.Broker.Preferences().Contact(ctx, f.userID); err != nil {
		return err
	}
	if f.optOuts, err = e.Broker.Preferences().Unsubscribes(ctx, f.userID); err != nil {
		return err
	}
	if f.choice, _, err = e.Broker.Preferences().ReadUser(ctx, f.userID, false); err != nil {
		return err
	}

	if e.Broadcasts != nil {
		if f.copies, f.skipped, err = e.Broadcasts.Notes(ctx, f.userID); err != nil {
			return err
		}
	}

	return e.findNewest(ctx, f)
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
