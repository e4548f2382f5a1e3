package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	devtools "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/chromedp"

	"herald/internal/channel/push"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
)

const theInbox = `document.querySelector("herald-inbox")`

// sharedComputer is a page with an inbox in a browser that has one push subscription.
type sharedComputer struct {
	*tab
	site    string
	sender  *push.Sender
	service *pushtest.Service
}

// newSharedComputer opens the page without a login.
func newSharedComputer(t *testing.T, settings ...string) sharedComputer {
	site, g, sender, _ := pushSite(t, settings...)
	c := sharedComputer{startPushBrowser(t, g).openAt("about:blank"), site, sender, pushtest.Start(t)}
	c.openWithScript(site+"/inbox", fmt.Sprintf(subscribing, c.service.Subscribe().Subscription))
	c.allowNotifications(site, devtools.PermissionSettingGranted)
	c.run(theInbox + `.remove()`) // the one without a switch
	g.Publish("ann", `"for Ann"`)
	g.Publish("bob", `"for Bob"`)
	return c
}

// shows waits for the list, and for the switch. Nothing else may be left in the element, visible or not.
func (c sharedComputer) shows(list string, on bool) {
	c.t.Helper()
	c.await(fmt.Sprintf("the list %q and the switch %t", list, on), fmt.Sprintf(
		`(%s.shadowRoot.textContent.match(/for (Ann|Bob)/g) ?? []).join() === %q && (%s[0]?.checked ?? false) === %t`, theInbox, list, part("push-switch"), on))
}

func (c sharedComputer) switchOn(user string) {
	c.t.Helper()
	c.await("the switch", part("push-switch")+`.length === 1`)
	c.run(part("push-switch") + `[0].click()`)
	c.subscriptions(user, 1)
	c.await("the subscription in the browser", fmt.Sprintf(`localStorage["herald push"] === %q`, user))
}

func (c sharedComputer) subscriptions(user string, want int) {
	c.t.Helper()
	eventually(c.t, fmt.Sprintf("%d subscriptions of %s", want, user), func() bool {
		n, err := c.sender.Browsers(c.t.Context(), user)
		return err == nil && n == want
	})
}

func TestIntegrationAnotherUserLogsInByCookie(t *testing.T) {
	t.Parallel()
	c := newSharedComputer(t)
	logIn := func(user string) gatewaytest.Session {
		s := c.g.CreateSession(user)
		c.run(fmt.Sprintf(`document.cookie = "sid=%s"`, s.SessionID))
		return s
	}
	revoke := func(s gatewaytest.Session) {
		if a := c.g.Backend("DELETE", "/sessions/"+s.Handle, ""); a.Status != http.StatusOK {
			t.Fatalf("%d %s", a.Status, a.Body)
		}
	}
	c.await("the inbox's check for Web Push", `!!`+theInbox+`.herald?.push`)
	c.run(theInbox + `.herald.push.available().then((yes) => { window.available = yes; })`)
	c.await("that it fails before the login", `window.available === false`)
	first := logIn("ann")
	c.run(theInbox + `.herald.reconnect()`)
	c.switchOn("ann")
	c.shows("for Ann", true)

	c.run(theInbox + `.herald.on("open", () => { window.again = true; })`)
	second := logIn("ann") // after a second factor
	revoke(first)
	c.await("a connection with the new session", `window.again === true`)
	c.shows("for Ann", true)
	c.subscriptions("ann", 1)

	revoke(second)
	c.shows("", false)
	c.await("nothing of Ann in the browser", `!localStorage.subscribed && !JSON.stringify([localStorage, sessionStorage]).includes("ann")`)
	logIn("bob")
	c.run(theInbox + `.herald.reconnect()`)
	c.shows("for Bob", false)
	c.subscriptions("bob", 0)
}

func TestIntegrationAnotherUserLogsInByToken(t *testing.T) {
	t.Parallel()
	c := newSharedComputer(t)
	for _, how := range []string{
		`options = {token: %[2]q}`, `options = {user: %[1]q, token: () => %[2]q}`, `options = {}; ` + theInbox + `.setAttribute("token-url", "data:," + %[2]q) // %[1]s`,
	} {
		logIn := func(user string) { c.run(theInbox + "." + fmt.Sprintf(how, user, gatewaytest.UserToken(user))) }
		logIn("ann")
		c.shows("for Ann", false)
		c.switchOn("ann")
		logIn("bob")
		c.shows("for Bob", false)
		c.subscriptions("ann", 0)
		c.await("no subscription in the browser", `!localStorage.subscribed`)
		eventually(t, "one connection", func() bool { return c.g.Metric("herald_connections") == 1 })
	}
	c.switchOn("bob")
	c.run(theInbox + `.options = {user: null}`)
	c.shows("", false)
	c.subscriptions("bob", 0)
	eventually(t, "no connection", func() bool { return c.g.Metric("herald_connections") == 0 })
}

// TestIntegrationWorkerReplacesASubscriptionWithoutCredentials: the app has tokens, and no page is connected.
func TestIntegrationWorkerReplacesASubscriptionWithoutCredentials(t *testing.T) {
	t.Parallel()
	c := newSharedComputer(t)
	c.run(fmt.Sprintf(`%s.options = {token: %q}`, theInbox, gatewaytest.UserToken("ann")))
	c.shows("for Ann", false)
	c.switchOn("ann")
	c.do(chromedp.Navigate(c.site + "/herald-sw.js")) // a document of the site without a client
	var device *pushtest.Browser
	for range 2 {
		device = c.service.Subscribe()
		c.run(fmt.Sprintf(`navigator.serviceWorker.getRegistration("/herald-push/").then((r) => r.active.postMessage(%s))`, device.Subscription))
		eventually(t, "the new subscription alone", func() bool {
			outcomes, err := c.sender.Send(t.Context(), "ann", push.Notification{Message: json.RawMessage(`""`)})
			return err == nil && len(outcomes) == 1 && len(device.Messages()) > 0
		})
		c.await("the worker's record of it", fmt.Sprintf(`(indexedDB.open("herald-push").onsuccess = (e) => {
			e.target.result.transaction("push").objectStore("push").get(0).onsuccess = (e) => { window.known = e.target.result.subscription.endpoint; };
		}, window.known === %q)`, device.Endpoint))
	}

	other := c.service.Subscribe()
	var wrongSecret map[string]any
	if err := json.Unmarshal([]byte(other.Subscription), &wrongSecret); err != nil {
		t.Fatal(err)
	}
	wrongSecret["endpoint"] = device.Endpoint
	for name, r := range map[string]struct {
		user, old, new string
		status         int
	}{
		"another secret":    {"ann", encode(t, wrongSecret), other.Subscription, http.StatusNotFound},
		"another user":      {"bob", device.Subscription, other.Subscription, http.StatusNotFound},
		"no subscription":   {"ann", device.Subscription, `{}`, http.StatusBadRequest},
		"no user id at all": {"", device.Subscription, other.Subscription, http.StatusBadRequest},
	} {
		if a := c.g.Do("POST", "/push/replacement", fmt.Sprintf(`{"userId":%q,"old":%s,"new":%s}`, r.user, r.old, r.new)); a.Status != r.status {
			t.Errorf("%s: %d %s", name, a.Status, a.Body)
		}
	}
	c.subscriptions("ann", 1)
}
