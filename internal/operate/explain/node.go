package explain

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/recipients"
)

// Question is what nodes ask each other: its arguments are a user id, the answer is a Node.
const Question = "user"

// Node is what one node reports about a user.
type Node struct {
	Name   string `json:"name"`
	Host   string `json:"host,omitempty"`
	Silent string `json:"silent,omitempty"` // why the node has not answered; the rest is empty then

	Problem     string          `json:"problem,omitempty"` // why it is not ready
	Connections []Connection    `json:"connections"`
	More        bool            `json:"more,omitempty"` // it has more than maxConnections
	Events      []history.Event `json:"events"`         // the newest, in order
	Since       time.Time       `json:"since"`          // older events are forgotten
}

// Connection is an open connection of a user.
type Connection struct {
	Session   string    `json:"session,omitempty"` // its handle; absent with a token
	Transport string    `json:"transport"`
	Opened    time.Time `json:"openedAt"`
	Position  notify.ID `json:"position,omitempty"` // it was sent everything up to here
	Waiting   int       `json:"waitingBytes"`       // that the client has not taken yet
	Resumed   bool      `json:"resumed"`            // the client said what it had

	First     notify.ID `json:"first,omitempty"`     // it was sent nothing before this id
	Replaying bool      `json:"replaying,omitempty"` // it is still being sent what it has missed
}

// Limits on a node's answer, which must not exceed membership.MaxBody.
const (
	maxConnections = 50
	maxEvents      = 100
)

// Answer is this node's answer to Question.
func (e *Explainer) Answer(_ context.Context, args []byte) ([]byte, error) {
	userID := string(args)
	n := Node{Problem: e.Problem(), Connections: []Connection{}, Events: []history.Event{}}
	for _, v := range e.Hub.Views(userID) {
		if v.Code == 0 {
			n.Connections = append(n.Connections, Connection{v.Session, e.Transport(v.Framing), v.Opened, v.Position, v.Waiting, v.Resumed, v.First, !v.Live})
		}
	}
	n.More = len(n.Connections) > maxConnections
	n.Connections = n.Connections[:min(len(n.Connections), maxConnections)]

	events, since := e.History.Of(userID)
	n.Events = append(n.Events, events[max(0, len(events)-maxEvents):]...)
	if n.Since = since; since.IsZero() {
		n.Since = e.started
	}
	return json.Marshal(n)
}

// Written returns to which devices of a user a notification was written, and when. They are handles of
// sessions, and "token" for connections with a token. Nodes remember the connections that are open, and
// those that closed recently. Those of a node that does not answer are missing.
func (e *Explainer) Written(ctx context.Context, userID string, id notify.ID) map[string]time.Time {
	return e.ask(ctx, userID).written(Answer{ID: id, At: time.UnixMilli(int64(id))})
}

// ask returns what the nodes report about a user.
func (e *Explainer) ask(ctx context.Context, userID string) *facts {
	f := &facts{userID: userID, searched: map[notify.ID]bool{}, origins: map[notify.ID]notify.ID{}, channels: map[string]channelFacts{}, registered: map[string]registered{}}
	f.seriesFirst = map[notify.ID]notify.ID{}
	f.choices = map[notify.Thing]*recipients.Choice{}
	f.groupThings, f.groups = map[notify.ID]notify.Thing{}, map[notify.ID]*inbox.Group{}
	f.lastGoneAt = map[notify.ID]time.Time{}
	f.answers, f.names = map[notify.ID]Answer{}, map[string]string{}
	f.askApp = sync.OnceValues(func() (recipients.Preferences, error) { return e.fetchPreferences(ctx, userID) })
	for _, a := range e.Ask(ctx, Question, []byte(userID)) {
		var n Node
		err := a.Err
		if err == nil {
			err = json.Unmarshal(a.Body, &n)
		}
		if err != nil {
			n = Node{Silent: err.Error()}
		}
		n.Name, n.Host = a.Node, a.About.Host
		f.nodes = append(f.nodes, n)
		f.sending.add(a)
	}
	f.sending.shared = e.Sending != nil && e.Sending.Paused()
	f.sending.restored = f.sending.shared && e.Sending.Cached().Restored()
	f.sending.wentBack = f.sending.restored && e.Sending.Cached().WentBack
	return f
}
