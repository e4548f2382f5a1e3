package broker

import (
	"context"
	"strconv"

	"herald/internal/inbox"
	"herald/internal/recipients"
	"herald/internal/redisx"
	"herald/notify"
)

// This file supplies the keys and arguments that the scripts name in their directives (redisx.Lua). To pass
// something new, name it in the Lua file that uses it, and add a case here.

// Value implements redisx.Named for the arguments of the whole call.
func (c *call) Value(name string) string {
	switch name {
	case "deadline":
		return strconv.FormatInt(c.deadline, 10)
	case "window":
		return c.requests[0].admitKey
	case "print":
		return c.requests[0].print
	case "recordLife":
		if c.requests[0].commits {
			return milliseconds(c.b.o.commitLife())
		}
		return milliseconds(c.b.o.IdempotencyTTL)
	}
	panic("broker: a call has no " + name)
}

// row is one notification of a call.
type row struct {
	*call
	r      *request
	i      int  // of its draft in the request
	online bool // its user is known to be, or nobody asks
}

// Value implements redisx.Named. It returns "" for what the notification does not need.
func (n row) Value(name string) string {
	b, r, d := n.b, n.r, &n.r.drafts[n.i]
	switch name {
	// Keys.
	case "log", "state", "changes", "edits", "flags":
		return b.keys.UserKey(d.UserID, name)
	case "expiring":
		if d.TTL == 0 && !n.features.collapses {
			return ""
		}
		return b.keys.Expiring(d.UserID)
	case "presence":
		if !n.needsPresence() {
			return ""
		}
		return b.keys.Presence(d.UserID)
	case "preferences":
		return b.preferences.Keys.Record(d.UserID)
	case "record":
		return r.record
	case "guard":
		return r.guards[n.i].key
	case "condition":
		return r.guards[n.i].needs
	case "fallbackList":
		list, _ := n.fallbackKeys(d)
		return list
	case "fallbackDue":
		_, due := n.fallbackKeys(d)
		return due

	// Fields.
	case "user":
		return redisx.Escape(d.UserID)
	case "tail":
		if n.i > 0 && r.script != ticketsScript && notify.SameTail(d, &r.drafts[n.i-1]) {
			return ""
		}
		return string(notify.AppendTail(make([]byte, 0, 128+len(d.Message)), d))
	case "quiet":
		return redisx.Flag(d.Quiet)
	case "ephemeral":
		return redisx.Flag(d.Ephemeral)
	case "skip":
		if d.Skip == 0 && !(d.Ephemeral && d.Quiet) { // the latter is neither stored nor announced
			return ""
		}
		return strconv.Itoa(int(d.Skip))
	case "ttl":
		if d.TTL.Milliseconds() == 0 {
			return ""
		}
		return milliseconds(d.TTL)
	case "online":
		return redisx.Flag(n.online && n.needsPresence())
	case "kind":
		return recipients.KindOf(d)
	case "policy":
		return b.preferences.Catalogue().Policy(recipients.KindOf(d))
	case "urgent":
		return redisx.Flag(d.Urgency == notify.UrgencyHigh)
	case "print":
		return r.print
	case "name":
		return r.guards[n.i].field
	case "fallback":
		return n.fallback(d)
	case "collapseKey":
		return inbox.CollapseName(d.Replaces())
	}
	panic("broker: a row has no " + name)
}

func (n row) needsPresence() bool { return !n.online || n.features.sharded }

func (n row) fallback(d *notify.Draft) string {
	switch {
	case n.r.references != nil:
		return n.r.references[n.i]
	case planned(d):
		return string(appendCode(nil, d))
	}
	return ""
}

func (n row) fallbackKeys(d *notify.Draft) (list, due string) {
	if !planned(d) {
		return "", ""
	}
	return n.b.fallbacks.In(laneOf(d)).Of(context.Background(), n.b.rdb, d.UserID, d.Fallback.After)
}
