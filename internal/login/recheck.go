package login

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"herald/auth"
)

// ErrOtherUser is auth.ErrNoLogin for cookies that now belong to another user.
var ErrOtherUser = fmt.Errorf("%w as the same user", auth.ErrNoLogin)

// errCopyRejected closes a connection as auth.ErrReplaced does, and suspends its login's push subscriptions as
// auth.ErrNoLogin does.
var errCopyRejected = errors.Join(auth.ErrReplaced, auth.ErrNoLogin)

// Keep returns what a connection keeps for Recheck: the visit, an empty line, and the time of its
// admission (Unix ms). If the app has replaced cookies, their names follow, and the visit is left out.
func (c *Checker) Keep(v Visit, p auth.Principal) Visit {
	if p.Replaced {
		v = ""
	}
	return Visit(fmt.Sprintf("%s\n\n%d %s", v, c.admittedAt(p).UnixMilli(), p.ReplacedNames))
}

// admittedAt returns when the app was asked about a result of Lookup.
func (c *Checker) admittedAt(p auth.Principal) time.Time { return p.Expires.Add(-c.o.TTL) }

// Recheck returns until when a visit, or what Keep made of it, proves its user. It fails as Lookup does,
// and with auth.ErrReplaced if the browser may have newer cookies by now. An app rejects an outdated
// cookie as it does a logout, and one that rotates refresh tokens takes it for theft. So if the app rejects
// what Keep made, the error is both auth.ErrReplaced and auth.ErrNoLogin.
func (c *Checker) Recheck(ctx context.Context, userID string, kept Visit) (time.Time, error) {
	visit, note, open := strings.Cut(string(kept), "\n\n")
	v := Visit(visit)
	if !open {
		r, err := c.confirm(ctx, userID, v, ownCookies)
		return c.expiry(r), err
	}
	ms, replaced, _ := strings.Cut(note, " ")
	unix, _ := strconv.ParseInt(ms, 10, 64) // Keep wrote it
	admitted := time.UnixMilli(unix)

	r, err := Result{Names: replaced}, error(auth.ErrReplaced)
	if v != "" && v.expiredSince(admitted) == "" {
		r, err = c.confirm(ctx, userID, v, keptCopy)
	}
	age := time.Since(admitted)
	switch expired := v.expiredSince(admitted); { // it may have expired during the request
	case expired != "":
		c.closings.note(age, ending{endedYoung, expired})
		err = auth.ErrReplaced
	case r.Names != "":
		c.closings.note(age, ending{keepsReplacing, r.Names})
	case errors.Is(err, auth.ErrNoLogin):
		c.closings.note(age, ending{endedYoung, ""})
	case err != nil:
	case r.Life > 0 && age > time.Duration(r.Life)*time.Second/2: // the browser's value outlives this one
		err = auth.ErrReplaced
	default:
		c.closings.notePassed(age)
	}
	return c.expiry(r), err
}

// confirm looks a visit up again.
func (c *Checker) confirm(ctx context.Context, userID string, v Visit, source cookieSource) (Result, error) {
	if c.outage.tooLong() {
		return Result{}, auth.ErrReplaced
	}
	r, err := c.lookup(ctx, v, Caller{}, source)
	switch {
	case err == nil && r.UserID != userID:
		return Result{}, ErrOtherUser
	case source == keptCopy && errors.Is(err, auth.ErrNoLogin):
		c.forgetResults(ctx, userID, v)
		return Result{}, errCopyRejected
	case r.Replaced, errors.Is(err, errReplacing):
		return r, auth.ErrReplaced
	}
	return r, err
}

// forgetResults makes the app decide the next request of a browser whose copy it has rejected. The browser may send
// the same cookies, whose rejection is cached, or newer ones, whose admission is. Failures are ignored, because a node
// that cannot reach Redis asks the app anyway.
func (c *Checker) forgetResults(ctx context.Context, userID string, rejected Visit) {
	_ = c.Forget(ctx, userID)

	if c.memory != nil {
		c.memory.rejections.Set(rejected.key(), time.Time{})
		return
	}

	_ = c.Cache.Delete(ctx, rejected.key())
}
