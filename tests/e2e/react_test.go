package e2e

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// TestIntegrationReactInStrictMode: React 19 mounts each component twice, and the gateway sees one connection.
func TestIntegrationReactInStrictMode(t *testing.T) {
	t.Parallel()
	project := install(t)
	esbuild, modules := tool(t, "../../web/client/node_modules/esbuild/bin/esbuild"), tool(t, "node/node_modules")
	if err := os.CopyFS(project, os.DirFS("testdata/react")); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), esbuild, "app.jsx", "--bundle", "--splitting", "--format=esm", "--jsx=automatic", "--outdir=.",
		`--define:process.env.NODE_ENV="development"`)
	cmd.Dir, cmd.Env = project, append(os.Environ(), "NODE_PATH="+modules)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("esbuild: %v\n%s", err, out)
	}
	if chunks, err := filepath.Glob(filepath.Join(project, "inbox-????????.js")); err != nil || len(chunks) != 1 {
		t.Errorf("the component is not in a chunk that is loaded later: %q, %v", chunks, err)
	}

	s := newSite(t, project)
	s.g.PublishBody(`{"userId":"alice","kind":"order","message":{"text":"first"}}`)
	p := startBrowser(t, s.g).openAt(s.url + "/react.html")
	p.await("the hook's list", `document.querySelector("h1")?.textContent === "1 unread" && document.querySelector("li")?.textContent === "first"`)
	p.await("the component's list", part("item-text")+`[0]?.textContent === "An order: first"`)
	if n := s.g.Metric("herald_connections"); n != 1 {
		t.Errorf("%v connections", n)
	}
	if n := s.g.Metric(`herald_limiter_decisions_total{decision="allowed",scope="user-connect"}`); n != 1 {
		t.Errorf("%v connects", n)
	}
	s.g.PublishBody(`{"userId":"alice","message":{"text":"second"}}`)
	p.await("both", `document.querySelector("h1").textContent === "2 unread" && document.querySelectorAll("li").length === 2 && `+part("item")+`.length === 2`)
	for _, stacked := range []string{"2", "0"} {
		p.run(`document.getElementById("stack").click()`)
		p.await("the rows with and without stack", part("stack")+`.length === `+stacked+` && `+part("item")+`.length === 2`)
	}
	for _, listed := range []string{"first", "secondfirst"} {
		p.run(`document.getElementById("search").click()`)
		p.await("the hook with and without q", `document.querySelector("ul").textContent === "`+listed+`"`)
	}
	p.run(part("item") + `[1].click()`)
	p.await("the event, and one unread", `document.querySelector("output").textContent === "first" && document.querySelector("h1").textContent === "1 unread"`)
	p.run(`document.getElementById("all").click()`)
	p.await("nothing unread", `document.querySelector("h1").textContent === "0 unread" && `+part("unread")+`.length === 0`)
	p.await("nothing new", `document.querySelector("b").textContent === "0 new"`)
	p.run(`document.getElementById("archive").click()`)
	p.await("one in both lists", `document.querySelectorAll("li").length === 1 && `+part("item")+`.length === 1`)
	p.run(`document.getElementById("archived").click()`)
	p.await("the other in the archive", `document.querySelector("li")?.textContent === "second"`)
	p.await("flags that React 18 understands", `document.querySelector("i").textContent === '{"toasts":"off","sound":"","class":"bell"}'`)

	checkLinksOfTheHook(p)

	s.g.Publish("bob", `{"text":"for Bob"}`)
	p.run(`document.getElementById("bob").click()`)
	p.await("Bob's inbox in both lists", `document.querySelector("ul").textContent === "for Bob" && `+part("item-text")+`.map((e) => e.textContent).join() === "for Bob"`)
	p.run(`document.getElementById("out").click()`)
	p.await("no list", `document.querySelector("ul").textContent === "" && `+part("item")+`.length === 0`)
	p.await("no render with the last user's items", `[...rendered].filter((r) => !r.startsWith("alice")).join("|") === "bob: |bob: for Bob|null: "`)
	eventually(t, "no connection", func() bool { return s.g.Metric("herald_connections") == 0 })
}

func checkLinksOfTheHook(p *tab) {
	const link = `document.querySelector("nav a")`
	p.run(`document.getElementById("inbox").click()`)
	p.await("the list, which moves the links", `document.querySelector("ul").textContent === "first"`)

	for name, press := range map[string]gesture{"middle": middleClick, "ctrl": ctrlClick, "plain": plainClick} {
		path := "/opened?" + name
		p.g.Publish("alice", `{"text":"a link","url":"`+path+`"}`)
		p.await("the link", link+`?.search === "?`+name+`"`)
		p.clickOn(link, press)
		p.awaitStoredUnread(0)

		routed := `document.querySelector("output").textContent === "` + path + `"`
		if press == plainClick {
			p.await("the router", routed)
			continue
		}

		p.closeNewTab(path)
		p.await("no routing", "!("+routed+")")
	}
}

func TestReactEntryIsAClientComponent(t *testing.T) {
	t.Parallel()
	entry, err := os.ReadFile("../../web/client/dist/react.js")
	if err != nil || !bytes.HasPrefix(entry, []byte(`"use client";`)) {
		t.Errorf("it begins with %.30q, %v", entry, err)
	}
}
