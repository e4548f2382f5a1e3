// Package module defines what a feature contributes to a gateway. It depends on neither Fiber nor
// Prometheus: server mounts the routes, internal/server/admin exports the metrics, and internal/app does
// the rest.
package module

import (
	"context"
	"net/url"
	"time"

	"herald/internal/base/capacity"
	"herald/internal/delivery"
	"herald/internal/queue/delayed"
	"herald/internal/redis/janitor"
)

// Module is one feature of a gateway. Every part is optional.
type Module struct {
	// Run is the background work. It gets its own goroutine and must return when ctx ends, which is
	// after the connections have been drained.
	Run func(ctx context.Context)
	// Local says that Run starts at once. Any other Run or Send waits while the Redis of --data first loads.
	Local bool
	// Send is Run for work that sends to other services, which a shutdown must not interrupt and another node must not
	// repeat. Its ctx ends as soon as the shutdown begins, with a due.Drain as the cause.
	Send func(ctx context.Context)
	// Draining is called when the gateway begins to shut down.
	Draining func()
	// Close releases what the module has opened. It is called once, after every Run and Send has returned or
	// if the gateway never runs. Modules are closed in reverse order.
	Close func()

	// Routes are served on the public listener.
	Routes []Route
	// Metrics reports the current values for a scrape of /metrics.
	Metrics func(Metrics)
	// Health adds fields to the response of GET /health.
	Health func(fields map[string]any)
	// Stats adds fields to features in the dashboard's /stats.json. It must not wait for Redis.
	Stats func(fields map[string]any)
	// Pools are the bounded pools that can hold the node back. The dashboard and the doctor say when one does.
	Pools []capacity.Pool
	// Ceilings returns those that the pools of all modules have reached.
	Ceilings func() []capacity.ReachedLimit
	// Outage returns why the gateway cannot use Redis, or "". While there is a cause the node is not ready, and
	// requests that fail because of Redis name it.
	Outage func() string
	// Incident returns what the dashboard's verdict must mention although the node is ready, or nil.
	Incident func() *Incident
	// Reloads are the settings that can change without a restart.
	Reloads []Reload

	// Delivery is a channel on which fallbacks reach users.
	Delivery delivery.Channel
	// PreviewEmail returns a message's e-mail for the demo. The URL, which may be nil, stands in for an unknown app.
	PreviewEmail func(ctx context.Context, m delivery.Message, contents map[string]delivery.EmailContent, app *url.URL) (delivery.EmailPreview, error)

	// Contact is called before the inboxes of users are read, for a connect, a poll or a request. It may
	// store notifications for them, and must handle its own failures.
	Contact func(ctx context.Context, userIDs ...string)

	// Erase removes what the module keeps about a user, for DELETE /users/<id>. It must be safe to
	// retry. An error stops the erasure. The user's declared keys (package keyschema) need it only to go
	// at a certain stage.
	Erase func(ctx context.Context, userID string) error
	// EraseStage says when Erase is called. Modules of the same stage are called in order.
	EraseStage Stage
	// Forget is Erase for queues that all users share. It is called at the stage Log, before the log is removed and,
	// unless there was none, again afterwards. Whoever adds to such a queue must use delayed.While.
	Forget func(ctx context.Context, userID string, where delayed.Trace) error
	// Sweep removes stale keys during a cleanup. It must work in a full Redis.
	Sweep janitor.Chore
	// DataLost is called when the node has found Redis, or one of its shards, empty or set back. It drops
	// what the module remembers of Redis's content, and must not block. Subscribed and Wake follow it.
	DataLost func()

	// The handlers below run in the loop that receives from Redis, so they must not block. No two
	// modules may name the same channel or pattern.

	// Channels are Redis channels to subscribe to (redisx.Keyspace.Channel), with their handlers.
	Channels map[string]func(payload string)
	// Patterns are Redis patterns to subscribe to, with their handlers.
	Patterns map[string]func(channel, payload string)
	// Subscribing is called on each new subscription once Channels and Patterns are subscribed, and before the first
	// notification is delivered.
	Subscribing func()
	// Subscribed is called after each new subscription: messages may have been missed before it.
	Subscribed func()
	// Unsubscribed is called when a subscription is lost. Subscribing follows when there is a new one.
	Unsubscribed func()
	// Wake is called when a node signals that it has queued work (membership.Membership.Signal).
	Wake func()
	// Revoked is called when sessions of a user have been revoked, on any node.
	Revoked func(userID string, handles []string)
}

// Incident is a problem that a node has noticed. The dashboard shows each title once, however many nodes report it.
type Incident struct {
	Title   string    `json:"title"`
	Detail  string    `json:"detail"` // whole sentences
	At      time.Time `json:"at"`
	Ongoing bool      `json:"ongoing,omitempty"`
}

// Stage is a step of erasing a user. Each stage removes something that could recreate the data of a
// later one.
type Stage int

// The stages, in order. The zero value is Remains.
const (
	Credentials Stage = iota - 5 // what lets the user connect
	Connections                  // open connections
	Sources                      // what leads to new notifications or deliveries: schedules, addresses
	Pending                      // work on notifications that were already published
	Log                          // the stored notifications
	Remains                      // everything else
	Erased                       // nothing is left
)

// Reload is a setting that is read again when its files change, and on SIGHUP.
type Reload struct {
	// Setting is the name of the variable. Its file is watched if <Setting>_FILE is given; the
	// setting's field needs the tag reload for that.
	Setting string
	// OtherFiles says that Parse reads files that the setting names. These are watched even without
	// <Setting>_FILE, and Parse then gets no lines.
	OtherFiles bool
	// Parse checks the lines of the file and returns a function that applies them. It must read other
	// files with read, so that changes are noticed. Its error must not contain a secret.
	Parse func(lines []string, read ReadFile) (apply func(), err error)
}

// ReadFile returns the content of a file.
type ReadFile = func(path string) ([]byte, error)
