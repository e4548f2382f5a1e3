package simulation

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const day = 24 * time.Hour

var (
	users      = []string{"ana", "bo", "cy"}
	guests     = []string{"dee", "eli", "fay", "gus", "hal", "ida"} // see guestScene
	everyone   = slices.Concat(users, guests)
	kinds      = []string{"comment.new", "mention", "billing.due", "tips", "news"}
	workspaces = []string{"acme", "beta"}
	topics     = []string{"acme:team", "watchers"}
	builtIn    = []string{"email", "webpush", "mobile", "webhook"}
	channels   = append(slices.Clone(builtIn), "sms")
)

// A life is a deployment and what happens to it. It is plain data, so that it can be shrunk and played again.
type life struct {
	setup
	Steps []step
}

type setup struct {
	Start      time.Time
	Nodes      int
	Cluster    bool
	Catalogue  bool     // the kinds have the locks and defaults of catalogue
	Rules      bool     // HERALD_FALLBACK is fallbackRules
	App        bool     // preferences are also fetched from the app
	Limits     bool     // readers and workspaces have the limits of limits_test.go
	OneClick   bool     // the catalogue narrows it to the thing for comments and mentions
	ShortLog   bool     // inboxes have the length shortLog
	SMS        bool     // the custom channel sms is declared, and the rules are rulesWithSteps
	Registered []string // workspaces

	QuietSummary bool
	Retention    string // HERALD_LOG_RETENTION; default: 90d
	LockedSMS    bool   // the catalogue also locks billing on sms and webpush
	ShortSMS     bool   // the app responds with 413 to a text that shows more than maxTextEvents
}

type action string

const (
	publish       action = "publish"
	edit          action = "edit"   // How: id, ref
	recall        action = "recall" // How: id, whole, item, thing, workspace
	mark          action = "mark"   // How: read, unread, archived, readUpTo, readFilter, seen, acked, received, answered
	resend        action = "resend"
	openPage      action = "open page"
	closePages    action = "close pages"
	prefer        action = "prefer"            // How: PUT, PATCH
	preferInApp   action = "prefer in the app" // How: fail, or down, which does not clear the gateway's cache
	mute          action = "mute"
	unmute        action = "unmute"
	unsubscribe   action = "unsubscribe" // How: all, click, kind, workspace, about, daily
	resubscribe   action = "resubscribe"
	followAdvice  action = "follow advice"
	undo          action = "undo"
	join          action = "join"
	crowd         action = "crowd"        // How: add, remove
	remove        action = "remove"       // How: recall
	deleteTopic   action = "delete topic" // How: send
	leave         action = "leave"        // How: topics
	erase         action = "erase"
	setAddress    action = "set address"
	deleteAddress action = "delete address"
	rejectAddress action = "reject address"
	bounce        action = "bounce"
	complain      action = "complain"
	addDevice     action = "add device"
	endDevice     action = "end device" // How: logout
	outage        action = "outage"     // How: busy
	throttle      action = "throttle"   // How: pause, hold, rate
	discard       action = "discard"    // How: allKinds, allWorkspaces, since, span
	fillLog       action = "fill log"
	repair        action = "repair"
	restart       action = "restart" // after Wait
	stall         action = "stall"
	kill          action = "kill"
	checkpoint    action = "checkpoint"
	awaitCopies   action = "await copies"
	wait          action = "wait" // How: due, race, until

	cancelReminder action = "cancel reminder"
	replay         action = "replay" // repeats a publish with its Idempotency-Key

	setOrigin    action = "set origin"    // from which a wait "until", and the times of withOrigin, count
	missedRecall action = "missed recall" // only in a history: a recall by ID that got 404
)

// A step is one thing that a person, the backend or the world does. If what it refers to is missing, it does nothing.
type step struct {
	ID      int // names its event or edit, and stays when other steps are removed
	Do      action
	How     string
	Backend bool // the backend acts for the user

	User      string
	Target    int // the ID of a publish
	Last      int // that of a span's last publish
	Kind      string
	About     string
	Workspace string
	Topic     string
	Channel   string

	ScheduleKey string

	Event event
	Body  string // of preferences; the time zone of a contact
	Wait  time.Duration
}

// An event is what one publish asks for.
type event struct {
	Users  []string
	Topics []string
	Except []string

	Kind      string
	Workspace string
	About     string
	Group     string
	Actor     string // in a group: nobody, or a person with several events; by default, the event's own author
	Collapse  string
	Urgency   string
	Buttons   bool
	Email     bool // it has the field email
	NoBell    bool
	Padding   int // how many characters are added to its text and to its body
	Ephemeral bool
	TTL       time.Duration
	Delay     time.Duration
	Fallback  fallback
	MoreSteps []fallback // with these, Fallback is one of several steps

	ScheduleKey string // only with a Delay
	Past        bool   // deliverAt has passed; its Delay is a millisecond
	Supersedes  bool   // its Batch begins with another item that has the same ScheduleKey

	Files     fileSet // only with Email
	ReplyList bool    // replyTo has a second address

	Synonyms bool // type for kind, deliverAt for delay
	Batch    bool
	Twice    bool // the request is repeated with its Idempotency-Key
}

// A fallback is one step. Without After it is none.
type fallback struct {
	After    time.Duration
	Digest   time.Duration
	DigestBy string
	Unless   string
	Via      []string
}

// Each version of an event's text, and its author, has a name that occurs nowhere else. Version 0 is
// the published text, and any other is the ID of the edit.
func textOf(event, version int) string { return fmt.Sprintf("note-%d.%d.", event, version) }
func authorOf(event int) string        { return fmt.Sprintf("Author-%d.", event) }

var trace = regexp.MustCompile(`note-(\d+)\.(\d+)\.|Author-(\d+)\.`)

// traces are the events that a text shows or whose authors it names, each with the versions that it shows.
type traces map[int][]int

func tracesIn(text string) traces {
	found := traces{}

	for _, match := range trace.FindAllStringSubmatch(text, -1) {
		id, _ := strconv.Atoi(match[1] + match[3])
		versions := found[id]

		if match[2] != "" {
			version, _ := strconv.Atoi(match[2])
			versions = append(versions, version)
		}

		found[id] = versions
	}

	return found
}

func (t traces) shows(event int) bool { return len(t[event]) > 0 }

func (t traces) names(event int) bool {
	_, ok := t[event]
	return ok
}

func (t traces) String() string {
	var names []string

	for _, event := range slices.Sorted(maps.Keys(t)) {
		if t.shows(event) {
			names = append(names, textOf(event, t[event][0]))
		} else {
			names = append(names, authorOf(event))
		}
	}

	return strings.Join(names, " ")
}
