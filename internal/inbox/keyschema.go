package inbox

import (
	"herald/internal/queue/delayed"
	"herald/internal/redis/keyschema"
)

var (
	logKey = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:log", Type: keyschema.Stream, Ends: keyschema.WithLog, Counted: keyschema.Noun{One: "notification", Many: "notifications"},
		Doc:   "the user's notification history, with the stream IDs `<id>-0`",
		Shows: keyschema.ReadBy("notifications"),
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:log:copy", Type: keyschema.Stream, Ends: keyschema.WhenEmpty,
		Doc:   "a history that is being renumbered or shrunk; exists only inside one script",
		Shows: keyschema.Nothing("it exists only inside one script"),
	})
	stateKey = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:state", Type: keyschema.Hash, Ends: keyschema.WithLog, Life: StateAfterLog, Counted: keyschema.Noun{One: "inbox", Many: "inboxes"},
		Doc:   "`last` `seq` `read` `readAt` `seen` `seenAt` `changed` `undone` `imported` `trimmed` `unlisted` `trim1` `evictedFrom` `evictedUpTo` `np` `nw` `paused` `chosenAt` `retries1` `retriesEnd1`, the unread counters `counts1` and `sources1`, which are safe to delete, and `badge1` and `badge1:clearing` for an iPhone's [badge](mobile-push.md#show-the-unread-count-on-the-app-icon)",
		Shows: keyschema.Whole("inbox", showState),
	})
	expiringKey = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:expiring", Type: keyschema.ZSet, Ends: keyschema.WithItem,
		Doc:   "ids of unread notifications with a ttl, by expiry",
		Shows: keyschema.Nothing("it is an index of the notification history"),
	})
	flagsKey = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:flags", Type: keyschema.String, Ends: keyschema.WithLog,
		Doc:   "read and archived states that differ from the read position, 8 bytes each",
		Shows: keyschema.ReadBy("notifications"),
	})
	changesKey = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:changes", Type: keyschema.ZSet, Ends: keyschema.WithLog,
		Doc:   "collapse keys and the waits of their fallbacks (`w`), groups' actors, last events and fallbacks, outcomes of messages (`s`) and the status and host that they share (`d`), and what was removed or updated; members that begin with `1` or `u1` have a group's earlier fallbacks, last messages and urgencies, and the actors and kinds of events that it only counts",
		Shows: keyschema.ReadBy("notifications"),
	})
	editsKey = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:edits", Type: keyschema.Hash, Ends: keyschema.WithItem,
		Doc:   "id → frame after an update or an action",
		Shows: keyschema.ReadBy("notifications"),
	})
	acksKey = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:acks", Type: keyschema.Hash, Ends: keyschema.WithLog,
		Doc:   "device → newest id that it has acknowledged, and when",
		Shows: keyschema.ReadBy("notifications"),
	})
	rangesKey = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:ranges", Type: keyschema.Hash, Ends: keyschema.WithLog,
		Doc:   "device → what it has acknowledged with `after` or `hidden`",
		Shows: keyschema.ReadBy("notifications"),
	})
	indexKey = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:index", Type: keyschema.String, Ends: keyschema.WithLog,
		Doc:   "ids and labels for filters and counts; safe to delete",
		Shows: keyschema.Nothing("it is an index of the notification history"),
	})
	readsKey = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:reads", Type: keyschema.Hash, Ends: keyschema.WithLog,
		Doc:   "device → what it has marked as read, and when",
		Shows: keyschema.ReadBy("notifications"),
	})
	// This key records which broadcasts a user has already been sent. The broker's scripts write and trim it. Package
	// broadcast passes the key's name to those scripts along with each user's copy of a broadcast.
	_ = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:copies", Type: keyschema.ZSet, Ends: keyschema.WithLog, OwnErase: true,
		Doc:   "broadcasts to topics, by their copies' ids",
		Shows: keyschema.Each("broadcasts", ShowCopy),
	})
	// presenceKey is written by package presence, and read by the scripts that publish to nodes. Each of the user's
	// connections removes its entry when it closes.
	presenceKey = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:presence", Type: keyschema.Hash, Ends: keyschema.AfterTime, OwnErase: true, Housekeeping: true,
		Doc:   "node → connections there, and until when valid",
		Shows: keyschema.Nothing("it only routes frames to the nodes that have the user's open connections"),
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
