package channels

import (
	"cmp"
	"slices"
	"testing"
)

// channel is a row of the suite.
type channel struct {
	name     string
	provider string // of a channel that has several
	finding  string // the name of the doctor's finding
	start    func(*testing.T, *service)
	atOnce   int // how many messages a node sends at the same time; 0: more than any scene has

	outage, throttling, credentials fault
	refusals                        []fault // each is played as a run
	broadcasts                      []fault // of one message, while the service accepts others
}

// fault is what a service does with messages, and what must follow.
type fault struct {
	name string
	conduct
	words  string // of the reply, which operators must see
	final  int    // how many recipients lose their message; it is kept for the others
	pauses bool   // /health says paused
	spares bool   // the pause begins before most messages are tried
}

const (
	crowd    = 24 // recipients: more than the 20 after which a run is reported
	shortRun = 5  // recipients for whom an unclear refusal is final
)

var down = conduct{verb: "CONNECT", unheard: true, silent: true}

func rejects(status int, body string) conduct { return conduct{status: status, reply: body} }

func replies(verb, reply string) conduct { return conduct{verb: verb, reply: reply} }

var (
	badKey      = fault{name: "unclear", conduct: rejects(403, `{"reason":"BadJwtToken","endpoint":"{to}"}`), words: "BadJwtToken", final: shortRun}
	badRequest  = fault{name: "any status", conduct: rejects(400, "no such user: {to}"), words: "400"}
	spam        = fault{name: "spam", conduct: replies(".", "554 5.7.1 The message to <{to}> is spam"), words: "is spam", final: shortRun}
	novelReason = fault{name: "unclear", conduct: rejects(400, `{"reason":"NovelReason"}`), words: "NovelReason", final: shortRun}
)

var table = []channel{
	{
		name: "webpush", finding: "webpush delivery", start: startPushService,
		outage:      fault{conduct: down},
		throttling:  fault{conduct: rejects(429, "slow down at {to}"), words: "slow down"},
		credentials: fault{conduct: rejects(401, "invalid token for {to}"), words: "invalid token", final: shortRun},
		refusals: []fault{
			{name: "clear", conduct: rejects(400, `{"reason":"BadWebPushRequest","endpoint":"{to}"}`), words: "BadWebPushRequest", final: crowd},
			badKey,
		},
		broadcasts: []fault{badKey},
	},
	{
		name: "webhook", finding: "webhook delivery", start: startBackend,
		outage:      fault{conduct: down},
		throttling:  fault{conduct: rejects(429, "slow down, {to}"), words: "429"},
		credentials: fault{conduct: rejects(401, "wrong signature for {to}"), words: "401"},
		refusals:    []fault{badRequest},
		broadcasts:  []fault{badRequest},
	},
	{
		name: "email", finding: "e-mail delivery", start: startMailServer, atOnce: 4,
		outage:      fault{conduct: down, words: "the connection failed", pauses: true, spares: true},
		throttling:  fault{conduct: replies("MAIL", "421 4.7.0 Try again later"), words: "Try again later", pauses: true, spares: true},
		credentials: fault{conduct: replies("AUTH", "535 5.7.8 Error: authentication failed"), words: "the login failed: 535", pauses: true, spares: true},
		refusals: []fault{
			{name: "clear", conduct: replies("RCPT", "550 5.1.1 <{to}>: User unknown"), words: "User unknown", final: crowd},
			spam,
			{name: "bare 550", conduct: replies("RCPT", "550 Rejected"), words: "550 Rejected", final: shortRun},
			{name: "quota", conduct: replies("DATA", "550 5.4.5 Daily user sending limit exceeded for {to}"), words: "exceeded for ***@example.com", pauses: true},
			{name: "throttled account", conduct: replies(".", "550 5.2.254 Sender throttled due to continuous invalid recipients errors"), words: "Sender throttled", pauses: true},
			{name: "blocked account", conduct: replies(".", "550 5.7.501 Access denied, spam abuse detected"), words: "spam abuse detected", pauses: true},
		},
		broadcasts: []fault{spam, {name: "no relay", conduct: replies("RCPT", "554 5.7.1 <{to}>: Relay access denied"), words: "Relay access denied"}},
	},
	{
		name: "mobile", provider: "apns", finding: "mobile delivery", start: startAPNs,
		outage:      fault{conduct: down},
		throttling:  fault{conduct: rejects(429, `{"reason":"TooManyRequests"}`), words: "TooManyRequests"},
		credentials: fault{conduct: rejects(403, `{"reason":"InvalidProviderToken"}`), words: "InvalidProviderToken", pauses: true},
		refusals: []fault{
			{name: "clear", conduct: rejects(400, `{"reason":"BadDeviceToken"}`), words: "BadDeviceToken", final: crowd},
			novelReason,
		},
		broadcasts: []fault{novelReason},
	},
	{
		name: "mobile", provider: "fcm", finding: "mobile delivery", start: startFCM,
		outage:      fault{conduct: down},
		throttling:  fault{conduct: rejects(429, `{"error":{"status":"RESOURCE_EXHAUSTED"}}`), words: "RESOURCE_EXHAUSTED"},
		credentials: fault{conduct: rejects(403, `{"error":{"status":"PERMISSION_DENIED"}}`), words: "PERMISSION_DENIED", pauses: true},
		refusals: []fault{
			{name: "clear", conduct: rejects(400, `{"error":{"status":"INVALID_ARGUMENT","message":"{to} is not a valid FCM registration token"}}`), words: "malformed", final: crowd},
		},
	},
	{ // see also TestARunOfRefusalsInExposReceipts
		name: "mobile", provider: "expo", finding: "mobile delivery", start: startExpo,
		outage:      fault{conduct: down},
		throttling:  fault{conduct: rejects(429, `{"errors":[{"code":"TOO_MANY_REQUESTS"}]}`), words: "TOO_MANY_REQUESTS"},
		credentials: fault{conduct: rejects(401, `{"errors":[{"code":"UNAUTHORIZED","message":"{to}"}]}`), words: "UNAUTHORIZED", pauses: true},
	},
}

// eachChannel plays a scene for each row, or for those of the named channels, all at the same time.
func eachChannel(t *testing.T, scene func(*testing.T, channel), only ...string) {
	t.Parallel()
	for _, c := range table {
		if len(only) == 0 || slices.Contains(only, c.name) {
			t.Run(cmp.Or(c.provider, c.name), func(t *testing.T) { t.Parallel(); scene(t, c) })
		}
	}
}

func eachFault(t *testing.T, faults []fault, scene func(*testing.T, fault)) {
	if len(faults) == 0 {
		t.Skip("the row has no such fault")
	}
	for _, f := range faults {
		t.Run(f.name, func(t *testing.T) { t.Parallel(); scene(t, f) })
	}
}
