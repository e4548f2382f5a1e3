package broker

import (
	"context"
	"strconv"
	"strings"

	"herald/internal/inbox"
	"herald/internal/inbox/resources"
	"herald/internal/notify"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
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
	case "offset":
		return strconv.Itoa(c.requests[0].offset)
	case "total":
		return strconv.Itoa(max(len(c.requests[0].allReceipts), len(c.requests[0].drafts)))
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
	r    *request
	i    int  // of its draft in the request
	here bool // this node has a connection of its user
}

// Value implements redisx.Named. It returns "" for what the notification does not need.
func (n row) Value(name string) string {
	b, r, d := n.b, n.r, &n.r.drafts[n.i]
	switch name {
	// Keys.
	case "expiring":
		if d.TTL == 0 && !d.NoBell && !n.features.collapses {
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
	case "mutes":
		if !b.preferences.Catalogue().ObeysMutes(d.Labels()) {
			return ""
		}
		return recipients.MutesFamily.Of(b.o.Keys, d.UserID)
	case "record":
		return r.record
	case "guard":
		return r.guards[n.i].key
	case "condition":
		return r.guards[n.i].needs
	case "fallbackList", "fallbackList2", "fallbackList3", "fallbackList4":
		list, _ := n.fallbackKeys(d, stepIn(name))
		return list
	case "fallbackDue", "fallbackDue2", "fallbackDue3", "fallbackDue4":
		_, due := n.fallbackKeys(d, stepIn(name))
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
	case "noBell":
		return redisx.Flag(d.NoBell)
	case "ephemeral":
		return redisx.Flag(d.Ephemeral)
	case "skip":
		if d.Skip == 0 {
			return ""
		}
		return strconv.Itoa(int(d.Skip))
	case "ttl":
		if d.TTL.Milliseconds() == 0 {
			return ""
		}
		return milliseconds(d.TTL)
	case "here":
		return redisx.Flag(n.here && n.needsPresence())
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
	case "fallback", "fallback2", "fallback3", "fallback4":
		return n.fallback(d, stepIn(name))
	case "eventUrgency":
		if d.Group == nil || d.Urgency == notify.UrgencyLow {
			return ""
		}
		return d.Urgency.String()[:1]
	case "eventDigest":
		if d.Group == nil || !planned(d) || lastSend(d.Fallback) == d.Fallback.After {
			return ""
		}
		return seconds(lastSend(d.Fallback) - d.Fallback.After) // group.lua only needs to know when the last message goes
	case "eventKind":
		return inbox.NoteOf(d).Kind
	case "eventRule":
		return inbox.NoteOf(d).Rule
	case "eventChannels":
		return inbox.NoteOf(d).Channels
	case "mute":
		if !b.preferences.Catalogue().ObeysMutes(d.Labels()) {
			return ""
		}
		return recipients.MuteMember(d.Labels().Thing())
	case "thing":
		if !needsListing(d) {
			return ""
		}
		return resources.Name(d.Labels().Thing())
	case "member":
		if !needsListing(d) || redisx.Escape(d.UserID) == d.UserID {
			return ""
		}
		return d.UserID
	case "editable":
		return redisx.Flag(d.About != "" && strings.HasSuffix(r.guards[n.i].key, "}:scheduled"))
	case "series":
		return d.Series()
	case "signature":
		if d.Series() == "" {
			return ""
		}
		return d.Fallback.Signature()
	case "collapseKey":
		return inbox.ScopedCollapseName(d)
	}

	return b.keys.Named(d.UserID, name)
}

// needsPresence reports whether the script must look up the user's nodes: to choose a channel, or for
// Receipt.Online. Otherwise it takes the user for online. A copy's receipt does not say, so it needs no lookup.
func (n row) needsPresence() bool {
	return n.features.sharded || !n.here && n.r.script != copiesScript
}

// stepIn returns which step a script's name is about, from 0.
func stepIn(name string) int {
	return max(0, strings.IndexByte("1234", name[len(name)-1]))
}

func (n row) fallback(d *notify.Draft, i int) string {
	step := stepOf(d, i)

	switch {
	case step == nil:
		return ""
	case n.r.references != nil:
		return n.r.references[n.i][i]
	}

	return codeOf(d, step)
}

func (n row) fallbackKeys(d *notify.Draft, i int) (list, due string) {
	step := stepOf(d, i)
	if step == nil {
		return "", ""
	}

	return n.b.fallbacks.Of(context.Background(), n.b.rdb, d.UserID, step.After)
}
