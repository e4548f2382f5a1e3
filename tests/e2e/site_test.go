package e2e

import (
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"golang.org/x/net/html"

	"herald/internal/testing/redistest"
)

// siteBase is a path like the one under which GitHub Pages serves a repository's site.
const siteBase = "/herald/"

// searches are what a new user might type, and the page that answers it.
var searches = map[string]string{
	"send email":          "email.html",
	"digest":              "digests.html",
	"react":               "frameworks.html",
	"jwt":                 "login.html",
	"docker":              "deploy.html",
	"unsubscribe":         "unsubscribes.html",
	"delete notification": "editing.html",
	"schedule":            "scheduling.html",
	"load balancer":       "scale.html",
	"email not arriving":  "troubleshooting.html",
	"mail server is down": "troubleshooting.html",
	"HERALD_SMTP_URL":     "reference/settings.html",
	"tenant":              "workspaces.html",
	"unread badge":        "custom-ui.html",
	"disable email":       "preferences.html",
	"express":             "real-time.html",
	"backup":              "backups.html",
	"example app":         "examples.html",
	"preferences":         "preferences.html",
	"settings":            "reference/settings.html",

	// Only the table of contents has these words.
	"scale out":         "scale.html",
	"high availability": "scale.html",
	"getting started":   "getting-started.html",
	"i18n":              "languages.html",
	"migration":         "import.html",

	"delete user GDPR":             "security.html", // no section has all of these words
	"let users opt out":            "unsubscribes.html",
	"POST /notify/batch":           "api/sending.html",
	"list scheduled notifications": "api/scheduling.html",
}

func TestIntegrationSite(t *testing.T) {
	t.Parallel()
	tool(t, "../../site/node_modules/vitepress")

	dir := t.TempDir()
	build := exec.CommandContext(t.Context(), redistest.Require(t, "node"), "../../site/build.js", "../..", dir)
	build.Env = append(os.Environ(), "SITE_BASE="+siteBase, "SITE_REPOSITORY=")

	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	checkSiteLinks(t, os.DirFS(dir))

	server := httptest.NewServer(http.StripPrefix(siteBase, http.FileServer(http.Dir(dir))))
	t.Cleanup(server.Close)

	site := server.URL + siteBase
	b := startBrowser(t, nil, chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.*"))
	p := b.openAt(site + "digests.html")

	p.await("the language tabs", `document.querySelector(".vp-code-group .tabs").innerText.split(/\s+/).join() === "curl,TypeScript,Python,Go"`)

	p.do(chromedp.Navigate(site))
	p.await("the search field", `(document.querySelector("#local-search button").click(), document.activeElement.id === "localsearch-input")`)

	// The searches share one page, because loading the index takes longer than all of them.
	for query, page := range searches {
		p.run(`{ const field = document.getElementById("localsearch-input"); field.value = ""; field.dispatchEvent(new Event("input")); field.focus(); }`)
		p.await("no results", `!document.querySelector("a.result")`)
		p.do(chromedp.KeyEvent(query))
		p.await(fmt.Sprintf("%s among the first three results for %q", page, query),
			fmt.Sprintf(`[...document.querySelectorAll("a.result")].slice(0, 3).some((a) => a.pathname === %q)`, siteBase+page))
	}

	checkSitePages(t, p, site)
	checkTablesFit(t, p, site, os.DirFS(dir))
	checkOperationsAreListed(t, dir)

	p.do(chromedp.Navigate(site + "audiences.html"))
	p.await("the page that has replaced it", `location.pathname.endsWith("/topics.html")`)
}

// checkSitePages looks at one page of each sort, in both themes and on a phone.
func checkSitePages(t *testing.T, p *tab, site string) {
	for page, shows := range map[string]string{
		"":                 `[...document.images].some((e) => e.checkVisibility() && e.naturalWidth === 800 && (e.clientWidth === 400 || innerWidth < 800)) && document.querySelector("main a[href*=getting-started]")`,
		"scheduling.html":  `document.querySelector("table")`,
		"examples.html":    `document.querySelector("main img").naturalWidth > 0 && document.querySelector("main a[href$='examples/realtime.html']")`,
		"api.html":         `document.querySelector("main").innerText.includes("Authentication")`,
		"api/schemas.html": `["12h", "<any name>"].every((text) => document.querySelector("main").textContent.includes(text))`,
		"api/sending.html": `document.querySelector("main").innerText.includes("Idempotency-Key")`,
	} {
		p.do(chromedp.Navigate(site + page))

		for scheme, width := range map[string]int64{"light": 1280, "dark": 375} {
			p.emulate(scheme, width)
			p.await(scheme+" "+page, fmt.Sprintf(`getComputedStyle(document.documentElement).colorScheme === %q && Boolean(%s)`, scheme, shows))
			p.await("the end of the transitions", `document.getAnimations().length === 0`)
			p.await("nothing wider than the window", `document.documentElement.scrollWidth <= innerWidth`)
			p.await("readable cells", `innerWidth > 640 || [...document.querySelectorAll(".vp-doc td:not(:empty)")].every((e) => e.offsetWidth > 250)`)

			for _, found := range p.axe() {
				t.Errorf("%s /%s: %s", scheme, page, found)
			}
		}
	}
}

// cutOffTables is a function that shows the main part of another page, and returns the headings of the tables that
// don't fit. That is much quicker than opening the page.
const cutOffTables = `((html) => {
	const main = document.querySelector("main");
	main.innerHTML = new DOMParser().parseFromString(html, "text/html").querySelector("main").innerHTML;
	main.querySelectorAll("details").forEach((details) => { details.open = true; });

	const isCutOff = (table) => table.scrollWidth > table.clientWidth + 1 || table.getBoundingClientRect().right > innerWidth;
	return [...main.querySelectorAll("table")].filter(isCutOff).map((table) => table.rows[0].textContent);
})`

// checkTablesFit looks at every table of the site on a phone, upright and sideways.
func checkTablesFit(t *testing.T, p *tab, site string, files fs.FS) {
	names, _ := fs.Glob(files, "*.html")
	nested, _ := fs.Glob(files, "*/*.html")

	p.do(chromedp.Navigate(site + "scheduling.html"))

	for _, width := range []int64{320, 720} {
		p.emulate("light", width)

		for _, name := range slices.Concat(names, nested) {
			page, err := fs.ReadFile(files, name)
			if err != nil {
				t.Fatal(err)
			}
			if !strings.Contains(string(page), "<table") {
				continue
			}

			cutOff, err := chromedp.Run(p.ctx, chromedp.Evaluate[[]string](cutOffTables+"("+jsonText(string(page))+")"))
			if err != nil || len(cutOff) > 0 {
				t.Errorf("%s has tables that are wider than %d pixels: %q, %v", name, width, cutOff, err)
			}
		}
	}
}

func checkOperationsAreListed(t *testing.T, dir string) {
	description, err := os.ReadFile("../../docs/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}

	var ids []string
	names, _ := fs.Glob(os.DirFS(dir), "api/*.html")
	for _, name := range names {
		page, err := readSitePage(os.DirFS(dir), name)
		if err != nil {
			t.Fatal(err)
		}

		ids = append(ids, page.ids...)
	}

	for _, match := range regexp.MustCompile(`operationId: (\w+)`).FindAllStringSubmatch(string(description), -1) {
		if !slices.Contains(ids, match[1]) {
			t.Errorf("the API reference lacks %s", match[1])
		}
	}
}

// sitePage has the ids of a page's elements, the links that a reader can follow, and the files that the page loads.
type sitePage struct {
	ids, links, loads []string
}

// checkSiteLinks checks that every link leads to a file and a heading, and that nothing is loaded from another host.
func checkSiteLinks(t *testing.T, site fs.FS) {
	pages := map[string]sitePage{}

	err := fs.WalkDir(site, ".", func(name string, _ fs.DirEntry, err error) error {
		if err == nil && path.Ext(name) == ".html" {
			pages[name], err = readSitePage(site, name)
		}

		return err
	})
	if err != nil || len(pages) < 50 {
		t.Fatalf("the site has %d pages: %v", len(pages), err)
	}

	for name, page := range pages {
		own := &url.URL{Path: siteBase + name}

		for _, link := range slices.Concat(page.links, page.loads) {
			target, err := own.Parse(link)
			if err != nil {
				t.Fatal(err)
			}

			if target.Host != "" && slices.Contains(page.loads, link) {
				t.Errorf("%s loads %s from another host", name, link)
			}

			if target.Host != "" || target.Opaque != "" {
				continue
			}

			if strings.HasSuffix(target.Path, ".md.txt") {
				t.Errorf("%s: %s shows raw Markdown", name, link)
			}

			file, inSite := strings.CutPrefix(target.Path, siteBase)
			if file == "" {
				file = "index.html"
			}

			_, err = fs.Stat(site, file)
			hasHeading := target.Fragment == "" || slices.Contains(pages[file].ids, target.Fragment)

			if !inSite || err != nil || !hasHeading {
				t.Errorf("%s: %s leads nowhere", name, link)
			}
		}
	}
}

func readSitePage(site fs.FS, name string) (page sitePage, err error) {
	file, err := site.Open(name)
	if err != nil {
		return page, err
	}
	defer file.Close()

	document, err := html.Parse(file)
	if err != nil {
		return page, err
	}

	for node := range document.Descendants() {
		for _, attribute := range node.Attr {
			switch {
			case attribute.Key == "id":
				page.ids = append(page.ids, attribute.Val)
			case attribute.Key == "href" && node.Data == "a":
				page.links = append(page.links, attribute.Val)
			case attribute.Key == "href", attribute.Key == "src":
				page.loads = append(page.loads, attribute.Val)
			}
		}
	}

	return page, nil
}
