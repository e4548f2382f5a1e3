package explain

import "herald/internal/inbox/history"

// Limit: Some causes in a timeline fade. A node remembers who muted a broadcast's copy, and its last 4,096 closed
// connections and rejected publishes, only until it stops. Those causes then turn into offline or disappear, and
// erased turns into never_published. Look soon after an incident.
//
// Limit: A timeline knows little about what was never stored. A muted direct notification has no title, and an
// ephemeral one appears only if it was scheduled or withheld. A kind that is off by default counts as the
// catalogue's choice, even if the user has also turned it off. For a broadcast, not_member describes the present,
// and left_out means excepted or joined too late.

// Cause is why a user did not get a notification, as a word for programs.
type Cause string

// The user has it.
const (
	Delivered Cause = "delivered"
	Read      Cause = "read"
	Archived  Cause = "archived"
)

// EmailOnly means that it was published without a bell item.
const EmailOnly Cause = "email_only"

// It was never stored for the user, or not yet.
const (
	Muted          Cause = "muted"
	RateLimited    Cause = "rate_limited"
	Refused        Cause = "publish_failed"
	Scheduled      Cause = "scheduled"
	Cancelled      Cause = "cancelled"
	Ephemeral      Cause = "ephemeral"
	OtherUser      Cause = "other_user"
	NeverPublished Cause = "never_published"
)

// It is a broadcast of which the user has no copy, or none yet.
const (
	Excepted          Cause = "excepted"
	NotMember         Cause = "not_member"
	LeftOut           Cause = "left_out"
	JobWaiting        Cause = "job_waiting"
	JobRunning        Cause = "job_running"
	JobPaused         Cause = "job_paused"
	AwaitsContact     Cause = "awaits_contact"
	AnnouncementEnded Cause = "announcement_ended"
	UnknownBroadcast  Cause = "unknown_broadcast"
)

// It was stored, and is gone.
const (
	Expired  Cause = "expired"
	Trimmed  Cause = "trimmed"
	TooOld   Cause = "too_old"
	Recalled Cause = "recalled"
	Replaced Cause = "replaced"
	Erased   Cause = "erased"
	DataLost Cause = "data_lost"
)

// It is stored, and waits for a device.
const (
	QuietHours     Cause = "quiet_hours"
	UserPaused     Cause = "user_paused"
	Imported       Cause = "imported"
	Offline        Cause = "offline"
	TokenExpired   Cause = "token_expired"
	SessionRevoked Cause = "session_revoked"
	TooMany        Cause = "too_many_connections"
	TooSlow        Cause = "too_slow"
	ConnectionLost Cause = "connection_lost"
	Misuse         Cause = "protocol_misuse"
	Restarted      Cause = "gateway_restarted"
	ConnectRefused Cause = "connect_refused"
	OpenedLater    Cause = "opened_later"
	Unacknowledged Cause = "unacknowledged"
	NodeDeaf       Cause = "node_deaf"
	RedisDown      Cause = "redis_down"
)

// advice is what to do, by cause. For Muted see unmuting.
var advice = map[Cause]string{
	Delivered: "If the user saw nothing, look at the page, which has acknowledged it. One ack can cover many notifications, including those that the page never got.",
	Read:      "The user's other devices show it as read, and make no sound for it.",

	RateLimited:    "Publish it again after the Retry-After of the response, in parts if it has more recipients than the limit. Or raise the limit that the response names: HERALD_PUBLISH_LIMIT, or HERALD_WORKSPACE_LIMIT for a workspace.",
	Refused:        "Publish it again. gateway doctor says what is wrong with Redis.",
	Scheduled:      "Wait, or cancel it and publish it now.",
	OtherUser:      "Compare the user id that your backend publishes to with the one that the page connects as.",
	NeverPublished: "Compare the id with the answer that the publisher got, and look whether that was an error. A restored backup also lacks newer ids.",

	NotMember:         "Add the user to the topic before you publish. GET /users/<id>/topics lists the user's topics.",
	LeftOut:           "Check except in the request, and when your backend added the user.",
	JobWaiting:        "The dashboard shows the jobs before it.",
	JobRunning:        "The dashboard shows its progress.",
	JobPaused:         "It resumes by itself. gateway doctor says what is wrong with Redis.",
	AwaitsContact:     "The user gets it with the next connect, poll or read of the inbox, unless its kind is muted.",
	AnnouncementEnded: "Publish with a longer ttl to reach users who come less often.",
	UnknownBroadcast:  "Compare the id with the publisher's response. Ephemeral broadcasts, and those older than the retention, leave no record.",

	Expired:  "Publish with a longer ttl, or without one.",
	Trimmed:  "Raise HERALD_LOG_LENGTH, or publish less to one user.",
	TooOld:   "Raise HERALD_LOG_RETENTION.",
	Replaced: "Use another collapse key for what must not replace each other.",
	DataLost: "Let Redis keep its data on disk; gateway doctor says how.",

	Imported:       "The user sees it when the page loads the inbox.",
	QuietHours:     "The user gets it when the quiet hours end. Publish with urgency high what cannot wait.",
	UserPaused:     "The user can resume in the inbox or the preferences. If a notification cannot wait, publish it with urgency high.",
	Offline:        comesWithConnect,
	TokenExpired:   "Let the page get a new token: give herald.js a function that returns one.",
	SessionRevoked: "The user must log in again.",
	TooMany:        "Let the user close other pages, or raise HERALD_MAX_CONNECTIONS_PER_USER.",
	TooSlow:        "The client gets it when it reconnects. Publish less or smaller notifications to one user.",
	ConnectionLost: "The client gets it when it reconnects. If that happens often, set HERALD_PING below the idle time-out of your proxies.",
	Misuse:         "Correct the client; docs/protocol.md has the frames.",
	Restarted:      "The client should be back within seconds. Look whether the load balancer has a gateway that is ready.",
	ConnectRefused: "Look at error and detail of the answer to the client; docs/server-problems.md#users-cant-connect has the causes.",
	OpenedLater:    "Let the page resume with since, or load the inbox. herald.js does both.",
	Unacknowledged: "The page may be frozen, or a proxy may hold the data back. Clients without herald.js must send ack.",
	NodeDeaf:       "Look at /health/ready of that gateway. It delivers what it has missed as soon as it hears Redis again.",
	RedisDown:      "Run gateway doctor.",
}

// ending is what the end of a connection, or a refused connect, tells about its client.
type ending struct {
	cause   Cause
	because string
	weight  int // of several clients of a user, the heaviest explains why none is connected
}

// endings are those by history.Event.Why.
var endings = map[string]ending{
	"1000": {Offline, "the client closed it", 0},
	"4001": {TokenExpired, "its token or session had expired", 2},
	"4002": {SessionRevoked, "its session was revoked, or the user was logged out", 2},
	"4003": {Misuse, "the client sent invalid frames, or too much", 2},
	"4004": {TooMany, "the user had too many connections", 2},
	"4101": {Restarted, "the gateway was stopped, or moved the client to another node", 1},
	"4102": {TooSlow, "the client read too slowly", 2},
	"4103": {ConnectRefused, "the gateway could not serve it", 1},

	history.Lost: {ConnectionLost, "the network, a proxy or the browser dropped it without closing it", 1},
	history.Dead: {ConnectionLost, "the client stopped responding", 1},

	history.TokenExpired: {TokenExpired, "its token had expired", 2},
	history.LoggedOut:    {SessionRevoked, "its token had no iat, or was issued before the user was logged out", 2},
	"rate_limited":       {ConnectRefused, "the user connects too often", 2},
}

// endingOf returns what an event of a connection means.
func endingOf(e history.Event) ending {
	known, ok := endings[e.Why]
	switch {
	case ok:
		return known
	case e.What == history.Refused:
		return ending{ConnectRefused, "the gateway responded with " + e.Why, 1}
	}
	return ending{Misuse, "the client broke the protocol (" + e.Why + ")", 2}
}
