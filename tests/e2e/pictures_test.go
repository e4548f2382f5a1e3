package e2e

import (
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
)

var pictures = flag.String("pictures", "", "folder for the manual's pictures; without it they are only in artefacts/")

// TestIntegrationPicturesOfThePages takes the README's two pictures, and pictures of the demo and
// the dashboard in both colour schemes, on a desktop and on a phone. Nothing on a page
// may be wider than the window.
func TestIntegrationPicturesOfThePages(t *testing.T) {
	t.Parallel()
	for scheme, setting := range map[string]string{"light": "preferredColorScheme=1", "dark": "preferredColorScheme=0"} {
		t.Run(scheme, func(t *testing.T) {
			g := gatewaytest.Start(t, "HERALD_API_KEYS=demo:"+gatewaytest.Key)
			for _, body := range []string{
				`{"userId":"bob","message":{"title":"Release 2.4","text":"is live on all servers."}}`,
				`{"userId":"alice","message":{"title":"Invoice 2041","text":"was paid. Thank you!"}}`,
				`{"userId":"alice","message":{"title":"Maria mentioned you","text":"in “Release plan”."}}`,
			} {
				g.PublishBody(body)
			}
			b := startPushBrowser(t, g, chromedp.Flag("blink-settings", setting))
			demo, dashboard := b.openDemo("alice"), b.openAt(g.AdminURL+"/")
			demo.awaitItem("bob", "Release 2.4")
			demo.awaitItem("alice", "Invoice 2041")
			demo.run(user("alice") + `.querySelector("herald-inbox").shadowRoot.querySelector("[part=read-all]").click()`)
			demo.awaitUnread("alice", 0)
			demo.send("alice", "Lunch at one?")
			demo.awaitItem("bob", "Lunch at one?")
			demo.send("bob", "Gladly. I bring the news.")
			demo.awaitItem("alice", "Gladly")
			g.PublishBody(`{"userId":"alice","type":"order","message":{"text":"Your parcel is on its way"}}`)
			demo.awaitItem("alice", "Your parcel is on its way")
			demo.run(user("alice") + `.querySelector("herald-inbox").herald.readAll()`)
			demo.switchTo("app", "globex")
			demo.play("mention", 1)
			demo.switchTo("app", "acme")
			demo.play("export", 4)
			demo.play("comments", 5)
			demo.play("mention", 1)
			demo.play("invitation", 1)
			demo.awaitItem("alice", "Design review")
			demo.awaitBadges("8", "1", "8")
			dashboard.await("the first rates", `document.querySelector("#messages .now b").textContent !== "–"`)
			dashboard.await("figures for people", legible)
			dashboard.await("nothing about the embedded Redis", `[...document.querySelectorAll(".of-redis")].every((e) => e.getClientRects().length === 0)`)
			person := b.openAt(g.AdminURL + "/user?user=alice")
			person.await("alice's notifications", `document.querySelectorAll("#notifications .subject").length > 2`)
			for name, c := range map[string]struct {
				page          *tab
				width, height int64
			}{
				"demo-desktop": {demo, 1200, 720}, "demo-phone": {demo, 320, 620},
				"user-desktop": {person, 1120, 620}, "user-phone": {person, 320, 620},
				"dashboard-desktop": {dashboard, 960, 460}, "dashboard-phone": {dashboard, 390, 460},
			} {
				c.page.do(chromedp.EmulateViewport(c.width, c.height))
				c.page.await("the scheme "+scheme, `matchMedia("(prefers-color-scheme: `+scheme+`)").matches`)
				c.page.await("no sideways scrolling of "+name, `document.documentElement.scrollWidth <= innerWidth`)
				c.page.picture(name + "-" + scheme + ".png")
			}
			if *pictures != "" {
				png, err := os.ReadFile("../../artefacts/demo-desktop-" + scheme + ".png")
				if err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(filepath.Join(*pictures, "demo-"+scheme+".png"), png, 0o644); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}
