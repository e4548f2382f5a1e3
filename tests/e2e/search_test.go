package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func TestSearchRoutes(t *testing.T) {
	t.Parallel()
	g, _ := node(t)
	auth := bearer("alice")

	read := g.Publish("alice", `"Café one"`).ID
	archived := g.Publish("alice", `"Café two"`).ID
	g.PublishBody(`{"userId":"alice","kind":"like","message":"Café three","group":{"key":"k","actor":{"id":"1","name":"Zoë"}}}`)
	g.Publish("alice", `"Tea"`)
	g.Publish("bob", `"Café"`)
	responds(t, g.Do("POST", "/inbox/read", `{"upTo":`+itoa(read)+`}`, auth), 200, "")
	responds(t, g.Do("POST", "/inbox/state", `{"archived":true,"ids":[`+itoa(archived)+`]}`, auth), 200, "")

	for query, want := range map[string]string{
		"q=CAFE":                 "[{Café one} {Café three}]",
		"q=cafe&before=&limit=1": "[{Café three}]",
		"q=cafe&unread=false":    "[{Café one}]",
		"q=cafe&archived=true":   "[{Café two}]",
		"q=cafe&kind=like":       "[{Café three}]",
		"q=zoe+cafe":             "[{Café three}]",
		"q=+":                    "[{Café one} {Café three} {Tea}]",
		"q=%22%5C%00":            "[]",

		"q=" + strings.Repeat("x", 256): "[]",
	} {
		var page struct {
			Items  []struct{ Message string }
			Unread int
		}
		g.Do("GET", "/inbox?"+query, "", auth).Decode(t, &page)

		if fmt.Sprint(page.Items) != want || page.Unread != 2 {
			t.Errorf("%s: %+v, want %s", query, page, want)
		}
	}

	responds(t, g.Backend("GET", "/users/alice/inbox?q=tea", ""), 200, `"message":"Tea"`)
	for query, detail := range map[string]string{strings.Repeat("%C3%A9", 129): "256 bytes", "%FF": "UTF-8", "a&q=b": "once"} {
		responds(t, g.Do("GET", "/inbox?q="+query, "", auth), 400, detail)
	}
}

func TestSearchByKeyboard(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	s.g.Publish("alice", `{"title":"Invoice 2041 is overdue","text":"Café Central, €240"}`)
	edited := s.g.Publish("alice", `{"title":"Export started"}`).ID
	for i := range 25 {
		s.g.Publish("alice", fmt.Sprintf(`{"title":"Order %d"}`, i))
	}

	p := startBrowser(t, s.g).openAt(s.url + "/inbox.html")
	press := func(keys string) { p.do(chromedp.KeyEvent(keys)) }
	awaitItems := func(what string, n int) { p.await(what, fmt.Sprintf("%s.length === %d", part("item"), n)) }
	edit := func(title string) {
		responds(t, s.g.Backend("PATCH", "/users/alice/notifications/"+itoa(edited), `{"message":{"title":"`+title+`"}}`), 200, "")
	}

	p.awaitText("badge", "27")
	p.run(`document.querySelector("herald-inbox").setAttribute("search", ""); document.getElementById("before").focus()`)
	press(kb.Tab + kb.Enter)
	p.await("the focus in the dialog", focused+`?.role === "dialog"`)
	awaitItems("the first page", 20)
	press(strings.Repeat(kb.Tab, 5) + "invoice cafe") // after mark all read, archive all read, settings and close
	awaitItems("a result beyond the first page", 1)

	s.g.Publish("alice", `{"title":"Order 25"}`)
	s.g.Publish("alice", `{"title":"Invoice 2042 was paid","text":"Café Central, €85"}`)
	p.awaitText("item-title", "Invoice 2042 was paid")
	awaitItems("only the live item that matches", 2)
	p.awaitText("count", "29")

	edit("Invoices of Café Central were exported")
	awaitItems("an item that matches after an edit", 3)
	p.checkLayout("search-phone", "light", 375)
	p.checkLayout("search-dark", "dark", 520)
	p.checkLayout("search-light", "light", 520)
	edit("Export deleted")
	awaitItems("no item that has ceased to match", 2)

	p.run(part("read-all") + `[0].focus()`)
	press(kb.Enter)
	p.awaitText("count", "27")
	p.await("read results", part("unread")+`.length + `+part("read-all")+`.length === 0`)

	press(strings.Repeat(kb.Tab, 4) + kb.End + " refund")
	p.awaitText("empty-title", "No results")
	p.checkLayout("search-none", "light", 520)

	press(kb.Escape)
	awaitItems("the whole list in the open panel", 20)

	p.run(`{ const real = fetch; window.fetch = (url, init) => /\bq=/.test(url) ? Promise.resolve(new Response("{}", {status: 500})) : real(url, init); }`)
	press("invoice")
	p.await("a failure", part("notice")+`[0]?.textContent.includes("Could not be loaded")`)
	p.await("nothing like a result", part("item")+`.length + `+part("empty")+`.length === 0`)

	p.run(`Object.assign(document.documentElement, {lang: "ar", dir: "rtl"}); void 0`)
	press(kb.Escape)
	awaitItems("the whole list after the failure", 20)
	p.await("an Arabic label", focused+`.ariaLabel === "البحث في الإشعارات"`)
	p.checkLayout("search-arabic", "light", 375)

	press(kb.Escape)
	p.await("the focus on the bell", focused+` === `+part("bell")+`[0]`)
}
