package delivery

import (
	"cmp"
	"regexp"
	"time"

	"herald/internal/notify"
	"herald/internal/notify/via"
)

// To add a rule for skipping, add a case to Decide and its words to because. It then holds for single messages,
// digests, the second look and the timeline's forecast, and the timeline shows it from the record. TestDecide is
// the specification.

// Facts are what is known about one notification on one channel. They are gathered step by step, and Decide is
// asked after each, so the zero value of a field must never be a reason to skip.
type Facts struct {
	Channel via.Spec
	UserID  string
	Frame   string // the notification in JSON; "" if it is gone
	Kind    string
	Urgency notify.Urgency

	Gone    bool   // it has expired, or was removed
	Met     string // how the fallback's unless is met (inbox.Notification.Meets); "": it is not
	Visibly bool   // with Met: on a page that the user could see

	Unserved   bool // no node has the channel
	Discarded  bool // the operator has discarded its messages
	Stopped    bool // the repair after a restore has stopped its message
	LeftTopic  bool // it is the copy of a broadcast whose topics the user has left
	NoReceiver bool // the user has no address, browser or phone
	Suppressed bool // the user's address has bounced, and the kind is not locked

	Paused bool // the user has paused notifications, and the message is neither urgent nor resent

	// AwaitsApp means that the app has not returned the user's preferences, and the message is neither a webhook, urgent
	// nor locked.
	AwaitsApp bool

	Stored, Fetched Wishes // the preferences in Redis, and those of HERALD_RECIPIENTS_URL
}

// Wishes are what preferences say about a notification on a channel.
type Wishes struct {
	Muted      Party     // who has turned its kind or its thing off altogether
	TurnedOff  Party     // who has turned the channel off for its kind
	Quiet      bool      // it must respect quiet hours, and they have begun
	QuietUntil time.Time // with Quiet, if it is known
}

// Party is who has made a choice. It is stored, so its values never change.
type Party string

// The parties.
const (
	User        Party = "user"
	Catalogue   Party = "catalogue" // a default in HERALD_KINDS_FILE
	Backend     Party = "backend"   // through the API or HERALD_RECIPIENTS_URL
	Operator    Party = "operator"  // by the gateways' settings, or a discard
	ThingMute   Party = "thing"     // the user, by muting what the notification is about
	InWorkspace Party = "workspace" // the user, in the preferences for its workspace
)

// Action is what to do with a message.
type Action int

// The actions.
const (
	Send Action = iota
	Wait
	Skip
)

// Decision is an action with its reason.
type Decision struct {
	Action Action
	Reason string    // a word without white space, for records and programs; "" with Send
	By     Party     // "" if nobody has chosen it
	Until  time.Time // with Wait, if it is known
}

// Postpones reports whether the message is put aside, until quiet hours end or the app returns the user's preferences.
func (d Decision) Postpones() bool { return d.Reason == QuietHours || d.Reason == NoPreferences }

// Reasons, beside the values of Facts.Met. They are stored, so they never change.
const (
	Removed    = "gone"
	Unserved   = "not_configured"
	Discarded  = "discarded"
	Stopped    = "stopped"
	LeftTopic  = "left_topic"
	Muted      = "muted"
	TurnedOff  = "turned_off"
	NoReceiver = "no_receiver"
	Suppressed = "suppressed"
	QuietHours = "quiet_hours"
	UserPaused = "user_paused"

	NoPreferences = "no_preferences" // it is stored as Queued

	// These come from a queue, not from Decide.
	Queued  = "queued"
	GivenUp = "given_up"
)

// Decide says whether to send a message. It is asked when a fallback is due, before each attempt, for each
// notification of a digest, and by the timeline for what is still pending. The first rule that applies decides.
// A new reason needs its words in because.
func Decide(f Facts) Decision {
	skip := func(reason string, by Party) Decision { return Decision{Action: Skip, Reason: reason, By: by} }
	switch {
	case f.Met != "" && (f.Visibly || !f.Channel.Personal): // a hidden page has not reached the person
		return skip(f.Met, User)
	case f.Gone:
		return skip(Removed, "")
	case f.Stopped:
		return skip(Stopped, Operator)
	case f.Discarded:
		return skip(Discarded, Operator)
	case f.Unserved:
		return skip(Unserved, Operator)
	case f.LeftTopic:
		return skip(LeftTopic, Backend)
	case f.Fetched.Muted != "" || f.Stored.Muted != "":
		return skip(Muted, cmp.Or(f.Fetched.Muted, f.Stored.Muted))
	case f.Stored.TurnedOff != "":
		return skip(TurnedOff, f.Stored.TurnedOff)
	case f.NoReceiver:
		return skip(NoReceiver, "")
	case f.Suppressed:
		return skip(Suppressed, "")
	case f.Channel.Personal && (f.Stored.Quiet || f.Fetched.Quiet):
		until := f.Stored.QuietUntil
		if f.Fetched.QuietUntil.After(until) {
			until = f.Fetched.QuietUntil
		}
		return Decision{Action: Wait, Reason: QuietHours, By: User, Until: until}
	case f.Paused && f.Channel.Personal && !f.Channel.Scheduled: // the others wait in a window (package sendpolicy)
		return skip(UserPaused, User)
	case f.AwaitsApp && f.Channel.Personal:
		return Decision{Action: Wait, Reason: NoPreferences}
	}
	return Decision{Action: Send}
}

// because has the words for each reason to skip, and for "<reason> by <party>" where they differ. "{was|is}" gives a
// verb for the past and for a forecast.
var because = map[string]string{
	notify.FallbackRead:         "it was marked as read in time",
	notify.FallbackSeen:         "it was marked as seen or read in time",
	notify.FallbackAcked:        "a device of the user acknowledged it in time",
	"archived":                  "it was archived in time",
	Removed:                     "the notification was removed first",
	Unserved:                    "no gateway had this channel configured",
	Discarded:                   "the operator {had|has} discarded such messages",
	Stopped:                     StoppedByRepair,
	LeftTopic:                   "the user was removed from the topic",
	Muted:                       "preferences or a default {had|have} its kind muted",
	Muted + " by user":          "the user's preferences {had|have} its kind muted",
	Muted + " by thing":         "the user {had|has} muted the resource that it is about",
	Muted + " by workspace":     "the user's preferences for its workspace {had|have} its kind muted",
	Muted + " by backend":       "the preferences from HERALD_RECIPIENTS_URL {had|have} its kind muted",
	Muted + " by catalogue":     "its kind {was|is} off by default in HERALD_KINDS_FILE, and the user {had|has} not turned it on",
	TurnedOff:                   "this channel {was|is} turned off for its kind",
	TurnedOff + " by user":      "the user's preferences {had|have} this channel turned off",
	TurnedOff + " by workspace": "the user's preferences for its workspace {had|have} this channel turned off",
	TurnedOff + " by catalogue": "this channel {was|is} off by default for its kind in HERALD_KINDS_FILE, and the user {had|has} not turned it on",
	UserPaused:                  "the user {had|has} paused notifications",
	NoReceiver:                  "the user had no receiver",
	Suppressed:                  "the address {was|is} suppressed after an email to it bounced",
}

// Because completes "Not sent, because …". It is "" for a reason that this release does not know.
func (d Decision) Because() string { return tenses.ReplaceAllString(d.words(), "$1") }

// Forecast completes "It will be skipped, because …".
func (d Decision) Forecast() string { return tenses.ReplaceAllString(d.words(), "$2") }

var tenses = regexp.MustCompile(`\{(.*?)\|(.*?)\}`)

func (d Decision) words() string {
	return cmp.Or(because[d.Reason+" by "+string(d.By)], because[d.Reason])
}
