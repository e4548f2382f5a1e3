package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	devtools "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/serviceworker"
	"github.com/chromedp/chromedp"

	"herald/internal/channel/push"
	"herald/internal/net/fetch"
	"herald/internal/notify"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
)

// events is a part of the test's worker. It tells the site what the worker has done with a push
// message: only then, because Chromium forgets a notification that it is just showing if a script
// asks for the list meanwhile. A message `click` clicks the newest notification, and a page can
// cause a new subscription. Browsers open and focus pages only after a click of a person.
const events = `
const say = (text) => fetch('/said', {method: 'POST', body: text});
const {waitUntil} = ExtendableEvent.prototype;
ExtendableEvent.prototype.waitUntil = function (work) {
  waitUntil.call(this, work.then(async () => say('shown ' + (await registration.getNotifications()).map((n) => n.title))));
};
const {setTimeout: later} = self;
self.setTimeout = (f, ms) => later(f, 60 * ms); // a page on a busy machine has time to answer
Clients.prototype.openWindow = (url) => say('opened ' + url);
WindowClient.prototype.focus = function () { return say('focused ' + this.url); };
addEventListener('push', async ({data}) => {
  if (data.text() !== 'click') return;
  const [notification] = await registration.getNotifications();
  dispatchEvent(Object.assign(new Event('notificationclick'), {notification, waitUntil() {}}));
});
onmessage = ({data}) => {
  dispatchEvent(Object.assign(new Event('pushsubscriptionchange'), {newSubscription: data, waitUntil() {}}));
};`

// pushSite serves the page and the worker of docs/push.md, and a page with two inboxes. said is what
// the worker tells.
func pushSite(t *testing.T, settings ...string) (url string, g *gatewaytest.Gateway, sender *push.Sender, said chan string) {
	t.Helper()
	text, err := os.ReadFile("../../docs/push.md")
	if err != nil {
		t.Fatal(err)
	}
	page := regexp.MustCompile("(?s)```html\n(.*?)```").FindSubmatch(text)
	worker := regexp.MustCompile("(?s)```js\n(importScripts.*?)```").FindSubmatch(text)
	if page == nil || worker == nil {
		t.Fatal("docs/push.md has no page, or no worker")
	}
	mux := http.NewServeMux()
	site := httptest.NewServer(mux)
	t.Cleanup(site.Close)
	g, r := node(t, append(settings, "HERALD_ALLOWED_ORIGINS="+site.URL, "HERALD_PUSH_HOSTS=127.0.0.1")...)
	serve := func(path, contentType, body string) {
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", contentType)
			if contentType == "text/html" {
				w.Header().Set("Content-Security-Policy", "require-trusted-types-for 'script'")
			}
			_, _ = io.WriteString(w, strings.ReplaceAll(body, "https://notify.example.com", g.URL))
		})
	}
	serve("/{$}", "text/html", string(page[1]))
	serve("/inbox", "text/html", `<script type="module" src="https://notify.example.com/inbox.js"></script>
		<herald-inbox src="https://notify.example.com" inline push="off"></herald-inbox><herald-inbox src="https://notify.example.com" inline></herald-inbox>`)
	serve("/herald-sw.js", "text/javascript", string(worker[1])+events)
	said = make(chan string, 100)
	mux.HandleFunc("POST /said", func(_ http.ResponseWriter, r *http.Request) {
		text, _ := io.ReadAll(r.Body)
		said <- string(text)
	})
	rdb := r.Client()
	t.Cleanup(func() { _ = rdb.Close() })
	sender = push.New(rdb, fetch.GuardedDialer(true).DialContext, push.Options{Hosts: push.Hosts{"127.0.0.1"}, Budget: patience})
	t.Cleanup(sender.Close)
	return site.URL, g, sender, said
}

// subscribing stands for the part of a browser that needs a push service on the internet.
const subscribing = `
  const subscription = {...%s, unsubscribe: async () => delete localStorage.subscribed};
  PushManager.prototype.subscribe = async ({applicationServerKey}) => {
    localStorage.subscribed = applicationServerKey;
    return subscription;
  };
  PushManager.prototype.getSubscription = async () => (localStorage.subscribed ? subscription : null);
`

// allowNotifications answers for the user when a page of the site asks for the permission.
func (p *tab) allowNotifications(site string, setting devtools.PermissionSetting) {
	p.t.Helper()
	p.do(func(ctx context.Context, _ *chromedp.Target) (v chromedp.Void, err error) {
		_, err = chromedp.CallBrowser(ctx, devtools.SetPermission, devtools.SetPermissionParams{
			Permission: &devtools.PermissionDescriptor{Name: "notifications"}, Setting: setting, Origin: site,
		})
		return v, err
	})
}

// openSubscribing opens a page of the site, logged in as alice, that can subscribe the device.
func (b *browser) openSubscribing(site, path string, device *pushtest.Browser) *tab {
	b.t.Helper()
	page := b.openAt(site + "/")
	page.run(fmt.Sprintf(`document.cookie = "sid=%s"`, b.g.CreateSession("alice").SessionID)) // a cookie is for all ports of a host
	page.openWithScript(site+path, fmt.Sprintf(subscribing, device.Subscription))
	return page
}

func TestPushInABrowser(t *testing.T) {
	t.Parallel()
	site, g, sender, said := pushSite(t)
	service := pushtest.Start(t)
	device := service.Subscribe()
	page := startPushBrowser(t, g).openSubscribing(site, "/", device)
	page.allowNotifications(site, devtools.PermissionSettingGranted)
	page.await("a switch that is off", textOf("push")+` === "Notify me"`)
	page.do(click("push"))
	page.await("a switch that is on", textOf("push")+` === "Stop notifications"`)
	if key, err := sender.Key(t.Context()); err != nil {
		t.Fatal(err)
	} else {
		page.await("the gateway's key", fmt.Sprintf("localStorage.subscribed === %q", key.Public))
	}

	// send publishes a notification, and returns its push message.
	send := func(n int, message string) string {
		t.Helper()
		id := notify.ID(g.Publish("alice", message).ID)
		outcomes, err := sender.Send(t.Context(), "alice", push.Notification{ID: id, Message: json.RawMessage(message)})
		if err != nil || len(outcomes) != 1 || outcomes[0].Result != push.Delivered {
			t.Fatalf("%+v, %v", outcomes, err)
		}
		return device.Await(t, n).Payload
	}
	deliver := delivery(t, page)
	expect := func(want string) {
		t.Helper()
		select {
		case got := <-said:
			if got != want {
				t.Fatalf("the worker says %q, want %q", got, want)
			}
		case <-time.After(patience):
			t.Fatalf("waited %v for %q", patience, want)
		}
	}
	unread := func(n int64) {
		t.Helper()
		await.True(t, fmt.Sprint(n, " unread"), func() bool { return inboxOf(t, g, "alice").Unread == n })
	}
	order := send(1, `{"title":"Shipped","text":"Order 17","url":"/orders/17"}`)
	deliver(order)
	expect("shown ") // the page is visible and connected

	page.do(chromedp.Navigate("about:blank"))
	deliver(order)
	expect("shown Shipped")
	news := send(2, `"News"`)
	deliver("click")
	expect("opened " + site + "/orders/17")
	unread(1) // by the worker: the news are still unread
	deliver(news)
	expect("shown New notification")
	page.do(chromedp.Navigate(site))
	page.await("a switch that is still on", textOf("push")+` === "Stop notifications"`)
	deliver("click")
	expect("focused " + site + "/")
	unread(0)

	other := service.Subscribe()
	page.run(fmt.Sprintf(`navigator.serviceWorker.getRegistration("/herald-push/").then((r) => r.active.postMessage(%s))`, other.Subscription))
	subscriptions := func(n int) {
		t.Helper()
		await.True(t, fmt.Sprint(n, " subscriptions"), func() bool {
			outcomes, err := sender.Send(t.Context(), "alice", push.Notification{Message: json.RawMessage(`""`)})
			return err == nil && len(outcomes) == n
		})
	}
	subscriptions(2)
	if err := sender.Unsubscribe(t.Context(), "alice", other.Endpoint); err != nil {
		t.Fatal(err)
	}

	page.do(chromedp.Navigate(site))
	page.await("a switch that is still on", textOf("push")+` === "Stop notifications"`)
	page.do(click("push"))
	page.await("a switch that is off", textOf("push")+` === "Notify me"`)
	subscriptions(0) // also if the page was just renewing its own
}

// TestIntegrationPushSwitchOfTheInbox: it is there unless the page forbids it, and says why it stays off.
func TestIntegrationPushSwitchOfTheInbox(t *testing.T) {
	t.Parallel()
	site, g, sender, _ := pushSite(t)
	page := startPushBrowser(t, g).openSubscribing(site, "/inbox", pushtest.Start(t).Subscribe())
	page.allowNotifications(site, devtools.PermissionSettingDenied)
	page.await("a switch in the second inbox only", `[...document.querySelectorAll("herald-inbox")].map((e) => Boolean(e.shadowRoot.querySelector("[part=push]"))).join() === "false,true"`)
	page.run(`document.querySelector("herald-inbox").remove()`)
	page.await("nothing to read before the click", part("push-said")+`.length === 0`)
	page.run(part("push-switch") + `[0].click()`)
	page.await("the reason", part("push-said")+`[0]?.textContent.startsWith("Your browser blocks notifications") && !`+part("push-switch")+`[0].checked`)

	page.allowNotifications(site, devtools.PermissionSettingGranted)
	page.run(part("push-switch") + `[0].click()`)
	page.await("a switch that is on", `localStorage.subscribed && `+part("push-switch")+`[0].checked && `+part("push-said")+`.length === 0`)
	await.True(t, "a subscription", func() bool {
		outcomes, err := sender.Send(t.Context(), "alice", push.Notification{Message: json.RawMessage(`""`)})
		return err == nil && len(outcomes) == 1
	})
}

// delivery returns a function that gives the page's service worker a push message.
func delivery(t *testing.T, page *tab) func(payload string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(page.ctx, patience)
	t.Cleanup(cancel)
	updates := chromedp.Events(ctx, serviceworker.WorkerRegistrationUpdated)
	if _, err := chromedp.Call(ctx, serviceworker.Enable, cdp.Empty{}); err != nil {
		t.Fatal(err)
	}
	for update, err := range updates {
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range update.Registrations {
			site, ours := strings.CutSuffix(r.ScopeURL, "/herald-push/")
			if !ours {
				continue
			}
			return func(payload string) {
				t.Helper()
				page.do(func(ctx context.Context, _ *chromedp.Target) (v chromedp.Void, err error) {
					_, err = chromedp.Call(ctx, serviceworker.DeliverPushMessage, serviceworker.DeliverPushMessageParams{
						Origin: site, RegistrationID: r.RegistrationID, Data: payload,
					})
					return v, err
				})
			}
		}
	}
	t.Fatal("no registration")
	return nil
}
