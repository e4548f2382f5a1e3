package e2e

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
)

// logOutOfDemo waits for the login form.
func (p *tab) logOutOfDemo(id string) {
	p.t.Helper()
	p.run(user(id) + `.querySelector(".logout").click()`)
	p.await("the login form", user(id)+`.querySelector(".login").checkVisibility() && !`+user(id)+`.querySelector("[aria-busy]")`)
}

// logInToDemo uses the form that has replaced another user.
func (p *tab) logInToDemo(former, id string) {
	p.t.Helper()
	p.run(fmt.Sprintf(`(() => { const form = %s.querySelector(".login"); form.user.value = %q; form.requestSubmit(); })()`, user(former), id))
	p.awaitState(id, "open")
}

func (p *tab) reloadDemo() {
	p.t.Helper()
	p.run(`window.old = true; setTimeout(() => location.reload())`)
	p.await("the reload", `!window.old && document.querySelectorAll(".user[aria-label]").length === 2`)
}

// commentOnCard waits for the card, because a click on its link opens it only with the later hashchange event.
func (p *tab) commentOnCard(text string) {
	p.t.Helper()
	p.await("the card", visible("task"))
	p.run(fmt.Sprintf(`document.getElementById("task-text").value = %q;
		for (const _ of [1, 2]) document.getElementById("task-form").requestSubmit()`, text))
}

func (p *tab) awaitComments(count int, last string) {
	p.t.Helper()
	p.await(fmt.Sprint(count, " comments, ending with ", last), fmt.Sprintf(
		`document.querySelectorAll("#task-comments li").length === %d && %s.endsWith(%q)`, count, textOf("task-comments"), last))
}

func TestIntegrationDemoShowsNothingOfTheLastUser(t *testing.T) {
	t.Parallel()
	p := startBrowser(t, gatewaytest.Start(t)).openDemo("alice")

	p.send("bob", "A secret for Alice")
	p.do(click("tabs"), click("faq a"))
	p.commentOnCard("A secret comment")
	p.awaitComments(1, "A secret comment")
	p.run(`for (const input of document.querySelectorAll("#task-text, #app .send input")) input.value = "A secret draft"`)

	const noSecret = `!document.body.textContent.includes("secret") && !document.querySelector("iframe") &&
		[...document.querySelectorAll("input")].every(({value}) => !value.includes("secret"))`

	p.logOutOfDemo("alice")
	p.await("nothing of Alice after her logout", noSecret)

	p.reloadDemo()
	p.awaitState("bob", "open")
	p.awaitState("alice", "closed")

	p.logInToDemo("alice", "carol")
	p.do(click("faq a"))
	p.await("the card", `document.getElementById("task").checkVisibility()`)
	p.await("nothing of Alice for Carol", noSecret)

	p.logOutOfDemo("bob")
	p.logInToDemo("bob", "dave")

	p.reloadDemo()
	p.awaitState("carol", "open")
	p.awaitState("dave", "open")
	p.await("a request for Carol", textOf("requests")+`.includes('"carol"')`)

	p.run(`window.old = true; setTimeout(() => document.querySelector(".brand").click())`)
	p.await("the start page", `!window.old`)
	p.awaitState("carol", "open")
}

func TestIntegrationDemoShowsOnlyWhatIsStored(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t)
	b := startBrowser(t, g)
	first := b.openDemo("alice")
	p := b.openDemo("alice")

	// The first tab has the connection. The second click of a double click would mend the network again.
	p.run(`for (const detail of [1, 2]) document.getElementById("cut").dispatchEvent(new MouseEvent("click", {detail, bubbles: true}))`)
	p.awaitState("alice", "waiting")
	first.await("the other tab's button", textOf("cut")+` === "Mend the network"`)
	first.reloadDemo()
	first.awaitState("alice", "waiting")
	first.await("the button after a reload", textOf("cut")+` === "Mend the network"`)
	p.do(click("cut"))
	p.awaitState("alice", "open")
	first.awaitState("alice", "open")

	p.switchTo("app", "globex") // which must survive the reload
	p.play("comments", 5)
	p.awaitItem("alice", "Ship it")
	p.run(items("alice", "Ship it") + `[0].querySelector("a").click()`)
	p.awaitComments(5, "Frank: Looks good. Ship it!")

	p.commentOnCard("Thanks")
	p.awaitComments(6, "alice: Thanks")
	p.awaitUnread("bob", 1)

	p.reloadDemo()
	p.awaitComments(6, "alice: Thanks")
	p.awaitState("bob", "open")
	p.do(chromedp.EmulateViewport(1280, 800))
	p.picture("demo-comments.png")

	checkCardShowsWhatItReads(p)

	g.Kill()
	p.awaitState("alice", "waiting")
	p.do(click("tabs"))
	p.await("why no tabs open", textOf("result")+`.includes("is not connected")`)

	p.commentOnCard("Lost")
	p.await("the error", textOf("task-error")+`.includes("can’t be reached")`)
	p.await("the draft", `document.getElementById("task-text").value === "Lost"`)
	p.awaitComments(8, "Only a title")
}

// checkCardShowsWhatItReads adds two comments to Alice's open card, which has six.
func checkCardShowsWhatItReads(p *tab) {
	p.t.Helper()

	publish := func(message string) {
		p.run(`void fetch("/demo/as/bob/notify", {method: "POST", headers: {"Content-Type": "application/json"},
			body: JSON.stringify({userId: "alice", workspace: "demo-globex", about: "task:post", message: ` + message + `})})`)
	}

	const list = `document.getElementById("task-comments")`
	p.run(`getSelection().selectAllChildren(` + list + `.firstChild); window.selected = String(getSelection())`)

	publish(`{text: "A long comment. ".repeat(100)}`)
	p.awaitComments(7, "A long comment.")
	publish(`{title: "Only a title"}`)
	p.awaitComments(8, "Only a title")

	p.await("the selection", `selected !== "" && String(getSelection()) === selected`)
	p.await("the newest comment in sight", list+`.lastChild.getBoundingClientRect().top < `+list+`.getBoundingClientRect().bottom`)

	const viewing = `document.querySelector("#app herald-inbox").viewing`
	p.do(click("digest"))
	p.await("that a covered card is not viewed", visible("mail")+` && !`+viewing)
	p.do(click("mail-close"))
	p.await("that the card is viewed again", viewing+` === "task:post"`)
}
