package retention

import (
	"context"
	"time"

	"herald/internal/redis/janitor"
)

// Plan is what a command-line tool has found out about the deployment's history.
type Plan struct {
	// Decision is what the nodes will do if the operator does not intervene.
	Decision Decision

	facts     Facts
	primaries []janitor.Primary
}

// Plan works out what a node would do with the history, but writes nothing. The argument own holds the settings that
// the command-line tool was explicitly given. If no node is running, Plan assumes a node with those settings, and takes
// any unset ones from the nodes that last ran. Call Adopt first.
func (k *Enforcer) Plan(ctx context.Context, own Policy) (Plan, error) {
	f, stored, err := k.readFacts(ctx)
	if err != nil {
		return Plan{}, err
	}

	if len(f.Nodes) == 0 {
		f.Kept = k.record.AfterStart(own).Policy().OrDefault()
		f.Nodes = []Node{{Name: "this machine", Policy: own.Or(stored.policy()).Or(f.Kept)}}
	}
	if stored.policy() == f.wanted() {
		f.Waited = time.Duration(stored.Waited) * time.Millisecond
	}

	plan := Plan{Decision: Decide(f), facts: f}
	plan.primaries, err = k.o.Janitor.Primaries(ctx)
	if err != nil {
		return plan, err
	}

	for _, p := range plan.primaries {
		f.Memory = k.readMemory(ctx, p, false)

		j, err := k.decideFor(ctx, p, f)
		if err != nil {
			return plan, err
		}
		if j.Action == Delete || (plan.Decision.Action != Delete && j.NeedsMemory) {
			plan.Decision = j.Decision
		}
	}

	return plan, nil
}

// Trim returns how much history the plan deletes if the operator confirms it. If confirmed is true, it also deletes
// that history. Under "auto" the amount is an estimate, because deleting stops as soon as there is room.
func (k *Enforcer) Trim(ctx context.Context, plan Plan, confirmed bool) (Amount, error) {
	f := plan.facts
	f.Confirmed = true

	if v := Decide(f); v.Action == Delete {
		return k.trimToSettings(ctx, plan, v.Stored, confirmed)
	}

	var sum Amount
	for _, p := range plan.primaries {
		f.Memory = k.readMemory(ctx, p, false)

		amount, err := k.makeRoom(ctx, p, f, confirmed)
		sum.add(amount)
		if err != nil {
			return sum, err
		}
	}

	return sum, nil
}

func (k *Enforcer) trimToSettings(ctx context.Context, plan Plan, stored Policy, confirmed bool) (Amount, error) {
	var sum Amount
	for _, p := range plan.primaries {
		s, err := k.measure(ctx, p, measureRange{upTo: plan.facts.Now.Add(-stored.Duration), length: stored.Length})
		if err != nil {
			return sum, err
		}

		sum.add(s.Amount)
	}
	if !confirmed {
		return sum, nil
	}

	if _, err := k.o.Store.Sync(ctx, k.record.With(stored)); err != nil {
		return sum, err
	}
	if err := k.o.Store.writePending(ctx, pendingChange{}); err != nil {
		return sum, err
	}

	k.apply(stored)

	return sum, k.extender.Load().cleanNow(ctx)
}

func (k *Enforcer) makeRoom(ctx context.Context, p janitor.Primary, f Facts, confirmed bool) (Amount, error) {
	j, err := k.decideFor(ctx, p, f)
	if err != nil || j.Action != Delete {
		return Amount{}, err
	}

	before, err := k.measure(ctx, p, measureRange{upTo: j.UpTo})
	if err != nil {
		return Amount{}, err
	}

	if !confirmed {
		needed := f.Memory.Data - j.Target
		if j.Target > 0 && needed < before.Bytes {
			before.Notifications = int64(float64(before.Notifications) * float64(needed) / float64(before.Bytes))
			before.Bytes = needed
		}

		return before.Amount, nil
	}

	if _, err := k.evict(ctx, j); err != nil {
		return Amount{}, err
	}

	left, err := k.measure(ctx, p, measureRange{upTo: j.UpTo})

	return Amount{Notifications: before.Notifications - left.Notifications, Users: before.Users, Bytes: before.Bytes - left.Bytes}, err
}

func (a *Amount) add(other Amount) {
	a.Notifications += other.Notifications
	a.Users += other.Users
	a.Bytes += other.Bytes
}
