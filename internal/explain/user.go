package explain

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"herald/internal/history"
	"herald/internal/inbox"
	"herald/internal/recipients"
	"herald/notify"
)

// User is what Herald reports about a user. It has no messages: the listener that shows it has no
// authentication.
type User struct {
	UserID string `json:"userId"`
	Known  bool   `json:"known"` // there is anything about the user
	Text   string `json:"text"`  // the most important in a sentence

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

	Timeline
	Private bool `json:"private"` // titles and addresses are included

	Connections []Past `json:"pastConnections"` // the newest first
	Nodes       []Node `json:"nodes"`

	Problem string `json:"problem,omitempty"` // why Redis could not be read; then much is missing
}

// Device is a session, or "token" for all connections with a token.
type Device struct {
	Name string    `json:"name"`
	UpTo notify.ID `json:"acknowledgedUpTo"`
}

// Past is the end of a connection, or a refused connect.
type Past struct {
	At   time.Time `json:"at"`
	Text string    `json:"text"`
}

// Later is a scheduled notification.
type Later struct {
	ID   string    `json:"id"`
	At   time.Time `json:"deliverAt"`
	Kind string    `json:"kind,omitempty"`
}

// listed is how many notifications of each list are shown.
const listed = 20

// User reports on a user, with an explanation for each recent notification.
func (e *Explainer) User(ctx context.Context, userID string) User {
	f := e.ask(ctx, userID)
	u := User{UserID: userID, Nodes: f.nodes, Devices: []Device{}, Timeline: Timeline{Scheduled: []Later{}, Notifications: []Answer{}}, Connections: f.past()}
	if err := e.readLog(ctx, f, &u); err != nil {
		u.Problem = cause(err).Error()
	}
	u.Sessions, u.Browsers = count(ctx, e.Sessions, userID), count(ctx, e.Browsers, userID)
	u.Reachable = e.reachable(ctx, userID)
	if u.Problem == "" {
		u.Stored, u.Email = e.storedPreferences(ctx, userID), e.hasAddress(ctx, userID)
	}
	if e.Preferences != nil {
		if p, err := e.Preferences(ctx, userID); err == nil {
			u.Preferences = &p
		}
	}
	u.addUnsent(f)
	u.sum(f)
	return u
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

// readLog reads what Redis has, and explains the newest notifications.
func (e *Explainer) readLog(ctx context.Context, f facts, u *User) error {
	state, err := e.Broker.Boxes().State(ctx, f.userID)
	if err != nil {
		return err
	}
	u.Unread, u.Unseen, u.LastID, u.ReadUpTo = state.Unread, state.Unseen, state.Last, state.Read
	positions, err := e.Broker.Boxes().Positions(ctx, f.userID)
	if err != nil {
		return err
	}
	for device, upTo := range positions {
		u.Devices = append(u.Devices, Device{device, upTo})
	}
	slices.SortFunc(u.Devices, func(a, b Device) int { return strings.Compare(a.Name, b.Name) })
	later, _, err := e.Schedule.List(ctx, f.userID, "", listed)
	if err != nil {
		return err
	}
	for _, s := range later {
		u.Scheduled = append(u.Scheduled, Later{s.ID, s.At, s.Draft.Kind})
	}
	return e.explainNewest(ctx, f, u, state)
}

func (e *Explainer) explainNewest(ctx context.Context, f facts, u *User, state inbox.State) error {
	page, err := e.Broker.Boxes().Before(ctx, f.userID, notify.MaxID, listed, pageBytes)
	if err != nil {
		return err
	}
	for _, item := range page.Items(state.Read) {
		a := Answer{}
		if item.JSON == "" {
			if a, err = e.missing(ctx, f, item.ID); err != nil {
				return err
			}
		} else {
			a = e.stored(ctx, f, item.ID, inbox.Notification{JSON: item.JSON, Read: item.Read, Archived: item.Archived, Devices: u.devicesWith(item.ID)})
		}
		u.Notifications = append(u.Notifications, a)
	}
	return nil
}

// past lists what happened to the user's connections.
func (f facts) past() []Past {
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

func (u *User) devicesWith(id notify.ID) (devices []inbox.Holder) {
	for _, d := range u.Devices {
		if d.UpTo >= id {
			devices = append(devices, inbox.Holder{Device: d.Name, Acknowledged: true})
		}
	}
	return devices
}

// addUnsent adds the notifications that were never stored.
func (u *User) addUnsent(f facts) {
	for _, e := range f.events() {
		if isUnsent(e) && len(u.Notifications) < 2*listed {
			u.Notifications = append(u.Notifications, f.explainUnsent(e))
		}
	}
	slices.SortStableFunc(u.Notifications, func(a, b Answer) int { return b.At.Compare(a.At) })
}

// sum says the most important in a sentence.
func (u *User) sum(f facts) {
	connections, nodes := 0, 0
	for _, n := range f.nodes {
		if connections += len(n.Connections); len(n.Connections) > 0 {
			nodes++
		}
	}
	has := func(n *int) bool { return n != nil && *n > 0 }
	u.Known = u.LastID != 0 || connections > 0 || len(f.events()) > 0 || len(u.Scheduled) > 0 || has(u.Sessions) || has(u.Browsers) || len(u.Reachable) > 0 || u.Stored != nil || u.Email != nil && *u.Email
	switch {
	case u.Problem != "":
		u.Text = "Redis does not answer, so users get nothing new: " + u.Problem + "."
	case !u.Known:
		u.Text = "Herald knows nothing of this user. Ids are case-sensitive, and must be those that your backend publishes to."
	case connections > 0:
		u.Text = fmt.Sprintf("The user has %s on %s, and %d unread.", many(connections, "open connection"), many(nodes, "gateway"), u.Unread)
	default:
		u.Text = fmt.Sprintf("%s The user has %d unread.", f.offline(Answer{ID: notify.MaxID}).Text, u.Unread)
	}
}

func many(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}
