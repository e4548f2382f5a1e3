package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/proctest"
	"herald/internal/testing/redistest"
)

const realtimeDir = "../../examples/realtime"

// startRealtimeExample runs `npm start`. It returns the page's URL, a function that types a line and waits for a
// text in the output, and the address of Herald's Redis.
func startRealtimeExample(t *testing.T) (url string, enter func(line, prints string), redisAddr string) {
	t.Helper()
	tool(t, realtimeDir+"/node_modules/herald-client")
	redistest.Require(t, "nginx")
	redistest.Require(t, "redis-server")

	ports := make([]string, 8)
	for i := range ports {
		ports[i] = fmt.Sprint(redistest.FreePort(t))
	}

	output, err := os.Create(filepath.Join(t.TempDir(), "output"))
	if err != nil {
		t.Fatal(err)
	}

	printed := func() string {
		text, _ := os.ReadFile(output.Name())
		return string(text)
	}

	cmd := exec.Command(redistest.Require(t, "node"), realtimeDir+"/start.js")
	cmd.Env = append(os.Environ(), patientWithRedis, "GATEWAY="+gatewaytest.Build(t), "PORTS="+strings.Join(ports, ","))
	cmd.Stdout, cmd.Stderr = output, output
	cmd.SysProcAttr = proctest.GroupAttr(syscall.SIGTERM)

	input, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	url = "http://127.0.0.1:" + ports[0] + "/"

	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGINT) // only to the script, which must stop its programs
		_ = cmd.Wait()
		_ = output.Close()

		if t.Failed() {
			t.Logf("start.js printed\n%s", printed())
		}

		eventually(t, "nginx to stop", func() bool { return textAt(url) == "" })
	})

	eventually(t, "the example to start", func() bool { return strings.Contains(printed(), "Open "+url) })

	return url, func(line, prints string) {
		t.Helper()

		if _, err := fmt.Fprintln(input, line); err != nil {
			t.Fatal(err)
		}
		eventually(t, prints, func() bool { return strings.Contains(printed(), prints) })
	}, "127.0.0.1:" + ports[6]
}

func TestIntegrationRealtimeExampleLosesNothingWithItsNode(t *testing.T) {
	t.Parallel()
	url, enter, _ := startRealtimeExample(t)

	logIn := func() *tab {
		p := startBrowser(t, nil).openAt(url)
		p.await("the script", `document.getElementById("login").onclick !== null`)
		p.do(click("login"))
		p.await("a connection", `/^Connected to node [123]$/.test(`+textOf("status")+`)`)

		return p
	}

	p, otherDevice := logIn(), logIn()
	p.do(chromedp.EmulateViewport(720, 560))

	// A second tab shares the first one's connection, whichever node it catches up through.
	for range 3 {
		second := p.openAt(url)
		eventually(t, "the same node in both tabs", func() bool {
			want, _ := chromedp.Run(p.ctx, chromedp.Evaluate[string](textOf("status")))
			got, _ := chromedp.Run(second.ctx, chromedp.Evaluate[string](textOf("status")))

			return strings.HasPrefix(got, "Connected to node") && got == want
		})
		second.run(`location.href = "about:blank"`)
	}

	node, err := chromedp.Run(p.ctx, chromedp.Evaluate[string](`/node=(\d)/.exec(document.cookie)[1]`))
	if err != nil {
		t.Fatal(err)
	}

	const received = `[...document.querySelectorAll("#received li")].map((e) => e.textContent)`

	p.run(`document.getElementById("send").click(); document.getElementById("send").click()`)
	p.await("a toast", textOf("toast")+`.endsWith("of 30")`)
	enter(node, "Node "+node+" is down.")
	p.await("another node", `/^Connected to node [^`+node+`]$/.test(`+textOf("status")+`)`)
	enter(node, "Node "+node+" is ready.")

	for _, device := range []*tab{p, otherDevice} {
		device.await("all numbers, once each and in order", received+`.join() === Array.from({length: 30}, (_, i) => i + 1).join()`)
		device.await("the badge", textOf("badge")+` === "30"`)
	}

	p.picture("realtime-example.png")
	for _, found := range p.axe() {
		t.Error(found)
	}

	p.do(click("read"))
	otherDevice.await("an empty badge", textOf("badge")+` === ""`)

	p.do(click("logout"))
	for _, device := range []*tab{p, otherDevice} {
		device.await("the logout", textOf("status")+` === "You are logged out." && `+received+`.length === 0`)
	}

	otherDevice.run(`void fetch("/herald/inbox").then(({status}) => { window.inboxStatus = status; })`)
	otherDevice.await("a rejected cookie", `window.inboxStatus === 401`)
}

// The example's test runs the guide's code only if the example has it.
func TestRealtimeGuideShowsTheExamplesCode(t *testing.T) {
	t.Parallel()

	guide := withoutTypes(t, "../../docs/real-time.md")
	example := withoutTypes(t, realtimeDir+"/app.js") + withoutTypes(t, realtimeDir+"/herald.js") + withoutTypes(t, realtimeDir+"/public/page.js")

	for _, code := range gatewaytest.CodeBlocks(guide, "js") {
		if !strings.Contains(example, code) && !strings.Contains(code, "order-17") {
			t.Errorf("the example lacks\n%s", code)
		}
	}

	if words := len(strings.Fields(guide)); words > 2500 {
		t.Errorf("the guide has %d words, and may have 2,500", words)
	}
}
