package simulation

import (
	"cmp"
	"fmt"
	"html"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"herald/tests/model/site"
)

// changePerson takes a step that changes a user's settings, and records what they are afterwards.
func (p *player) changePerson(e *entry) bool {
	next := p.people[e.User].clone()

	var changed bool

	switch e.Do {
	case setAddress, deleteAddress, rejectAddress, bounce, complain:
		changed = p.changeAddress(e, &next)
	case addDevice, endDevice:
		changed = p.changeDevice(e, &next)
	case unsubscribe:
		changed = p.unsubscribe(e, &next)
	case undo:
		changed = p.undo(e, &next)
	default:
		changed = p.changeChoices(e, &next)
	}

	if !changed {
		return false
	}

	done := span{e.From, p.site.Now()}

	lostZone := p.people[e.User].Zone != "" && next.Zone == "" && e.Do != erase
	if lostZone || slices.Contains([]action{prefer, unsubscribe, resubscribe, undo, complain, leave}, e.Do) {
		p.readPreferences(e.User, &next)
	}

	p.record(e, done, next)

	return true
}

func (p *player) record(e *entry, s span, next person) {
	next.HasUnsubscribed = next.HasUnsubscribed || next.OffInPanel || len(next.Unsubscribes) > 0

	p.people[e.User] = next
	p.People[e.User] = append(p.People[e.User], change{s, next, e.step, e.Refused, e.Referred})
}

// readPreferences takes the stored documents as they are. judgeChoices checks them.
func (p *player) readPreferences(user string, into *person) {
	path := "/users/" + user + "/preferences"

	into.General = preferences{}
	p.get(path, &into.General)

	into.Workspaces = map[string]preferences{}
	for _, workspace := range workspaces {
		var stored preferences
		p.get(path+"/workspaces/"+workspace, &stored)
		into.Workspaces[workspace] = stored
	}
}

func (p *player) changeChoices(e *entry, next *person) bool {
	switch e.Do {
	case prefer:
		p.prefer(e, next)

	case resubscribe:
		next.OffInPanel = false

		only := scope{e.Kind, e.Workspace}
		body := encode(object{"userAsked": true, "kind": e.Kind, "workspace": e.Workspace})

		if e.Backend || e.Workspace == "" {
			p.backend("POST", "/users/"+e.User+"/resubscribe", string(body))
		} else {
			p.forUser(e, "POST", "/preferences/resubscribe", string(encode(object{"workspace": e.Workspace})))
		}

		next.Unsubscribes = slices.DeleteFunc(next.Unsubscribes, func(s scope) bool { return only == scope{} || only == s || only == scope{Workspace: s.Workspace} })

	case preferInApp:
		if p.app == nil {
			return false
		}

		p.changeApp(e, next)

	case mute, unmute:
		if e.About == "" {
			return false
		}

		method := map[action]string{mute: "PUT", unmute: "DELETE"}[e.Do]

		path := "/inbox/mutes/" + e.About + e.exactQuery()
		if e.How == "query" {
			path = "/inbox/mutes" + e.exactQuery("about", e.About)
		}

		p.forUser(e, method, path, "")
		next.Mutes[thingOf(e.Workspace, e.About)] = e.Do == mute

	case leave:
		path := "/users/" + e.User + "/workspaces/" + e.Workspace
		if e.How == "topics" {
			path += "?topics=" + e.Workspace + ":*"
		}

		p.backend("DELETE", path, "")
		maps.DeleteFunc(next.Mutes, func(thing string, _ bool) bool { return strings.HasPrefix(thing, thingOf(e.Workspace, "")) })

	case erase:
		p.take(step{Do: closePages, User: e.User})
		p.backend("DELETE", "/users/"+e.User, "")
		delete(p.mailbox, e.User)

		p.forgetFetch(e.User, next)
		*next = person{App: next.App, AppFails: next.AppFails}
	}

	return true
}

// prefer writes her preferences. Only quiet hours without a zone may be rejected.
func (p *player) prefer(e *entry, next *person) {
	path := "/preferences"
	if e.Workspace != "" {
		path += "/workspaces/" + e.Workspace
	}

	p.mayReject = lacksZone(e.Body)
	response := p.forUser(e, e.How, path, e.Body)
	p.mayReject = false

	e.Refused = response.Status == http.StatusBadRequest
	e.Referred = strings.Contains(string(response.Body), "/resubscribe")

	if e.Refused {
		return
	}

	if strings.Contains(e.Body, `"email":true`) && !e.Backend {
		next.Unsubscribes = nil
		next.OffInPanel = false
	}

	if !e.Backend && e.Workspace == "" && strings.Contains(e.Body, `"*":{"email":false}`) {
		next.OffInPanel = true
	}
}

func (p *player) changeAddress(e *entry, next *person) bool {
	path := "/users/" + e.User + "/contact"

	if e.Do != setAddress && next.Address == "" {
		return false
	}

	switch e.Do {
	case setAddress, deleteAddress:
		next.Address = ""
		next.Zone = e.Body
		next.Suppressed = false
		next.Rejected = false

		if e.Do == deleteAddress {
			p.backend("DELETE", path, "")
			delete(p.mailbox, e.User)
			break
		}

		next.Address = fmt.Sprintf("%s%d@example.com", e.User, e.ID)
		p.owners[next.Address] = e.User
		p.backend("PUT", path, string(encode(object{"email": next.Address, "timezone": next.Zone})))

	case rejectAddress:
		p.say("the mail server rejects %s from now on", next.Address)
		p.site.RejectAddress(next.Address)
		next.Rejected = true

	default:
		return p.report(e, next)
	}

	return true
}

// reportCountsFor is how long after an email each of a provider's reports counts, less an hour to be sure.
var reportCountsFor = map[action]time.Duration{bounce: 7*day - time.Hour, complain: 90*day - time.Hour}

// report is the provider's event about the last e-mail to her address.
func (p *player) report(e *entry, next *person) bool {
	last := p.mailbox[e.User]
	if last.To != next.Address || e.From.Sub(last.At) > reportCountsFor[e.Do] || p.mayRepeat(last.At) {
		return false
	}

	// A second complaint about one e-mail is a repetition, which must not undo a resubscribe.
	if e.Do == complain && p.did(complain, span{last.At, e.From}) {
		return false
	}

	p.restBefore(e) // a provider reports an e-mail only after the gateway has finished sending it
	p.say("the provider reports: %s, %s", next.Address, e.Do)

	if e.Do == bounce {
		p.site.Bounce(next.Address)
		next.Suppressed = true
	} else {
		p.site.Complain(next.Address)
		next.Unsubscribes = append(next.Unsubscribes, scope{})
	}

	return true
}

func (p *player) changeDevice(e *entry, next *person) bool {
	if e.Do == addDevice {
		add := map[string]func(string) string{"webpush": p.site.AddBrowser, "mobile": p.site.AddPhone}[e.Channel]
		device := add(e.User)

		p.say("%s registers %s for %s", e.User, device, e.Channel)
		p.owners[device] = e.User
		next.Devices[device] = e.Channel

		return true
	}

	devices := next.receivers(e.User, e.Channel)
	if len(devices) == 0 {
		return false
	}

	if e.How == "logout" {
		path := map[string]string{"webpush": "/push/subscriptions", "mobile": "/devices"}[e.Channel]
		p.backend("DELETE", "/users/"+e.User+path, "")
		maps.DeleteFunc(next.Devices, func(_, channel string) bool { return channel == e.Channel })

		return true
	}

	p.say("the push service drops %s", devices[0])
	p.site.EndDevice(devices[0])
	delete(next.Devices, devices[0])
	next.Ended = true

	return true
}

type undoForm struct{ link, token string }

var (
	unsubscribeLink = regexp.MustCompile(`<(http[^>]+)>`)
	undoField       = regexp.MustCompile(`name="undo" value="([^"]+)"`)
)

// unsubscribe follows the link in her last e-mail. Its page may not offer the choice.
func (p *player) unsubscribe(e *entry, next *person) bool {
	last := p.mailbox[e.User]

	link := unsubscribeLink.FindStringSubmatch(last.Header.Get("List-Unsubscribe"))
	if link == nil {
		return false
	}

	form := url.Values{}

	switch e.How {
	case "all":
	case "click":
		form.Set("List-Unsubscribe", "One-Click")
	default:
		form.Set("only", e.How)
	}

	shown := tracesIn(last.Text)

	page, ok := p.post(link[1], form)
	if !ok {
		return false
	}

	p.say("%s unsubscribes (%s) from the email with %s", e.User, e.How, shown)

	if token := undoField.FindSubmatch(page); token != nil {
		p.undos[e.User] = undoForm{link[1], html.UnescapeString(string(token[1]))}
	}

	// The page offers only what all of the e-mail's events have in common.
	var events []event
	for _, o := range p.Entries {
		if o.Do == publish && shown.shows(o.ID) {
			events = append(events, o.Event)
		}
	}

	choice, within := p.narrowed(e.How, events)
	for _, e.Event = range events {
		p.stop(choice, within, e.Event, next)
	}

	return true
}

// stop notes what an unsubscribe from an e-mail with this event stops.
func (p *player) stop(choice, within string, e event, next *person) {
	switch {
	case choice == "daily", choice == "entry_daily":
	case choice == "about":
		next.Mutes[thingOf(e.Workspace, e.About)] = true
	case choice == "kind":
		next.Unsubscribes = append(next.Unsubscribes, scope{e.Kind, within})
	case choice == "entry":
		next.Unsubscribes = append(next.Unsubscribes, scope{patternsOf(e.Kind)[1], within})
	case choice == "workspace", choice == "click" && slices.Contains(p.Registered, e.Workspace):
		next.Unsubscribes = append(next.Unsubscribes, scope{Workspace: e.Workspace})
	default:
		next.Unsubscribes = append(next.Unsubscribes, scope{})
	}
}

func (p *player) undo(e *entry, next *person) bool {
	form, ok := p.undos[e.User]
	if !ok {
		return false
	}

	delete(p.undos, e.User)

	_, ok = p.post(form.link, url.Values{"undo": {form.token}})
	if !ok {
		return false
	}

	p.say("%s undoes her last unsubscribe", e.User)

	var list struct {
		Mutes []struct{ Workspace, About string }
	}
	p.get("/users/"+e.User+"/inbox/mutes", &list)

	next.Unsubscribes = nil
	next.OffInPanel = false
	clear(next.Mutes)

	for _, m := range list.Mutes {
		next.Mutes[thingOf(m.Workspace, m.About)] = true
	}

	return true
}

// post sends a form of the unsubscribe page, and reports whether it was accepted.
func (p *player) post(link string, form url.Values) ([]byte, bool) {
	accepted := true

	response := p.request(func() site.Response {
		response := p.site.Post(link, form)
		if response.Status == http.StatusBadRequest {
			accepted = false
			return site.Response{}
		}

		return response
	})

	return response.Body, accepted
}

var relativeHour = regexp.MustCompile(`now([+-]\d+h)`)

// withHours turns a time such as "now+2h" into the full hour on the clock of the body's quiet hours.
func withHours(body string, user person, now time.Time) string {
	return relativeHour.ReplaceAllStringFunc(body, func(relative string) string {
		offset, _ := time.ParseDuration(strings.TrimPrefix(relative, "now"))
		zone := cmp.Or(preferencesIn(body).QuietHours.Timezone, user.Zone, user.General.Timezone)

		return now.In(zones[zone]).Add(offset).Format("15:00")
	})
}
