package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

// declareChannels returns the setting for custom channels whose app responds with a status.
func declareChannels(t *testing.T, status int, channels ...map[string]any) string {
	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
	t.Cleanup(app.Close)

	for _, channel := range channels {
		channel["url"] = app.URL
		channel["secret"] = "whsec_c2VjcmV0IG9mIHRoZSBkb2N1bWVudGF0aW9u"
	}

	name := filepath.Join(t.TempDir(), "channels.json")
	write(t, name, jsonText(channels))

	return "HERALD_CHANNELS_FILE=" + name
}

func TestPreferencesPanelFitsEightCustomChannels(t *testing.T) {
	t.Parallel()

	channels := declareChannels(t, http.StatusOK,
		map[string]any{"name": "sms", "label": map[string]string{"en": "Text message", "ar": "رسالة نصية"}},
		map[string]any{"name": "title", "everyone": true}, // also the name of one of the panel's texts
		map[string]any{"name": "slack", "label": "<b>Slack</b> & co."},
		map[string]any{"name": "teams", "label": "Microsoft Teams direct message (work account)"},
		map[string]any{"name": "whatsapp", "label": "WhatsApp Business"},
		map[string]any{"name": "pager", "label": "Bereitschaftsdienstbenachrichtigungsempfänger"},
		map[string]any{"name": "voice", "label": "Automated phone call"},
		map[string]any{"name": "abcdefghijklmnop"})

	site := newApp(t)
	g, _ := node(t, withMail(t, "HERALD_ALLOWED_ORIGINS="+site.URL, kindsFile(t, someKinds), channels)...)
	browser := startBrowser(t, g)

	open := func(width int64, lang, dir, scheme string) *tab {
		p := browser.openAt(site.URL + "/dist/")
		p.do(chromedp.EmulateViewport(width, 900))
		p.run(fmt.Sprintf(`Object.assign(document.documentElement, {lang: %q, dir: %q}).style.colorScheme = %q;
			document.title = "Settings";
			document.body.innerHTML = '<main><h1>Settings</h1><herald-preferences src="%s" token-url="/token?user=alice"></herald-preferences></main>';
			void import("/dist/preferences.js")`, lang, dir, scheme, g.URL))

		return p
	}
	columns := panelPart("column") + `.slice(1).map((e) => e.textContent).join("|")`

	g.Backend("PATCH", "/users/alice/preferences", `{"linked":{"sms":{}}}`)
	p := open(320, "en", "ltr", "light")
	p.await("the channels that reach the user", columns+` === "Inbox|Email|Text message|Title"`)
	p.look("two-channels")

	g.Backend("PATCH", "/users/alice/preferences", `{"linked":{"sms":null,"voice":{}}}`)
	p.await("the new links without a reload", columns+` === "Inbox|Email|Title|Automated phone call"`)
	g.Backend("PATCH", "/users/alice/preferences", `{"linked":{"sms":{}}}`)

	g.Backend("PATCH", "/users/alice/preferences", `{"linked":{"slack":{},"teams":{},"whatsapp":{},"pager":{},"voice":{},"abcdefghijklmnop":{}}}`)

	// Each checkbox is inside the panel, has its name beside it, and is large enough to tap.
	usable := panelPart("channel") + `.every(({parentNode: label, ariaLabel}) => {
		const {left, right, width, height} = label.getBoundingClientRect();
		const panel = ` + thePanel + `.getBoundingClientRect();
		const name = JSON.parse(getComputedStyle(label, "::after").content.replace(/^none$/, "null"));

		return left >= panel.left && right <= panel.right && width >= 44 && height >= 40 &&
			label.scrollWidth <= label.clientWidth && ariaLabel.endsWith(": " + name);
	})`

	for _, view := range []struct {
		width                  int64
		lang, dir, scheme, sms string
	}{
		{900, "en", "ltr", "dark", "Text message"},
		{320, "ar", "rtl", "dark", "رسالة نصية"},
		{320, "en", "ltr", "light", "Text message"},
	} {
		p = open(view.width, view.lang, view.dir, view.scheme)
		p.await("the labels as text", fmt.Sprintf(`/\|%s\|Title\|<b>Slack<\/b> & co\.\|.*\|Abcdefghijklmnop$/.test(%s)`, view.sms, columns))
		p.await("usable checkboxes", usable)
		p.look(fmt.Sprint("eight-channels-", view.width, "-", view.lang))
	}

	p.run(box("comment.*", "sms") + `.parentNode.click()`)
	p.await("the checkbox", `!`+box("comment.*", "sms")+`.checked`)
	awaitStored(t, g, "channels", `{"comment.*":{"sms":false},"comment.mention":{"sms":true}}`)
}

func TestDashboardShowsCustomChannels(t *testing.T) {
	t.Parallel()

	names := []string{"sms", "slack", "teams", "whatsapp", "pager", "voice", "signal", "abcdefghijklmnop"}

	var channels []map[string]any
	for _, name := range names {
		channels = append(channels, map[string]any{"name": name, "everyone": true})
	}

	channels[0]["label"] = map[string]string{"de": "Kurznachricht", "en": "Text message"}
	channels[1]["label"] = "<b>Slack</b> & co."
	channels[2]["label"] = map[string]string{"fr": "Équipes", "de": "Teams-Nachricht"}
	shown := append([]string{"Text message", "<b>Slack</b> & co.", "Teams-Nachricht"}, names[3:]...)

	g, _ := node(t, declareChannels(t, http.StatusUnprocessableEntity, channels...))
	notification := `{"userId":"alice","kind":"order","message":"Shipped","fallback":{"after":"1s","via":` + jsonText(names) + `}}`
	g.Backend("POST", "/notify", notification)

	browser := startBrowser(t, g)
	p := browser.openAt(g.AdminURL + "/")
	p.awaitRow("channels", "Text message", "422")
	p.await("the link", `document.getElementById("failed-sms")?.textContent === "1"`)

	g.Backend("POST", "/sending/pause", "")
	g.Backend("POST", "/notify", notification)
	p.await("the queue and its age", `/^1(oldest \d|none is due)/.test(`+waitingCell("sms")+`)`)
	p.awaitRow("channels", "Text message", "paused")
	p.submit("key", gatewaytest.Key)
	p.awaitRow("flows", append(shown, "order")...)
	p.await("no name of a channel that has a label", `!/\bsms\b/.test(document.body.innerText)`)

	for _, width := range []int64{320, 1100} {
		p.do(chromedp.EmulateViewport(width, 1300))
		p.await("no scrolling sideways", `document.documentElement.scrollWidth <= innerWidth`)
		p.picture(fmt.Sprint("dashboard-custom-channels-", width, ".png"))
	}

	p.run(`document.getElementById("failed-sms").click()`)
	p.awaitRow("failures", "alice", "Text message", "422")
	p.await("the filter", `document.getElementById("channel").value === "sms"`)
	p.picture("failures-custom-channel.png")

	p.run(`history.replaceState(null, "", "?"); location.reload()`)
	p.await("the channel among the choices", `location.search === "" && document.querySelector("#channel [value=sms]:not(:checked)")?.text === "Text message"`)

	p = browser.openWithKey(g.AdminURL + "/user?user=alice")
	p.awaitRow("notifications", "Time", "Text message")
	p.openRows()
	p.awaitRow("notifications", "Text message: failed.", "Its fallback via Text message failed.")
	p.await("no name in the gateway's sentences", `!/\bsms\b/.test(document.body.innerText)`)
}

func TestUserPageLeadsWithAFailureOnAnotherChannel(t *testing.T) {
	t.Parallel()

	sms := declareChannels(t, http.StatusUnprocessableEntity, map[string]any{"name": "sms", "label": "Text message", "everyone": true})
	g, _ := node(t, withMail(t, sms)...)
	responds(t, g.Backend("PUT", "/users/alice/contact", `{"email":"alice@example.com"}`), 200, "")
	id := g.PublishBody(`{"userId":"alice","message":"Shipped","fallback":{"after":"1s","via":["sms"]}}`).ID

	await.True(t, "the failure", func() bool { return strings.Contains(g.Admin("/explain.json?user=alice").Body, "failed via sms") })

	for _, reference := range [][]string{nil, {fmt.Sprint(id)}} {
		args := append([]string{"explain", "--admin-listen", g.AdminURL, "--api-key", gatewaytest.Key, "alice"}, reference...)
		text := newSubcommand(t, args...).start().exits(0)
		if !strings.Contains(text, "Text message failed: ") || strings.Contains(text, "via sms") {
			t.Errorf("gateway explain does not use the label:\n%s", text)
		}
	}

	p := startBrowser(t, g).openWithKey(g.AdminURL + "/user?user=alice")
	headline := fmt.Sprintf("Notification %d failed via Text message.", id)
	p.await("one sentence as the headline", `document.querySelector("#verdict p")?.textContent === `+jsonText(headline))
	p.await("the rest as a list, worst first", `/422.*\|No email was sent.*\|Offline/.test([...document.querySelectorAll("#verdict li")].map((e) => e.textContent).join("|"))`)

	g.Backend("POST", "/notify", `{"everyone":true,"kind":"maintenance","message":"Tonight"}`)
	p.submit("user", "alice")
	p.awaitRow("notifications", "maintenance", "not delivered yet")
}

func TestChannelLabelsNeedTheRequiredLogin(t *testing.T) {
	t.Parallel()

	g, _ := node(t, "HERALD_ADMIN_LOGIN=required", declareChannels(t, http.StatusOK, map[string]any{"name": "sms", "label": "Text message"}))

	body := g.Admin("/key.json", "Accept: */*").Body
	if body != `{"loginRequired":true}` {
		t.Errorf("without a key: %s", body)
	}

	p := startBrowser(t, g).openFocused(g.AdminURL + "/")
	p.submit("key", gatewaytest.Key)
	p.awaitRow("channels", "Text message")
}

func TestDashboardOffersToResumeAPausedChannel(t *testing.T) {
	t.Parallel()

	g, _ := node(t, declareChannels(t, http.StatusServiceUnavailable, map[string]any{"name": "sms", "everyone": true}))
	g.Backend("POST", "/notify", `{"userId":"alice","message":"Shipped","fallback":{"after":"1s","via":["sms"]}}`)

	p := startBrowser(t, g).openFocused(g.AdminURL + "/")
	p.submit("key", gatewaytest.Key)
	p.awaitShown("key-name", "")
	p.press("resume")
	p.awaitShown("progress", "Asked each paused channel to try again") // the endpoint still fails, so nothing has resumed
	p.awaitShown("verdict", "503")
}
