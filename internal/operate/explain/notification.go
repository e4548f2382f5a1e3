package explain

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/recipients"
)

// frame has the fields of a stored notification that a timeline needs.
type frame struct {
	notify.Labels
	Broadcast string
	TS        int64
	Quiet     bool
	Paused    bool
	Group     *struct{ Count int }
	Message   json.RawMessage
}

// parseFrame returns the zero value for "".
func parseFrame(text string) (fr frame) {
	_ = json.Unmarshal([]byte(text), &fr) // it is ours
	return fr
}

// maxTitle is the most characters of a title.
const maxTitle = 200

// titleOf returns what names a message: its title, or else its text.
func titleOf(message []byte) (title string) {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(message, &fields) // a message may be any JSON
	for _, value := range [][]byte{message, fields["title"], fields["text"], fields["body"]} {
		if json.Unmarshal(value, &title) == nil && title != "" {
			break
		}
	}
	return shortTitle(title)
}

// shortTitle cuts a title to maxTitle characters.
func shortTitle(title string) string {
	if runes := []rune(title); len(runes) > maxTitle {
		return string(runes[:maxTitle-1]) + "…"
	}
	return title
}

// describe adds what a frame says.
func (f *facts) describe(a Answer, fr frame) Answer {
	a.At, a.Broadcast = time.UnixMilli(fr.TS), fr.Broadcast
	a.Title = titleOf(fr.Message)

	return a.labelled(fr.Labels)
}

// readReceipts reads the notifications of some rows in one round trip, for the calls of receipt that follow.
func (e *Explainer) readReceipts(ctx context.Context, f *facts, rows []row) (err error) {
	var ids []notify.ID
	for _, r := range rows {
		if _, explained := f.answers[notify.ID(r.place)]; r.published != 0 && !explained {
			ids = append(ids, notify.ID(r.place))
		}
	}

	f.readAhead, err = e.Broker.Boxes().Notifications(ctx, f.userID, ids)

	return err
}

// receipt returns a notification with its receipt. It asks Redis unless readReceipts has just done so.
func (e *Explainer) receipt(ctx context.Context, f *facts, id notify.ID) (_ inbox.Notification, found bool, _ error) {
	n, ok := f.readAhead[id]
	if !ok {
		return e.Broker.Boxes().Notification(ctx, f.userID, id)
	}

	delete(f.readAhead, id)

	return n, n.JSON != "", nil
}

// notification returns the timeline of the one with an id.
func (e *Explainer) notification(ctx context.Context, f *facts, id notify.ID) (Answer, error) {
	n, found, err := e.receipt(ctx, f, id)
	fr, group := parseFrame(n.JSON), &inbox.Group{}
	if err == nil && (fr.Group != nil || !found) {
		group, err = e.Broker.Boxes().Group(ctx, f.userID, id)
	}
	if err != nil {
		return Answer{}, err
	}
	unsearched := map[notify.ID]int64{}
	f.addPlanners(unsearched, id, fr.TS, group)
	if len(unsearched) > 0 {
		if err := e.findPlans(ctx, f, unsearched); err != nil {
			return Answer{}, err
		}
		return e.notification(ctx, f, id) // its receipt must be read after the queues
	}

	a := Answer{UserID: f.userID, ID: id, stored: found}
	t := trail{Notification: n, id: id, forecasts: f.forecasts[id], group: group}
	if event := t.event(); event != nil {
		t.forecasts = f.forecasts[event.ID]

		if event.ID != id {
			a.shows = event.ID
		}
	}

	if found {
		a = f.received(f.describe(a, fr), n)
		a.emailID, _ = notify.EmailOf(n.JSON)
		if fr.Group != nil {
			a.Group, a.GroupCount = group.Plans.Origin, fr.Group.Count
		}
	} else if a, err = e.missing(ctx, f, a, &t); err != nil {
		return Answer{}, err
	}
	a.resendAs = t.resendAs()
	a.frame = t.JSON

	if err := e.readChoice(ctx, f, a.labels()); err != nil {
		return Answer{}, err
	}
	var forgotten []string
	if a.Channels, forgotten, err = e.channels(ctx, f, &t); err != nil {
		return Answer{}, err
	}
	if len(forgotten) > 0 {
		a = a.forgettingFallback("Whether it was sent via " + strings.Join(forgotten, " or ") + " before then is no longer known.")
	}
	if boxes := e.Broker.Boxes(); found && time.Since(time.UnixMilli(int64(id))) > boxes.Retention() && boxes.Stored() > boxes.Retention() {
		a = a.noting("It is hidden from the inbox, because it is older than " + e.retention() + "; gateway doctor says when it will be deleted.")
	}
	if a.email().Reason == delivery.TurnedOff && e.lacksFiles(ctx, n.JSON) {
		a.filesGone = true
		a.resendAs = 0
	}
	e.elaborate(ctx, f, a)

	if s := a.email(); s.State != "" {
		(*a.Channels)[recipients.Email], err = e.withMessageID(ctx, f, &t, s)
		if err != nil {
			return Answer{}, err
		}
	}

	if a.Cause == "" && n.Seen && n.UnreadBy == "" {
		a = a.because(Delivered, "It was seen: the user has opened the inbox since.")
		a.Advice = ""
	}
	if a.Cause == "" && fr.Quiet {
		imported, err := e.Broker.Boxes().WasImported(ctx, f.userID, id)
		if err != nil {
			return Answer{}, err
		}
		if imported {
			a = a.because(Imported, "It was imported, so it is in the inbox but was not announced.")
		}
	}
	switch {
	case notify.NoBell(n.JSON):
		a = e.withFallback(ctx, f, a.because(EmailOnly, "It was published only as an email, so the inbox does not show it."))
	case a.Cause == "":
		a = e.withFallback(ctx, f, f.undelivered(a, fr.Quiet, fr.Paused))
	case anySentAnyway(n.JSON):
		a = e.withFallback(ctx, f, a)
	default:
		a = a.withObstacles()
	}
	if slices.ContainsFunc(f.events(), func(e history.Event) bool { return e.What == history.FailedOpen && e.ID == id }) {
		a = a.noting("The user's preferences were not available from HERALD_RECIPIENTS_URL, so the inbox did not apply its mutes and quiet hours (failed_open).")
	}
	if (a.Cause == Trimmed || a.Cause == TooOld) && len(*a.Channels) == 0 && !a.fallbackForgotten {
		if a.Broadcast == "" {
			a = a.noting("This assumes that the id is right.")
		}
		a = a.forgettingFallback("Whether it was delivered, or " + fallbackSent + ", is no longer known.")
	}
	if t.pruned && len(*a.Channels) == 0 && !a.At.After(f.journalSince) && !a.fallbackForgotten {
		a = a.forgettingFallback("Whether " + fallbackSent + " is no longer known.")
	}
	if t.pruned && len(*a.Channels) > 0 && len(t.Deliveries)+len(t.forecasts) == 0 && !slices.ContainsFunc(f.journal, isOutcomeOf(id)) { // 0.4.0 kept only skips in the journal
		a = a.noting("Whether another channel sent it is no longer known.")
	}
	if f.incomplete && len(*a.Channels) == 0 {
		a = a.noting("Whether " + fallbackPending + " is not known, because the search of the queues did not finish.")
	}
	return a, nil
}

func isOutcomeOf(id notify.ID) func(history.Event) bool {
	return func(e history.Event) bool { return e.What == history.Outcome && e.ID == id }
}

// backendDevice is the device in the receipt of what a backend has marked as read.
const backendDevice = "backend"

// received adds what the user's devices have done. It sets no cause if none has the notification.
func (f *facts) received(a Answer, n inbox.Notification) Answer {
	reader := ""
	for _, h := range n.Devices {
		if at := millis(h.AcknowledgedAt); h.Acknowledged && at != nil && (a.DeliveredAt == nil || *at < *a.DeliveredAt) {
			a.DeliveredAt = at
		}
		if h.Read {
			a.ReadAt, reader = millis(h.ReadAt), h.Device
		}
	}
	if n.Read && a.ReadAt == nil {
		a = a.noting("When it was read is no longer known.")
	}
	if len(n.Acknowledged()) > 0 && a.DeliveredAt == nil {
		a = a.noting("When it was delivered is no longer known.")
	}
	switch {
	case n.Archived:
		return a.because(Archived, "It was archived%s.", receipt(n))
	case n.Read && reader == backendDevice:
		a = a.because(Read, "A backend marked it as read%s.", strings.Replace(receipt(n), ":", ". Separately,", 1))
		a.Advice = "The user may not have seen it. Check why your backend marked it."
		a.readByBackend = true
		return a
	case n.Read && reader == "":
		return a.because(Read, "It was marked as read%s.", receipt(n))
	case n.Read:
		return a.because(Read, "It was read on one of the user's devices%s.", receipt(n))
	case n.UnreadBy != "" && n.UnreadBy != backendDevice:
		return a.because(Delivered, "It was marked as unread on one of the user's devices%s.", receipt(n))
	case len(n.Acknowledged()) > 0:
		return a.because(Delivered, "It was delivered%s.", receipt(n))
	}
	return a
}

func (a Answer) noting(sentence string) Answer {
	a.Note = strings.TrimSpace(a.Note + " " + sentence)
	return a
}

// forgettingFallback notes that the records of the notification's fallback are gone.
func (a Answer) forgettingFallback(sentence string) Answer {
	a.fallbackForgotten = true
	return a.noting(sentence)
}

// finished sets the fields that follow from the others.
func (a Answer) finished() Answer {
	if !a.At.IsZero() && !a.planned {
		a.SentAt = a.At.UnixMilli()
	}
	if a.Channels == nil {
		a.Channels = &Steps{}
	}

	removed := a.Cause == Recalled || a.Cause == Replaced || a.Cause == Cancelled
	switch {
	case !removed || a.Title+a.Broadcast != "":
	case a.Kind == "":
		a = a.noting("Its kind and title were not kept.")
	default:
		a = a.noting("Its title was not kept.")
	}

	a.PlainText = forSupport(a.Text)
	a.PlainAdvice = adviceForSupport(a.Advice)
	a.PlainNote = forSupport(a.Note)
	setPlainDetails(*a.Channels)

	a.Also = strings.TrimSpace(a.Note + " " + strings.Join(a.Channels.Lines(), " "))
	return a
}
