package fallback

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/notify"
	"herald/internal/queue/delayed"
)

// Limit: A digest loses some push options. On phones it has the data of its newest item, and a sound or channel
// only if all listed items agree. In Web Push, a digest of several items has none of their data. Send without
// digest what needs a deep link.

// summary is one attempt at the message of a window.
type summary struct {
	message
	repeats bool // the message has been sent before, or stored by its channel
	retried bool // an attempt has failed
	paused  bool // see sendpolicy.Move.Paused
	locked  bool // this timer holds the window's lock
	skipped []*sendpolicy.Verdict
	again   time.Duration // when the timer must fire again; 0 if it need not

	list func(context.Context, []*sendpolicy.Candidate) error // if set, it gets the candidates, and nothing is decided
}

func (f *Fallback) newSummary(timer delayed.Entry, ch *channel, window notify.ID) *summary {
	m := message{f: f, ch: ch, entry: timer, overdue: timer.Age, window: window, receivers: everyReceiver}
	return &summary{message: m}
}

func (m *message) stored() digests.Window {
	return digests.Window{UserID: m.entry.UserID, Channel: m.ch.Name, ID: m.window}
}

// gather judges the members that it has not seen yet, each as its own fallback would be judged now. It judges all groups
// and series anew, since they may have grown. followed are those of digests.State.
func (s *summary) gather(ctx context.Context, followed map[string]digests.Member) error {
	members, err := s.f.windows.Members(ctx, s.stored())
	if err != nil {
		return err
	}

	mayGrow := func(v *sendpolicy.Verdict) bool { return v.Group != nil || v.Series != nil }
	s.items = slices.DeleteFunc(s.items, mayGrow)
	s.skipped = slices.DeleteFunc(s.skipped, mayGrow)

	judged := map[notify.ID]bool{}
	for _, v := range slices.Concat(s.items, s.skipped) {
		judged[v.ID] = true
	}
	members = slices.DeleteFunc(members, func(m digests.Member) bool { return judged[m.ID] })

	return s.judge(ctx, members, followed)
}

// judge adds the verdicts on some of the window's members.
func (s *summary) judge(ctx context.Context, members []digests.Member, followed map[string]digests.Member) error {
	scope := sendpolicy.DecisionScope{UserID: s.entry.UserID, Channel: s.ch.Spec, Window: s.window, Repeated: s.repeats}
	scope.State = s.state
	scope.Retried = s.retried

	cases, err := s.f.sources.WindowCandidates(ctx, scope, members, followed)
	if err != nil {
		return err
	}

	return s.add(ctx, cases)
}

// gatherNewest is gather with the newest item of each of the window's groups. An event can replace that item
// before it is judged, so a group that is not listed is followed again until it has not moved.
func (s *summary) gatherNewest(ctx context.Context, state digests.State) error {
	followed := maps.Clone(state.Groups)
	for first := true; ; first = false {
		before := maps.Clone(state.Groups)
		if err := s.f.windows.FollowGroups(ctx, s.stored(), state); err != nil || !first && maps.Equal(before, state.Groups) {
			return err
		}
		if err := s.gather(ctx, followed); err != nil {
			return err
		}
		for _, it := range s.items {
			content, _ := delivery.Message{Frame: it.Frame}.Content()
			delete(state.Groups, content.CollapseKey)
		}
	}
}

// add adds the verdicts on some cases to items or skipped.
func (s *summary) add(ctx context.Context, cases []*sendpolicy.Candidate) error {
	if s.list != nil {
		return s.list(ctx, cases)
	}

	verdicts, err := s.f.sources.Decide(ctx, cases...)
	needed, skipped := sendpolicy.Split(verdicts)

	s.items = append(s.items, needed...)
	s.skipped = append(s.skipped, skipped...)
	sendpolicy.Reconcile(s.state, s.items)

	return cmp.Or(err, s.f.failOutlived(ctx, skipped, s.receivers, s.state))
}

// sendToEach makes an attempt for each receiver. It returns the receivers that need another attempt, and sets s.again
// to the longest pause that one of them needs.
func (s *summary) sendToEach(ctx context.Context) (waiting []string, _ error) {
	if len(s.items) == 0 {
		return nil, nil
	}

	for _, receiver := range s.receivers {
		r, err := s.send(ctx, receiver)
		if err != nil && !s.locked {
			return nil, err
		} else if err != nil { // the other receivers must not get it twice, and the lock must be released
			s.f.warnDelayed(err)
			r.later = []retry{{s.ch.Name, receiver, retryPause}}
		}
		for _, later := range r.later {
			waiting, s.again = append(waiting, later.receiver), max(s.again, later.after)
		}
		if !s.retried && !r.reached && len(r.later) == 0 {
			s.f.counts[unreached].Add(1)
		}
	}
	return waiting, nil
}
