package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/channel/email"
	"herald/internal/notify"
	"herald/internal/testing/gatewaytest"
	"herald/web"
)

var moreBodies = flag.String("bodies", "", "a pattern of further HTML files for TestBodiesFitAPhoneInLightAndDark")

func TestBodiesFitAPhoneInLightAndDark(t *testing.T) {
	t.Parallel()

	pictures := servePictures(t)
	word := strings.Repeat("W", 90)
	_, comment := web.EmailPreview()

	bodies := map[string]string{
		"comment": comment,
		"wide": fmt.Sprintf(`<h2>%s</h2><pre>%[1]s</pre><p style="color:#000"><mark>%[1]s</mark> <code>%[1]s</code><img alt=a src="%s/1400x300">`, word, pictures) +
			"<table><tr>" + strings.Repeat("<td>Column", 12) + "</table>" + strings.Repeat("<blockquote><ul><li>שלום", 20),
	}

	for name, cell := range map[string]string{"letters": "WWWWWWWWWWW", "code": "<code>abcdefghijk</code>", "list": "<ul><li>Deployments<ul><li>Deployments"} {
		bodies["table of "+name] = "<table><tr>" + strings.Repeat("<td>"+cell, 2)
	}

	files, _ := filepath.Glob("../../internal/channel/email/body/testdata/*.html")
	more, _ := filepath.Glob(*moreBodies)

	for _, file := range append(files, more...) {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}

		bodies[filepath.Base(file)] = strings.ReplaceAll(string(source), ` src="`, ` src="`+pictures+`/900x200?`)
	}

	g, _ := node(t)
	p := startBrowser(t, g).openAt(pictures)

	for name, source := range bodies {
		r, err := email.Render(email.Letter{
			Sender:   "Acme",
			Frames:   []string{`{"ts":1797712200000,"emailId":"a","message":{"title":"Login fails","url":"` + pictures + `"}}`},
			Contents: map[string]email.Content{"a": {HTML: source, EmailFields: notify.EmailFields{FromName: "Bo"}}},
		})
		if err != nil {
			t.Fatal(err)
		}

		for _, program := range []string{"Gmail's app", "Yahoo", "whole"} {
			page, _ := json.Marshal(mailPrograms[program].ReplaceAllString(r.HTML, ""))
			p.run(fmt.Sprintf(`document.open(); document.write(%s); document.close()`, page))
			p.await("the images", `[...document.images].every((image) => image.complete)`)
			p.emulate("light", 320)

			faults, err := chromedp.Run(p.ctx, chromedp.Evaluate[[]string](misshapen))
			if err != nil || len(faults) > 0 {
				t.Errorf("%s in %s: %q, %v", name, program, faults, err)
			}
		}

		for _, scheme := range []string{"light", "dark"} {
			p.emulate(scheme, 320)
			p.await(name+" to fit", `document.documentElement.scrollWidth <= 320 && [...document.querySelectorAll(".item")].every((e) => e.scrollWidth <= e.clientWidth)`)

			for _, violation := range p.axe() {
				if strings.Contains(violation, "color-contrast") {
					t.Errorf("%s in %s: %s", name, scheme, violation)
				}
			}
		}
	}
}

func TestDemoPreviewsPastedHTML(t *testing.T) {
	t.Parallel()

	g, _ := node(t, "HERALD_DEMO=on")
	p := startBrowser(t, g).open("/demo/email")
	p.await("the sender", textOf("from")+`.startsWith("Bo (Example Team)") && `+textOf("subject")+`.startsWith("[shop]")`)

	p.run(`document.getElementById("html").value = "</textarea><del>Pasted</del><img src=cid:1>" + "<span></span>".repeat(9000)`)
	p.do(click("show"))

	p.await("both parts and the warning", `document.getElementById("warnings")?.textContent.includes("image") && `+
		`document.getElementById("plain")?.textContent.includes("~~Pasted~~") && frames[0].document.querySelector("del")?.textContent === "Pasted"`)
}

func TestIntegrationThePreviewExplainsAPasteThatIsTooLarge(t *testing.T) {
	t.Parallel()

	p := startBrowser(t, gatewaytest.Start(t)).open("/demo/email")
	p.run(`document.getElementById("html").value = "<p>" + "x".repeat(1100_000); document.getElementById("show").click()`)
	p.awaitShown("warnings", "larger than the 1 MiB")
}
