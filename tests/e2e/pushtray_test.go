package e2e

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	devtools "github.com/chromedp/cdproto/browser"
	devpage "github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
)

const (
	pageReturns = `document.dispatchEvent(new Event("visibilitychange"))`
	pushRouter  = `addEventListener("notificationclick", (e) => {
		e.preventDefault();
		window.routed = {...e.detail, url: e.url};
		history.pushState(null, "", e.detail.message.url);
	})`
)

func TestIntegrationTrayFollowsTheInbox(t *testing.T) {
	t.Parallel()

	a := newPushApp(t, todaysClient, todaysClient)
	readElsewhere := func(id int64) {
		a.g.Do("POST", "/inbox/state", fmt.Sprintf(`{"ids":[%d],"read":true}`, id), bearer("alice"))
	}

	a.run(`navigator.serviceWorker.getRegistration("/herald-push/")
		.then((r) => r.showNotification("own", {data: {id: 1}, requireInteraction: true})).then(() => { window.shown = true; })`)
	a.await("the app's own notification", `window.shown === true`)

	ids := a.show(
		`"message":{"title":"a"}`, `"message":{"title":"b"}`, `"message":{"title":"c"}`,
		`"message":{"title":"d","actions":[{"id":"yes","label":"Yes"}]}`,
		`"message":{"title":"e"},"collapseKey":"eta"`, `"message":{"title":"f"}`, `"message":{"title":"g"}`,
		`"message":{"title":"group"},"group":{"key":"post"},"workspace":"other"`,
		`"message":{"title":"old"},"workspace":"other"`,
	)
	for range 110 { // more than a page
		a.g.Publish("alice", `"filler"`)
	}
	group := a.g.PublishBody(`{"userId":"alice","message":1,"group":{"key":"post"},"workspace":"other"}`).ID

	a.run(fmt.Sprintf(`herald.mark(%d, {read: true})`, ids[0]))
	a.awaitTray("b c d e f g group old own")

	a.run(`herald.close()`)
	readElsewhere(ids[1])
	a.visit("/home")
	a.awaitTray("c d e f g group old own")

	a.run(fmt.Sprintf(`herald.mark(%d, {archived: true})`, ids[2]))
	a.awaitTray("d e f g group old own")

	a.run(fmt.Sprintf(`void herald.act(%d, "yes")`, ids[3]))
	a.awaitTray("e f g group old own")

	a.g.PublishBody(`{"userId":"alice","message":1,"collapseKey":"eta"}`)
	a.awaitTray("f g group old own")

	a.g.Backend("DELETE", fmt.Sprint("/users/alice/notifications/", ids[5]), "")
	a.awaitTray("g group old own")

	a.run(`herald.inbox = async () => { window.failed = true; throw new Error("down"); }`)
	readElsewhere(ids[6])
	a.await("a failed check", `window.failed === true`)
	a.run(`delete herald.inbox; ` + pageReturns)
	a.awaitTray("group old own")

	readElsewhere(group)
	a.awaitTray("old own")

	var sent struct{ Broadcast string }
	a.g.Backend("POST", "/topics/team/members", `{"add":["alice"]}`)
	a.g.Backend("POST", "/notify", `{"topics":["team"],"message":{"title":"team"},"fallback":{"after":"1s","unless":"read"}}`).Decode(t, &sent)
	a.tell(a.device.Await(t, len(ids)+1).Payload)
	a.show(`"message":{"title":"last"},"workspace":"third"`)
	a.awaitTray("last old own team")

	a.g.Backend("DELETE", "/broadcasts/"+sent.Broadcast, "")
	a.awaitTray("last old own")

	a.g.Do("POST", "/inbox/read", `{"workspace":"other"}`, bearer("alice"))
	a.awaitTray("last own")

	a.run(`herald.readAll()`)
	a.awaitTray("own")

	// The gateway cannot be made to send these two at a certain time on a busy machine.
	show := func(title, data string) {
		a.tell(fmt.Sprintf(`{"web_push":8030,"notification":{"title":%q,"navigate":"/","data":%s}}`, title, data))
	}
	first := a.g.Publish("alice", `1`).ID
	last := a.g.Publish("alice", `2`).ID
	a.g.Publish("alice", `"not in the digest"`)
	show("digest", fmt.Sprintf(`{"digest":{"count":2,"first":%d,"last":%d}}`, first, last))
	readElsewhere(last)

	show("expires", fmt.Sprintf(`{"id":%d}`, a.g.PublishBody(`{"userId":"alice","message":1,"ttl":2}`).ID))
	a.run(pageReturns)
	a.awaitTray("digest own")

	readElsewhere(first)
	a.awaitTray("own")
}

func TestIntegrationRecalledEventOfAGroupLeavesTheTray(t *testing.T) {
	t.Parallel()

	a := newPushApp(t, todaysClient, todaysClient)
	a.g.PublishBody(`{"userId":"alice","message":{"title":"first"},"group":{"key":"post"}}`)
	ids := a.show(`"message":{"title":"deleted"},"group":{"key":"post"}`, `"message":{"title":"other"}`)
	a.awaitTray("deleted other")

	a.g.Backend("DELETE", fmt.Sprintf("/users/alice/notifications/%d?only=event", ids[0]), "")
	a.awaitTray("other")

	// An unread group of another kind doesn't keep a push open.
	ids = a.show(`"message":{"title":"mention"},"group":{"key":"post"},"kind":"mention"`)
	a.g.PublishBody(`{"userId":"alice","message":1,"group":{"key":"post"},"kind":"comment"}`)
	a.awaitTray("mention other")

	a.run(fmt.Sprintf(`herald.mark(%d, {read: true})`, ids[0]))
	a.awaitTray("other")
}

func TestIntegrationPushClickReusesAWindow(t *testing.T) {
	t.Parallel()

	a := newPushApp(t, todaysClient, todaysClient)
	a.run(`window.draft = true`)
	a.clickPush("/own#c3", "focus")
	a.await("the target", `location.hash === "#c3"`)

	a.clickPush("/own", "focus")
	a.clickPush("/own?tab=2", "open /own?tab=2")

	a.run(`herald.` + pushRouter)
	a.clickPush("/orders/1", "focus")
	a.await("the client's event, and no reload", `location.pathname === "/orders/1" && draft`)

	a.visit("/home")
	a.clickPush("/orders/7", "open /orders/7")

	a.run(pushRouter)
	other := a.openAt(a.site + "/no-router")
	other.awaitPush()
	a.clickPush("/orders/7", "focus")
	a.await("the whole notification", `location.pathname === "/orders/7" && routed.kind === "order" && routed.message.order === 7`)
	a.await("the event's URL", `routed.url === location.href`)

	a.run(`herald.inbox = () => Promise.reject(new Error("down"))`)
	a.clickPush("/home", "focus")
	a.await("the push's part of it", `location.pathname === "/home" && routed.message.title === "Order"`)

	a.run(`routed = null`)
	a.clickPush("", "focus")
	a.clickPush("http://127.0.0.2/home", "open http://127.0.0.2/home")
	a.await("no routing", `routed === null`)
}

func TestIntegrationPushClickSkipsFramesAndOtherUsers(t *testing.T) {
	t.Parallel()

	a := newPushApp(t, todaysClient, todaysClient)
	a.run(`document.body.innerHTML = '<iframe src="/framed"></iframe>'`)
	a.await("the frame's Push", `!!frames[0].document.querySelector("herald-inbox").herald.push`)
	a.clickPush("/framed", "open /framed")

	bob := a.openAt(a.site + "/bob")
	bob.await("bob", `(window.herald = `+theInbox+`.herald).userId === "bob"`)
	bob.run(pushRouter + `; herald.mark = () => { window.marked = true; }; import("/client/push.js").then(() => { window.loaded = true; })`)
	bob.await("push.js", `window.loaded === true`)

	// Bob's login has ended Alice's subscription. She subscribes again while his tab stays open.
	a.await("the end of the subscription", `push.state === "off" && !localStorage.subscription`)
	a.nextDevice()
	a.run(`void push.enable()`)
	a.await("the new subscription", `push.state === "on"`)

	a.clickPush("/bob#c3", "open /bob#c3")
	bob.await("an untouched page", `!window.routed && !window.marked && !location.hash`)
}

// A page that fails to request a lock goes on without it, so other tests would notice only by chance.
func TestIntegrationPushWaitsForItsLocks(t *testing.T) {
	t.Parallel()

	a := newPushApp(t, todaysClient, todaysClient)
	for _, name := range []string{"herald-push", "herald-tray"} {
		a.run(fmt.Sprintf(`window.release = window.pending = null;
			void navigator.locks.request(%q, () => new Promise((done) => { release = done; }))`, name))
		a.await("the lock "+name, `!!release`)

		a.run(pageReturns)
		a.await("a request for "+name, fmt.Sprintf(`(navigator.locks.query().then((locks) => { pending = locks.pending; }),
			!!pending?.some(({name}) => name === %q))`, name))
		a.run(`release()`)
	}
}

// The app has tokens, so the worker has no cookie.
func TestIntegrationPushClickIsReadWithoutAPage(t *testing.T) {
	t.Parallel()

	a := newPushApp(t, todaysClient, todaysClient)
	a.do(chromedp.Navigate("about:blank"))

	const group = `"group":{"key":"k"},"message":{"url":"/plain"}`
	for _, fields := range []string{
		`"message":{"url":"/plain"}`,
		`"workspace":"acme","message":{"url":"/plain"}`,
		`"message":{"url":"/plain","actions":[{"id":"accept","label":"Accept"}]}`,
		group,
	} {
		if fields == group {
			a.g.PublishBody(`{"userId":"alice",` + group + `}`)
		}
		a.show(fields)

		got := a.tell("click")
		if got != "open /plain" {
			t.Fatalf("a click on %s: %q", fields, got)
		}
		a.awaitAllRead()
	}
}

func TestIntegrationPushClickWithAFrozenOrLoadingPage(t *testing.T) {
	t.Parallel()

	a := newPushApp(t, todaysClient, todaysClient)
	a.do(chromedp.Navigate("about:blank"))

	page := a.openAt(a.site + "/home")
	page.awaitPush()
	page.run(pushRouter)

	// If the page froze with the tray's lock, each push would wait for it.
	page.run(`navigator.locks.request("herald-tray", () => {}).then(() => { window.unlocked = true; });
		navigator.locks.request = null`)
	page.await("a free lock", `window.unlocked === true`)

	setState := func(params devpage.SetWebLifecycleStateParams) {
		page.do(func(ctx context.Context, _ *chromedp.Target) (v chromedp.Void, err error) {
			_, err = chromedp.Call(ctx, devpage.SetWebLifecycleState, params)
			return v, err
		})
	}
	clickOn := func(url, want string) {
		t.Helper()

		a.show(fmt.Sprintf(`"message":{"url":%q}`, url))
		if got := a.tell("click with timeouts"); got != want {
			t.Fatalf("a click on %s: %q, want %q", url, got, want)
		}
		a.awaitTray("")
	}

	setState(devpage.SetWebLifecycleStateParams{State: "frozen"})
	clickOn("/orders/7", "open /orders/7")
	clickOn("/home#c3", "focus")

	setState(devpage.SetWebLifecycleStateParams{State: "active"})
	page.await("the hash, and no late routing", `location.hash === "#c3" && !window.routed`)
	a.awaitAllRead()

	// The page that the click opens is the last resort, for a gateway that lacks the worker's route.
	page.do(chromedp.Navigate("about:blank"))
	a.tell("old gateway")
	clickOn("/slow", "loading")
	a.visit("/slow")
	a.awaitAllRead()
}

func TestIntegrationPushIsRenewedWhenThePageReturns(t *testing.T) {
	t.Parallel()

	a := newPushApp(t, todaysClient, todaysClient)
	a.visit("/home")
	a.run(theInbox + `.show()`)

	awaitState := func(state string) {
		t.Helper()
		a.await(state, fmt.Sprintf(`push.state === %q && %s[0].checked === %t`, state, part("push-switch"), state == "on"))
	}
	awaitSubscriptions := func(n int) {
		t.Helper()
		eventually(t, fmt.Sprint(n, " subscriptions"), func() bool {
			return strings.Count(a.g.Backend("GET", "/users/alice/push/subscriptions", "").Body, `"id"`) == n
		})
	}
	expire := func() {
		a.device.Answer(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusGone) })
		a.nextDevice()
		a.run(`window.serviceDown = true`)
		a.g.PublishBody(`{"userId":"alice","message":1,"fallback":{"after":"1s","unless":"read"}}`)
		awaitSubscriptions(0)
	}

	a.await("the renewal at load", `performance.getEntriesByType("resource").some(({name}) => new URL(name).pathname === "/push/subscriptions")`)
	for _, event := range []string{pageReturns, `dispatchEvent(new Event("pageshow"))`, `dispatchEvent(new Event("online"))`} {
		awaitState("on")
		expire()
		a.run(event)
		awaitState("off")

		a.run(`serviceDown = false; ` + event)
		awaitState("on")
		a.show(`"message":"to the new endpoint"`)
	}

	a.allowNotifications(a.site, devtools.PermissionSettingDenied)
	awaitState("denied")
	a.allowNotifications(a.site, devtools.PermissionSettingGranted)
	awaitState("on")

	a.run(pageReturns + `; void push.disable(); ` + pageReturns)
	awaitState("off")
	awaitSubscriptions(0)
	a.await("no subscription in the browser", `!localStorage.subscription`)
}

func TestIntegrationPushWithReactHooks(t *testing.T) {
	t.Parallel()

	client := t.TempDir()
	if err := os.CopyFS(client, os.DirFS(todaysClient)); err != nil {
		t.Fatal(err)
	}

	cmd := exec.Command(tool(t, "../../web/client/node_modules/esbuild/bin/esbuild"), "--bundle", "--format=esm", "--outfile=hooks.js")
	cmd.Dir = client
	cmd.Env = append(os.Environ(), "NODE_PATH="+tool(t, "node/node_modules"))
	cmd.Stdin = strings.NewReader(`
		import {createElement, StrictMode} from "react";
		import {createRoot} from "react-dom/client";
		import {useHerald, useInbox, usePush} from "./react.js";
		function App({url, token}) {
			const herald = useHerald(url, {token});
			window.inbox = useInbox(herald);
			window.push = usePush(location.search ? herald : undefined);
			return push.state;
		}
		createRoot(root).render(createElement(StrictMode, null, createElement(App, {...root.dataset})));`)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("esbuild: %v\n%s", err, out)
	}

	a := newPushApp(t, client, todaysClient)
	a.show(`"message":{"title":"a"}`)
	a.awaitTray("a")

	a.do(chromedp.Navigate(a.site + "/hooks"))
	a.await("the list", `inbox.loaded && inbox.unread === 1`)
	a.run(`inbox.readAll()`)
	a.awaitTray("")

	a.do(chromedp.Navigate(a.site + "/hooks?switch"))
	a.await("on", textOf("root")+` === "on"`)
	a.run(`void push.disable()`)
	a.await("off", textOf("root")+` === "off"`)
	a.allowNotifications(a.site, devtools.PermissionSettingDenied)
	a.await("denied", textOf("root")+` === "denied"`)
}

// A site may have the last release's copy of the worker, or of the pages' scripts.
func TestIntegrationPushWithAReleasedClient(t *testing.T) {
	t.Parallel()

	old := filepath.Join(gatewaytest.LastRelease(t).Dir(t), "web/client/dist")

	t.Run("its pages", func(t *testing.T) {
		a := newPushApp(t, old, todaysClient)
		a.visit("/home")
		a.clickPush("/home", "focus")
		a.clickPush("", "focus")
		a.clickPush("/home#c3", "focus")
		a.clickPush("/orders/7", "open /orders/7")
	})

	t.Run("its worker", func(t *testing.T) {
		a := newPushApp(t, todaysClient, old)
		a.visit("/home")
		a.clickPush("/home", "focus")
		a.clickPush("/orders/7", "open /orders/7")

		a.show(`"message":{"title":"a"}`)
		a.awaitTray("a")
		a.run(`herald.readAll()`)
		a.awaitTray("")
	})
}
