package simulation

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"time"
)

// Guests are users who arrive for a life's last scene. Each has her own holds and her own notifications, and little
// else happens to her, so the judge knows almost exactly what she must get. All of them follow one schedule, because a
// wait costs as much as many steps.

// The times of the schedule, from the scene's origin.
const (
	beforeDue = time.Minute
	afterDue  = 150 * time.Second
	afterward = 14 * time.Minute // a digest of ten minutes has been sent

	briefLife = 45 * time.Minute
	firstEnd  = 3 * time.Hour // of a hold
	secondEnd = 5 * time.Hour

	justBefore = -3 * time.Minute
	justAfter  = 70 * time.Second
)

// A schedule has the steps of all guests. The clock stops at each of its times, even if that has no step.
type schedule map[time.Duration][]step

// A guest adds one guest's steps to the schedule.
type guest struct {
	*generator
	schedule schedule
	lastID   *int

	name      string
	zone      string
	workspace string
	via       []string
	release   time.Duration // when her last hold has ended
	resources int
}

// hasGuests reports whether a life has guests. They take the place of one ordinary scene, and of the scene of addWaits.
func hasGuests(seed uint64) bool { return isCurrent() && seed%5 < 3 }

// guestScene ends a life with the guests.
func (g *generator) guestScene(seed uint64) {
	g.Rand = rand.New(rand.NewPCG(seed, 10))

	g.add(step{Do: repair}, step{Do: checkpoint}, step{Do: setOrigin})

	plan := schedule{0: nil, afterDue: nil}
	lastID := len(g.Steps)

	// Longer holds need more waits, so only some lives have each of them.
	longHold := []func(*guest){nil, (*guest).pauseDays, (*guest).pauseForWeeks}[seed%3]

	for i, name := range guests {
		u := &guest{generator: g, schedule: plan, lastID: &lastID, name: name}
		u.arrive()

		switch {
		case i == 0: // nothing but the flood limit holds her messages
		case i <= 2 && longHold != nil:
			longHold(u)
		default:
			u.holdForHours()
		}

		u.receive()
	}

	// The first guest's last email is days old if another guest has had a long hold.
	end := slices.Max(slices.Collect(maps.Keys(plan)))
	first := &guest{generator: g, schedule: plan, lastID: &lastID, name: guests[0]}
	first.do(end, step{Do: complain})
	first.do(end, g.backendOptIn(first.name, kinds[1]))

	for _, at := range slices.Sorted(maps.Keys(plan)) {
		if at > 0 {
			lastID++
			g.Steps = append(g.Steps, step{ID: lastID, Do: wait, How: "until", Wait: at})
		}

		g.Steps = append(g.Steps, plan[at]...)
	}
}

// audience returns the users for whom the judge follows an event.
func (e event) audience() []string {
	if len(e.Users) > 0 && slices.Contains(guests, e.Users[0]) {
		return e.Users
	}

	return users
}

// do schedules a step, and returns its ID.
func (u *guest) do(at time.Duration, s step) int {
	*u.lastID++
	s.ID = *u.lastID

	if s.Do != publish {
		s.User = u.name
	}

	u.schedule[at] = append(u.schedule[at], s)

	return s.ID
}

func (u *guest) stopAt(times ...time.Duration) {
	for _, at := range times {
		u.schedule[at] = append(u.schedule[at], []step{}...)
	}
}

// waitsUntil stops the clock on both sides of the end of a hold.
func (u *guest) waitsUntil(end time.Duration) {
	u.stopAt(end+justBefore, end+justAfter)
	u.release = max(u.release, end+justAfter)
}

func (u *guest) choose(at time.Duration, method string, fields object) {
	body, _ := json.Marshal(fields) // it keeps the nulls, which encode would leave out
	_, links := fields["linked"]

	u.do(at, step{Do: prefer, How: method, Backend: links || u.chance(50), Body: string(body)})
}

// arrive gives her receivers, and a time zone in one of two places.
func (u *guest) arrive() {
	u.zone = pick(u.generator, "UTC", "Asia/Tokyo", "-05:00")
	u.workspace = pick(u.generator, "", "", "", workspaces[0])
	u.via = []string{"email"}
	u.release = afterDue

	fields := object{"timezone": u.zone}
	contact := step{Do: setAddress}

	if u.chance(60) {
		contact.Body = u.zone
		fields["timezone"] = pick(u.generator, "UTC", "Asia/Tokyo")
	}

	u.do(0, contact)

	if u.chance(50) {
		channel := pick(u.generator, "webpush", "webpush", "mobile")
		u.via = append(u.via, channel)
		u.do(0, step{Do: addDevice, Channel: channel})
	}

	if u.SMS && u.chance(50) {
		u.via = append(u.via, "sms")
		fields["linked"] = object{"sms": object{}}
	}

	if u.chance(20) {
		u.via = append(u.via, "webhook")
	}

	u.choose(0, pick(u.generator, "PUT", "PATCH"), fields)
}

// holdForHours gives her one or two holds, which may end together or one after the other. One may begin when her first
// messages are already waiting for something else.
func (u *guest) holdForHours() {
	holds := []func(start, end time.Duration){u.pauseUntil, u.keepQuiet, u.collectEmail}
	if u.App {
		holds = append(holds, u.loseApp)
	}

	u.Shuffle(len(holds), func(a, b int) { holds[a], holds[b] = holds[b], holds[a] })

	holds[0](pick(u.generator, 0, 0, 0, 0, afterDue), firstEnd)

	if u.chance(60) {
		holds[1](pick(u.generator, 0, 0, afterDue), pick(u.generator, firstEnd, secondEnd, secondEnd))
	}
}

// pauseUntil pauses her. The pause ends by itself, perhaps after she has extended it, or when she resumes. Another
// may follow it at once.
func (u *guest) pauseUntil(start, end time.Duration) {
	until := func(end time.Duration) object { return object{"pausedUntil": "@time " + end.String()} }

	switch pick(u.generator, "once", "again", "extend", "resume") {
	case "once":
		u.choose(start, "PATCH", until(end))
	case "again":
		u.choose(start, "PATCH", until(end))
		u.choose(end+justAfter, "PATCH", until(end+2*time.Hour))
		u.waitsUntil(end + 2*time.Hour)
	case "extend":
		u.choose(start, "PATCH", until(time.Hour))
		u.choose(afterward, "PATCH", until(end))
	case "resume":
		u.choose(start, "PATCH", until(3*day))
		u.choose(end+justAfter, "PATCH", pick(u.generator, object{"pausedUntil": nil}, until(0)))
	}

	u.waitsUntil(end)
}

func (u *guest) clockAt(at time.Duration) string { return fmt.Sprint("@clock ", at, " ", u.zone) }

func (u *guest) keepQuiet(start, end time.Duration) {
	zone := pick[any](u.generator, u.zone, nil) // without one, they follow her contact or her preference
	hours := object{"quietHours": object{"from": u.clockAt(-time.Hour), "to": u.clockAt(end), "timezone": zone}}

	if u.App && u.chance(30) {
		u.do(start, step{Do: preferInApp, Body: string(encode(hours))})
	} else {
		u.choose(start, "PATCH", hours)
	}

	if zone == nil && u.chance(50) {
		u.do(afterward, step{Do: setAddress, Body: pick(u.generator, "", "", "", "UTC", "Asia/Tokyo", "-05:00")})
	}

	u.waitsUntil(end)
}

// collectEmail gives her an email schedule.
func (u *guest) collectEmail(start, end time.Duration) {
	schedule := pick(u.generator, "daily", "daily", "weekly", "1h")
	u.choose(start, "PATCH", object{"emailSchedule": object{"*": schedule}, "digestAt": u.clockAt(end)})

	if schedule == "1h" {
		u.awaitHour()
	} else {
		u.waitsUntil(end)
	}
}

// awaitHour stops the clock on both sides of the end of an hour that has begun when her first messages were due.
func (u *guest) awaitHour() {
	u.stopAt(time.Hour, time.Hour+afterDue+justAfter)
	u.release = max(u.release, time.Hour+afterDue+justAfter)
}

// pauseDays pauses her for the rest of her day. Her digest time may come before or after the next midnight.
func (u *guest) pauseDays() {
	fields := object{"pausedDays": []string{"@day 0s " + u.zone}, "digestAt": u.clockAt(firstEnd)}
	if u.chance(35) {
		fields["emailSchedule"] = object{"*": "daily"}
	}

	u.choose(0, pick(u.generator, "PUT", "PATCH"), fields)
	u.waitsUntil(firstEnd)
	u.waitsUntil(day + firstEnd)

	if u.chance(30) {
		u.choose(afterward, "PUT", object{"muted": []string{"news"}})
	}
}

// pauseForWeeks pauses her for longer than a summary may wait. Notifications arrive before and after that summary.
func (u *guest) pauseForWeeks() {
	summary := u.summaryEvery()
	until := func(end time.Duration) object { return object{"pausedUntil": "@time " + end.String()} }

	start := pick(u.generator, 0, 0, afterDue)
	if u.chance(50) {
		pick(u.generator, u.keepQuiet, u.collectEmail)(0, firstEnd)
	}

	u.choose(start, pick(u.generator, "PUT", "PATCH"), until(summary+day))
	u.choose(firstEnd+justAfter, "PATCH", until(summary+pick(u.generator, day, 3*day)))
	u.stopAt(secondEnd + justAfter)
	u.publishTwice(firstEnd + justAfter)

	// The summary must release this one too, although its workspace's first email is younger.
	younger := u.event()
	younger.Workspace = pick(u.generator, workspaces...)
	u.publish(secondEnd+justAfter, younger)
	u.stopAt(secondEnd + afterward)

	// The gateway would give up on other users' messages after a longer jump of the clock, or after several that all end
	// in their quiet hours.
	for at := day + 8*time.Hour; at < summary-day; at += 4*day + 12*time.Hour {
		u.stopAt(at)
	}

	u.stopAt(summary + justBefore)
	u.publishTwice(summary + afterward)
	u.choose(summary+2*afterward, "PATCH", object{"pausedUntil": nil})

	u.release = summary + 2*afterward
}

var originTime = regexp.MustCompile(`@(time|clock|day) ([^ "]+) ?([^"]*)`)

// withOrigin replaces the times in a body that count from the origin: "@time 3h" with an RFC 3339 time, and
// "@clock 3h UTC" and "@day 3h UTC" with the time of day and the weekday in a zone.
func withOrigin(body string, origin time.Time) string {
	return originTime.ReplaceAllStringFunc(body, func(placeholder string) string {
		match := originTime.FindStringSubmatch(placeholder)
		offset, _ := time.ParseDuration(match[2]) // the generator has formatted it
		t := origin.Add(offset).In(zones[match[3]])

		switch match[1] {
		case "clock":
			return t.Format("15:04")
		case "day":
			return dayName(t.Weekday())
		default:
			return t.Format(time.RFC3339)
		}
	})
}
