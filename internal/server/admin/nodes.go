package admin

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"herald/internal/base/capacity"
	"herald/internal/base/processors"
	"herald/internal/delivery"
	"herald/internal/membership"
	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
)

// Warning is a line of a node's log, with level warning or error.
type Warning struct {
	At   time.Time `json:"at"`
	Text string    `json:"text"`

	// MessageOnly says that Text has none of the line's fields, which may name a user. It is always true. The
	// dashboard of release 0.14.0 leaves out a warning without it.
	MessageOnly bool `json:"messageOnly"`
}

// figures are what a node tells about itself to the dashboards of all nodes. Counters start with
// the node.
type figures struct {
	At        time.Time `json:"at"`
	StartedAt time.Time `json:"startedAt"` // tells the page that the counters started anew
	Status    string    `json:"status"`    // ok, or the error of /health/ready
	Detail    string    `json:"detail,omitempty"`

	Connections int     `json:"connections"`
	Users       int     `json:"users"`
	Delivered   uint64  `json:"delivered"`
	MemoryBytes uint64  `json:"memoryBytes"` // that the Go runtime holds from the system
	CPUSeconds  float64 `json:"cpuSeconds"`
	Processors  int     `json:"processors"` // that the node can use
	Routing     string  `json:"routing"`    // pattern or user

	// Notifications, once for each recipient.
	Published uint64 `json:"published"`
	Rejected  uint64 `json:"rejected"`

	Channels map[string]delivery.Report `json:"channels"` // those of the node, by name
	Ceilings []capacity.ReachedLimit    `json:"ceilings,omitempty"`

	Incidents []*module.Incident `json:"incidents,omitempty"`

	Live any `json:"live,omitempty"` // as in /stats.json, once the node has served a live resource

	Warning *Warning `json:"warning,omitempty"` // the last one in the node's log
}

func (a *Admin) figures() figures {
	counters := a.Server.Counters()
	f := figures{
		At: time.Now(), StartedAt: counters.Started, Status: "ok", Delivered: a.Hub.Stats().Delivered,
		MemoryBytes: goMemory(), CPUSeconds: processors.Used().Seconds(), Processors: processors.Most(),
		Routing: string(a.Broker.Bus().SubscriptionStats().Routing), Warning: a.Warning(), Channels: a.reports(),
		Live: a.featureStats()["live"], Published: a.Broker.Published(), Rejected: counters.Rejected,
	}
	f.Connections, f.Users = a.Hub.Count()
	for _, m := range a.Modules {
		if m.Ceilings != nil {
			f.Ceilings = append(f.Ceilings, m.Ceilings()...)
		}
		if m.Incident != nil {
			f.Incidents = append(f.Incidents, m.Incident())
		}
	}
	f.Incidents = slices.DeleteFunc(f.Incidents, func(i *module.Incident) bool { return i == nil })
	if code, detail := a.Server.Readiness(); code != "" {
		f.Status, f.Detail = code, detail
	}
	return f
}

// figuresQuestion is what the dashboard asks all nodes.
const figuresQuestion = "figures"

func (a *Admin) answerFigures(context.Context, []byte) ([]byte, error) {
	return json.Marshal(a.figures())
}

// nodeState is a node in /nodes.json.
type nodeState struct {
	Name    string   `json:"name"`
	Self    bool     `json:"self"` // it is the one that answers this request
	Host    string   `json:"host,omitempty"`
	Listen  string   `json:"listen,omitempty"`
	Version string   `json:"version,omitempty"`
	State   string   `json:"state"`             // ready, draining, unready, silent, old, unknown, lost
	Detail  string   `json:"detail,omitempty"`  // a sentence whose subject is the node
	Figures *figures `json:"figures,omitempty"` // of nodes that answer

	SendingPaused bool `json:"sendingPaused,omitempty"` // it runs with HERALD_SENDING=paused

	// When it died, if its state is lost. Otherwise when the node before it died, at the same place.
	Died *time.Time `json:"died,omitempty"`
}

// nodes is GET /nodes.json: all nodes of the cluster, each asked now, and those that died in the last
// hour. While Redis cannot be read, the list has the nodes that this one last knew of, and "outdated" is true.
func (a *Admin) nodes(w http.ResponseWriter, r *http.Request) {
	hears := a.Broker.Bus().Hears()
	list := []nodeState{}
	for _, answer := range a.Members.Ask(r.Context(), figuresQuestion, nil) {
		list = append(list, newNodeState(answer, hears))
	}

	lost, err := a.Members.Lost(r.Context())
	a.answerJSON(w, r, map[string]any{"nodes": addLost(list, lost), "outdated": err != nil})
}

// addLost adds nodes that have died, the last one first, unless another runs in their place.
func addLost(list []nodeState, lost []membership.About) []nodeState {
	for _, l := range lost {
		i := slices.IndexFunc(list, func(n nodeState) bool { return n.Host == l.Host && n.Listen == l.Listen })
		if i < 0 {
			i, list = len(list), append(list, nodeState{Host: l.Host, Listen: l.Listen, Version: l.Version, State: "lost"})
		}
		if list[i].Died == nil {
			list[i].Died = &l.Died
		}
	}
	return list
}

// newNodeState reads a node's answer. hears says whether answers reach this node.
func newNodeState(a membership.Answer, hears bool) nodeState {
	n := nodeState{Name: a.Node, Self: a.Self, Host: a.About.Host, Listen: a.About.Listen, Version: a.About.Version}
	n.SendingPaused = a.About.SendingPaused

	var f figures
	err := a.Err
	if err == nil {
		err = json.Unmarshal(a.Body, &f)
	}

	switch {
	case err == nil:
		n.Figures = &f
		n.State, n.Detail = readiness(f)
	case errors.Is(err, membership.ErrOld):
		n.State, n.Detail = "old", "is alive, and its version cannot report to this page"
	case errors.Is(err, redisx.ErrUnavailable):
		n.State, n.Detail = "unknown", "cannot be asked, because Redis does not answer"
	case errors.Is(err, membership.ErrSilent) && !hears:
		n.State, n.Detail = "unknown", "cannot be heard, because this node has lost its own subscription"
	case errors.Is(err, membership.ErrSilent):
		n.State, n.Detail = "silent", "has not answered within a second: it hangs, is overloaded, or has lost its subscription"
	default:
		n.State, n.Detail = "silent", "answered with an error: "+err.Error()
	}
	return n
}

func readiness(f figures) (state, detail string) {
	switch f.Status {
	case "ok":
		return "ready", ""
	case "draining":
		return "draining", "is shutting down, and its clients move to other nodes"
	}
	return "unready", "is not ready: " + strings.Replace(f.Detail, "this node", "it", 1)
}
