package publishing

import (
	"errors"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"herald/internal/base/recent"
)

const (
	// denialMemory is the minimum time for which a rate limit denial is remembered. It is therefore also the minimum
	// time between two log lines about the same publisher or workspace.
	denialMemory = time.Minute
	maxDenied    = 10_000 // how many publishers or workspaces are remembered

	// These constants limit the total rate of log lines about denied publishers. Log lines about denied workspaces have
	// a separate limit with the same values.
	denialLogBurst = 20
	denialLogEvery = time.Second
)

// LogDenials turns on logging of the publishers and workspaces that exceed their rate limits. Each one is logged at
// most once a minute. Call it before the first publish.
func (p *Publisher) LogDenials(log *slog.Logger) {
	p.denials = &denials{
		log:        log,
		denied:     recent.Map[string, struct{}]{Life: denialMemory, Most: maxDenied},
		publishers: newNameThrottle(),
		workspaces: newNameThrottle(),
	}
}

// denials records who is over a rate limit. A nil *denials records nothing.
type denials struct {
	log        *slog.Logger
	denied     recent.Map[string, struct{}] // the publishers that have recently exceeded their own rate limit
	publishers *nameThrottle
	workspaces *nameThrottle
}

// record records a request that has failed with ErrDenied.
func (d *denials) record(client string, out Outcome, err error) {
	if d == nil {
		return
	}

	if over, ok := errors.AsType[*WorkspaceError](err); ok {
		if d.workspaces.allow(over.Workspace) {
			d.log.Warn("a workspace is over its rate limit", "workspace", over.Workspace, "key", client, "limit", over.Decision.Limit.String())
		}

		return
	}

	d.denied.Set(client, struct{}{})
	if d.publishers.allow(client) {
		d.log.Warn("a key is over its rate limit", "key", client, "limit", out.Decision.Limit.String())
	}
}

// recent reports whether the publisher's own limit has recently rejected a request.
func (d *denials) recent(client string) bool {
	if d == nil {
		return false
	}

	_, ok := d.denied.Get(client)

	return ok
}

// nameThrottle limits log lines, both for each publisher or workspace name and in total. A name that was logged
// recently is suppressed before the total limit is consulted, so one noisy name cannot keep the others out of the log.
type nameThrottle struct {
	mu     sync.Mutex // makes allow atomic
	logged recent.Map[string, struct{}]
	lines  *rate.Limiter
}

func newNameThrottle() *nameThrottle {
	return &nameThrottle{
		logged: recent.Map[string, struct{}]{Life: denialMemory, Most: maxDenied},
		lines:  rate.NewLimiter(rate.Every(denialLogEvery), denialLogBurst),
	}
}

func (t *nameThrottle) allow(name string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()

	_, logged := t.logged.Get(name)
	if logged || !t.lines.Allow() {
		return false
	}

	t.logged.Set(name, struct{}{})

	return true
}
