package year

import (
	"bufio"
	"fmt"
	"net/http"

	"herald/internal/notify"
	"herald/internal/testing/inboxmodel"
)

// visit opens the inbox, changes some of it, and compares it before and after.
func (y *year) visit(u *user) {
	if u.loginDay/month != y.day/month {
		y.logIn(u)
	}

	for _, a := range y.announcements[u.announced:] {
		if a.except != u.name && !a.Expired(y.now()) {
			y.receive(u, a.Entry, "")
		}
	}
	u.announced = len(y.announcements)

	y.compare(u)
	if y.day%10 == 0 {
		y.connect(u)
		y.backend("GET", u.path()+"/timeline", nil)
	}

	for range 4 {
		y.changeOne(u)
	}
	y.openIssue(u)
	y.compare(u)

	y.compareSearch(u)
}

func (y *year) connect(u *user) {
	request, err := http.NewRequestWithContext(y.t.Context(), "GET", y.node.URL+"/events", nil)
	must(y.t, err)
	request.AddCookie(&http.Cookie{Name: "sid", Value: u.session.SessionID})
	request.Header.Set("Origin", y.node.URL)

	response, err := http.DefaultClient.Do(request)
	must(y.t, err)
	defer response.Body.Close()

	line, err := bufio.NewReader(response.Body).ReadString('\n')
	if err != nil || response.StatusCode != http.StatusOK {
		y.t.Fatalf("day %d: GET /events: %s %s, %v", y.day, response.Status, line, err)
	}
}

// changeOne picks a notification, mostly a recent one, and does what users and backends do.
func (y *year) changeOne(u *user) {
	change := y.random.IntN(9)
	age := y.random.IntN(6)
	if y.oneIn(4) {
		age = y.random.IntN(200)
	}

	entries := y.live(u)
	if len(entries) == 0 {
		return
	}

	e := entries[max(0, len(entries)-1-age)]
	if id, listed := u.ids[e.ID]; listed {
		y.change(u, e, id, change)
	}
}

func (y *year) change(u *user, e *inboxmodel.Entry, id notify.ID, change int) {
	path := fmt.Sprint(u.path(), "/notifications/", id)

	switch change {
	case 0:
		y.browser(u, "POST", "/inbox/read", object{"upTo": id})
		u.inbox.MarkRead(e.ID)
	case 1:
		y.browser(u, "POST", "/inbox/seen", object{"upTo": id})
		u.inbox.MarkSeen(e.ID)
	case 2:
		// The model does not know which of several unread notifications a key replaces.
		e.Read = !e.Read || e.Kind == "comment" || e.Kind == "build"
		y.browser(u, "POST", "/inbox/state", object{"id": id, "read": e.Read})
	case 3:
		y.browser(u, "POST", "/inbox/state", object{"id": id, "archived": true})
		e.Archived = true
	case 4:
		e.Text = y.unique("title")
		y.backend("PATCH", path, object{"message": message(e.Text)})
	case 5:
		y.backend("DELETE", path+"?only=group", nil)
		u.inbox.Recall(e.ID)
	case 6:
		y.browser(u, "POST", "/inbox/action", object{"id": id, "action": "approve"})
		e.Read = e.Read || !u.approved[e.ID]
		u.approved[e.ID] = true
	case 7:
		y.browser(u, "POST", "/inbox/ack", object{"upTo": id})
	case 8:
		y.browser(u, "POST", "/inbox/ack", object{"upTo": id, "hidden": true})
	}
}
