package inbox

import (
	"cmp"
	"embed"
	"maps"
	"strconv"

	"herald/internal/notify"
	"herald/internal/pubsub"
	"herald/internal/redis/redisx"
)

//go:embed *.lua
var luaFiles embed.FS

// Lua has the scripts of this package, and the files that the scripts of package broker include.
var Lua = &redisx.Lua{Name: "inbox", Files: luaFiles, Defaults: Options{}.Settings()}

// scripts are those that depend on Options.
type scripts struct {
	ack, read, seen, mark, recall, update     *redisx.Script // for many users at once
	action, reached, expire                   *redisx.Script
	snapshot, stateEach, changes, get, follow *redisx.Script
	trim, drop, replan                        *redisx.Script
	progress, evict, events, waits            *redisx.Script
	counts, storeSources                      *redisx.Script
	tidyingSnapshot, tidyingStateEach         *redisx.Script
	getMany, recallItems                      *redisx.Script
}

// tidies makes summary.lua read every inbox.
var tidies = redisx.Settings{"TIDIES": true}

var (
	defaultScripts = scripts{
		ack: Lua.Script("ack", "ack.lua"), read: Lua.Script("state", "read.lua"), seen: Lua.Script("state", "seen.lua"),
		mark: Lua.Script("mark", "mark.lua"), action: Lua.Script("action", "action.lua"), recall: Lua.Script("recall", "recall.lua"),
		update: Lua.Script("update", "update.lua"), reached: Lua.Script("reached", "reached.lua"), expire: Lua.Script("expire", "expire.lua"),
		snapshot: Lua.Script("log", "snapshot.lua"), stateEach: Lua.Script("state", "stateeach.lua"),
		counts: Lua.Script("log", "counts.lua"), storeSources: Lua.Script("log", "storesources.lua"),
		changes: Lua.Script("changes", "changes.lua"), get: Lua.Script("get", "get.lua"), follow: Lua.Script("get", "follow.lua"),
		progress: Lua.Script("reached", "progress.lua"), evict: Lua.Script("sweep", "evict.lua"),
		events: Lua.Script("get", "events.lua"), trim: Lua.Script("sweep", "trim.lua"), replan: Lua.Script("sweep", "replan.lua"),
		drop: Lua.Script("sweep", "drop.lua"), waits: Lua.Script("get", "waits.lua"),
		getMany: Lua.Script("get", "getmany.lua"), recallItems: Lua.Script("recall", "recallitems.lua"),
	}
	indexScript = Lua.Script("log", "index.lua")

	// To be printed and linted.
	_ = defaultScripts.stateEach.Variant("tidy", tidies)
	_ = defaultScripts.mark.Variant("event", redisx.Settings{"REPORT_READ": true})
)

func (b *Boxes) newScripts() scripts {
	o := b.o
	s, settings := defaultScripts, o.Settings()
	settings["CLUSTERED"] = redisx.Clustered(b.rdb)
	for _, script := range []**redisx.Script{&s.ack, &s.read, &s.seen, &s.mark, &s.recall, &s.update, &s.reached, &s.snapshot, &s.stateEach, &s.changes, &s.get, &s.follow, &s.progress, &s.evict, &s.events, &s.trim, &s.drop, &s.replan, &s.waits, &s.getMany, &s.recallItems} {
		*script = b.FollowLimits(*script, settings)
	}
	s.counts = b.FollowLimits(s.counts, settings)
	s.storeSources = b.FollowLimits(s.storeSources, settings)
	maps.Copy(settings, tidies)
	s.tidyingSnapshot, s.tidyingStateEach = b.FollowLimits(defaultScripts.snapshot, settings), b.FollowLimits(defaultScripts.stateEach, settings)
	settings["QUEUE_ITEM"] = queueItem(o.ExpiryEvents)
	s.expire = b.FollowLimits(s.expire, settings)
	settings["QUEUE_ITEM"] = queueItem(cmp.Or(o.ActionEvents, o.ReadEvents))
	s.action = b.FollowLimits(s.action, settings)
	return s
}

// queueItem returns the Lua that event.lua inserts. Without events no script calls it.
func queueItem(e Events) string {
	if e == nil {
		return "local function queueItem() return {} end"
	}
	return e.Lua()
}

// Settings returns the settings of the files in Lua.
func (o Options) Settings() redisx.Settings {
	o = o.withDefaults()
	channels := pubsub.NamesOf(o.Keys)
	settings := redisx.Settings{
		// The channels that nodes subscribe to.
		"CHANNEL_PREFIX": channels.Head, "CHANNEL_SUFFIX": pubsub.ChannelSuffix, "TOLD_MARK": pubsub.ToldMark,
		"SHARDED_PREFIX": channels.ShardedHead, "SHARDED_SUFFIX": pubsub.ShardedSuffix, "SHARDED_TOLD": pubsub.ShardedTold,

		"STORED_HEAD": notify.StoredHead, "STORED_PREV": notify.StoredPrev, "STORED_TS": notify.StoredTS,
		"UNMARKED": markNone, "GONE": markGone, "READ": markRead, "UNREAD": markUnread,
		"ARCHIVED": markArchived, "ARCHIVED_READ": markArchivedRead, "ARCHIVED_UNREAD": markArchivedUnread,
		"HOLE": sortHole, "CHANGED": sortChanged, "COLLAPSE": sortCollapse, "EXPIRED": sortExpired, "REACHED": sortReached,
		"GROUP": sortGroup, "GROUP_MARK": groupMark, "KIND_MARK": notify.KindMark, "EARLIER": sortEarlier, "RELABELED": sortRelabeled, "RECALLABLE": recallable,
		"RUN": sortRun, "REMOVER": sortRemover, "PLANS": sortPlans, "WIDTH": int64(1) << sortBits, "LATE": verdictLate,
		"BADGE_FIELD": BadgeField, "BELOW_BADGE": verdictBelowBadge,
		"DEVICES": maxDevices, "STEP_BYTES": maxStepBytes, "ACK_RANGES": maxAckRanges, "HIDDEN_MARK": hiddenMark,
		"SOURCES_FIELD": sourcesField, "SOURCES_BYTES": maxSourcesBytes, "INDEX_STEP": indexStep, "STORES_COUNTS": !o.SyncedWrites,
		"FAILED":     failedMark,
		"MARK_BYTES": strconv.Itoa(markBytes), "HOLES_FROM": strconv.FormatInt(firstHole, 10), "HOLES_UP_TO": strconv.FormatInt(afterHoles-1, 10),
		"TIDIES": false, "CLUSTERED": false,
		"REPORT_READ": o.ReadEvents != nil, "REPORT_EXPIRED": o.ExpiryEvents != nil, "QUEUE_ITEM": queueItem(o.ReadEvents),
	}
	maps.Copy(settings, o.limitSettings())

	return settings
}
