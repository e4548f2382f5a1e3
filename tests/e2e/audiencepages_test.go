package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func TestIntegrationDashboardShowsBroadcasts(t *testing.T) {
	t.Parallel()
	for scheme, setting := range map[string]string{"light": "preferredColorScheme=1", "dark": "preferredColorScheme=0"} {
		t.Run(scheme, func(t *testing.T) {
			r := redistest.StartAlone(t, "--maxmemory", "8mb")
			g := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), rarePings)...)
			post := func(path, body string) string {
				t.Helper()
				a := g.Backend("POST", path, body)
				if a.Status != http.StatusOK {
					t.Fatalf("%s: %d %s", path, a.Status, a.Body)
				}
				var response struct{ Broadcast string }
				a.Decode(t, &response)
				return response.Broadcast
			}
			p := startBrowser(t, g, chromedp.Flag("blink-settings", setting)).openAt(g.AdminURL + "/")
			p.do(chromedp.EmulateViewport(1280, 1100))
			p.await("no jobs", textOf("jobs-note")+` === "None is running or scheduled."`)
			p.picture("broadcasts-empty-" + scheme + ".png")

			const topic = "<b>project&amp;7"
			users := make([]string, 2500)
			for i := range users {
				users[i] = fmt.Sprintf("u%04d", i)
			}
			members, _ := json.Marshal(users)
			post("/topics/"+url.PathEscape(topic)+"/members", fmt.Sprintf(`{"add":%s}`, members))
			paused := post("/notify", fmt.Sprintf(`{"topics":[%q],"message":%q}`, topic, strings.Repeat("x", 4000))) // more than Redis can take
			post("/notify", fmt.Sprintf(`{"topics":[%q,%q,"b","c","d"],"message":1}`, topic, strings.Repeat("a", 128)))
			for range 11 {
				post("/notify", `{"everyone":true,"delay":"1h","message":1}`)
			}
			const jobs = `document.querySelectorAll("#jobs li")`
			p.await("the states", `[...`+jobs+`].map((e) => e.firstChild.textContent).join() === "paused,queued" + ",scheduled".repeat(8)`)
			p.await("the others", textOf("jobs-note")+` === "and 3 more"`)
			p.await("no topic without a key", jobs+`[0].textContent.includes("a support key shows their names") && !document.querySelector("#jobs bdi")`)
			p.picture("broadcasts-no-key-" + scheme + ".png")
			p.submit("key", gatewaytest.Key)
			p.await("the topic as text", fmt.Sprintf(`document.querySelector("#jobs bdi")?.textContent === %q && !document.querySelector("#jobs bdi *")`, topic))
			p.await("further topics", jobs+`[1].textContent.includes("and 2 more")`)
			p.await("the reason and counts", `/\d stored · up to 2.?500 members.*maxmemory/.test(`+jobs+`[0].textContent)`)
			r.Client().HSet(t.Context(), "broadcast:{jobs}:"+paused, "delivered", 1000) // as if Redis had filled up meanwhile
			p.await("the bar", `((bar) => bar.max === 2500 && bar.value > 0 && bar.value < 2500)(document.querySelector("#jobs progress"))`)
			p.await("the pause among the problems", textOf("verdict")+`.includes("Paused broadcast")`)
			p.picture("broadcasts-" + scheme + ".png")
			for _, f := range p.axe() {
				t.Errorf("the page with jobs: %s", f)
			}
			p.do(chromedp.EmulateViewport(320, 1700))
			p.await("no sideways scrolling", `document.documentElement.scrollWidth <= 320`)
			p.picture("broadcasts-phone-" + scheme + ".png")

			p.do(chromedp.EmulateViewport(1280, 700), chromedp.Navigate(g.AdminURL+"/user?user=u2499&notification="+paused))
			p.await("the cause", textOf("verdict")+`.includes("has not reached the user, and is paused")`)
			p.picture("broadcasts-user-" + scheme + ".png")

			p.do(chromedp.Navigate(g.AdminURL + "/"))
			p.await("the jobs again", jobs+`.length === 10`)
			p.press("more-jobs")
			p.await("all jobs", jobs+`.length > 10 && document.getElementById("more-jobs").hidden`)
			p.do(chromedp.Reload())

			// Reading only the finished ones fails, as when another shard of a Cluster is down.
			r.Client().ConfigSet(t.Context(), "maxmemory", "0")
			r.Client().Set(t.Context(), "broadcast:{jobs}:finished", "of another type", 0)
			p.awaitShown("finished-note", "Finished broadcasts cannot be read: Redis is unavailable")
			p.await("the other jobs beside it", jobs+`.length === 10 && /^and \d more$/.test(`+textOf("jobs-note")+`)`)
			p.run(`document.getElementById("finished-note").scrollIntoView({block: "center"})`)
			p.picture("broadcasts-unreadable-" + scheme + ".png")

			r.Kill()
			p.await("that Redis is down", textOf("jobs-note")+` === "The broadcasts cannot be read: Redis is unavailable" && `+jobs+`.length === 0`)
			p.await("the node among the problems", textOf("verdict")+`.includes("is not ready")`)
			p.picture("broadcasts-broken-" + scheme + ".png")
		})
	}
}

func TestIntegrationInboxShowsAGroupAsOneItem(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	p := startBrowser(t, s.g).openAt(s.url + "/inbox.html")
	const herald = `document.querySelector("herald-inbox").herald`
	p.await("a connection", herald+`?.state === "open"`)
	p.run(herald + `.on("notification", (n) => { window.newest = n; }); document.querySelector("herald-inbox").show()`)
	comment := func(actor, workspace, want string) {
		t.Helper()
		s.g.PublishBody(fmt.Sprintf(`{"userId":"alice","workspace":%q,"message":%q,"group":{"key":"post:9","actor":{"id":%[2]q}}}`, workspace, actor))
		p.await("the list "+want, fmt.Sprintf(`%s.map((e) => e.textContent).join() === %q`, part("item-text"), want))
	}
	comment("ana", "acme", "ana")
	comment("bo", "other", "bo,ana")
	comment("cy", "acme", "cy,bo")
	p.await("two unread", herald+`.unread === 2`)
	p.await("the frame's fields", `newest.workspace === "acme" && newest.group.count === 2 && newest.group.actorCount === 2 && newest.group.actors.map((a) => a.id).join() === "cy,ana"`)
}
