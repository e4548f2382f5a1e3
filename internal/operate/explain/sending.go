package explain

import (
	"context"
	"fmt"
	"time"

	"herald/internal/delivery"
	"herald/internal/membership"
	"herald/internal/notify/via"
)

// sendingPauses counts the nodes that have responded, and how many of them have HERALD_SENDING=paused.
type sendingPauses struct {
	nodes, paused int
	shared        bool // POST /sending/pause has paused all nodes
	restored      bool // a restore has
	wentBack      bool // a node has, because Redis went back; restored is set too
}

func (p *sendingPauses) add(a membership.Answer) {
	if a.Err != nil {
		return
	}

	p.nodes++
	if a.About.SendingPaused {
		p.paused++
	}
}

func (p *sendingPauses) allPaused() bool { return p.paused > 0 && p.paused == p.nodes }

// withNextProbe adds the time of the next probe to the step of a message that waits for a paused channel. A probe is a
// trial delivery that tests whether the channel works again.
func (e *Explainer) withNextProbe(ctx context.Context, f *facts, channel string, s Step) Step {
	// If a channel has several receivers per user, a queued message is not necessarily held by the pause. The pause may
	// apply only to a mobile app that this user does not have.
	inQueue := !via.Of(channel).Several && (s.Reason == delivery.Queued || s.Reason == "retrying")
	waits := s.State == Pending && (s.Reason == "paused" || inQueue)
	if !waits || f.sending.shared || f.sending.allPaused() {
		return s
	}

	trouble := e.channelFacts(ctx, f, channel).trouble
	if trouble.NextProbe == 0 {
		return s
	}

	if s.Reason != "paused" {
		s.Detail += " The channel is paused."
	}

	s.Detail += " The next probe is at " + clock(time.UnixMilli(trouble.NextProbe)) + "."
	if !trouble.RisksLockout {
		s.remedy = sentences(s.remedy, "To probe at once, run gateway sending resume.")
	}

	return s
}

// explain extends the step of a pending message with the reason and the remedy, if the operator has paused sending.
func (p *sendingPauses) explain(s Step) Step {
	if s.State != Pending {
		return s
	}

	var remedy string

	if p.shared {
		cause := " The operator has paused sending."
		if p.restored {
			cause = " Sending is paused because a backup was restored."
		}
		if p.wentBack {
			cause = " Sending is paused because Redis went back to an earlier state."
			remedy = "This message may already have been sent, or the user may have turned it off since."
		}

		s.Detail += cause + " It is checked again when sending resumes."
		remedy = sentences(remedy, "To resume sending, use the dashboard, or run gateway sending resume.")
	}

	if p.allPaused() {
		s.Detail += " Nothing is sent while HERALD_SENDING=paused. It is checked again when sending resumes."
		remedy = sentences(remedy, "To resume sending, restart the gateways with HERALD_SENDING=on.")
	} else if p.paused > 0 {
		s.Detail += fmt.Sprintf(" HERALD_SENDING=paused is set on %d of %d gateways, so it needs another one that has this channel.", p.paused, p.nodes)
	}

	if remedy == "" {
		return s
	}

	if s.Reason == delivery.Queued {
		s.Reason = "paused"
	}
	if s.foreseen == "" {
		s.remedy = remedy
	}

	return s
}
