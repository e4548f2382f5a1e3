package e2e

import (
	"fmt"
	"testing"

	"herald/internal/testing/gatewaytest"
)

// answerOf is a JavaScript expression for the streamed answer on a user's page.
func answerOf(id string) string { return pane(id) + `.querySelector(".answer").textContent` }

func (p *tab) awaitPrice(want string) {
	p.t.Helper()

	for _, id := range []string{"A visitor", "alice"} {
		p.await(id+"’s price", fmt.Sprintf(`%s.querySelector(".price").textContent === %q`, pane(id), want))
	}
}

// holdWriter stops the answer before its tenth word, until the page calls release().
const holdWriter = `{
	const released = new Promise((resolve) => { window.release = resolve; });
	const send = fetch;
	window.fetch = async (url, init) => {
		if (String(init?.body).includes('"word-9"')) await released;
		return send(url, init);
	};
}`

func TestIntegrationStreamedAnswerOfTheDemo(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, "HERALD_API_KEYS=demo:"+gatewaytest.Key)

	p := startBrowser(t, g).openFocused("about:blank")
	p.openWithScript(g.URL+"/?live=answer&answer=1", holdWriter)

	const beginning = `"Each word of this answer is one append. Herald"`
	p.await("nine words", answerOf("alice")+` === `+beginning)
	p.checkLayout("demo-answer", "light", 1200)

	p.reloadDemo()
	p.await("the same words", answerOf("alice")+` === `+beginning+` && `+answerOf("bob")+` === `+beginning)
	p.await("a writer that continues", textOf("requests")+`.includes("word-9")`)

	p.run(`document.getElementById("cut").click()`)
	p.await("that the page is offline", pane("alice")+`.innerText.includes("offline")`)
	p.run(`getSelection().selectAllChildren(` + pane("bob") + `.querySelector(".answer"))`)
	p.run(`window.drafts = []; new MutationObserver(() => drafts.push(` + answerOf("bob") + `)).observe(` + pane("bob") + `, {subtree: true, childList: true}); release()`)
	p.await("the end", pane("bob")+`.innerText.includes("Complete")`)
	p.await("no word lost or repeated", `drafts.every((draft) => `+answerOf("bob")+`.startsWith(draft))`)
	p.await("the selection", `String(getSelection()) === `+beginning)
	p.checkLayout("demo-answer-offline", "dark", 1200)

	p.run(`document.getElementById("cut").click()`)
	p.await("the whole answer", answerOf("alice")+` === `+answerOf("bob"))
	responds(t, g.Backend("GET", "/live?about=demo:answer:1", ""), 200, `"message":"Each word`)

	p.reloadDemo()
	p.await("the stored answer", answerOf("alice")+`.endsWith("the whole text.")`)
	p.checkLayout("demo-answer-phone", "light", 320)

	p.do(click("live-action"))
	p.await("a second answer", answerOf("alice")+` === `+beginning)
}

func TestIntegrationPublicPriceOfTheDemo(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t)

	p := startBrowser(t, g).openFocused(g.URL + "/?live=price")
	p.awaitPrice("$100.00")
	eventually(t, "a visitor", func() bool { return g.Metric("herald_visitors") == 1 })

	p.play("price", 0) // a second time, with a new connection
	p.awaitPrice("$100.00")
	p.do(click("live-action"))
	p.awaitPrice("$105.00")
	p.checkLayout("demo-price", "light", 1200)

	p.reloadDemo()
	p.awaitPrice("$105.00")
	p.checkLayout("demo-price-phone", "dark", 320)

	p.play("board", 1)
	eventually(t, "no visitor", func() bool { return g.Metric("herald_visitors") == 0 })

	p.do(click("to-notifications"))
	p.await("the app", visible("mention")+` && !`+visible("live"))
}

func TestDemoAcceptsVisitorsOnlyOnItsOwnPathsAndForItsPrice(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, "HERALD_API_KEYS=demo:"+gatewaytest.Key)
	responds(t, g.Backend("POST", "/live", `{"about":"herald-demo:price","message":{"price":7}}`), 200, "")

	const watch = `{"watch":[{"about":"herald-demo:price"}]}`
	responds(t, g.Do("POST", "/demo/as/-/poll?visitor", watch), 200, `"price":7`)
	responds(t, g.Do("POST", "/demo/as/-/poll?visitor", `{"watch":[{"about":"demo:board"}]}`), 200, `"denied":true`)
	checkProblem(t, g.Do("POST", "/demo/as/-/poll?visitor", watch, "Via: 1.1 proxy"), 403)

	for _, path := range []string{"/events?visitor", "/poll?visitor", "/events?visitor&watch=herald-demo:price", "/demo/as/-/events?visitor&watch=demo:board"} {
		checkProblem(t, g.Do("GET", path, ""), 403)
	}

	off := gatewaytest.Start(t, "HERALD_DEMO=off", "HERALD_LIVE_PUBLIC=status")
	responds(t, off.Do("POST", "/poll?visitor", watch), 200, `"denied":true`)
}
