package simulation

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/tests/model/site"
)

// A player takes a life's steps against a site, and writes the history.
type player struct {
	t    testing.TB
	site *site.Site
	app  *app
	history

	people    map[string]person
	owners    map[string]string // the user of each address and device
	pages     map[string][]*site.Page
	mailbox   map[string]site.Message // each user's last e-mail
	undos     map[string]undoForm
	publishes map[int]sentPublish // by step ID
	origin    time.Time           // see setOrigin
	received  int                 // how many of the site's messages were collected
	ending    bool                // the next rest is the last
	unsure    bool                // the current step got a 503
	mayReject bool                // the current request may get 400
}

// play runs a life on a new site, and then lets time pass until nothing is pending.
func play(t testing.TB, l life, options site.Options) *history {
	p := newPlayer(t, l.setup, options)
	defer p.site.Close()

	for _, s := range l.Steps {
		p.take(s)
	}

	p.finish()

	return &p.history
}

func newPlayer(t testing.TB, s setup, options site.Options) *player {
	p := &player{
		t:         t,
		history:   history{setup: s, People: map[string][]change{}},
		people:    map[string]person{},
		owners:    map[string]string{},
		pages:     map[string][]*site.Page{},
		mailbox:   map[string]site.Message{},
		undos:     map[string]undoForm{},
		publishes: map[int]sentPublish{},
	}

	p.start(options)

	return p
}

func (p *player) start(options site.Options) {
	options.Start = p.Start
	options.Nodes = p.Nodes
	options.Cluster = p.Cluster
	options.SMS = p.SMS
	options.Env = append(slices.Clip(options.Env), "HERALD_LOG_RETENTION="+cmp.Or(p.Retention, "90d"))
	if p.QuietSummary {
		options.Env = append(options.Env, "HERALD_QUIET_SUMMARY=on")
	}

	if p.Catalogue {
		options.KindsFile = p.catalogue()
	}

	if p.Rules {
		rules, _ := p.rules()
		options.Env = append(options.Env, "HERALD_FALLBACK="+rules)
	}

	if p.Limits {
		options.Env = append(options.Env, limitSettings...)
	}

	if p.ShortLog {
		options.Env = append(options.Env, fmt.Sprint("HERALD_LOG_LENGTH=", shortLog))
	}

	if p.App {
		p.app = startApp(p.t)
		options.Env = append(options.Env, p.app.settings()...)
	}

	p.site = site.Start(p.t, options)
	p.origin = p.site.Now()
	p.register(p.Registered)

	if p.App {
		p.app.setClock(p.site.Now)
	}

	if p.ShortSMS {
		p.site.LimitSMS(exceedsTextLimit)
	}
}

func (p *player) register(names []string) {
	for _, workspace := range names {
		p.backend("PUT", "/workspaces/"+workspace, string(encode(registrationOf(workspace))))
	}
}

// take performs a step, and records it if it did something.
func (p *player) take(s step) {
	e := entry{step: s}
	e.From = p.site.Now()
	e.Body = withPauseEnd(withHours(withOrigin(s.Body, p.origin), p.people[s.User], e.From), e.From)
	p.unsure = false

	if p.perform(&e) {
		e.To = p.site.Now()
		e.Unsure = p.unsure
		p.Entries = append(p.Entries, e)
	}

	p.collect()
}

func (p *player) perform(e *entry) bool {
	switch e.Do {
	case publish:
		return p.publish(e)
	case replay:
		return p.replay(e)
	case cancelReminder:
		return p.cancelReminder(e)
	case edit:
		return p.edit(e)
	case recall:
		return p.recall(e)
	case resend:
		return p.resend(e)
	case mark:
		return p.mark(e)
	case join, crowd, remove, deleteTopic:
		return p.changeTopic(e)
	case openPage, closePages:
		return p.browse(e)
	case outage, throttle, discard, repair, restart, stall, kill:
		return p.disturb(e)
	case fillLog:
		return p.fillLog(e)
	case followAdvice:
		return p.followAdvice(e)
	case setOrigin:
		p.origin = e.From
		return false
	case checkpoint:
		p.rest()
		return false
	case awaitCopies:
		p.awaitCopies()
		return false
	case wait:
		p.wait(e.step)
		return false
	default:
		return p.changePerson(e)
	}
}

// wait moves the clock. In a race, the next steps meet the work that has become due.
func (p *player) wait(s step) {
	p.rest()

	if s.How == "due" {
		due := p.untilDue()
		if due == 0 {
			return
		}

		s.Wait = min(s.Wait, due)
	}

	if s.How == "until" {
		s.Wait = p.origin.Add(s.Wait).Sub(p.site.Now()).Truncate(time.Second)
		if s.Wait <= 0 {
			return
		}
	}

	p.jump(s.Wait)

	if s.How != "race" {
		p.rest()
	}
}

// untilDue returns how long to wait for the next message, or 0 if none is pending.
func (p *player) untilDue() time.Duration {
	now := p.site.Now()

	next := nextDue(&p.history, now)
	if !next.Before(never) {
		return 0
	}

	return (earlier(next, now.Add(8*day)).Sub(now) + 70*time.Second).Truncate(time.Second)
}

func (p *player) jump(d time.Duration) {
	p.collect()
	p.say("%s pass", d)

	e := entry{step: step{Do: wait, Wait: d}}
	e.From = p.site.Now()
	p.site.Advance(d)
	e.To = p.site.Now()

	p.Entries = append(p.Entries, e)
}

// finish waits for what is pending, and then for a day more, in which nothing may come again.
func (p *player) finish() {
	p.take(step{Do: repair})
	p.rest()

	// The waits grow, because each costs a rest.
	began := p.site.Now()
	for due := p.untilDue(); due > 0 && p.site.Now().Sub(began) < 10*day; due = p.untilDue() {
		least := min(p.site.Now().Sub(began), 5*time.Hour).Truncate(time.Second)

		p.jump(max(least, due))
		p.rest()
	}

	p.jump(day + time.Hour)
	p.ending = true
	p.rest()

	if isCurrent() {
		p.Failures = p.failures()
	}
}

// rest lets the gateway do all that is due, and looks at the bells and timelines.
func (p *player) rest() {
	if p.rested() {
		return
	}

	r := rest{Bells: map[string][]item{}, Timelines: map[string][]row{}, Summaries: map[string]summary{}}

	r.From = p.site.Now()
	p.site.Settle()
	r.To = p.site.Now()

	known := slices.DeleteFunc(slices.Clone(everyone), func(user string) bool { return !p.mayKnow(user) })

	for i, user := range known {
		// Timelines are half of a life's cost, so users take turns unless something has changed for them. Once the
		// guests have come, there are so many users that the same goes for bells, and a guest's timeline waits its turn.
		hasTurn := i == len(p.Rests)%len(known) || p.ending

		if hasTurn || (p.acted(user) && !slices.Contains(guests, user)) {
			r.Timelines[user], r.Summaries[user] = p.timeline(user)
		}

		if hasTurn || p.acted(user) || len(known) <= len(users) {
			r.Bells[user] = p.bell(user)
		}
	}

	r.Looked = span{r.To, p.site.Now()}
	p.Rests = append(p.Rests, r)
	p.collect()
}

// timeline asks again if the gateway says that it has run out of time, as it may on a very busy machine.
func (p *player) timeline(user string) (rows []row, email summary) {
	unfinished := func(r row) bool { return strings.Contains(r.Note, "did not finish") }

	await.True(p.t, "a complete timeline", func() bool {
		var timeline struct {
			Notifications []row
			Summary       struct{ Email summary }
		}
		p.get("/users/"+user+"/timeline?limit=100", &timeline)
		rows = timeline.Notifications
		email = timeline.Summary.Email

		return !slices.ContainsFunc(rows, unfinished)
	})

	return rows, email
}

// rested reports whether no step has done anything since the last rest.
func (p *player) rested() bool {
	if len(p.Entries) == 0 {
		return true
	}

	return len(p.Rests) > 0 && p.Rests[len(p.Rests)-1].From.After(p.Entries[len(p.Entries)-1].To)
}

// acted reports whether a step since the last rest has named the user.
func (p *player) acted(user string) bool {
	return len(p.Rests) == 0 || slices.ContainsFunc(p.Entries, func(e entry) bool {
		named := e.User == user || (slices.Contains(guests, user) && slices.Contains(e.Event.Users, user))

		return named && e.To.After(p.Rests[len(p.Rests)-1].To)
	})
}

// mayKnow reports whether any step has named the user, which saves looking at those of other lives.
func (p *player) mayKnow(user string) bool {
	for i := range p.Entries {
		e := &p.Entries[i]
		if _, ok := e.Receipts[user]; ok || e.User == user {
			return true
		}
	}

	return false
}

func (p *player) bell(user string) []item {
	var open, archived struct {
		Items []item
		Read  int64 // the position up to which all are read
	}

	p.get("/users/"+user+"/inbox?limit=100", &open)
	p.get("/users/"+user+"/inbox?limit=100&archived=true", &archived)

	items := append(open.Items, archived.Items...)
	for i := range items {
		items[i].Read = cmp.Or(items[i].Read, new(items[i].ID <= open.Read))
		items[i].Traces = tracesIn(string(items[i].Message) + string(items[i].Group.Actors))
	}

	return items
}

// collect adds the messages that have arrived since it was last called.
func (p *player) collect() {
	for _, got := range p.site.Received()[p.received:] {
		p.received++

		m := message{At: got.At, Channel: got.Channel, To: got.To, User: p.owners[got.To], Traces: tracesIn(got.Text)}
		m.Whole = fmt.Sprint(got.Header, got.Text)
		if m.Channel == "webhook" || m.Channel == "sms" {
			m.User = m.To
		}

		if strings.HasPrefix(m.User, bystander) {
			continue
		}

		if m.Channel == "email" {
			p.mailbox[m.User] = got
			m.layout = layoutOf(got.Plain, got.HTML)
			m.From = got.Header.Get("From")
			m.Subject = got.Subject
			m.ReplyTo = got.Header.Get("Reply-To")
			m.Files = attachmentLabels(got.Files)
			m.Invitations = invitationLabels(got.Invitations)
		}

		p.Messages = append(p.Messages, m)
		p.Script = append(p.Script, fmt.Sprintf("%s     => %s to %s: %s", clock(m.At), m.Channel, m.To, m.Traces))
	}
}

func (p *player) say(format string, args ...any) {
	p.Script = append(p.Script, clock(p.site.Now())+" "+fmt.Sprintf(format, args...))
}

// request repeats a request that gets 503, as the manual says. It accepts 404, which ends a step.
func (p *player) request(send func() site.Response) site.Response {
	response := send()

	for tries := 0; response.Status == http.StatusServiceUnavailable && tries < 300; tries++ {
		p.unsure = true
		time.Sleep(100 * time.Millisecond)
		response = send()
	}

	rejected := p.mayReject && response.Status == http.StatusBadRequest
	if response.Status >= 300 && response.Status != http.StatusNotFound && !rejected {
		p.t.Fatalf("the last request got %d %s:\n%s", response.Status, response.Body, strings.Join(p.Script, "\n"))
	}

	return response
}

func (p *player) backend(method, path, body string, header ...string) site.Response {
	p.say("%s %s %.600s", method, path, abridged(body))

	return p.noted(p.request(func() site.Response { return p.site.Backend(method, path, body, header...) }))
}

// forUser sends one of the user's own requests, or the backend's version of it.
func (p *player) forUser(e *entry, method, path, body string) site.Response {
	if e.Backend {
		return p.backend(method, "/users/"+e.User+path, body)
	}

	p.say("%s: %s %s %s", e.User, method, path, body)

	return p.noted(p.request(func() site.Response { return p.site.User(e.User, method, path, body) }))
}

func (p *player) noted(response site.Response) site.Response {
	if response.Status >= 300 {
		p.Script[len(p.Script)-1] += fmt.Sprintf(" (%d)", response.Status)
	}

	return response
}

func (p *player) get(path string, into any) {
	p.decode(p.request(func() site.Response { return p.site.Backend("GET", path, "") }), into)
}

func (p *player) decode(response site.Response, into any) {
	err := json.Unmarshal(response.Body, into)
	if err != nil {
		p.t.Fatalf("%v: %s", err, response.Body)
	}
}
