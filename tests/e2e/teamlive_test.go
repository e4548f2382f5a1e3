package e2e

import (
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

func TestIntegrationTeamAppPagesFollowEveryChange(t *testing.T) {
	t.Parallel()
	app := startTeamApp(t, "PATH="+t.TempDir()) // without mailpit
	ana := app.login("ana")
	ben := app.login("ben")
	cleo := app.login("cleo")
	b := startBrowser(t, nil)

	list := teamPage{b.openFocused(app.url)}
	list.follow("[value=cleo]")
	page := teamPage{b.openFocused(app.url + "/projects/launch")}

	checkTeamPageKeepsInput(page, ben)
	checkTeamPageReadsWhatItShows(page, cleo, ben)

	// Cleo has turned comments off, so no notification tells her pages about them.
	status, body := cleo.request("PATCH", app.gateway+"/preferences", app.url, `{"muted":["comment"]}`)
	if status != 200 {
		t.Fatalf("Cleo turns comments off: %d %s", status, body)
	}

	ben.submit("/projects/launch/comment", "text", "Or on <b>Fryday</b>")
	page.awaitIn("#comments", "Or on <b>Fryday</b>")
	list.awaitIn("#projects", "8 comments")

	ids := regexp.MustCompile(`name="comment" value="(.*?)"`).FindAllStringSubmatch(ben.get(app.url+"/projects/launch"), -1)
	comment := ids[len(ids)-1][1]
	ben.request("POST", app.url+"/projects/launch/comment/edit", app.url, "text=Or+on+Friday&comment="+comment)
	page.awaitIn("#comments", "Or on Friday")

	// While Cleo edits a comment, her form stays, and the page follows.
	page.run(`document.querySelector("details").open = true; document.querySelector("details textarea").value = "A draft"`)
	ben.submit("/projects/launch/comment/delete", "comment", comment)
	ben.submit("/projects/launch/invite", "user", "finn")
	page.awaitIn("#members", "Finn (invited)")
	list.awaitIn("#projects", "7 comments")
	page.await("the deletion", `!`+textOf("comments")+`.includes("Or on Friday")`)
	page.await("the draft", `document.querySelector("details[open] textarea").value === "A draft"`)

	// She leaves one project on another device, and Ana deletes another.
	roadmap := teamPage{b.openFocused(app.url + "/projects/roadmap")}
	cleo.submit("/projects/roadmap/leave", "", "")
	roadmap.awaitIn("main", "Page not found")

	ana.submit("/projects/launch/delete", "", "")
	page.awaitIn("main", "Page not found")
	list.awaitIn("#projects", "No projects yet")
	page.look("deleted", "light", 320)
}

// checkTeamPageKeepsInput adds one comment to the project. p is Cleo's page.
func checkTeamPageKeepsInput(p teamPage, ben colleague) {
	p.t.Helper()

	// Dev's leaving puts him before Finn in the list of colleagues, and Eli's puts her between them.
	ben.login("dev").submit("/projects/launch/leave", "", "")
	p.await("Dev among the colleagues", `document.getElementById("user").length === 2`)

	p.run(`document.getElementById("user").value = "finn";
		document.getElementById("delay").value = "a day";
		document.getElementById("user").focus();
		getSelection().selectAllChildren(document.querySelector("#members h2"))`)
	ben.login("eli").submit("/projects/launch/leave", "", "")
	p.await("Eli among the colleagues", `document.getElementById("user").length === 3`)
	p.await("the choices, the focus and the selection", `document.activeElement.value === "finn" &&
		document.getElementById("delay").value === "a day" && String(getSelection()) === "Members"`)

	p.run(`document.querySelector("details").open = true;
		window.draft = document.querySelector("details textarea");
		draft.value = "A draft";
		draft.style.height = "200px";
		draft.focus();
		draft.setSelectionRange(2, 4)`)
	ben.submit("/projects/launch/comment", "text", "While you edit")
	p.await("the stored comment", `document.querySelectorAll("#comments .avatar").length === 5`)
	p.await("the draft as it was", `document.activeElement === draft && draft.checkVisibility() && draft.value === "A draft" &&
		draft.selectionStart === 2 && draft.selectionEnd === 4 && draft.style.height === "200px"`)
}

// checkTeamPageReadsWhatItShows adds two comments to the project. p is Cleo's page.
func checkTeamPageReadsWhatItShows(p teamPage, cleo, ben colleague) {
	p.t.Helper()

	isUnread := func(text string) bool {
		return strings.Contains(cleo.get(cleo.gateway+"/inbox?unread=true"), text)
	}
	awaitRead := func(text string) {
		p.t.Helper()
		eventually(p.t, text+" to be read", func() bool { return strings.Contains(cleo.inbox(), text) && !isUnread(text) })
	}

	// The page has no place for a declined invitation.
	p.do(chromedp.Click(chromedp.CSS("h1")))
	ben.submit("/projects/launch/invite", "user", "dev")
	dev := ben.login("dev")
	invitation := regexp.MustCompile(`"id":(\d+)`).FindStringSubmatch(dev.get(dev.gateway + "/inbox?kind=invitation"))[1]
	dev.request("POST", dev.gateway+"/inbox/action", dev.url, `{"action":"decline","id":`+invitation+`}`)
	eventually(p.t, "Dev's response", func() bool { return strings.Contains(cleo.inbox(), "Dev declined") })

	// The app stops responding, while the gateway still delivers.
	p.run(`window.realFetch = fetch;
		window.outage = new Promise((_, reject) => { window.failFetches = reject; });
		window.fetch = (url, init) => (url === location.pathname ? outage : realFetch(url, init));
		void 0`)
	ben.submit("/projects/launch/comment", "text", "While the app hangs")
	awaitRead("While the app hangs")
	p.awaitIn("#comments", "While the app hangs")

	if !isUnread("Dev declined") {
		p.t.Error("the page has marked Dev's response as read, without showing it")
	}

	p.run(`failFetches(new TypeError("offline"))`)
	p.awaitIn("main", "may be out of date")
	p.await("a page that no longer marks", `!`+theInbox+`.viewing`)
	ben.submit("/projects/launch/comment", "text", "While the app is down")
	p.look("stale", "dark", 390)

	p.run(`window.fetch = realFetch; void 0`)
	p.await("both stored comments", `document.querySelectorAll("#comments .avatar").length === 7 &&
		document.querySelectorAll("#comments article").length === 7 && !document.body.innerText.includes("out of date")`)
	p.do(chromedp.Click(chromedp.CSS("h1")))
	awaitRead("While the app is down")
}
