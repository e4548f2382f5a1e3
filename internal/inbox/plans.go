package inbox

import (
	"context"
	"slices"
	"strings"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Plans is what a group has stored about its fallbacks (plans.lua). A planner is an event that has an entry in the
// queue of fallbacks. The zero value covers nothing and raises no urgency.
type Plans struct {
	Origin   notify.ID          // the group's first item; 0 if there is no group
	Planners []notify.ID        // oldest first; their fallbacks may have ended
	Waiting  map[string]Waiting // by channel

	overtaken []notify.ID                    // planners whose fallback was not yet due when the next came
	urgent    map[notify.Urgency][]notify.ID // the last events with each urgency but low
	sent      map[string]lastMessage         // by channel
	senders   map[string]string              // by channel, the GroupMessage.Holder of the last message that had to wait
}

// Waiting is a message that waits for its turn, or for the end of quiet hours.
type Waiting struct {
	Planner notify.ID
	Code    string // of its entry
}

type lastMessage struct{ planner, item notify.ID }

// parsePlans reads the members of the sorts GROUP and PLANS.
func parsePlans(members []string) Plans {
	p := Plans{Waiting: map[string]Waiting{}, urgent: map[notify.Urgency][]notify.ID{}, sent: map[string]lastMessage{}}
	p.senders = map[string]string{}
	last := append(idsAfter("f", members), 0)[0]
	p.Origin, p.overtaken = GroupOrigin(members), idsAfter("1o", members)
	if last != 0 { // a recall by release 0.4.0 leaves later planners behind
		earlier := slices.DeleteFunc(append(idsAfter("1d", members), p.overtaken...), func(id notify.ID) bool { return id >= last })
		slices.Sort(earlier)
		p.Planners = append(slices.Compact(earlier), last)
	}
	for _, member := range members {
		switch words := strings.Fields(member); {
		case strings.HasPrefix(member, "u1 "):
			p.urgent[notify.UrgencyNormal] = idsAfter("n", words)
			p.urgent[notify.UrgencyHigh] = idsAfter("h", words)
		case strings.HasPrefix(member, "1w") && len(words) == 4:
			p.Waiting[words[1]] = Waiting{idIn(words[2]), words[3]}
		case strings.HasPrefix(member, "1s") && len(words) == 4:
			p.sent[words[1]] = lastMessage{idIn(words[2]), idIn(words[3])}
		case strings.HasPrefix(member, "1b") && len(words) == 3:
			p.senders[words[1]] = words[2]
		}
	}
	return p
}

// Plans returns those of the group whose newest item has this id. It fails with redisx.ErrUnavailable.
func (b *Boxes) Plans(ctx context.Context, userID string, item notify.ID) (Plans, error) {
	members, err := b.changesIn(ctx, userID, scores(sortGroup, item, item))
	var more []string
	if origin := GroupOrigin(members); origin != 0 {
		more, err = b.changesIn(ctx, userID, scores(sortPlans, origin, origin))
	}
	return parsePlans(append(members, more...)), err
}

// Superseded reports whether a later event has planned a fallback too.
func (p Plans) Superseded(planner notify.ID) bool {
	return len(p.Planners) > 0 && planner < p.Planners[len(p.Planners)-1]
}

// Sent reports whether the last message on a channel was the planner's. The planner of a digest is 0.
func (p Plans) Sent(planner notify.ID, channel string) bool {
	last, ok := p.sent[channel]
	return ok && last.planner == planner
}

// SentByTwin reports whether another queue entry of the same planner has sent the message. An urgent event adds such a
// second entry for a message that waits.
func (p Plans) SentByTwin(m GroupMessage) bool {
	sender := p.senders[m.Channel]

	return sender != m.Holder && strings.HasPrefix(sender, idText(m.Planner)+"@")
}

// Urgency returns the higher of own and the urgencies of the events from since on that no message on the channel has
// covered. If since is a planner, the events of the fallbacks that it has overtaken count too.
func (p Plans) Urgency(own notify.Urgency, since notify.ID, channel string) notify.Urgency {
	if !p.Sent(since, channel) { // else it is a retry for some of the receivers
		for i := slices.Index(p.Planners, since); i > 0 && slices.Contains(p.overtaken, p.Planners[i-1]); i-- {
			since = p.Planners[i-1]
		}
		since = max(since, p.sent[channel].item+1)
	}

	counts := func(id notify.ID) bool { return id >= since }
	switch {
	case slices.ContainsFunc(p.urgent[notify.UrgencyHigh], counts):
		return notify.UrgencyHigh
	case slices.ContainsFunc(p.urgent[notify.UrgencyNormal], counts) && own == notify.UrgencyLow:
		return notify.UrgencyNormal
	}
	return own
}

// Without returns plans in which some events raise no urgency.
func (p Plans) Without(events []notify.ID) Plans {
	urgent := map[notify.Urgency][]notify.ID{}
	for urgency, ids := range p.urgent {
		urgent[urgency] = slices.DeleteFunc(slices.Clone(ids), func(id notify.ID) bool { return slices.Contains(events, id) })
	}
	p.urgent = urgent

	return p
}

// LastSent returns the planner of the last message on a channel, and the newest event that it has shown. Both are 0
// without one.
func (p Plans) LastSent(channel string) (planner, upTo notify.ID) {
	return p.sent[channel].planner, p.sent[channel].item
}

// GroupMessage identifies the message of a group on a channel.
type GroupMessage struct {
	UserID, Channel string
	Origin          notify.ID
	Planner         notify.ID // 0 for a digest
	Holder          string    // "<planner or window>@<time>", which tells its entry from all others, and survives a crash
}

// Lock is the result of LockGroup.
type Lock string

// The results.
const (
	Locked      Lock = "ok"
	LockBusy    Lock = "busy"    // another entry's message is being sent
	LockCovered Lock = "covered" // another entry's message has made this one needless
)

// These methods are safe to retry, and fail with redisx.ErrUnavailable.

// GroupWaits records that a message waits for its turn, or for the end of quiet hours.
func (b *Boxes) GroupWaits(ctx context.Context, m GroupMessage, code string) error {
	_, err := b.progress(ctx, m, "wait", idText(m.Planner)+" "+code, 0)
	return err
}

// LockGroup must precede an attempt. It takes no lock if a message has shown the item upTo or a later one.
func (b *Boxes) LockGroup(ctx context.Context, m GroupMessage, upTo notify.ID) (Lock, error) {
	return b.progress(ctx, m, "lock", m.Holder, upTo)
}

// UnlockGroup follows an attempt that has reached nobody, and will be retried.
func (b *Boxes) UnlockGroup(ctx context.Context, m GroupMessage) error {
	_, err := b.progress(ctx, m, "unlock", m.Holder, 0)
	return err
}

// Ending is what has come of some events of a group on a channel.
type Ending struct {
	UpTo   notify.ID   // the item that the message was about; 0 if none will be sent
	Window notify.ID   // of the digest that has listed them, if any
	Ended  []notify.ID // are no longer owed
	Passed []notify.ID // were left out of the message, so they stay as they are whatever UpTo says
}

// EndEvents records that a message was sent, or that none will be, and notes the events.
func (b *Boxes) EndEvents(ctx context.Context, m GroupMessage, e Ending) error {
	op := b.progressOperation(m, "end", m.Holder, e.UpTo)
	op.ended, op.passed = e.Ended, e.Passed
	op.window = e.Window
	_, err := b.runProgress(ctx, op)

	return err
}

// SkipEvents notes that some events are no longer owed, while a message about others may still wait.
func (b *Boxes) SkipEvents(ctx context.Context, m GroupMessage, events []notify.ID) error {
	op := b.progressOperation(m, "skip", m.Holder, 0)
	op.ended = events
	_, err := b.runProgress(ctx, op)

	return err
}

func (b *Boxes) progress(ctx context.Context, m GroupMessage, step, value string, upTo notify.ID) (Lock, error) {
	return b.runProgress(ctx, b.progressOperation(m, step, value, upTo))
}

func (b *Boxes) progressOperation(m GroupMessage, step, value string, upTo notify.ID) *operation {
	return &operation{b: b, userID: m.UserID, id: m.Origin, upTo: upTo, channel: m.Channel, planner: m.Planner, step: step, value: value}
}

func (b *Boxes) runProgress(ctx context.Context, op *operation) (Lock, error) {
	v, err := b.view(ctx, b.scripts.progress, op)
	if err != nil {
		return "", redisx.Unavailable("record a group's message", err)
	}
	return Lock(v[0]), nil
}
