package e2e

import (
	"regexp"
	"testing"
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

	// Cleo has turned comments off, so no notification tells her pages about them.
	status, body := cleo.request("PATCH", app.gateway+"/preferences", app.url, `{"muted":["comment"]}`)
	if status != 200 {
		t.Fatalf("Cleo turns comments off: %d %s", status, body)
	}

	ben.submit("/projects/launch/comment", "text", "Or on <b>Fryday</b>")
	page.awaitIn("#comments", "Or on <b>Fryday</b>")
	list.awaitIn("#projects", "5 comments")

	ids := regexp.MustCompile(`name="comment" value="(.*?)"`).FindAllStringSubmatch(ben.get(app.url+"/projects/launch"), -1)
	comment := ids[len(ids)-1][1]
	ben.request("POST", app.url+"/projects/launch/comment/edit", app.url, "text=Or+on+Friday&comment="+comment)
	page.awaitIn("#comments", "Or on Friday")

	// While Cleo edits a comment, her form stays. The deletion appears when she closes it.
	page.run(`document.querySelector("details").open = true; document.querySelector("details textarea").value = "A draft"`)
	ben.submit("/projects/launch/comment/delete", "comment", comment)
	ben.submit("/projects/launch/invite", "user", "finn")
	page.awaitIn("#members", "Finn (invited)")
	list.awaitIn("#projects", "4 comments")
	page.await("the draft", `document.querySelector("details[open] textarea").value === "A draft"`)
	page.run(`document.querySelector("details").open = false`)
	page.await("the deletion", `!`+textOf("comments")+`.includes("Or on Friday")`)

	// She leaves one project on another device, and Ana deletes another.
	roadmap := teamPage{b.openFocused(app.url + "/projects/roadmap")}
	cleo.submit("/projects/roadmap/leave", "", "")
	roadmap.awaitIn("main", "Page not found")

	ana.submit("/projects/launch/delete", "", "")
	page.awaitIn("main", "Page not found")
	list.awaitIn("#projects", "No projects yet")
	page.look("deleted", "light", 320)
}
