package broker

import (
	"cmp"
	"embed"
	"maps"
	"strconv"
	"sync"
	"time"

	"herald/internal/base/failpoint"
	"herald/internal/inbox"
	"herald/internal/inbox/resources"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/pubsub"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
)

// publish.lua takes single publishes, many.lua a request to several users, tickets.lua scheduled notifications and
// copies.lua a broadcast's copies. They share steps.lua. Redis creates a script's functions anew in every run, and
// six of them, or five arguments, cost as much as a command. So a call's script has the code for the limit,
// fallbacks, collapse keys and groups only if one of its rows needs it, and expects only the optional values that
// some row has. Redis therefore holds several forms of each script, and learns one when it first replies NOSCRIPT.
// Calls with different forms for one user never share a round trip, so that retry keeps their order.
//
// Loading one entry of a log costs as much as nine simple commands. No script decodes a message, but the
// order of a frame's first fields is part of the stored format.

//go:embed *.lua
var luaFiles embed.FS

var lua = &redisx.Lua{Name: "broker", Files: luaFiles, Uses: []*redisx.Lua{inbox.Lua, recipients.Lua, resources.Lua}, Defaults: settings(Options{}, false)}

// The scripts that publish, by job. Each file says what it is for.
var (
	publishScript = lua.Script("publish", "publish.lua")
	manyScript    = lua.Script("publish", "many.lua")
	ticketsScript = lua.Script("publish", "tickets.lua")
	copiesScript  = lua.Script("publish", "copies.lua")

	// To be printed and linted.
	_ = publishScript.Variant("all", redisx.Settings{"LIMITED": true, "TTLS": true, "FALLBACKS": true, "LATER_STEPS": true, "COLLAPSES": true, "SERIES": true, "GROUPS": true, "THINGS": true, "WORKSPACES": true, "SHARDED": true, "CLUSTERED": true})
)

// features are the optional parts of those scripts. A call's script has only those that its requests need.
type features struct {
	limited, ttls, fallbacks, laterSteps, collapses, groups, things, workspaces bool
	series                                                                      bool
	sharded                                                                     bool // notifications may be announced on the users' sharded channels
}

func (f *features) add(r *request) {
	f.limited = r.admitKey != ""
	for i := range r.drafts {
		d := &r.drafts[i]
		f.ttls = f.ttls || d.TTL != 0 || d.NoBell
		f.fallbacks = f.fallbacks || planned(d)
		f.laterSteps = f.laterSteps || stepOf(d, 1) != nil
		f.collapses = f.collapses || d.CollapseKey != "" || d.Group != nil
		f.series = f.series || d.Series() != ""
		f.groups = f.groups || d.Group != nil
		f.things = f.things || d.About != ""
		f.workspaces = f.workspaces || d.Workspace != ""
	}
}

func (f features) settings() redisx.Settings {
	return redisx.Settings{
		"LIMITED": f.limited, "TTLS": f.ttls, "FALLBACKS": f.fallbacks, "COLLAPSES": f.collapses, "GROUPS": f.groups, "THINGS": f.things,
		"LATER_STEPS": f.laterSteps, "WORKSPACES": f.workspaces, "SHARDED": f.sharded, "SERIES": f.series,
	}
}

type variant struct {
	script *redisx.Script
	features
}

// scripts assembles the variants that a broker needs, when it first does.
type scripts struct {
	settings  redisx.Settings // static
	boxes     *inbox.Boxes    // static; decides how much is stored. nil: the settings do
	assembled sync.Map        // variant → *redisx.Script
}

func (s *scripts) of(v variant) *redisx.Script {
	script, ok := s.assembled.Load(v)
	if !ok {
		all := maps.Clone(s.settings)
		maps.Copy(all, v.settings())
		script = s.assemble(v.script, all)
		s.assembled.Store(v, script)
	}
	return script.(*redisx.Script)
}

func (s *scripts) assemble(script *redisx.Script, settings redisx.Settings) *redisx.Script {
	if s.boxes == nil {
		return script.With(settings)
	}

	return s.boxes.FollowLimits(script, settings)
}

// MixKinds lets a group take events of any kind. Tests call it before the first publish, to make the groups that release
// 0.14.0 has stored.
func (b *Broker) MixKinds() { b.scripts.settings["MIXES_KINDS"] = true }

// settings returns the settings of the scripts, without any feature. Those that commands take are strings.
func settings(o Options, clustered bool) redisx.Settings {
	s := resources.Settings(o.forInbox())
	maps.Copy(s, recipients.Lua.Defaults)
	maps.Copy(s, features{}.settings())
	maps.Copy(s, redisx.Settings{
		"REPLAY": verdictReplay, "MISMATCH": verdictMismatch, "LEFT_OUT": verdictLeftOut, "DENIED": verdictDenied, "FAILED": verdictFailed,
		"SKIPPED": outcomeSkipped, "UNASKED": unasked, "UNANNOUNCED": unannounced, "QUIETLY": quietly,
		"SKIP_MUTED":       strconv.Itoa(int(notify.SkipMuted)),
		"SKIP_MUTED_THING": strconv.Itoa(int(notify.SkipMutedThing)), "SKIP_MUTED_IN_WORKSPACE": strconv.Itoa(int(notify.SkipMutedInWorkspace)),
		"EPHEMERAL_HEAD": notify.EphemeralHead, "QUIET_FIELD": notify.QuietField, "QUIET_MARK": pubsub.QuietMark,
		"URGE_MARK": via.UrgeMark, "MIXES_KINDS": false,

		"RECORD_LIFE": milliseconds(cmp.Or(o.IdempotencyTTL, defaultIdempotencyTTL)),

		"CLUSTERED": clustered, "SINGLE_SERVER": !clustered, "ANNOUNCE_FIRST": failpoint.On(failpoint.AnnounceFirst),
		"ADMIT": cmp.Or(o.Admit, "local function admit() error('there is no limit') end"),
	})
	return s
}

func milliseconds(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }

// First words of a request's line in the script's reply, unless it was published now.
const (
	verdictReplay   = "replay"
	verdictMismatch = "mismatch"
	verdictLeftOut  = "leftout"
	verdictDenied   = "denied"
	verdictFailed   = "failed"
)

const (
	outcomeSkipped = "skipped" // instead of an id; idempotency records have it too
	unannounced    = "-1"      // instead of the number of subscriptions; likewise
	quietly        = "00"      // likewise, in quiet hours; releases read it as 0
	unasked        = "unasked" // instead of admit's result
)
