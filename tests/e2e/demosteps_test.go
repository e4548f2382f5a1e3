package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
)

// stepRow is the demo's row for a step of a fallback.
func stepRow(channel string) string {
	return `document.querySelector("#requests [data-channel=` + channel + `]")`
}

func TestDemoShowsEachStepOfAFallback(t *testing.T) {
	t.Parallel()
	p := startBrowser(t, gatewaytest.Start(t)).openDemo("alice")

	p.play("steps", 1)
	for _, channel := range []string{"webpush", "mobile", "email"} {
		p.await("the message via "+channel, stepRow(channel)+`.matches("[data-state=arrived]") && `+
			stepRow(channel)+`.textContent.includes("Dave assigned you")`)
	}

	p.do(chromedp.EmulateViewport(1280, 800))
	p.picture("demo-steps-desktop.png")

	p.do(chromedp.EmulateViewport(320, 620))
	p.run(stepRow("mobile") + `.scrollIntoView({block: "center"})`)
	p.await("no sideways scrolling", `document.documentElement.scrollWidth <= innerWidth`)
	p.picture("demo-steps-phone.png")
}

func TestDemoSkipsTheStepsAfterARead(t *testing.T) {
	t.Parallel()
	dark := chromedp.Flag("blink-settings", "preferredColorScheme=0")
	p := startBrowser(t, gatewaytest.Start(t), dark).openDemo("alice")

	p.do(click("steps"))
	p.await("the push notification", stepRow("webpush")+`?.dataset.state === "arrived"`)
	p.run(user("alice") + `.querySelector("herald-inbox").herald.readAll()`)

	p.await("the email to be skipped", stepRow("email")+`.textContent.includes("Skipped: read")`)
	p.await("the push notification to stay", stepRow("webpush")+`.dataset.state === "arrived"`)

	p.do(chromedp.EmulateViewport(1200, 720))
	p.picture("demo-steps-dark.png")
}

func TestDemoKeepsAStepPendingUntilItIsDue(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, "HERALD_API_KEYS=demo:"+gatewaytest.Key)

	login := g.Do("POST", "/demo/login", `{"userId":"alice"}`, g.Origin())
	cookie, _, _ := strings.Cut(login.Header.Get("Set-Cookie"), ";")

	receipt := g.PublishBody(`{"userId":"alice","message":"a","fallback":[{"after":"1s","via":["mobile"]},{"after":"1h","via":["email"]}]}`)
	path := fmt.Sprint("/demo/as/alice/steps/", receipt.ID)

	eventually(t, "only the first step to end", func() bool {
		return strings.Contains(g.Do("GET", path, "", "Cookie: "+cookie).Body, `{"email":"pending","mobile":"not_configured"}`)
	})
}
