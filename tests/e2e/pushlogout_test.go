package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	devtools "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
)

// scopedPushService stands for a browser's push service. It keeps one subscription for each service worker in a cookie,
// which survives localStorage.clear(). With window.stalled or window.failing, a subscription cannot be ended.
const scopedPushService = `<!doctype html><script>
const scopes = new WeakMap();
const {get: manager} = Object.getOwnPropertyDescriptor(ServiceWorkerRegistration.prototype, "pushManager");
Object.defineProperty(ServiceWorkerRegistration.prototype, "pushManager", {get() {
  scopes.set(manager.call(this), this.scope.endsWith("/herald-push/") ? "herald" : "app");
  return manager.call(this);
}});

window.readRecord = () => {
  indexedDB.open("herald-push").onsuccess = ({target: {result: db}}) => {
    db.transaction("push").objectStore("push").count().onsuccess = ({target}) => { window.recorded = target.result > 0; };
    db.close();
  };
};

window.has = (name) => document.cookie.includes(name + "=on");
const subscription = (name) => ({...DEVICE, async unsubscribe() {
  window.attempted = true;
  if (window.failing) throw new Error("no push service");
  if (window.stalled) await new Promise(() => {});
  document.cookie = name + "=off; path=/";
  return true;
}});
PushManager.prototype.getSubscription = async function () { return has(scopes.get(this)) ? subscription(scopes.get(this)) : null; };
PushManager.prototype.subscribe = async function () {
  document.cookie = scopes.get(this) + "=on; path=/";
  return subscription(scopes.get(this));
};
</script>`

// logoutApp is a site on which Ana has turned on push notifications, and whose own worker has a subscription too.
type logoutApp struct {
	*tab
	site string
}

// newLogoutApp serves /inbox, /client and /core, which have only that module. They take a token from the query, and
// otherwise use the cookie. /login makes no client.
func newLogoutApp(t *testing.T) logoutApp {
	t.Helper()

	mux := http.NewServeMux()
	site := httptest.NewServer(mux)
	t.Cleanup(site.Close)

	g, _ := node(t, "HERALD_ALLOWED_ORIGINS="+site.URL, "HERALD_PUSH_HOSTS=127.0.0.1")
	fill := strings.NewReplacer("GATEWAY", g.URL, "DEVICE", pushtest.Start(t).Subscribe().Subscription)
	serve := func(path, body string) {
		mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "text/html")
			_, _ = fill.WriteString(w, scopedPushService+body)
		})
	}

	const options = `{token: location.search.slice(1) || undefined}`
	client := func(module string) string {
		return `<script type="module">import {Herald} from "` + module + `"; window.herald = new Herald("GATEWAY", ` + options + `);</script>`
	}
	inbox := func(options string) string {
		return `<herald-inbox src="GATEWAY" inline></herald-inbox><script type="module" src="GATEWAY/inbox.js"></script><script>
			` + theInbox + `.options = ` + options + `;
			Object.defineProperty(window, "herald", {get: () => ` + theInbox + `.herald});</script>`
	}

	serve("/client", client("GATEWAY/herald.js"))
	serve("/core", client("/dist/core.js"))
	serve("/inbox", inbox(options))
	serve("/login", inbox(`{user: null}`))

	files := http.FileServer(http.Dir(todaysClient))
	mux.Handle("/dist/", http.StripPrefix("/dist/", files))
	mux.Handle("/herald-sw.js", files)
	mux.HandleFunc("/app-sw.js", func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Type", "text/javascript") })

	a := logoutApp{startPushBrowser(t, g).openAt(site.URL + "/login"), site.URL}
	a.allowNotifications(a.site, devtools.PermissionSettingGranted)
	a.run(`void navigator.serviceWorker.register("/app-sw.js").then((r) => r.pushManager.subscribe())`)
	a.await("the app's own subscription", `has("app")`)

	return a
}

// visit loads a page with a user's token, and waits for its connection.
func (a logoutApp) visit(path, user string) {
	a.t.Helper()

	a.do(chromedp.Navigate(a.site + path + "?" + gatewaytest.UserToken(user)))
	a.await("the connection", fmt.Sprintf(`window.herald?.userId === %q`, user))
}

func (a logoutApp) awaitSwitch(on bool) {
	a.t.Helper()
	a.await(fmt.Sprint("the switch at ", on), fmt.Sprintf(`%s[0]?.checked === %t`, part("push-switch"), on))
}

func (a logoutApp) subscribeAna() {
	a.t.Helper()

	a.visit("/inbox", "ana")
	a.awaitSwitch(false)
	a.run(part("push-switch") + `[0].click()`)
	a.await("Ana's subscription", `has("herald") && herald.push.state === "on"`)
}

// awaitEnded waits until only the app's own subscription is left, and no record of Herald's.
func (a logoutApp) awaitEnded(after string) {
	a.t.Helper()
	a.await("the end of Ana's subscription after "+after, `(readRecord(), window.recorded === false) &&
		!has("herald") && has("app") && !JSON.stringify(localStorage).includes("herald push")`)
}

func (a logoutApp) storedForAna() bool {
	return strings.Contains(a.g.Backend("GET", "/users/ana/push/subscriptions", "").Body, `"id"`)
}

func TestIntegrationLogoutEndsPushOnEveryKindOfPage(t *testing.T) {
	t.Parallel()
	a := newLogoutApp(t)

	for _, path := range []string{"/inbox", "/client", "/core"} {
		for _, logout := range []string{`herald.logout()`, `localStorage.clear(); herald.logout()`, `herald.logout(); localStorage.clear()`} {
			a.subscribeAna()
			a.visit(path, "ana")
			a.run(logout)

			a.awaitEnded(logout + " on " + path)
			eventually(t, "no subscription at the gateway", func() bool { return !a.storedForAna() })
		}
	}
}

func TestIntegrationNextPageFinishesALogout(t *testing.T) {
	t.Parallel()
	a := newLogoutApp(t)

	for _, logout := range []string{
		`stalled = true; herald.logout()`,
		`stalled = true; localStorage.clear(); herald.logout()`,
		`stalled = true; herald.logout(); localStorage.clear()`,
		`failing = true; fetch = () => Promise.reject(new TypeError("offline")); herald.logout()`,
	} {
		for _, next := range []string{"/login", "/client", "/inbox?" + gatewaytest.UserToken("ana")} {
			a.subscribeAna()
			a.visit("/client", "ana")
			a.run(fmt.Sprintf(`%s; location.assign(%q)`, logout, next))

			a.awaitEnded(logout + ", then " + next)
		}

		a.awaitSwitch(false)
	}
}

func TestIntegrationAnotherUsersPageEndsPush(t *testing.T) {
	t.Parallel()
	a := newLogoutApp(t)

	for _, before := range []string{`void 0`, `localStorage.clear(); sessionStorage.clear()`} {
		for _, path := range []string{"/client", "/core", "/inbox"} {
			a.subscribeAna()
			a.run(before)
			a.visit(path, "bob")
			a.awaitEnded(before + ", then Bob's token on " + path)
		}
		a.awaitSwitch(false)

		a.subscribeAna()
		a.run(fmt.Sprintf(`%s; document.cookie = "sid=%s"`, before, a.g.CreateSession("bob").SessionID))
		a.do(chromedp.Navigate(a.site + "/client"))
		a.awaitEnded(before + ", then Bob's cookie")
		a.run(`document.cookie = "sid=; max-age=0"`)
	}
}

func TestIntegrationPushSurvivesAClearedLocalStorage(t *testing.T) {
	t.Parallel()
	a := newLogoutApp(t)
	a.subscribeAna()

	a.run(`localStorage.clear()`)
	a.await("the state in the same page", `herald.push.state === "on"`)

	for _, path := range []string{"/client", "/inbox"} {
		a.run(`localStorage.clear()`)
		a.visit(path, "ana")
	}

	a.awaitSwitch(true)
	a.await("the same subscription", `has("herald") && !window.attempted`)
	if !a.storedForAna() {
		t.Error("the gateway has lost Ana's subscription")
	}

	a.run(`localStorage.clear(); ` + part("push-switch") + `[0].click()`)
	a.awaitEnded("the switch was turned off")
	a.awaitSwitch(false)
}

func TestIntegrationOldTabLeavesTheNextUsersPushAlone(t *testing.T) {
	t.Parallel()
	a := newLogoutApp(t)

	bob := a.openAt(a.site + "/core?" + gatewaytest.UserToken("bob"))
	bob.await("Bob's connection", `window.herald?.userId === "bob"`)
	a.subscribeAna()

	bob.run(`localStorage.clear(); herald.logout()`)
	bob.await("the end of Bob's logout", `!("herald push ending" in localStorage)`)

	a.visit("/inbox", "ana")
	a.awaitSwitch(true)
	a.await("Ana's subscription", `has("herald")`)
}
