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
	paused  bool // the user has paused notifications, so whatever is sent is exempt from that
	skipped []*sendpolicy.Verdict
	held    []*sendpolicy.Verdict // by the user's pause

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
	s.held = slices.DeleteFunc(s.held, mayGrow)

	judged := map[notify.ID]bool{}
	for _, v := range slices.Concat(s.items, s.skipped, s.held) {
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
		for _, it := range slices.Concat(s.items, s.held) {
			content, _ := delivery.Message{Frame: it.Frame}.Content()
			delete(state.Groups, content.CollapseKey)
		}
	}
}

// add adds the verdicts on some cases to items, held or skipped.
func (s *summary) add(ctx context.Context, cases []*sendpolicy.Candidate) error {
	if s.list != nil {
		return s.list(ctx, cases)
	}

	verdicts, err := s.f.sources.Decide(ctx, cases...)
	needed, skipped := sendpolicy.Split(verdicts)

	needed = slices.Concat(s.items, s.held, needed)
	sendpolicy.ReleaseSummary(needed)
	if s.state.InOrder {
		sendpolicy.HoldBehindFlooded(needed)
	}

	s.items = nil
	s.held = nil

	for _, v := range needed {
		s.paused = v.Recipient != nil && !v.Recipient.PauseEnd().IsZero()

		if v.HeldByPause {
			s.held = append(s.held, v)
		} else {
			s.items = append(s.items, v)
		}
	}

	s.skipped = append(s.skipped, skipped...)
	slices.SortFunc(s.items, func(a, b *sendpolicy.Verdict) int { return cmp.Compare(b.ID, a.ID) })

	return cmp.Or(err, s.f.failOutlived(ctx, skipped, s.receivers, s.state))
}

// leaveBehind moves the notifications that sendpolicy.LeaveBehind selects to a new window.
func (s *summary) leaveBehind(ctx context.Context) error {
	var moving []*sendpolicy.Verdict
	s.items, moving = sendpolicy.LeaveBehind(s.items)
	slices.Reverse(moving)

	return s.rejoin(ctx, moving)
}

// splitByWorkspace keeps a custom channel's message from covering several workspaces, because the app may send it through
// one customer's account. Only release 0.13.0 and earlier ones fill a window like that. The notifications move to their
// workspaces' windows, and those without a workspace stay. Notifications that are sent alone stay too.
func (s *summary) splitByWorkspace(ctx context.Context) error {
	shared := slices.DeleteFunc(slices.Clone(s.items), goesAlone)
	mixed := slices.ContainsFunc(shared, func(v *sendpolicy.Verdict) bool { return v.Labels.Workspace != shared[0].Labels.Workspace })

	if !s.ch.Custom || !mixed {
		return nil
	}

	moves := func(v *sendpolicy.Verdict) bool { return !v.Alone && v.Labels.Workspace != "" }

	var moving []*sendpolicy.Verdict
	for _, v := range slices.Backward(s.items) {
		if moves(v) {
			v.Lane = digests.Lane{Workspace: v.Labels.Workspace, Length: time.Second}
			moving = append(moving, v)
		}
	}

	s.items = slices.DeleteFunc(s.items, moves)

	return s.rejoin(ctx, moving)
}

// sendToEach makes an attempt for each receiver. It returns those that need another, and the longest pause that one
// of them needs.
func (s *summary) sendToEach(ctx context.Context, first bool) (waiting []string, again time.Duration, _ error) {
	for _, receiver := range s.receivers {
		r, err := s.send(ctx, receiver)
		if err != nil && first && !s.state.InOrder {
			return nil, 0, err
		} else if err != nil { // the other receivers must not get it twice, and the lock must be released
			s.f.warnDelayed(err)
			r.later = []retry{{s.ch.Name, receiver, retryPause}}
		}
		for _, later := range r.later {
			waiting, again = append(waiting, later.receiver), max(again, later.after)
		}
		if first && !r.reached && len(r.later) == 0 {
			s.f.counts[unreached].Add(1)
		}
	}
	return waiting, again, nil
}
