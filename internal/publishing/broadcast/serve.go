package broadcast

import (
	"context"
	"slices"

	"herald/internal/notify"
	"herald/internal/publishing/broker"
)

// serve gives a copy to those of some users who are still members: a job may have read its page long ago.
// After a recall nobody is. They are the first of left users. It returns a receipt for each, to be counted.
func (j *job) serve(ctx context.Context, users []string, left int64) (receipts []broker.Receipt, err error) {
	var members []string
	var copied []broker.Receipt
	if !j.r.recalled {
		err = j.b.paced(ctx, len(users), left, len(j.r.draft.Message), func() error {
			if members, err = j.b.recipientsAmong(ctx, j.r, users); err == nil && len(members) > 0 {
				copied, err = j.copy(ctx, members)
			}
			return err
		})
	}
	if err != nil || len(members) == len(users) {
		return copied, err
	}
	others := without(users, members)
	barred, err := j.b.bar(ctx, j.id, others)
	if err != nil {
		return nil, err
	}
	for _, user := range users {
		if len(members) > 0 && members[0] == user {
			receipts, members, copied = append(receipts, copied[0]), members[1:], copied[1:]
			continue
		}
		if r := barred[0]; !r.Repeated || r.Skip != 0 && !j.r.recalled {
			barred[0] = broker.Receipt{}
		}
		receipts, barred = append(receipts, barred[0]), barred[1:]
	}
	return receipts, nil
}

func without(users, some []string) []string {
	return slices.DeleteFunc(slices.Clone(users), func(user string) bool { return slices.Contains(some, user) })
}

// copy publishes the copies of some members. The broker leaves out a user who has no list of topics, so that
// one who is being erased gets nothing. A member lacks that list only if its shard has lost it.
func (j *job) copy(ctx context.Context, users []string) ([]broker.Receipt, error) {
	publish := func() ([]broker.Receipt, error) {
		return j.b.publishGuarded(j.id, j.r.draft, users, func(drafts []notify.Draft, copies []broker.Copy) ([]broker.Receipt, error) {
			return j.b.copy(ctx, drafts, copies)
		})
	}
	receipts, err := publish()
	lacking := leftOut(users, receipts)
	if err != nil || lacking == nil {
		return receipts, err
	}
	if err := j.b.members.Repair(ctx, j.r.audience.Topics, lacking); err != nil {
		return nil, err
	}
	return publish()
}

// bar makes sure that no node gives users a copy of a job any more. The receipts tell who has one already.
func (b *Broadcasts) bar(ctx context.Context, id string, users []string) ([]broker.Receipt, error) {
	return b.publishGuarded(id, notify.Draft{Skip: skipBarred}, users, func(drafts []notify.Draft, copies []broker.Copy) ([]broker.Receipt, error) {
		return withoutForeign(b.broker.PublishCopies(ctx, drafts, copies))
	})
}

type publishFunc func([]notify.Draft, []broker.Copy) ([]broker.Receipt, error)

// publishGuarded publishes a job's draft to those of users who have a list of topics, or else one of deleted topics.
func (b *Broadcasts) publishGuarded(id string, d notify.Draft, users []string, publish publishFunc) ([]broker.Receipt, error) {
	receipts, err := publish(b.copiesOf(id, d, users, b.topics.Topics))
	lacking := leftOut(users, receipts)
	if err != nil || lacking == nil {
		return receipts, err
	}

	retried, err := publish(b.copiesOf(id, d, lacking, b.topics.Former))
	if err != nil {
		return nil, err
	}

	for i := range receipts {
		if receipts[i].LeftOut {
			receipts[i], retried = retried[0], retried[1:]
		}
	}

	return receipts, nil
}

func leftOut(users []string, receipts []broker.Receipt) (lacking []string) {
	for i, receipt := range receipts {
		if receipt.LeftOut {
			lacking = append(lacking, users[i])
		}
	}

	return lacking
}

// copiesOf returns what the broker needs to publish a job's draft to the users whose key guard exists.
func (b *Broadcasts) copiesOf(id string, d notify.Draft, users []string, guard func(user string) string) ([]notify.Draft, []broker.Copy) {
	drafts, copies := make([]notify.Draft, len(users)), make([]broker.Copy, len(users))
	for i, user := range users {
		drafts[i], copies[i] = d, broker.Copy{Key: b.copiesKey(user), Name: id, If: guard(user)}
		drafts[i].UserID = user
	}
	return drafts, copies
}
