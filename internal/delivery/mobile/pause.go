package mobile

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"herald/internal/delivery"
	"herald/internal/due"
	"herald/internal/redisx"
)

// pausedKey: string; why a node has paused an app, for the doctor. It is removed when the app works again, and
// expires pausedFor after the last rejection.
func pausedKey(keys redisx.Keyspace, app string) string { return keys.Key("mobile1:paused:" + app) }

const (
	firstPause, lastPause = 2 * time.Second, time.Minute
	pausedFor             = time.Hour
	maxSuspects           = 20 // devices that are rejected before the credentials count as the cause
)

// appSet is the apps that a node sends with. It never changes.
type appSet struct {
	file   *Apps
	byName map[string]*liveApp
}

// liveApp is an app with what this node knows of its credentials. New credentials get a new one.
type liveApp struct {
	*app
	name   string
	counts *counts // outlasts a change of credentials

	mu       sync.Mutex
	problem  string    // guarded by mu: why it is paused; "" if it is not
	pauses   int       // guarded by mu: probes since it last worked
	until    time.Time // guarded by mu: the next probe
	accepted bool      // guarded by mu: the service has accepted the credentials since the last rejection
	suspects []string  // guarded by mu: the rejected devices, if every rejection of this pause was doubtful

	gathering *receiptRequest // guarded by mu; may be nil
}

// Apps returns the apps in use.
func (c *Channel) Apps() *Apps { return c.apps.Load().file }

// SetApps replaces the apps, and ends the pause of those that have changed. It must not be called concurrently.
func (c *Channel) SetApps(file *Apps) {
	before, next := c.apps.Load().byName, &appSet{file, map[string]*liveApp{}}
	for name, a := range file.byName {
		live := &liveApp{app: a, name: name, counts: &counts{totals: map[string]uint64{}}}
		if old := before[name]; old != nil && old.app == a {
			live = old
		} else if old != nil {
			live.counts = old.counts
		}
		next.byName[name] = live
	}
	c.apps.Store(next)
}

// admit returns 0 if a push may be sent, else the rest of the pause. After a pause one push probes the service.
// While a few devices' tokens could be the cause, the pause is only for those devices.
func (a *liveApp) admit(device string) time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.problem == "" || a.suspects != nil && !slices.Contains(a.suspects, device) {
		return 0
	}
	if wait := time.Until(a.until); wait > 0 {
		return wait
	}
	a.pauses++
	a.until = time.Now().Add(due.Backoff(firstPause, lastPause, a.pauses, 0))
	return 0
}

// record notes what a response says about the credentials, and reports whether that is news.
func (a *liveApp) record(device string, r response) (changed bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if r.verdict != badCredentials {
		changed, a.accepted, a.problem, a.pauses, a.suspects = !a.accepted, true, "", 0, nil
		return changed
	}
	if changed = a.problem == ""; changed {
		a.until = time.Now().Add(firstPause)
	}
	if (changed || a.suspects != nil) && !slices.Contains(a.suspects, device) {
		a.suspects = append(a.suspects, device)
	}
	if !r.doubtful || len(a.suspects) >= maxSuspects {
		a.suspects = nil
	}
	a.accepted, a.problem = false, r.detail
	return changed
}

// judge counts the response to a push, and pauses or resumes its app. The key is only for the doctor, so a
// failure of Redis is ignored.
func (c *Channel) judge(ctx context.Context, a *liveApp, device string, r response) {
	if c.count(a, r); r.verdict == retry || r.verdict == badToken && r.status == 0 { // no word on the credentials
		return
	}
	ctx, cancel := context.WithTimeout(ctx, c.o.Budget)
	defer cancel()
	switch changed := a.record(device, r); {
	case r.verdict == badCredentials:
		if changed {
			c.o.Log.Error("a mobile app is paused, and its pushes are kept", "app", a.name, "error", r.detail)
		}
		c.rdb.Set(ctx, pausedKey(c.o.Keys, a.name), r.detail, pausedFor)
	case changed:
		c.rdb.Del(ctx, pausedKey(c.o.Keys, a.name))
	}
}

// Paused returns why a node has paused an app, "" if none has or Redis fails.
func Paused(ctx context.Context, rdb redisx.Commands, keys redisx.Keyspace, app string) string {
	return rdb.Get(ctx, pausedKey(keys, app)).Val()
}

// The labels of AppStats.Results.
const postponed, ticketed = "postponed", "ticketed"

var labels = map[verdict]string{
	accepted: "sent", gone: "gone", badToken: "bad_token", refused: "refused", retry: "retry", badCredentials: "bad_credentials",
}

type counts struct {
	mu     sync.Mutex
	totals map[string]uint64 // guarded by mu
}

func (c *counts) add(label string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.totals[label]++
}

func (c *Channel) count(a *liveApp, r response) {
	if r.ticket != "" {
		a.counts.add(ticketed)
		return
	}
	a.counts.add(labels[r.verdict])
	if r.verdict != accepted && r.verdict != gone && r.verdict != badCredentials && c.failures.Allow() {
		c.o.Log.Warn("a push to a phone has failed", "app", a.name, "result", labels[r.verdict], "error", r.detail)
	}
}

// Amend implements delivery.Amender. The channel counts as paused while one of its apps is.
func (c *Channel) Amend(r *delivery.Report) {
	r.Add(c.late.Report())
	apps := c.Stats()
	for _, name := range slices.Sorted(maps.Keys(apps)) {
		if why := apps[name].Paused; why != "" && r.LastError != nil {
			r.Paused, r.LastError = true, &delivery.Failure{At: r.LastError.At, Text: "the app " + name + ": " + why}
		}
	}
}

// AppStats is what a node knows of an app.
type AppStats struct {
	Paused  string            // why; "" if it is not
	Results map[string]uint64 // of its attempts, by label
}

// Stats returns the state of each app.
func (c *Channel) Stats() map[string]AppStats {
	all := map[string]AppStats{}
	for name, a := range c.apps.Load().byName {
		st := AppStats{Results: map[string]uint64{postponed: 0, ticketed: 0}}
		for _, label := range labels {
			st.Results[label] = 0
		}
		a.mu.Lock()
		st.Paused = a.problem
		a.mu.Unlock()
		a.counts.mu.Lock()
		maps.Copy(st.Results, a.counts.totals)
		a.counts.mu.Unlock()
		all[name] = st
	}
	return all
}
