package e2e

import (
	"fmt"
	"image"
	"os"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/redis/go-redis/v9"

	datadir "herald/internal/redis/box"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// The app of the screenshots, whose users are placeholders.
const (
	sampleKinds = `[{"kind":"mention","label":"Mentions"}, {"kind":"comment","label":"Comments"},
		{"kind":"invitation","label":"Invitations"}, {"kind":"billing","label":"Billing","locked":true},
		{"kind":"tips","label":"Tips"}]`
	samplePreferences = `{"muted":["tips"],"channels":{"comment":{"webpush":false}}}`
	emailFallback     = `"fallback":{"after":"1s","unless":"read","via":["email"]}`
	inboxHeight       = 540
)

// TestIntegrationScreenshotsOfTheGuides takes the pictures of one user's notifications: in an
// e-mail, in the inbox and on the operator's pages.
func TestIntegrationScreenshotsOfTheGuides(t *testing.T) {
	s := newSampleApp(t, kindsFile(t, sampleKinds))
	publishSamples(t, s.g)
	s.openEmail().screenshotOf("email", 640, "body > table")

	inline := fmt.Sprintf(`inline push="off" style="--herald-height:%dpx"`, inboxHeight)
	p := s.openInboxes("alice", inline)
	p.await("the list", part("item")+`.length > 3`)
	p.run(part("read") + `[3].click()`)
	p.await("a read item", part("unread")+`.length === 4 && `+part("undo")+`.length === 1`)
	p.await("no notice", `(`+part("dismiss")+`[0]?.click(), `+part("undo")+`.length === 0)`)
	p.screenshot("inbox", 520, inboxHeight+32)

	responds(t, s.g.Backend("PATCH", "/users/alice/preferences", `{"quietHours":{"from":"22:00","to":"07:00","timezone":"Europe/Berlin"}}`), 200, "")
	p.run(theInbox + `.setAttribute("channels", "inbox webpush email")`) // this page has no Web Push
	p.run(part("settings") + `[0].click()`)
	p.await("the settings", part("preferences")+`[0]?.firstChild?.shadowRoot.textContent.includes("Mentions")`)
	p.run(focused + `.blur()`)
	p.run(theInbox + `.style.setProperty("--herald-height", "720px")`)
	p.screenshot("settings", 520, 720+32)

	p.run(inSettings(part("pause-title")) + `[0].click()`)
	p.await("the choices", inSettings(part("pause-choice"))+`.length === 3`)
	p.run(inSettings(part("pause-choice")) + `[1].click(); ` + inSettings(part("pause-title")) + `[0].click()`)
	p.await("the pause", inSettings(part("paused"))+`.length === 1 && `+inSettings(part("said"))+`.some((e) => e.textContent === "Saved")`)
	p.run(focused + `.blur(); ` + theInbox + `.style.setProperty("--herald-height", "440px")`)
	p.screenshot("pause", 520, 440+32)
	responds(t, s.g.Backend("PATCH", "/users/alice/preferences", `{"pausedUntil":null}`), 200, "")

	p = s.openInboxes("alice", inline+" search")
	p.await("the field", part("search-input")+`.length === 1`)
	p.run(part("search-input") + `[0].focus()`)
	p.do(chromedp.KeyEvent("release plan"))
	p.await("the result", part("item")+`.length === 1`)
	p.screenshotOf("search", 520, "herald-inbox")

	s.openTimeline("user=alice").screenshot("timeline", 1280, 629)

	p = s.openInboxes("alice", `push="off"`)
	p.do(chromedp.EmulateViewport(375, 667))
	p.run(theInbox + `.show()`)
	p.await("the sheet", part("item")+`.length > 3`)
	p.run(focused + `?.blur()`)
	p.screenshot("inbox-phone", 375, 667)

	takeBackup(t, s.env)
	p = s.openDashboard()
	p.awaitCard("Last backup", "ago")
	p.await("the rate", textOf("all-published")+` === "0"`)
	p.screenshotOf("dashboard", 1100, "header, #storage")
}

// TestIntegrationScreenshotsOfItems shows the guides' examples in the inbox.
func TestIntegrationScreenshotsOfItems(t *testing.T) {
	s := newSampleApp(t)
	const inline = `inline push="off" tabs='["all"]' `
	comment := func(name string) string {
		return fmt.Sprintf(`"message":"New comment","group":{"key":"post:9","actor":{"id":%q,"name":%[1]q}}`, name)
	}

	for _, scene := range []struct {
		name      string   // of the picture and of its user
		inboxes   []string // the attributes of each, side by side
		part      string   // what each inbox must show
		publishes []string
	}{
		{"group", []string{inline}, "figure", []string{comment("Bo"), comment("Ana"), comment("Ana")}},
		{"actions", []string{inline}, "action", []string{
			`"message":{"title":"Ana invited you to Roadmap","actions":[{"id":"accept","label":"Accept"},{"id":"decline","label":"Decline"}]}`,
		}},
		{"message", []string{inline}, "figure", []string{sampleMention(s.g)}},
		{"progress", []string{inline}, "figure", []string{`"message":{"title":"Export started","severity":"info","progress":0.6}`}},
		{"languages", []string{inline + `lang="en"`, inline + `lang="de"`}, "action", []string{
			`"message":{"lang":"en","title":"Bo invited you","actions":[{"id":"accept","label":"Accept"}],
				"translations":{"de":{"title":"Bo hat dich eingeladen","actions":{"accept":"Annehmen"}}}}`,
		}},
		{"workspaces", []string{inline + `workspace="acme" text-title="Acme"`, inline + `workspace="beta" text-title="Beta"`}, "item", []string{
			`"kind":"billing","message":"Your invoice is ready"`,
			`"workspace":"acme","kind":"comment.new","message":"New comment in Acme"`,
			`"workspace":"beta","kind":"mention","message":"Bo mentioned you in Beta"`,
		}},
		{"push-switch", []string{`inline tabs='["all"]'`}, "push-switch", []string{`"message":"Your order has shipped"`}},
	} {
		s.notify(scene.name, scene.publishes...)

		p := s.openInboxes(scene.name, scene.inboxes...)
		p.await(scene.name, fmt.Sprintf(`[...document.querySelectorAll("herald-inbox")].every(({shadowRoot: root}) =>
			["item", "read-all", %q].every((name) => root.querySelector("[part~=" + name + "]")?.checkVisibility({visibilityProperty: true})))`, scene.part))
		p.screenshotOf(scene.name, 440*int64(len(scene.inboxes)), "herald-inbox")
	}

	p := s.openInboxes("toast", `push="off"`)
	s.notify("toast", strings.Replace(sampleMention(s.g), "Could you check the release plan?", "Is the plan ready?", 1))
	p.await("the toast", part("toast")+`.length === 1 && `+part("figure")+`.length === 1`)
	p.screenshot("toast", 520, 280)
}

// TestIntegrationScreenshotsOfTheFirstPage sends the request that the site's first page shows, and takes the pictures of
// what it produces.
func TestIntegrationScreenshotsOfTheFirstPage(t *testing.T) {
	const width, height = 400, 428
	const scale = 2

	page, err := os.ReadFile("../../site/home.md")
	if err != nil {
		t.Fatal(err)
	}

	s := newSampleApp(t)
	s.notify("ana", `"message":{"title":"Your export is ready","text":"Roadmap.csv, 48 tasks","severity":"success"}`)
	s.notify("ana", strings.Replace(sampleMention(s.g), "Bo", "Cy", 1))

	request := strings.Split(gatewaytest.CodeBlocks(string(page), "sh")[0], "'")[1]
	responds(t, s.g.Backend("POST", "/notify", request), 200, `"ok":true`)

	p := s.openInboxes("ana", fmt.Sprintf(`inline push="off" style="--herald-height:%dpx"`, height+2))
	p.await("the invitation", part("item")+`.length === 3 && `+part("action")+`.length === 2`)
	p.run(`document.body.style.cssText = "margin: -1px; background: none; --herald-font: 14px/1.45 Arial; --herald-accent: light-dark(#4552c7, #a0aaff)"`)
	p.run(`document.documentElement.style.cssText = "color-scheme: light dark; overflow: hidden"`)

	for _, scheme := range []string{"light", "dark"} {
		p.emulate(scheme, width)
		p.do(chromedp.EmulateViewport(width, height, chromedp.EmulateScale(scale)))
		p.saveArea("home-"+scheme, image.Rect(0, 0, width*scale, height*scale))
	}
}

func TestIntegrationScreenshotsOfAStack(t *testing.T) {
	s := newSampleApp(t, kindsFile(t, trackerKinds))
	publishMonday(t, s.g)
	responds(t, s.g.Backend("POST", "/users/alice/inbox/read", `{"about":"issue:4"}`), 200, "")

	p := s.openInboxes("alice", `inline stack push="off" style="--herald-height:530px"`)
	p.do(chromedp.EmulateViewport(1100, 600))
	p.await("the rows", part("urgent")+`.length === 3 && `+part("mute")+`.length === 30`)
	p.screenshotOf("stack", 1100, "herald-inbox")
}

func TestIntegrationScreenshotsOfADigest(t *testing.T) {
	s := newSampleApp(t, "HERALD_FALLBACK=comment.*=1s:read:email:5s")
	s.notify("ana",
		`"kind":"comment.new","message":{"title":"Bo commented on Roadmap","text":"Can we move this to May?","url":"/roadmap"}`,
		`"kind":"comment.new","message":{"title":"Cy commented on Roadmap","text":"May works for me.","url":"/roadmap"}`,
		`"kind":"comment.new","message":{"title":"Bo commented on Launch post","text":"Looks good. Ship it!","url":"/launch"}`)

	s.openEmail().screenshotOf("email-digest", 640, "body > table")
}

func TestIntegrationScreenshotsOfAComment(t *testing.T) {
	s := newSampleApp(t, kindsFile(t, sampleKinds))

	const html = `<p>Found it: the session is read <b>before</b> the redirect.</p>` +
		`<pre><code class='language-diff'>- redirect(next)\n+ await save(session)\n+ redirect(next)</code></pre>` +
		`<ul><li><input type=checkbox checked> Add a test<li><input type=checkbox> Ship on <del>Monday</del> Friday</ul>`

	s.notify("ana", `"kind":"comment","about":"issue:17","message":{"title":"Login fails (#17)","url":"/issues/17"},
		"email":{"fromName":"Bo","html":"`+html+`"},`+emailFallback)

	s.openEmail().screenshotOf("email-comment", 520, "body > table")
}

func TestIntegrationScreenshotsOfUnsubscribingAndABounce(t *testing.T) {
	s := newSampleApp(t, kindsFile(t, sampleKinds))
	id := s.g.PublishBody(`{"userId":"ana",` + sampleMention(s.g) + `,` + emailFallback + `}`).ID
	awaitEmailReceipt(t, s.g, id, `"outcome":"sent"`)

	link := strings.Trim(s.mail.Read(s.mail.Await(1)[0]).Header.Get("List-Unsubscribe"), "<>")
	s.open(strings.TrimPrefix(link, mailOrigin)).screenshotOf("unsubscribe", 390, "body > *")

	bounce := `{"email":"ana@example.com","type":"bounce","detail":"550 5.1.1 no such user"}`
	responds(t, s.g.Backend("POST", "/email/events", bounce), 200, "")

	p := s.openTimeline(fmt.Sprint("user=ana&notification=", id))
	p.awaitRow("verdict", "no such user")
	p.screenshotOf("timeline-bounce", 1100, ".top, #notifications, #contact")
}

func TestIntegrationScreenshotsOfBroadcasts(t *testing.T) {
	s := newSampleApp(t)
	responds(t, s.g.Backend("POST", "/topics/project:7/members", `{"add":["ana","bo","cy"]}`), 200, "")
	for _, body := range []string{
		`{"topics":["project:7"],"except":["ana"],"message":"Ana commented"}`,
		`{"topics":["project:7"],"delay":"1h","message":"The review starts now"}`,
		`{"everyone":true,"ttl":"2d","message":"Maintenance on Sunday"}`,
	} {
		responds(t, s.g.Backend("POST", "/notify", body), 200, "")
	}

	p := s.openDashboard()
	p.submit("key", gatewaytest.Key)
	p.awaitRow("finished", "done", "project:7")
	p.awaitRow("announcements", "live")
	p.screenshotOf("broadcast", 1000, ".audiences")
}

func TestIntegrationScreenshotsOfAFlood(t *testing.T) {
	s := newSampleApp(t)
	responds(t, s.g.Backend("POST", "/sending/pause", ""), 200, "")

	for labels, n := range map[string]int{
		`"workspace":"acme","kind":"assigned"`: 640,
		`"workspace":"beta","kind":"comment"`:  31,
		`"workspace":"acme","kind":"mention"`:  8,
		`"kind":"billing"`:                     2,
	} {
		for range n {
			s.notify("ana", labels+`,"message":"Hello",`+emailFallback)
		}
	}

	p := s.openDashboard()
	p.submit("key", gatewaytest.Key)
	p.awaitFlows("assigned · acme: 640", "comment · beta: 31", "mention · acme: 8", "billing: 2")
	p.screenshotOf("dashboard-paused", 1100, "#working-title, #sending")
}

func TestIntegrationScreenshotsOfNearlyFullMemory(t *testing.T) {
	s := newSampleApp(t, "HERALD_LOG_RETENTION=720h")
	server, err := datadir.Open(s.dir, datadir.Options{Getenv: os.Getenv})
	if err != nil {
		t.Fatal(err)
	}

	rdb := redis.NewClient(&redis.Options{Network: "unix", Addr: server.Socket(), ReadTimeout: patience})
	defer rdb.Close()

	takeBackup(t, s.env)
	redistest.SetMaxMemory(t, rdb, 64<<20)
	for i := range 830 {
		if err := rdb.Set(t.Context(), fmt.Sprint("ballast:", i), make([]byte, 65000), 0).Err(); err != nil {
			t.Fatal(err)
		}
	}

	p := s.openDashboard()
	p.awaitRow("verdict", "Redis memory", "nearly full")
	p.run(`document.getElementById("queues-section").hidden = true`) // so that the advice fits in the window
	p.screenshotOf("dashboard-full", 1100, "#storage-section")
}

func sampleMention(g *gatewaytest.Gateway) string {
	return `"kind":"mention","message":{"title":"Bo mentioned you","text":"Could you check the release plan?",
		"avatar":"` + g.URL + `/assets/avatar.svg","url":"/plan"}`
}

// publishSamples gives alice three notifications in one digest, one whose e-mail is pending, one
// without a fallback, and a muted one.
func publishSamples(t *testing.T, g *gatewaytest.Gateway) {
	t.Helper()
	responds(t, g.Backend("PUT", "/users/alice/contact", `{"email":"alice@example.com"}`), 200, "")
	responds(t, g.Backend("PUT", "/users/alice/preferences", samplePreferences), 200, "")
	responds(t, g.Backend("POST", "/topics/project:website/members", `{"add":["alice","bob","carol"]}`), 200, "")
	const digest = `"fallback":{"after":"1s","unless":"read","via":["email","webpush"],"digest":"5s"}`
	comment := `"userId":"alice","kind":"comment","message":{"title":"Comments on “Launch post”","text":"Looks good. Ship it!"},
		"group":{"key":"post:9","actor":{"id":"NAME","name":"NAME"}},` + digest
	for _, fields := range []string{
		strings.ReplaceAll(comment, "NAME", "Dave"), strings.ReplaceAll(comment, "NAME", "Erin"),
		`"everyone":true,"except":["alice"],"ttl":"2d","message":{"title":"Maintenance on Sunday"}`,
		`"topics":["project:website"],"kind":"tips","message":{"title":"Try the new board"}`,
		`"userId":"alice","kind":"billing","message":{"title":"Invoice 2041 is overdue","severity":"warning"},
			"fallback":{"after":"1h","unless":"read","via":["email"]}`,
		`"userId":"alice","message":{"title":"Exporting your board","severity":"info","progress":0.6}`,
		strings.ReplaceAll(comment, "NAME", "Frank"),
		`"userId":"alice","kind":"mention","message":{"title":"Bob mentioned you","text":"Could you check the release plan?",
			"avatar":"` + g.URL + `/assets/avatar.svg","url":"/plan"},` + digest,
		`"userId":"alice","kind":"invitation","message":{"title":"Carol invited you to “Design review”",
			"actions":[{"id":"accept","label":"Accept"},{"id":"decline","label":"Decline"}]},` + digest,
	} {
		responds(t, g.Backend("POST", "/notify", "{"+fields+"}"), 200, `"ok":true`)
	}
}
