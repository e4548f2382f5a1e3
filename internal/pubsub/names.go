package pubsub

import (
	"strings"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Control messages have their own channels, because any JSON on user:<id>:events is a notification. The prefix
// comes first, so one ACL rule covers a deployment.

// The Redis keys and channels of this package.

// canaryKey: string; written once a second by each node, to find out whether Redis takes
// writes, on a cluster one for each primary. Lives for canaryTTL. No user's key is like it,
// because no escaped id has a '!'.
func (b *Bus) canaryKey(tag string) string {
	return canaryFamily.Key(b.o.Keys, tag)
}

const canaryTTL = 10 * time.Second

// agreementKey: hash; see agreement.lua. Lives for plainLife after the last write.
func (b *Bus) agreementKey() string { return agreementFamily.Key(b.o.Keys) }

// channel: where a user's frames are published.
func (b *Bus) channel(userID string) string {
	return b.names.Head + redisx.Escape(userID) + ChannelSuffix
}

// SubscriberName is the client name, in CLIENT LIST, of the connection with which a node
// subscribes.
func SubscriberName(node string) string { return "herald-sub-" + node }

// Names are the channels of a Keyspace. Scripts that announce build their channels from them.
type Names struct {
	Head        string // of a user's channel: what is in front of the id
	pattern     string // of the users' channels
	ShardedHead string // of a user's sharded channel
}

// NamesOf returns the channels of k.
func NamesOf(k redisx.Keyspace) Names {
	head := k.Channel("user:")
	return Names{Head: head, pattern: head + "*" + ChannelSuffix, ShardedHead: head + "{"}
}

// The pattern of the users' channels matches some that carry no notifications. Their names
// have a mark in place of a user id, or in front of it. No escaped id contains '!', and other
// nodes ignore what they do not know.
const (
	ChannelSuffix = ":events"
	canaryMark    = "!"       // user:!<node>:events
	ToldMark      = "!read:"  // user:!read:<id>:events carries "<escaped user id> <frame>": frames that are no notifications
	QuietMark     = "!quiet:" // user:!quiet:<id>:events carries the notifications that are stored in quiet hours
)

// A user's sharded channel is in the slot of the user's keys. It carries the frames of channel, and
// those of ToldMark's channel behind a ShardedTold, with which no JSON begins.
const (
	ShardedSuffix = "}" + ChannelSuffix
	ShardedTold   = "!"
)

// shardedChannel returns a sharded channel. tag is an escaped user id, or a canary's.
func (n *Names) shardedChannel(tag string) string { return n.ShardedHead + tag + ShardedSuffix }

// cutSharded returns the tag in a sharded channel.
func (n *Names) cutSharded(ch string) (tag string, ok bool) {
	tag, ok = strings.CutPrefix(ch, n.ShardedHead)
	if !ok {
		return "", false
	}
	return strings.CutSuffix(tag, ShardedSuffix)
}

// appendUser appends a command, such as SUBSCRIBE, with the channels of one user: that of the
// notifications, that of the read position, that of quiet hours, and the one that programs use which
// do not escape the id. The name of a live resource has only one channel.
func (n *Names) appendUser(dst []byte, command, userID string) []byte {
	if tag, ok := strings.CutPrefix(userID, resourceMark); ok {
		return appendBulk(appendCommand(dst, command, 1), n.Head, liveMark, tag, ChannelSuffix)
	}
	escaped := redisx.Escape(userID)
	raw := hasRawChannel(userID, escaped)
	channels := 3
	if raw {
		channels++
	}
	dst = appendCommand(dst, command, channels)
	dst = appendBulk(dst, n.Head, escaped, ChannelSuffix)
	dst = appendBulk(dst, n.Head, ToldMark, escaped, ChannelSuffix)
	dst = appendBulk(dst, n.Head, QuietMark, escaped, ChannelSuffix)
	if raw {
		dst = appendBulk(dst, n.Head, userID, ChannelSuffix)
	}
	return dst
}

// hasRawChannel reports whether other programs may publish to a user without escaping the id,
// as in user:auth0|1:events. A name with '%' is read as escaped, one with a mark in front is
// no user's.
func hasRawChannel(userID, escaped string) bool {
	return len(userID) != len(escaped) && userID[0] != canaryMark[0] && strings.IndexByte(userID, '%') < 0
}

// cut returns what stands in a channel that the pattern matched: an escaped user id, a
// canary's name, or a user id as another program wrote it.
func (n *Names) cut(ch string) (string, bool) {
	id, ok := strings.CutPrefix(ch, n.Head)
	if !ok {
		return "", false
	}
	id, ok = strings.CutSuffix(id, ChannelSuffix)
	return id, ok && id != ""
}

// readUserID returns the user id in a channel's name or a read message. A text with '%' must be
// an escaped id; one without is the id itself, so that other programs may publish to
// user:auth0|1:events. The result is valid until the next call.
func (r *receiver) readUserID(text string) (string, bool) {
	if strings.IndexByte(text, '%') >= 0 {
		var ok bool
		if r.id, ok = redisx.AppendUnescaped(r.id[:0], text); !ok {
			return "", false
		}
		text = view(r.id)
	}
	return text, notify.ValidUserID(text)
}
