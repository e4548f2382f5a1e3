package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
)

// backPage has an inline inbox. Its title lists the texts that the inbox has drawn since the page was shown, so that a
// test also notices a row that comes from the HTTP cache for a moment.
const backPage = `<!doctype html><html lang="en"><link rel="icon" href="data:,"><title>An inbox</title>
<herald-inbox inline src="%[1]s" push="off"></herald-inbox>
<script type="module">
  import "%[1]s/inbox.js";

  addEventListener("pagehide", () => { document.title = ""; });
  new MutationObserver((changes) => {
    document.title += changes.flatMap(({addedNodes}) => [...addedNodes]).map((node) => node.textContent).join(" ");
  }).observe(document.querySelector("herald-inbox").shadowRoot, {childList: true, subtree: true});
</script>`

// logoutPage tells Herald of the logout as an app does, and has no inbox.
const logoutPage = `<!doctype html><link rel="icon" href="data:,"><title>Log out</title>
<script type="module">
  import {Herald} from "%[1]s/herald.js";

  window.herald = new Herald("%[1]s");
</script>`

// Firefox loads the page again as long as it does not keep pages with a connection in its back/forward cache. The test
// must pass either way.
func TestIntegrationBackAfterALogoutShowsNothingInFirefox(t *testing.T) {
	t.Parallel()
	mux := http.NewServeMux()
	pages := httptest.NewServer(mux)
	t.Cleanup(pages.Close)

	g, _ := node(t, "HERALD_ALLOWED_ORIGINS="+pages.URL)
	mux.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprintf(w, backPage, g.URL) })
	mux.HandleFunc("/logout", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprintf(w, logoutPage, g.URL) })
	mux.HandleFunc("/blank", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, "<!doctype html>") })
	g.Publish("ana", `"for Ana"`)

	f := startFirefox(t, jsonObject{})
	visit := func(path string) { f.call("WebDriver:Navigate", jsonObject{"url": pages.URL + path}, nil) }
	holds := func(expression string) (holds bool) {
		f.inPage(`Boolean(`+expression+`)`, &holds)
		return holds
	}
	awaitInPage := func(what, expression string) { eventually(t, what, func() bool { return holds(expression) }) }

	const client = `(window.wrappedJSObject ?? window).herald`
	const drewAna = `document.title.includes("for Ana")`
	const showsAna = theInbox + `.shadowRoot?.textContent.includes("for Ana")`
	const dropCookie = `document.cookie = "sid=; max-age=0"`

	for _, logout := range []struct {
		name string
		run  func()
	}{
		{"by the client", func() {
			visit("/logout")
			awaitInPage("the connection", client+`?.state === "open"`)
			holds(client + `.logout(), ` + dropCookie)
		}},
		{"by the app alone", func() {
			visit("/blank")
			holds(dropCookie)
		}},
	} {
		visit("/blank")
		holds(fmt.Sprintf(`document.cookie = "sid=%s"`, g.CreateSession("ana").SessionID))
		visit("/")
		awaitInPage("Ana's inbox", showsAna+` && `+drewAna)

		logout.run()
		f.call("WebDriver:Back", jsonObject{}, nil)
		awaitInPage("an empty inbox after a logout "+logout.name, theInbox+`?.herald?.state === "closed" && !`+showsAna)
		if holds(drewAna) {
			t.Errorf("after a logout %s, Back has shown Ana's notification", logout.name)
		}
	}
}
