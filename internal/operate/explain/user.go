package explain

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/plural"
	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/recipients"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// User is what Herald reports about a user. It adds to the timeline what operators need.
type User struct {
	UserID string `json:"userId"`
	Known  bool   `json:"known"` // there is anything about the user
	Text   string `json:"text"`  // the connections and the unread count, or why there are none

	PlainText string `json:"plainText"` // Text in support's words

	Summary *Summary `json:"summary,omitempty"` // absent with Problem
	Repairs []Past   `json:"repairs,omitempty"`

	Lead *Lead `json:"newestFailure,omitempty"` // only on the first page

	Unread   int       `json:"unread"`
	Unseen   int       `json:"unseen"`
	LastID   notify.ID `json:"lastId"`
	ReadUpTo notify.ID `json:"readUpTo"`
	Devices  []Device  `json:"devices"` // that have acknowledged notifications

	Sessions    *int                    `json:"sessions,omitempty"`     // live ones; absent if another program keeps them
	Browsers    *int                    `json:"browsers,omitempty"`     // that take push messages
	Reachable   []string                `json:"reachableVia,omitempty"` // further channels on which the user has a device
	Email       *bool                   `json:"email,omitempty"`        // whether an address is stored; absent without a mail server
	Preferences *recipients.Preferences `json:"preferences,omitempty"`  // of HERALD_RECIPIENTS_URL

	Mutes     []notify.Thing `json:"mutes,omitempty"` // the newest first
	MoreMutes bool           `json:"moreMutes,omitempty"`

	Workspaces     map[string]recipients.Document `json:"workspacePreferences,omitempty"` // the first by id
	MoreWorkspaces bool                           `json:"moreWorkspaces,omitempty"`

	WorkspaceNames map[string]string    `json:"workspaceNames,omitempty"` // by id, of the registered ones in this report
	KindLabels     map[string]KindLabel `json:"kindLabels,omitempty"`     // by kind or pattern, likewise

	// As in Timeline.
	Notifications []Answer             `json:"notifications"`
	Next          *int64               `json:"next"`
	Note          string               `json:"note,omitempty"`
	Scheduled     []Later              `json:"scheduled"`
	Stored        *recipients.Document `json:"storedPreferences"`
	Profile

	Connections []Past `json:"pastConnections"` // the newest first
	Nodes       []Node `json:"nodes"`

	Problem string `json:"problem,omitempty"` // why Redis could not be read; then much is missing
}

// Device is a session, or "token" for all connections with a token.
type Device struct {
	Name string    `json:"name"`
	UpTo notify.ID `json:"acknowledgedUpTo"`
}

// Past is the end of a connection, a refused connect, or a repair.
type Past struct {
	At   time.Time `json:"at"`
	Text string    `json:"text"`
}

// User is Report for the newest page.
func (e *Explainer) User(ctx context.Context, userID string) User {
	return e.Report(ctx, Query{UserID: userID})
}

// Report reports on a user, with a page of the timeline. q must have no Reference.
func (e *Explainer) Report(ctx context.Context, q Query) User {
	f := e.ask(ctx, q.UserID)
	u := User{UserID: q.UserID, Nodes: f.nodes, Devices: []Device{}, Connections: f.past()}
	var state inbox.State
	t, err := e.summarized(ctx, f, q)
	u.Summary, u.Repairs = t.Summary, t.Repairs
	u.Notifications, u.Next, u.Note, u.Scheduled, u.Stored, u.Profile = t.Notifications, t.Next, t.Note, t.Scheduled, t.Stored, t.Profile
	if err == nil {
		state, err = e.Broker.Boxes().State(ctx, q.UserID)
	}
	if err == nil {
		err = e.addMutes(ctx, &u)
	}
	if err == nil {
		err = e.addWorkspaces(ctx, &u)
	}
	if err == nil {
		err = e.addWorkspaceNames(ctx, f, &u)
	}
	if err == nil {
		u.Known, err = e.hasKeys(ctx, q.UserID)
	}
	if err == nil && q.Before == 0 {
		u.Lead, err = e.lead(ctx, f, t.Notifications)
	}
	if err != nil {
		u.Problem, u.Summary = cause(err).Error(), nil
		u.addUnsent(f)
	} else if e.Email {
		u.Email = new(f.contact.Email != "")
	}
	u.Unread, u.Unseen, u.LastID, u.ReadUpTo = state.Unread, state.Unseen, state.Last, state.Read
	for _, device := range slices.Sorted(maps.Keys(f.positions)) {
		u.Devices = append(u.Devices, Device{device, f.positions[device]})
	}
	u.Sessions, u.Browsers = count(ctx, e.Sessions, q.UserID), count(ctx, e.Browsers, q.UserID)
	u.Reachable, u.Preferences = e.reachable(ctx, q.UserID), f.fetched()
	e.addKindLabels(&u)
	u.sum(f)
	return u
}

func (e *Explainer) addMutes(ctx context.Context, u *User) error {
	mutes, next, err := e.Broker.Preferences().ListMutes(ctx, u.UserID, &notify.Selection{}, "", listed)
	for _, mute := range mutes {
		u.Mutes = append(u.Mutes, mute.Thing)
	}
	u.MoreMutes = next != ""

	return err
}

func (e *Explainer) addWorkspaces(ctx context.Context, u *User) (err error) {
	u.Workspaces, err = e.Broker.Preferences().GetWorkspaces(ctx, u.UserID)

	ids := slices.Sorted(maps.Keys(u.Workspaces))
	for _, id := range ids[min(len(ids), listed):] {
		delete(u.Workspaces, id)
		u.MoreWorkspaces = true
	}

	return err
}

func (e *Explainer) addWorkspaceNames(ctx context.Context, f *facts, u *User) error {
	ids := slices.Collect(maps.Keys(u.Workspaces))
	for _, thing := range u.Mutes {
		ids = append(ids, thing.Workspace)
	}

	for _, id := range ids {
		if _, err := e.readName(ctx, f, id); err != nil {
			return err
		}
	}

	u.WorkspaceNames = maps.Clone(f.names)
	maps.DeleteFunc(u.WorkspaceNames, func(_, name string) bool { return name == "" })

	return nil
}

// hasKeys reports whether Redis has anything of a user, in any feature.
func (e *Explainer) hasKeys(ctx context.Context, userID string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, e.Journal.budget)
	defer cancel()

	var keys []string
	for _, f := range keyschema.OfUsers(func(f *keyschema.Family) bool { return !f.Housekeeping }) {
		keys = append(keys, f.Of(e.Keys, userID))
	}

	// One by one, because the slot may be migrating.
	replies := make([]*redis.IntCmd, len(keys))
	redisx.PipelineEach(ctx, e.Redis, keys, func(p redisx.Pipeline, i int) { replies[i] = p.Exists(ctx, keys[i]) })

	for _, reply := range replies {
		if err := reply.Err(); err != nil {
			return false, redisx.Unavailable("look for a user's keys", err)
		}
		if reply.Val() > 0 {
			return true, nil
		}
	}

	return false, nil
}

// reachable names the further channels on which the user has a device.
func (e *Explainer) reachable(ctx context.Context, userID string) (names []string) {
	for _, ch := range e.Channels {
		if addressed, ok := ch.(delivery.Addressed); ok && via.Newer(ch.Spec().Name) && ch.Spec().Several {
			if has, _ := addressed.HasReceiver(ctx, userID); has { // User.Problem reports a failure of Redis
				names = append(names, ch.Spec().Name)
			}
		}
	}
	return names
}

// count returns nil if the number is not known.
func count(ctx context.Context, of func(context.Context, string) (int, error), userID string) *int {
	if of == nil {
		return nil
	}
	n, err := of(ctx, userID)
	if err != nil {
		return nil
	}
	return &n
}

// past lists what happened to the user's connections.
func (f *facts) past() []Past {
	list := []Past{}
	for _, e := range f.events() {
		text := ""
		switch {
		case len(list) == listed:
			return list
		case e.What == history.Refused:
			text = "A connect was refused, because " + endingOf(e).because
		case e.What != history.Closed:
			continue
		case e.Opened.IsZero() || e.ID == 0 && e.At.Sub(e.Opened) < time.Second:
			text = "A connection ended at once: " + endingOf(e).because
		default:
			text = fmt.Sprintf("A connection (%s) ended after %v: %s", e.Via, e.At.Sub(e.Opened).Round(time.Second), endingOf(e).because)
		}
		if e.Times > 1 {
			text += fmt.Sprintf(" (%d times)", e.Times)
		}
		list = append(list, Past{e.At, text + "."})
	}
	return list
}

// addUnsent lists what the nodes remember while Redis cannot be read.
func (u *User) addUnsent(f *facts) {
	u.Notifications = []Answer{}
	for _, e := range f.events() {
		if isUnsent(e) && len(u.Notifications) < listed {
			u.Notifications = append(u.Notifications, f.explainUnsent(e).finished())
		}
	}
}

// sum sets Known and Text.
func (u *User) sum(f *facts) {
	connections, nodes, atLeast := 0, 0, ""
	for _, n := range f.nodes {
		if n.More || n.Silent != "" {
			atLeast = "at least "
		}
		if connections += len(n.Connections); len(n.Connections) > 0 {
			nodes++
		}
	}
	hasSessions := u.Sessions != nil && *u.Sessions > 0
	personal := func(a Answer) bool { return a.Cause != AwaitsContact } // an announcement waits for any id
	u.Known = u.Known || connections > 0 || len(f.events()) > 0 || hasSessions || slices.ContainsFunc(u.Notifications, personal)
	switch unread := many(u.Unread, "unread notification"); {
	case u.Problem != "":
		u.Text = "Redis does not respond, so users get nothing new: " + u.Problem + "."
	case !u.Known:
		u.Text = "Herald knows nothing of this user. Ids are case-sensitive, and must be those that your backend publishes to. " +
			"Notifications older than the retention leave no trace."
	case connections > 0:
		u.Text = fmt.Sprintf("The user has %s on %s, and %s.", atLeast+many(connections, "open connection"), many(nodes, "gateway"), unread)
		u.PlainText = fmt.Sprintf("The user is online, and has %s.", unread)
	default:
		u.Text = fmt.Sprintf("%s The user has %s.", f.offline(Answer{ID: notify.MaxID}).Text, unread)
	}

	u.PlainText = cmp.Or(u.PlainText, forSupport(u.Text))
}

func many(n int, what string) string { return plural.Count(int64(n), what) }
