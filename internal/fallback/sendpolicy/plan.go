package sendpolicy

import (
	"cmp"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
)

// The planner decides what happens when a digest window closes, and does no I/O. Its caller asks Next for a move,
// applies that move, and asks again until a move ends the timer's work. The sender applies the moves to Redis, and the
// forecast applies them in memory. Next remembers nothing, so a node that takes over after a crash continues with the
// move that was due.
//
// The input is a verdict for each notification that is not skipped. The caller records the skipped ones itself.
// Verdicts are made anew each time a window closes, so a notification meets each of these holds in turn:
//
//   - The user's pause holds email, even in quiet hours. The verdict has HeldByPause, and the lane of a window that
//     closes when the pause ends. That window closes sooner if the user resumes, or for a summary (see pause.go).
//   - Quiet hours hold email outside a pause, and push notifications and texts even during one. Those two are skipped
//     if the user is still paused when the quiet hours end. An app that does not return the user's preferences holds
//     a message in the same way. The verdict's action is Wait.
//   - The flood limit holds what would otherwise be sent. The verdict has Flooded.
//
// An urgent notification is exempt from all three. One that is locked on its channel waits only for quiet hours.

// MoveKind says what a Move does.
type MoveKind int

// The caller asks for another move after these moves.
const (
	Join    MoveKind = iota // Verdicts leave for the windows that their lanes select
	Carry                   // Loners leave for a new sequence, which closes at once
	Seal                    // the window stops taking members, and the caller must read them again
	Lock                    // the window's other timers are kept from sending; ends the timer's work if that is declined
	Enqueue                 // the window waits in its channel's queue, which ends the timer's work unless it is declined
)

// These moves end the timer's work.
const (
	Postpone MoveKind = iota + Enqueue + 1 // the window closes again when quiet hours end or the app responds
	Delay                                  // the window closes again after Move.After; the flood limit holds any Verdicts
	Merge                                  // a resource's flooded window joins the shared one, which closes within Move.After
	Send                                   // Verdicts go out as one message, and then Loners are carried
	GiveUp                                 // Verdicts are recorded as failed
	Finish                                 // nothing is left to send
)

// Window has the facts about a closing window that its verdicts lack. Of its State, Open means that it has not been
// sealed, and Waiting is set only after a failed attempt. A sequence sends one message each time that it closes: it is
// either the user's window for ordered messages (InOrder), or has been made by Carry (Continued).
type Window struct {
	digests.State
	TooLate  bool // its message has waited or failed for too long
	Released bool // quiet hours have just released it
	Ready    bool // the channel takes a message now, or has declined Enqueue because the user has no receiver
	Locked   bool // Lock has succeeded
}

// Move is one step in the handling of a waiting message.
type Move struct {
	Kind     MoveKind
	Verdicts []*Verdict // the notifications that the move is about; newest first, except with Join
	Loners   []*Verdict // notifications that need a message of their own, and move to a new sequence
	Rest     []*Verdict // all other notifications, which stay in the window

	After    time.Duration
	Summary  bool // with Seal: the window is a pause's summary, so the other workspaces' summaries are due too
	Paused   bool // with Carry and Send: the user is paused, but the pause must not hold the carried notifications
	Advances bool // with Send, GiveUp and Finish: the window is a sequence, and closes again for its other members
}

// Next returns the next move for a window that has closed. needed are its verdicts after Reconcile. The first case that
// applies decides. Next changes none of its arguments.
func Next(w Window, needed []*Verdict, now time.Time) Move {
	held, due := Partition(needed, isHeldByPause)
	slices.SortFunc(due, NewestFirst)

	inTime := !w.TooLate && len(due) > 0
	delay := sequenceDelay(w, due, now)

	switch {
	case inTime && !w.InSequence() && needsOrderedLane(due):
		return join(due, goesAlone, orderedLane, held)

	case inTime && mustWait(due): // the window stays open, so that one message follows the wait
		return wait(w, due, held)

	case inTime && delay > 0:
		return Move{Kind: Delay, Rest: needed, After: delay}

	case inTime && !w.Ready && !w.Locked:
		return Move{Kind: Enqueue, Verdicts: due, Rest: held}

	case w.Open && !w.InOrder:
		return Move{Kind: Seal, Rest: needed, Summary: isSummaryDue(due)}

	case len(held) > 0:
		return Move{Kind: Join, Verdicts: held, Rest: due}

	case len(due) == 0:
		return Move{Kind: Finish, Advances: w.InOrder}

	case w.TooLate:
		return giveUp(w, due)

	case slices.ContainsFunc(due, staysBehind):
		return join(due, staysBehind, nextDigestLane, nil)

	case mixesWorkspaces(due):
		return join(due, sharesInWorkspace, workspaceLane, nil)

	case !w.Locked && (w.Waiting != nil || w.InOrder): // these windows can have two timers
		return Move{Kind: Lock, Rest: needed}

	default:
		return send(w, due)
	}
}

// NextForEntry returns the move for a queue entry's verdict that is not skipped: Join, Postpone or Send.
func NextForEntry(v *Verdict) Move {
	move := Move{Kind: Send, Verdicts: []*Verdict{v}}

	if v.Reason == InDigest {
		move.Kind = Join
	} else if v.Action == delivery.Wait {
		move.Kind = Postpone
	}

	return move
}

// Reconcile applies the rules by which one of a window's verdicts changes the others. If the pause has held one for so
// long that a summary is due, it holds none. And no invitation passes an earlier one that the flood limit holds.
func Reconcile(state digests.State, needed []*Verdict) {
	if isSummaryDue(needed) {
		ignorePause(needed)
	}

	if state.InOrder {
		holdBehindFlooded(needed)
	}
}

// mustWait reports whether none of the verdicts may be sent now. If one may, for example because it is urgent, it takes
// the rest of its digest along.
func mustWait(verdicts []*Verdict) bool {
	return len(verdicts) > 0 && !slices.ContainsFunc(verdicts, func(v *Verdict) bool { return v.Action == delivery.Send })
}

// wait returns the move for verdicts that must all wait. What the pause holds waits with them.
func wait(w Window, due, held []*Verdict) Move {
	if slices.ContainsFunc(due, func(v *Verdict) bool { return !v.Flooded }) {
		return Move{Kind: Postpone, Verdicts: due, Rest: held}
	}

	soonest := slices.MinFunc(due, func(a, b *Verdict) int { return cmp.Compare(a.Lane.Length, b.Lane.Length) })

	move := Move{Kind: Merge, Verdicts: due, Rest: held, After: soonest.Lane.Length}
	if w.InSequence() {
		move.Kind = Delay
	}

	return move
}

// sequenceDelay returns for how long a window of the lane digests.InOrder must put off a first attempt, or 0. When
// quiet hours have just ended, the digests that have waited too go first. And a newcomer may have closed the window
// before the retry of a message that failed before it joined.
func sequenceDelay(w Window, due []*Verdict, now time.Time) time.Duration {
	next := nextInSequence(due, false)

	switch {
	case !w.InOrder || w.Waiting != nil || w.Locked || next == nil:
		return 0
	case w.Released:
		return digests.InOrder.Length
	default:
		return next.retryIn(now)
	}
}

// send returns the move that sends a digest, or the next message of a sequence. Only a sequence sends a notification
// that needs a message of its own, because the flood limit applies there.
func send(w Window, due []*Verdict) Move {
	loners, shared := Partition(due, goesAlone)
	move := Move{Kind: Send, Verdicts: shared, Paused: isPaused(due), Advances: w.InOrder || (w.Continued && len(loners) > 0)}

	next := nextInSequence(due, w.Continued)
	if len(shared) == 0 && w.InSequence() && next != nil {
		move.Verdicts, loners = Partition(loners, func(v *Verdict) bool { return v == next })
	}

	// A sequence keeps the rest, except for flooded files, which every exempt one would have to pass again. A flooded
	// invitation must stay, so the other flooded files then stay too. Otherwise they could overtake it.
	keepsFlooded := slices.ContainsFunc(due, func(v *Verdict) bool { return v.Ordered && v.Flooded })
	stays := func(v *Verdict) bool { return w.InOrder || (w.Continued && (keepsFlooded || !v.Flooded)) }
	move.Rest, move.Loners = Partition(loners, stays)

	if !w.InSequence() && mustWait(shared) { // only loners may be sent now, and they take no digest along
		return Move{Kind: Carry, Loners: loners, Rest: shared, Paused: move.Paused}
	}

	return move
}

// giveUp returns the move for a window that is too late. A sequence whose attempts have failed has tried only one of
// its messages, so it goes on with the others.
func giveUp(w Window, due []*Verdict) Move {
	attempt := send(w, due)
	if attempt.Advances && w.Waiting != nil {
		return Move{Kind: GiveUp, Verdicts: attempt.Verdicts, Rest: slices.Concat(attempt.Rest, attempt.Loners), Advances: true}
	}

	return Move{Kind: GiveUp, Verdicts: due, Advances: attempt.Advances}
}

// needsOrderedLane reports whether a digest's loners must move to the lane digests.InOrder, because one of them must
// keep its order. They stay if they go out despite the user's quiet hours or pause, because that lane would hold them.
func needsOrderedLane(due []*Verdict) bool {
	ordered, _ := Partition(due, func(v *Verdict) bool { return v.Ordered })
	ignoresQuiet := slices.ContainsFunc(ordered, (*Verdict).Postpones) && !mustWait(ordered)

	return len(ordered) > 0 && !ignoresQuiet && !isPaused(due)
}

// staysBehind reports whether an urgent or locked notification must not take v along in its digest. The user may have
// muted v in the app, or their pause would skip v if quiet hours did not hold it. A loner is judged by itself later.
func staysBehind(v *Verdict) bool {
	mayBeSkipped := v.Paused && v.Action == delivery.Wait && !v.Channel.Scheduled

	return !v.Alone && (v.AwaitsApp || mayBeSkipped)
}

// mixesWorkspaces reports whether a custom channel's digest covers several workspaces. It must not, because the app may
// send it through one customer's account. Only release 0.13.0 and earlier ones fill a window like that.
func mixesWorkspaces(due []*Verdict) bool {
	_, shared := Partition(due, goesAlone)
	differs := func(v *Verdict) bool { return v.Labels.Workspace != shared[0].Labels.Workspace }

	return due[0].Channel.Custom && slices.ContainsFunc(shared, differs)
}

func goesAlone(v *Verdict) bool         { return v.Alone }
func isHeldByPause(v *Verdict) bool     { return v.HeldByPause }
func sharesInWorkspace(v *Verdict) bool { return !v.Alone && v.Labels.Workspace != "" }

func isPaused(due []*Verdict) bool {
	return due[0].Recipient != nil && !due[0].Recipient.PauseEnd().IsZero()
}

func orderedLane(*Verdict) digests.Lane { return digests.InOrder }

func nextDigestLane(v *Verdict) digests.Lane {
	return digests.Lane{Workspace: v.workspace, Length: time.Second}
}

func workspaceLane(v *Verdict) digests.Lane {
	return digests.Lane{Workspace: v.Labels.Workspace, Length: time.Second}
}

// join returns the move that takes some of the due verdicts to other lanes, oldest first.
func join(due []*Verdict, leaves func(*Verdict) bool, laneOf func(*Verdict) digests.Lane, held []*Verdict) Move {
	leaving, staying := Partition(due, leaves)
	move := Move{Kind: Join, Rest: slices.Concat(staying, held)}

	for _, v := range slices.Backward(leaving) {
		moved := *v
		moved.Lane = laneOf(v)
		move.Verdicts = append(move.Verdicts, &moved)
	}

	return move
}

// NewestFirst compares verdicts in the order in which a digest lists them.
func NewestFirst(a, b *Verdict) int { return cmp.Compare(b.ID, a.ID) }

// Partition separates the verdicts that match from the others.
func Partition(verdicts []*Verdict, matches func(*Verdict) bool) (matching, others []*Verdict) {
	for _, v := range verdicts {
		if matches(v) {
			matching = append(matching, v)
		} else {
			others = append(others, v)
		}
	}

	return matching, others
}
