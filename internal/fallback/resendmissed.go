package fallback

import (
	"context"
	"errors"
	"time"

	"herald/internal/fallback/sendpolicy"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// A resend's marker cannot keep two operators apart, because it ends with the resend:
//
//	A and B read that a message has failed.
//	A resends it. The message is sent, and its marker is deleted.
//	B resends it.
//
// So each must first claim the failure that they have read, and only one gets it. A message that fails again has a later
// time, which can be claimed anew.

// resendClaimLife outlasts a request that has read a failure. Later requests read the resend or its outcome instead.
const resendClaimLife = time.Minute

var resendClaimScript = lua.Script("delayed", "resendclaim.lua")

// ErrNothingToResend means that a notification is gone, or is an event that a newer one of its group covers.
var ErrNothingToResend = errors.New("the user has no notification with this id")

// ResendMissed resends a message that has failed or was skipped at missedAt (Unix ms), which the caller must have just
// read. Of all callers that name that time, on any node, only one queues the message. If missedAt is 0, none does. It
// fails like Resend, or with ErrNothingToResend.
func (f *Fallback) ResendMissed(ctx context.Context, userID string, id notify.ID, channel string, missedAt int64) (queued bool, _ error) {
	items, err := f.resendItems(ctx, userID, id, []string{channel})
	if err == nil && len(items) == 0 {
		err = ErrNothingToResend
	}
	if err != nil || missedAt == 0 {
		return false, err
	}

	it := items[0]
	it.Resend = max(it.Resend, missedAt+1) // a skip has no delivery record

	claimed, err := f.claimResend(ctx, it, missedAt)
	if err != nil || !claimed {
		return false, err
	}

	err = f.queueResends(ctx, it)
	if err != nil {
		f.releaseResend(ctx, it)
	}

	return err == nil, err
}

func (f *Fallback) claimResend(ctx context.Context, it *sendpolicy.Item, missedAt int64) (claimed bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, f.budget)
	defer cancel()

	keys := []string{resendClaimsFamily.Of(f.keys, it.UserID)}

	claimed, err := resendClaimScript.Run(ctx, f.rdb, keys, resendField(it.Channel.Name, it.ID), missedAt, resendClaimLife.Milliseconds()).Bool()
	if err != nil {
		return false, redisx.Unavailable("claim a resend", err)
	}

	return claimed, nil
}

// releaseResend lets the operator repeat a request that has failed or was interrupted. After an error, the claim expires.
func (f *Fallback) releaseResend(ctx context.Context, it *sendpolicy.Item) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), f.budget)
	defer cancel()

	f.rdb.ZRem(ctx, resendClaimsFamily.Of(f.keys, it.UserID), resendField(it.Channel.Name, it.ID))
}
