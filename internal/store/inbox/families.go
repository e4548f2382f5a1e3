package inbox

import (
	"herald/internal/queue/delayed"
	"herald/internal/redis/family"
)

var (
	logKey = family.Declare(family.Family{
		Name: "user:{id}:log", Type: family.Stream, Ends: family.WithLog, Counted: family.Noun{One: "notification", Many: "notifications"},
		Doc:   "the user's notification history, with the stream IDs `<id>-0`",
		Shows: family.ReadBy("notifications"),
	})
	_ = family.Declare(family.Family{
		Name: "user:{id}:log:copy", Type: family.Stream, Ends: family.WhenEmpty,
		Doc:   "a history that is being renumbered or shrunk; exists only inside one script",
		Shows: family.Nothing("it exists only inside one script"),
	})
	stateKey = family.Declare(family.Family{
		Name: "user:{id}:state", Type: family.Hash, Ends: family.WithLog, Life: StateAfterLog, Counted: family.Noun{One: "inbox", Many: "inboxes"},
		Doc:   "`last` `seq` `read` `readAt` `seen` `seenAt` `changed` `undone` `imported` `trimmed` `unlisted` `trim1` `evictedFrom` `evictedUpTo` `np` `nw`, and `badge1` and `badge1:clearing` for an iPhone's [badge](mobile-push.md#show-the-unread-count-on-the-app-icon)",
		Shows: family.Whole("inbox", showState),
	})
	expiringKey = family.Declare(family.Family{
		Name: "user:{id}:expiring", Type: family.ZSet, Ends: family.WithItem,
		Doc:   "ids of unread notifications with a ttl, by expiry",
		Shows: family.Nothing("it is an index of the notification history"),
	})
	flagsKey = family.Declare(family.Family{
		Name: "user:{id}:flags", Type: family.String, Ends: family.WithLog,
		Doc:   "read and archived states that differ from the read position, 8 bytes each",
		Shows: family.ReadBy("notifications"),
	})
	changesKey = family.Declare(family.Family{
		Name: "user:{id}:changes", Type: family.ZSet, Ends: family.WithLog,
		Doc:   "collapse keys, groups' actors, last events and fallbacks, outcomes of messages (`s`) and the status and host that they share (`d`), and what was removed or updated; members that begin with `1` or `u1` have a group's earlier fallbacks, last messages and urgencies",
		Shows: family.ReadBy("notifications"),
	})
	editsKey = family.Declare(family.Family{
		Name: "user:{id}:edits", Type: family.Hash, Ends: family.WithItem,
		Doc:   "id → frame after an update or an action",
		Shows: family.ReadBy("notifications"),
	})
	acksKey = family.Declare(family.Family{
		Name: "user:{id}:acks", Type: family.Hash, Ends: family.WithLog,
		Doc:   "device → newest id that it has acknowledged, and when",
		Shows: family.ReadBy("notifications"),
	})
	rangesKey = family.Declare(family.Family{
		Name: "user:{id}:ranges", Type: family.Hash, Ends: family.WithLog,
		Doc:   "device → what it has acknowledged with `after` or `hidden`",
		Shows: family.ReadBy("notifications"),
	})
	indexKey = family.Declare(family.Family{
		Name: "user:{id}:index", Type: family.String, Ends: family.WithLog,
		Doc:   "ids and labels for filters and counts; safe to delete",
		Shows: family.Nothing("it is an index of the notification history"),
	})
	readsKey = family.Declare(family.Family{
		Name: "user:{id}:reads", Type: family.Hash, Ends: family.WithLog,
		Doc:   "device → what it has marked as read, and when",
		Shows: family.ReadBy("notifications"),
	})
	// Package broadcast names this key in its copies, and the broker's scripts write and trim it.
	_ = family.Declare(family.Family{
		Name: "user:{id}:copies", Type: family.ZSet, Ends: family.WithLog, OwnErase: true,
		Doc:   "broadcasts to topics, by their copies' ids",
		Shows: family.Each("broadcasts", ShowCopy),
	})
	// presenceKey is written by package presence, and read by the scripts that announce. The user's connections remove
	// their entries as they close.
	presenceKey = family.Declare(family.Family{
		Name: "user:{id}:presence", Type: family.Hash, Ends: family.AfterTime, OwnErase: true, Housekeeping: true,
		Doc:   "node → connections there, and until when valid",
		Shows: family.Nothing("it only routes frames to the nodes that have the user's open connections"),
	})
	_ = delayed.Declare(delayed.Declaration{
		Queue: "expiry",
		Doc:   "checks of inboxes for [`notification.expired`](webhooks.md)",
	})
	_ = delayed.Declare(delayed.Declaration{
		Queue: "retention",
		Doc:   "checks of inboxes for expired notifications without a ttl",
	})
)
