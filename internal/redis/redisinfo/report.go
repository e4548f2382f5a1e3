// Package redisinfo examines a Redis server for its operator: a Report of the server's
// state, Findings about problems, and a Sampler that refreshes both and logs changes. Apart
// from Rehearse, it uses only cheap commands: TIME, INFO, CONFIG GET, SLOWLOG GET and CLIENT LIST TYPE
// pubsub; never KEYS, SCAN or MEMORY USAGE. If Redis refuses a command (a managed server,
// a narrow ACL), its section is missing from the Report and Report.Refused names the
// command; that is no error. Sources: redis.io/docs/latest/commands/info,
// …/operate/oss_and_stack/management/{admin, optimization/latency, replication,
// persistence}, and redis.conf of Redis 7.0.
//
// Each node samples every 30 s, and logs a finding when it gets worse, and after three good checks. It also
// logs evicted keys. A finding's steps are in the order that lets the data and the setting survive a restart.
// The findings are:
//
//   - policy: allkeys-*, or volatile-* with maxmemory
//   - memory: 80% of maxmemory, or no maxmemory
//   - persistence: no append-only file, or a failed save
//   - replication: Redis is a replica, or a replica is silent for 10 s
//   - clients: 80% of maxclients, or doubled (by over 100) in ten minutes
//   - round trip: 5 ms or more
//   - clock: a second or more from the gateway's
//   - subscriber buffer: half full
//   - slow log: commands of 10 ms or more
//   - cache hit ratio: below 80% of at least 1,000 lookups in ten minutes
//
// gateway doctor also tries each command on every primary, a subscription and WAIT. It leaves no keys, and
// fails only for problems that lose or reject something.
package redisinfo

import "time"

// Report is the state of Redis at one time. A section is nil if Redis refused its command.
// Sizes are in bytes; counters run since the start of Redis.
type Report struct {
	At        time.Time     `json:"at"`
	RoundTrip time.Duration `json:"roundTripNanoseconds"` // median of the probes
	Slowest   time.Duration `json:"slowestNanoseconds"`   // of the probes
	Probes    int           `json:"probes"`
	// Clock is Redis's clock minus this node's, exact to half a round trip; nil if Redis
	// refuses TIME.
	Clock *time.Duration `json:"clockDifferenceNanoseconds,omitempty"`

	Info        *Info        `json:"info,omitempty"`
	Config      *Config      `json:"config,omitempty"`
	SlowLog     *SlowLog     `json:"slowLog,omitempty"`
	Subscribers *Subscribers `json:"subscribers,omitempty"`
	Refused     []string     `json:"notPermitted,omitempty"` // commands that Redis refused or does not have
	Missing     []string     `json:"missingCommands,omitempty"`

	// Of a Redis Cluster: its primaries, those that answer and the addresses of the others. The
	// sections above sum them up.
	Servers []Report `json:"servers,omitempty"`
	Silent  []string `json:"silentServers,omitempty"`
	Addr    string   `json:"addr,omitempty"` // of one of Servers

	isManaged    bool   // the server does not know CONFIG, as opposed to denying it to this user
	settingsFile string // Circumstances.SettingsFile, while the report is examined
}

// OnDisk reports whether the server is known to keep its data on disk.
func (r Report) OnDisk() bool { return r.Info != nil && r.Info.Disk != nil }

// Info is INFO.
type Info struct {
	Version string        `json:"version"` // the version of Redis that it is, or is compatible with
	Product string        `json:"product"` // name and version: Redis 7.0.15, Valkey 8.0.1
	Mode    string        `json:"mode"`    // standalone, sentinel, cluster
	RunID   string        `json:"runId"`   // changes with each restart
	Uptime  time.Duration `json:"uptimeNanoseconds"`

	HidesLimit   bool  `json:"hidesLimit,omitempty"`   // it may have a maxmemory, but does not report one
	NoConfigFile bool  `json:"noConfigFile,omitempty"` // CONFIG REWRITE cannot work
	SystemMemory int64 `json:"-"`                      // of its machine, in bytes; 0: unknown

	UsedMemory  int64  `json:"usedMemoryBytes"`
	MaxMemory   int64  `json:"maxMemoryBytes"` // 0: no limit
	Policy      string `json:"maxMemoryPolicy"`
	EvictedKeys int64  `json:"evictedKeys"`
	ExpiredKeys int64  `json:"expiredKeys"`
	Disk        *Disk  `json:"disk,omitempty"` // nil if the data is in memory

	Keys         int64 `json:"keys"`         // of all databases
	ExpiringKeys int64 `json:"expiringKeys"` // those that have a lifetime
	Hits         int64 `json:"keyspaceHits"`
	Misses       int64 `json:"keyspaceMisses"`

	Clients    int64 `json:"connectedClients"`
	MaxClients int64 `json:"maxClients"` // 0: unknown
	Blocked    int64 `json:"blockedClients"`
	Rejected   int64 `json:"rejectedConnections"` // refused because of MaxClients

	Loading        bool      `json:"loading"`
	AOF            bool      `json:"aofEnabled"`
	AOFWrite       string    `json:"aofLastWriteStatus"` // ok, err; "" if unknown
	AOFRewrite     string    `json:"aofLastRewriteStatus"`
	Save           string    `json:"rdbLastSaveStatus"`
	LastSave       time.Time `json:"rdbLastSave"` // Redis's start if it never saved
	UnsavedChanges int64     `json:"rdbChangesSinceLastSave"`

	Role        string    `json:"role"` // master or slave, as INFO says
	Replicas    []Replica `json:"replicas,omitempty"`
	PrimaryLink string    `json:"primaryLink,omitempty"` // of a replica: up or down
}

// Replica is a replica in a primary's INFO.
type Replica struct {
	Addr  string        `json:"addr"`
	State string        `json:"state"`          // online, or on the way there
	Lag   time.Duration `json:"lagNanoseconds"` // since its last acknowledgement, in whole seconds; one is normal
	Bytes int64         `json:"lagBytes"`       // not acknowledged
	// Writes is what Kvrocks reports in place of Lag and Bytes.
	Writes int64 `json:"lagWrites,omitempty"`
}

// Config is CONFIG GET.
type Config struct {
	AppendFsync    string        `json:"appendFsync"`
	Save           string        `json:"save"`                         // "" if Redis writes no snapshots
	SlowerThan     time.Duration `json:"slowLogSlowerThanNanoseconds"` // negative: there is no slow log
	PubSubLimit    BufferLimit   `json:"pubSubOutputBufferLimit"`
	KeyspaceEvents string        `json:"notifyKeyspaceEvents"` // "" if there are none
	MinReplicas    int64         `json:"minReplicasToWrite"`
	FullCoverage   bool          `json:"clusterRequireFullCoverage"`

	// Of Kvrocks.
	NoWAL      bool `json:"walDisabled,omitempty"`
	SyncWAL    bool `json:"walSync,omitempty"`
	StrictKeys bool `json:"luaStrictKeyAccessing,omitempty"`
}

// BufferLimit is what may wait for a subscriber before Redis drops it: more than
// Hard, or more than Soft for longer than SoftFor. 0 is no limit.
type BufferLimit struct {
	Hard    int64         `json:"hardBytes"`
	Soft    int64         `json:"softBytes"`
	SoftFor time.Duration `json:"softNanoseconds"`
}

// SlowLog is the part of SLOWLOG GET that took SlowCommand or longer.
type SlowLog struct {
	Entries []SlowEntry `json:"entries"` // newest first
	newest  int64       // id of the newest entry of any duration; -1 if there is none
}

// SlowCommand is the duration from which a command counts as slow: all other commands wait
// for it.
const SlowCommand = 10 * time.Millisecond

// SlowEntry is one slow command, without its arguments.
type SlowEntry struct {
	ID      int64         `json:"id"`
	At      time.Time     `json:"at"` // by Redis's clock, whole seconds
	Took    time.Duration `json:"tookNanoseconds"`
	Command string        `json:"command"`       // GET, CONFIG GET
	Key     string        `json:"key,omitempty"` // pattern of the first key: user:{…}:log; "" if it has none or tells none
	Client  string        `json:"client,omitempty"`
}

// Subscribers is CLIENT LIST TYPE pubsub.
type Subscribers struct {
	Count   int   `json:"count"`
	Largest int64 `json:"largestBufferBytes"` // output buffer of the slowest
	Own     int64 `json:"ownBufferBytes"`     // output buffer of the connection with that name
	Found   bool  `json:"ownFound"`           // there is a connection of that name
}
