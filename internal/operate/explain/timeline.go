package explain

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/recipients"
	"herald/internal/recipients/topics"
)

// Timeline is the response of GET /users/<id>/timeline.
type Timeline struct {
	Summary *Summary `json:"summary"`
	Repairs []Past   `json:"repairs,omitempty"` // who has resubscribed the user or resent something, the newest first

	Notifications []Answer `json:"notifications"` // the newest first, also those that were never stored
	Next          *int64   `json:"next"`          // the before of the next page; null on the last

	Note string `json:"note,omitempty"` // what an empty or trimmed timeline lacks

	Scheduled []Later              `json:"scheduled"` // the next ones
	Stored    *recipients.Document `json:"storedPreferences"`
	Profile
}

// Profile says how a user is reached.
type Profile struct {
	Contact       *recipients.Contact `json:"contact"` // null without one, or without permission
	Topics        []string            `json:"topics"`
	MoreTopics    bool                `json:"moreTopics,omitempty"` // Topics is only the first page
	MobileDevices []MobileDevice      `json:"mobileDevices"`
}

// MobileDevice is a phone without its token, which is a secret.
type MobileDevice struct {
	ID        string    `json:"id"`
	App       string    `json:"app"`
	Locale    string    `json:"locale"`
	RenewedAt time.Time `json:"renewedAt"`
	Suspended bool      `json:"suspended,omitempty"`
}

// Later is a scheduled notification.
type Later struct {
	ID    string    `json:"id"`
	At    time.Time `json:"deliverAt"`
	Kind  string    `json:"kind,omitempty"`
	Title string    `json:"title,omitempty"` // only with permission

	Workspace string `json:"workspace,omitempty"`
	About     string `json:"about,omitempty"`
	Ref       string `json:"ref,omitempty"`

	WorkspaceName string `json:"workspaceName,omitempty"` // if it is registered

	Attachments *[]Attachment `json:"attachments,omitempty"` // of its email; a pointer keeps Later comparable
}

// Query selects a part of a user's timeline.
type Query struct {
	UserID string
	// Reference selects one notification by its id, the id of a scheduled one or of a broadcast, or about when it was
	// published (RFC 3339). Default: a page.
	Reference string
	Before    notify.ID // the page ends before this id or Unix ms; 0: it is the newest
	Limit     int       // of the page; default 20
}

const (
	listed       = 20   // the default page, and the length of the other lists
	listedTopics = 1000 // of a user
)

// Timeline says what became of a user's notifications. It only reads, so it delivers no announcement. It fails with
// ErrReference or redisx.ErrUnavailable.
func (e *Explainer) Timeline(ctx context.Context, q Query) (Timeline, error) {
	return e.summarized(ctx, e.ask(ctx, q.UserID), q)
}

// summarized is timeline with the parts that do not depend on the query.
func (e *Explainer) summarized(ctx context.Context, f *facts, q Query) (Timeline, error) {
	t, err := e.timeline(ctx, f, q)
	if err != nil {
		return t, err
	}

	t.Repairs = f.repairs()
	t.Summary, err = e.summarize(ctx, f)

	return t, err
}

// timeline returns what it has read so far even with an error.
func (e *Explainer) timeline(ctx context.Context, f *facts, q Query) (t Timeline, err error) {
	t = Timeline{Notifications: []Answer{}, Scheduled: []Later{}, Profile: Profile{Topics: []string{}, MobileDevices: []MobileDevice{}}}
	rows := []row{{explain: func() (Answer, error) { return e.referenced(ctx, f, q.Reference) }}}
	if q.Reference != "" && !e.isReference(q.Reference) {
		return t, ErrReference
	}
	if err = e.load(ctx, f); err == nil && q.Reference == "" {
		rows, t.Next, err = e.page(ctx, f, cmp.Or(q.Before, notify.MaxID), cmp.Or(q.Limit, listed), true)
	}
	if err != nil {
		return t, err
	}
	if t.Notifications, err = e.answers(ctx, f, rows); err != nil {
		return t, err
	}
	var note string
	switch err = e.addProfile(ctx, f, &t); {
	case err != nil:
	case len(rows)+len(t.Scheduled) == 0 && q.Before == 0:
		note, err = e.emptyNote(ctx, f.userID)
	case q.Reference == "" && t.Next == nil:
		note, err = e.droppedNote(ctx, f.userID)
	}
	t.Note = sentences(note, t.Note)
	return t, err
}

// answers explains rows. It returns those that it has so far even with an error.
func (e *Explainer) answers(ctx context.Context, f *facts, rows []row) ([]Answer, error) {
	list := []Answer{}
	for i, r := range rows {
		if i%listed == 0 {
			if err := e.readReceipts(ctx, f, rows[i:min(i+listed, len(rows))]); err != nil {
				return list, err
			}
		}

		a, err := r.explain()
		if err != nil {
			return list, err
		}

		if a.Cause == Muted {
			if err := e.readChoice(ctx, f, a.labels()); err != nil {
				return list, err
			}
			a.Advice = e.adviceOnMuted(f, a)
		}

		if a.WorkspaceName, err = e.readName(ctx, f, a.Workspace); err != nil {
			return list, err
		}

		var note string
		a.Attachments, note = e.attachments(ctx, f, a.emailID)
		list = append(list, a.noting(note).finished())
	}

	return list, nil
}

// rowOf returns the row of a stored notification. The page and the summary share its explanation.
func (e *Explainer) rowOf(ctx context.Context, f *facts, id notify.ID, published int64) row {
	explain := func() (a Answer, err error) {
		a, known := f.answers[id]
		if !known {
			a, err = e.notification(ctx, f, id)
			f.answers[id] = a // an error ends the request
		}

		return a, err
	}

	return row{int64(id), published, explain}
}

// row is a notification of a page.
type row struct {
	place     int64 // its id, or without one its time in Unix ms
	published int64 // Unix ms; 0 if it was never stored
	explain   func() (Answer, error)
}

// page merges the log with what was removed from it, or never reached it. With withMoves, it includes the last move
// of each scheduled notification.
func (e *Explainer) page(ctx context.Context, f *facts, before notify.ID, limit int, withMoves bool) (rows []row, next *int64, _ error) {
	log, err := e.Broker.Boxes().StoredBefore(ctx, f.userID, before, limit+1, (limit+1)*pageBytes)
	if err != nil {
		return nil, nil, err
	}
	removed, err := e.Broker.Boxes().Removed(ctx, f.userID)
	if err != nil {
		return nil, nil, err
	}
	published := map[notify.ID]int64{}
	for _, id := range removed {
		published[id] = int64(id)
	}
	for _, event := range f.journal { // the log may have trimmed it since
		if event.What == history.Outcome || event.What == wasRecalled {
			published[event.ID] = int64(event.ID)
		}
	}
	copied := slices.Collect(maps.Values(f.copies))
	for _, m := range log.Entries {
		fr := parseFrame(m.JSON)
		published[m.ID], copied = cmp.Or(fr.TS, int64(m.ID)), append(copied, fr.Broadcast)
	}
	withoutCopy, err := e.withoutCopy(ctx, f, copied)
	if err != nil {
		return nil, nil, err
	}
	for id, at := range published {
		rows = append(rows, e.rowOf(ctx, f, id, at))
	}
	for id, at := range withoutCopy {
		rows = append(rows, row{place: at.UnixMilli(), explain: func() (Answer, error) { return e.broadcast(ctx, f, id) }})
	}
	movedAgain := map[string]bool{}
	for _, event := range f.events() { // the newest first
		target, isMove := strings.CutPrefix(event.Why, history.MovedTo)
		if isMove {
			movedAgain[event.Ref] = true
		}
		if isMove && (!withMoves || movedAgain[target]) {
			continue
		}

		if isUnsent(event) || event.What == history.Cancelled {
			rows = append(rows, row{place: event.At.UnixMilli(), explain: func() (Answer, error) { return f.explainUnsent(event), nil }})
		}
	}
	rows, next = cutPage(rows, int64(before), limit)
	clear(published)
	for _, r := range rows {
		if r.published != 0 {
			published[notify.ID(r.place)] = r.published
		}
	}
	return rows, next, e.findPlans(ctx, f, published)
}

// withoutCopy returns the times of the broadcasts that have skipped the user, and of the live announcements that
// are not among those copied.
func (e *Explainer) withoutCopy(ctx context.Context, f *facts, copied []string) (map[string]time.Time, error) {
	times := map[string]time.Time{}
	if e.Broadcasts == nil {
		return times, nil
	}
	live, err := e.Broadcasts.Live(ctx)
	for _, s := range live {
		if !slices.Contains(copied, s.ID) {
			times[s.ID] = s.DeliverAt
		}
	}
	maps.Copy(times, f.skipped)
	return times, err
}

// cutPage returns the newest rows before a place. Rows with the same place stay together, so a page that has only
// such rows may exceed the limit.
func cutPage(rows []row, before int64, limit int) (_ []row, next *int64) {
	rows = slices.DeleteFunc(rows, func(r row) bool { return r.place >= before })
	slices.SortStableFunc(rows, func(a, b row) int { return cmp.Compare(b.place, a.place) })
	if len(rows) <= limit {
		return rows, nil
	}
	end := slices.IndexFunc(rows, func(r row) bool { return r.place == rows[limit].place })
	if end == 0 {
		if end = slices.IndexFunc(rows, func(r row) bool { return r.place != rows[0].place }); end < 0 {
			return rows, nil
		}
	}
	return rows[:end], &rows[end-1].place
}

// addProfile adds what decides about a user's next notifications.
func (e *Explainer) addProfile(ctx context.Context, f *facts, t *Timeline) error {
	if f.contact.Email != "" {
		t.Contact = new(f.contact)
		t.Contact.Bounced = f.contact.Bounce()
	}
	if !f.choice.Document.Empty() {
		t.Stored = &f.choice.Document
	}
	later, more, err := e.Schedule.List(ctx, f.userID, "", listed)
	if more {
		t.Note = fmt.Sprintf("The user has more scheduled notifications than the next %d, which are listed.", len(later))
	}
	for _, s := range later {
		d := s.Draft
		name, err := e.readName(ctx, f, d.Workspace)
		if err != nil {
			return err
		}
		files, _ := e.attachments(ctx, f, d.EmailID)
		t.Scheduled = append(t.Scheduled, Later{
			ID: s.ID, At: s.At, Kind: d.Kind, Title: titleOf(d.Message),
			Workspace: d.Workspace, About: d.About, Ref: d.Ref, WorkspaceName: name, Attachments: files,
		})
	}
	if e.Topics != nil && err == nil {
		var page topics.Page
		page, err = e.Topics.Topics(ctx, f.userID, "", listedTopics)
		t.Topics, t.MoreTopics = append(t.Topics, page.Names...), page.Next != ""
	}
	if e.Phones != nil && err == nil {
		// A failure only omits the devices, because their sessions may be in another Redis, which is down.
		phones := e.registered(ctx, f, "mobile")
		if !phones.known {
			t.Note = sentences(t.Note, "The user's mobile devices cannot be read right now.")
		}
		for _, d := range phones.now {
			t.MobileDevices = append(t.MobileDevices, MobileDevice{d.ID(), d.App, d.Locale, time.UnixMilli(d.At).UTC(), d.Suspended})
		}
	}
	return err
}
