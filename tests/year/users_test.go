package year

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"herald/internal/notify"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/inboxmodel"
)

// Places in year.users. The others are of users who stay all year and take a holiday each month.
const (
	erasedMonthly = iota
	leavesMonthly
	neverAway
	awayForMonths
	quietAtNoon
	bouncing
	choosesInWorkspaces

	places = 8
)

type user struct {
	name     string
	place    int
	session  gatewaytest.Session
	loginDay int
	leftDay  int

	inbox      inboxmodel.Inbox        // with ids of its own, since the test cannot read a copy's id without a visit
	ids        map[notify.ID]notify.ID // the gateway's ids by the model's, as of the last comparison
	scheduled  []inboxmodel.Entry
	approved   map[notify.ID]bool
	labels     map[notify.ID]labels // of the notifications about issues
	mutes      map[string]bool      // by about
	workspaces map[notify.ID]string // of the notifications
	announced  int                  // how many of year.announcements the user has been offered
}

func (u *user) path() string { return "/users/" + u.name }

func (y *year) everyone() []*user { return slices.Concat(y.users, y.departed) }

// unique returns a new name. All have the same length, which keeps months comparable.
func (y *year) unique(prefix string) string {
	y.serial++
	return fmt.Sprintf("%s-%06d", prefix, y.serial)
}

func (y *year) playDay() {
	for _, u := range y.everyone() {
		y.awaitScheduled(u)
	}

	for len(y.users) < places {
		y.users = append(y.users, y.signUp(len(y.users)))
	}

	if y.day%month == 20 {
		y.replaceUsers()
	}

	y.playWorkspaces()

	y.reseed(2 * places)
	y.broadcast()
	y.playIssues()

	for _, u := range y.users {
		y.reseed(u.place)
		y.notify(u)

		y.reseed(places + u.place)
		if y.visitsToday(u) {
			y.visit(u)
		}
	}
}

func (y *year) visitsToday(u *user) bool {
	switch {
	case u.place == neverAway || y.day == lastDay:
		return true
	case u.place == awayForMonths && y.day > 10 && y.day < lowerDay:
		return false
	}

	onHoliday := (y.day+4*u.place)%month < 10
	return !onHoliday && (y.day%10 == 0 || y.oneIn(3))
}

func (y *year) signUp(place int) *user {
	u := &user{name: y.unique("user"), place: place, inbox: inboxmodel.Inbox{Limit: 1000}, approved: map[notify.ID]bool{}}
	u.labels, u.mutes = map[notify.ID]labels{}, map[string]bool{}
	u.workspaces = map[notify.ID]string{}

	domain := "example.com"
	if place == bouncing || place == leavesMonthly {
		domain = bouncingDomain
	}
	y.backend("PUT", u.path()+"/contact", object{"email": u.name + "@" + domain})

	preferences := object{"muted": []string{"tips"}}
	if place == quietAtNoon {
		preferences["quietHours"] = object{"from": "11:00", "to": "14:00", "timezone": "UTC"}
	}
	if place == erasedMonthly || place == leavesMonthly || place == choosesInWorkspaces {
		preferences["emailSchedule"] = object{"*": "daily"}
		preferences["digestAt"] = "14:00" // see playAfternoon
	}
	y.backend("PUT", u.path()+"/preferences", preferences)

	if place == neverAway || place == leavesMonthly {
		y.importHistory(u)
	}

	y.backend("POST", "/topics/team/members", object{"add": []string{u.name}})
	y.logIn(u)

	return u
}

// logIn is on a new browser. Half of the users log out of the old one, and the others let its session expire.
func (y *year) logIn(u *user) {
	if u.session.Handle != "" && u.place%2 == 0 {
		y.backend("DELETE", u.path()+"/sessions", nil)
	}

	u.session = y.node.CreateSession(u.name)
	u.loginDay = y.day

	y.browser(u, "GET", "/push/key", nil)
	y.browser(u, "POST", "/push/subscriptions", json.RawMessage(y.services.push.Subscribe().Subscription))
	y.browser(u, "POST", "/devices", object{"app": "shop", "platform": "ios", "token": y.services.expo.Token(u.name)})
}

func (y *year) erase(u *user) {
	y.backend("DELETE", u.path(), nil)
	y.erasures++
}

// replaceUsers erases one user at once. Another just stays away, and is erased after the retention.
func (y *year) replaceUsers() {
	y.erase(y.users[erasedMonthly])
	y.users[erasedMonthly] = y.signUp(erasedMonthly)

	leaver := y.users[leavesMonthly]
	leaver.leftDay = y.day
	y.backend("POST", "/topics/team/members", object{"remove": []string{leaver.name}})
	y.departed = append(y.departed, leaver)
	y.users[leavesMonthly] = y.signUp(leavesMonthly)

	oldest := y.departed[0]
	if y.day-oldest.leftDay < finalRetention+2*month {
		return
	}

	if oldest.leftDay > lowerDay {
		y.checkOnlySettingsRemain(oldest)
	}
	y.erase(oldest)
	y.departed = y.departed[1:]
}

// lastEmailDays is how long Herald knows when it last emailed a user, so that a late complaint counts.
const lastEmailDays = 180

func (y *year) checkOnlySettingsRemain(u *user) {
	for _, key := range y.keys("user:{" + u.name + "}:*") {
		_, suffix, _ := strings.Cut(key, "}:")
		if suffix == "mailed1:last" && y.day-u.leftDay+y.daysLeft(key) <= lastEmailDays {
			continue
		}

		if !slices.Contains([]string{"preferences", "contact", "mobile1", "mutes"}, suffix) {
			y.t.Errorf("day %d: %s remains of a user who left on day %d", y.day, key, u.leftDay)
		}
	}
}
