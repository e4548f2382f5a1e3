package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"herald/internal/testing/childtest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/proctest"
	"herald/internal/testing/redistest"
)

const (
	teamDir = "../../examples/team"
	// patientWithGateway lets the app start on a busy machine.
	patientWithGateway = "GATEWAY_TIMEOUT_MS=120000"
)

// teamApp is examples/team with its gateway, as `npm start` runs them.
type teamApp struct {
	t                     *testing.T
	url, gateway, mailbox string
}

func startTeamApp(t *testing.T, env ...string) *teamApp {
	t.Helper()
	tool(t, teamDir+"/node_modules/herald-client")
	cmd := exec.Command(redistest.Require(t, "node"), teamDir+"/start.js")
	cmd.Env = slices.Concat(os.Environ(), env, []string{patientWithRedis, patientWithGateway, "GATEWAY=" + gatewaytest.Build(t)})
	urls := map[string]string{}
	for _, name := range []string{"APP_PORT", "GATEWAY_PORT", "SMTP_PORT", "MAILBOX_PORT"} {
		port := redistest.FreePort(t)
		cmd.Env = append(cmd.Env, fmt.Sprint(name, "=", port))
		urls[name] = fmt.Sprint("http://127.0.0.1:", port)
	}
	output, err := os.Create(filepath.Join(t.TempDir(), "output"))
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stdout, cmd.Stderr = output, output
	cmd.SysProcAttr = proctest.GroupAttr(syscall.SIGTERM)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() { defer close(ended); _ = cmd.Wait() }()
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGINT) // only to start.js, which must stop the others
		<-ended
		defer syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = output.Close()
		if text, err := os.ReadFile(output.Name()); t.Failed() && err == nil {
			t.Logf("start.js printed\n%s", text)
		}
		for name, url := range urls {
			eventually(t, name+" to close", func() bool { return textAt(url) == "" })
		}
	})
	eventually(t, "the app", func() bool {
		select {
		case <-ended:
			t.Fatal("start.js has exited")
		default:
		}
		return textAt(urls["APP_PORT"]) != ""
	})
	return &teamApp{t, urls["APP_PORT"], urls["GATEWAY_PORT"], urls["MAILBOX_PORT"]}
}

// textAt returns the body at a URL, or "" if nothing responds.
func textAt(url string) string {
	resp, err := http.Get(url)
	if err != nil {
		return ""
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return string(text)
}

// A colleague uses the app without a browser.
type colleague struct {
	*teamApp
	client *http.Client
}

func (a *teamApp) login(user string) colleague {
	a.t.Helper()
	jar, _ := cookiejar.New(nil) // fails only with options
	c := colleague{a, &http.Client{Jar: jar}}
	c.submit("/login", "user", user)
	return c
}

// request returns the status and body after redirects.
func (c colleague) request(method, url, origin, body string) (int, string) {
	c.t.Helper()
	req, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		c.t.Fatal(err)
	}
	if strings.HasPrefix(body, "{") {
		req.Header.Set("Content-Type", "application/json")
	}
	if origin != "" {
		req.Header.Set("Origin", origin)
	}
	resp, err := c.client.Do(req)
	if err != nil {
		c.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		c.t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

func (c colleague) submit(path, field, value string) {
	c.t.Helper()
	status, page := c.request("POST", c.url+path, c.url, url.Values{field: {value}}.Encode())
	if status != http.StatusOK || strings.Contains(page, "notice bad") {
		c.t.Fatalf("POST %s: %d\n%s", path, status, page)
	}
}

func (c colleague) get(url string) string {
	c.t.Helper()
	_, text := c.request("GET", url, "", "")
	return text
}

func (c colleague) inbox() string { return c.get(c.gateway + "/inbox") }

// teamPage is the app in a browser.
type teamPage struct{ *tab }

// follow clicks a link or a form's button, and waits for the next page.
func (p teamPage) follow(selector string) {
	p.t.Helper()
	p.run(fmt.Sprintf(`window.old = true; setTimeout(() => document.querySelector(%q).click())`, selector))
	p.await("the page after "+selector, `!window.old && document.readyState === "complete" &&
		(location.pathname === "/login" || document.querySelector("herald-inbox").herald.state === "open")`)
}

func (p teamPage) write(text string) {
	p.t.Helper()
	p.run(fmt.Sprintf(`document.getElementById("text").value = %q`, text))
	p.follow("#text + button")
}

func (p teamPage) awaitIn(selector, text string) {
	p.t.Helper()
	p.await(text+" in "+selector, fmt.Sprintf(`document.querySelector(%q).innerText.includes(%q)`, selector, text))
}

// item opens the bell, waits for the only item with that text, and returns an expression for it.
func (p teamPage) item(text string) string {
	p.t.Helper()
	p.run(`document.querySelector("herald-inbox").show()`)
	found := fmt.Sprintf(`%s.filter((e) => e.textContent.includes(%q))`, part("item"), text)
	p.await("the item "+text, found+`.length === 1`)
	return found + "[0]"
}

func (p teamPage) press(item, label string) {
	p.t.Helper()
	p.run(fmt.Sprintf(`[...%s.querySelectorAll("button")].find((e) => e.textContent === %q).click()`, p.item(item), label))
}

func (p teamPage) look(name, scheme string, width int64) {
	p.t.Helper()
	p.checkLayout("team-"+name, scheme, width)
}

// emulate sets the color scheme and the window's width.
func (p *tab) emulate(scheme string, width int64) {
	p.t.Helper()
	p.do(chromedp.EmulateViewport(width, 720))
	media := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}}
	if _, err := chromedp.Call(p.ctx, emulation.SetEmulatedMedia, media); err != nil {
		p.t.Fatal(err)
	}
}

// checkLayout checks accessibility and width, and saves a picture.
func (p *tab) checkLayout(name, scheme string, width int64) {
	p.t.Helper()
	p.emulate(scheme, width)
	for _, found := range p.axe() {
		p.t.Errorf("%s: %s", name, found)
	}
	p.await("no sideways scrolling of "+name, `document.documentElement.scrollWidth <= innerWidth`)
	p.picture(name + ".png")
}

// TestTeamApp goes through the features that examples/README.md lists.
func TestTeamApp(t *testing.T) {
	t.Parallel()
	app := startTeamApp(t, "PATH="+t.TempDir()) // without mailpit
	ben, cleo, dev := app.login("ben"), app.login("cleo"), app.login("dev")

	t.Run("guards", func(t *testing.T) { checkTeamGuards(t, app) })

	p := teamPage{startBrowser(t, nil).openAt(app.url)}
	p.look("login", "light", 1100)
	p.follow("[value=ana]")
	p.awaitText("badge", "5")

	// Stacked comments. The other workspace's comment is only counted in the switcher.
	p.item("Ben: I can do that")
	p.awaitIn("nav", "1 unread")
	p.await("Acme's two items", part("item")+`.length === 2`)
	p.await("that the page claims to show only Acme", theInbox+`.herald.shows({workspace: "acme"}) && !`+theInbox+`.herald.shows({workspace: "orbit"})`)
	p.look("bell", "light", 1100)
	p.follow(`nav [href$=orbit]`)
	p.item("five interviews")
	p.await("Orbit's one item", part("item")+`.length === 1`)
	p.awaitIn("nav", "5 unread")
	p.follow(`nav [href$=acme]`)

	// Accept reaches the app only through the webhook.
	if page := ben.get(app.url + "/projects/roadmap"); !strings.Contains(page, "Ana (invited)") {
		t.Fatalf("Ana is not invited:\n%s", page)
	}
	p.press("Ben invited you to Roadmap", "Accept")
	p.awaitIn("#projects", "Roadmap")
	p.follow(`[href="/projects/roadmap"]`)

	// A project's topic: live, as text, not to the author, and not to others.
	const markup = `<img src=x onerror="window.ran=1"> & 'ü' </p>`
	cleo.submit("/projects/roadmap/comment", "text", markup)
	p.awaitIn("#comments", markup)
	p.item(markup)
	p.run(`document.querySelector("herald-inbox").hide()`)
	p.write("Glad to be here. " + strings.Repeat("long", 40))
	eventually(t, "Ana's comment for Ben", func() bool { return strings.Contains(ben.inbox(), "Glad to be here") })
	p.item(markup) // her own comment has not replaced it
	if inbox := dev.inbox(); strings.Contains(inbox, "Roadmap") {
		t.Errorf("Dev is no member of Roadmap: %s", inbox)
	}
	p.run(`document.querySelector("herald-inbox").hide(); document.getElementById("user").value = "finn"`)
	p.follow(".invite button")
	p.awaitIn("#members", "Finn (invited)")
	p.look("project-dark", "dark", 1100)
	p.look("project-phone", "light", 320)

	// Preferences. A topic keeps its order, so the later event shows that the comment was skipped.
	p.run(`document.querySelector("herald-inbox").show()`)
	p.run(part("settings") + `[0].click()`)
	comments := `document.querySelector("herald-inbox").shadowRoot.querySelector("herald-preferences").shadowRoot.querySelector("[name=inbox][value=comment]")`
	p.await("the settings", comments+`.checked`)
	p.run(comments + `.click()`)
	ana := app.login("ana")
	eventually(t, "the saved preference", func() bool { // the panel opens on "Everywhere"
		return strings.Contains(ana.get(app.gateway+"/preferences"), `"comment":{"inbox":false`)
	})
	p.look("settings-phone", "dark", 390)
	ben.submit("/projects/roadmap/comment", "text", "Ana has muted this")
	ben.submit("/projects/roadmap/invite", "user", "dev")
	invitation := regexp.MustCompile(`"id":(\d+)`).FindStringSubmatch(dev.get(app.gateway + "/inbox?kind=invitation"))[1]
	if status, body := dev.request("POST", app.gateway+"/inbox/action", app.url, `{"action":"accept","id":`+invitation+`}`); status != http.StatusOK {
		t.Fatalf("Dev accepts: %d %s", status, body)
	}
	eventually(t, "the later event", func() bool { return strings.Contains(ana.inbox(), "Dev joined Roadmap") })
	if inbox := ana.inbox(); strings.Contains(inbox, "has muted this") {
		t.Errorf("a muted comment has arrived: %s", inbox)
	}

	p.follow(`[action$=leave] button`)
	p.await("that Roadmap is gone", `!document.getElementById("projects").innerText.includes("Roadmap")`)
	if page := ana.get(app.url + "/projects/roadmap"); !strings.Contains(page, "Page not found") {
		t.Errorf("Ana still sees Roadmap:\n%s", page)
	}

	// An announcement reaches even a user without a project, who has never logged in.
	p.write("The office is closed on Friday.")
	p.awaitIn(".notice", "was sent")
	other := teamPage{p.openAt(app.url)}
	other.item("The office is closed")
	p.follow(".account button")
	other.await("that the logout clears the other tab", part("item")+`.length === 0 && document.querySelector("herald-inbox").herald.state === "closed"`)
	other.follow(`nav a`)
	other.follow("[value=finn]")
	other.item("The office is closed")
	other.press("Ana invited you to Roadmap", "Decline")
	eventually(t, "the word to Roadmap", func() bool { return strings.Contains(ben.inbox(), "Finn declined") })
	if inbox := ana.inbox(); strings.Contains(inbox, "Finn declined") {
		t.Errorf("Ana has left Roadmap: %s", inbox)
	}
	if page := ben.get(app.url + "/projects/roadmap"); strings.Contains(page, "Finn (invited)") || !strings.Contains(page, `<option value="finn">`) {
		t.Errorf("Finn has declined:\n%s", page)
	}
	other.run(`document.querySelector("herald-inbox").hide()`)
	other.look("empty", "dark", 1100)
}

// TestTeamAppChangesNotificationsByItsOwnNames follows a project from a comment to its deletion. It starts the
// gateway itself, because it needs the API key to see the schedule.
func TestTeamAppChangesNotificationsByItsOwnNames(t *testing.T) {
	t.Parallel()
	tool(t, teamDir+"/node_modules/herald-client")

	address := fmt.Sprint("http://127.0.0.1:", redistest.FreePort(t))
	g := gatewaytest.Start(t, "HERALD_API_KEYS=team:"+gatewaytest.Key, patientWithRedis, "HERALD_AUTH_URL="+address+"/me", "HERALD_ALLOWED_ORIGINS="+address)
	app := startTeamServer(t, address, g)
	browser := startBrowser(t, nil)

	ben := app.login("ben")
	ana := teamPage{browser.openAt(address)}
	ana.follow("[value=ana]")
	ana.item("launch on Thursday")

	// Ben comments, edits and deletes, while Ana's bell is open.
	ben.submit("/projects/launch/comment", "text", "Or on Fryday")
	ana.item("Or on Fryday")

	ids := regexp.MustCompile(`name="comment" value="(.*?)"`).FindAllStringSubmatch(ben.get(address+"/projects/launch"), -1)
	comment := ids[len(ids)-1][1]
	ben.request("POST", address+"/projects/launch/comment/edit", address, "text=Or+on+Friday&comment="+comment)
	ana.item("Or on Friday")

	_, page := app.login("dev").request("POST", address+"/projects/launch/comment/delete", address, "comment="+comment)
	if !strings.Contains(page, "You cannot do that") {
		t.Errorf("Dev may delete Ben's comment:\n%s", page)
	}
	ben.submit("/projects/launch/comment/delete", "comment", comment)
	ana.item("launch on Thursday")

	// Opening the project reads its item, and leaves the invitation.
	ana.awaitText("badge", "5")
	ana.follow(`#projects [href="/projects/launch"]`)
	ana.do(chromedp.Click(chromedp.CSS("h1")))
	eventually(t, "only the invitation to be unread", func() bool {
		return strings.Contains(g.Backend("GET", "/users/ana/inbox/counts?workspace=acme", "").Body, `"kinds":{"invitation":1}`)
	})

	// Ana's own comment, through the page's forms.
	toBen := func(text string) bool { return strings.Contains(ben.inbox(), text) }
	ana.write("Thursday is fine")
	eventually(t, "Ana's comment", func() bool { return toBen("Thursday is fine") })
	ana.run(`document.querySelector("details").open = true; document.querySelector("details textarea").value = "Thursday is great"`)
	ana.look("edit-phone", "light", 320)
	ana.follow("details button")
	eventually(t, "Ana's edit", func() bool { return toBen("Thursday is great") })
	ana.follow("details [formaction]")
	eventually(t, "Ana's deletion", func() bool { return !toBen("Thursday is") })

	// A moved reminder replaces the earlier one.
	reminders := func() []struct{ ID string } {
		var page struct{ Scheduled []struct{ ID string } }
		g.Backend("GET", "/users/ana/scheduled", "").Decode(t, &page)

		return page.Scheduled
	}
	remind := func(delay string) []struct{ ID string } {
		ana.run(fmt.Sprintf(`document.getElementById("delay").value = %q`, delay))
		ana.follow(".remind button")

		return reminders()
	}
	first := remind("an hour")
	moved := remind("a day")
	if len(first) != 1 || len(moved) != 1 || first[0] == moved[0] {
		t.Errorf("the reminders were %v, and after the move are %v", first, moved)
	}

	ana.follow(`[action$="launch/delete"] button`)
	ana.item("Ben invited you to Roadmap")
	ana.await("only the invitation", part("item")+`.length === 1`)
	eventually(t, "Ben's inbox to lose the project", func() bool { return !toBen("project:launch") })
	if left := reminders(); len(left) > 0 {
		t.Errorf("a deleted project has the reminders %v", left)
	}
}

// startTeamServer runs only the app, beside a gateway of the test.
func startTeamServer(t *testing.T, address string, g *gatewaytest.Gateway) *teamApp {
	t.Helper()

	cmd := exec.Command(redistest.Require(t, "node"), teamDir+"/server.js")
	cmd.Env = []string{"APP_URL=" + address, "GATEWAY_URL=" + g.URL, "GATEWAY_KEY=" + gatewaytest.Key, "WEBHOOK_SECRET=unused", "EMAIL_AFTER=1h", "EMAIL_DIGEST=1h", patientWithGateway}
	cmd.Stderr = t.Output()
	_, lines := childtest.Start(t, cmd)
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })

	if !lines.Scan() { // it prints its address when it listens
		t.Fatal("server.js has exited")
	}

	return &teamApp{t: t, url: address, gateway: g.URL}
}

func checkTeamGuards(t *testing.T, app *teamApp) {
	here := *app
	here.t = t
	dev := here.login("dev")
	for _, c := range []struct {
		path, origin, body string
		status             int
		says               string
	}{
		{"/projects/launch/comment", "http://other.example", "text=forged", 403, "another site"},
		{"/projects/launch/comment", "", "text=forged", 403, "another site"},
		{"/login", "null", "user=ana", 403, "another site"},
		{"/login", app.url, "user=nobody", 400, "no such user"},
		{"/projects/roadmap/comment", app.url, "text=forged", 404, "not found"},
		{"/workspaces/acme/announce", app.url, "text=forged", 200, "You cannot do that"},
		{"/projects/launch/delete", app.url, "", 200, "You cannot do that"},
		{"/projects/launch/invite", app.url, "user=ben", 200, "You cannot do that"},
		{"/projects/launch/comment", app.url, "text=+", 200, "between 1 and 1000"},
		{"/projects/launch/comment", app.url, "text=" + strings.Repeat("forged", 200), 200, "between 1 and 1000"},
		{"/projects/launch/comment", app.url, "text=" + strings.Repeat("forged", 30000), 413, "too large"},
		{"/webhook", "", `{"type":"notification.action","data":{"userId":"ana","action":"accept"}}`, 401, ""},
	} {
		status, page := dev.request("POST", app.url+c.path, c.origin, c.body)
		if status != c.status || !strings.Contains(page, c.says) {
			t.Errorf("POST %s from %q: %d, want %d and %q\n%s", c.path, c.origin, status, c.status, c.says, page)
		}
	}
	if page := dev.get(app.url + "/projects/launch"); strings.Contains(page, "forged") {
		t.Errorf("a rejected comment was saved:\n%s", page)
	}
}

// TestTeamAppWithoutItsGateway: the app stays usable, and says what has not worked.
func TestTeamAppWithoutItsGateway(t *testing.T) {
	t.Parallel()
	tool(t, teamDir+"/node_modules/herald-client")
	g := gatewaytest.Start(t, "HERALD_API_KEYS=team:"+gatewaytest.Key)
	app := startTeamServer(t, fmt.Sprint("http://127.0.0.1:", redistest.FreePort(t)), g)
	g.Kill()

	ben := app.login("ben")
	if _, page := ben.request("POST", app.url+"/projects/roadmap/comment", app.url, "text=Anyone"); !strings.Contains(page, "may not have been notified") || !strings.Contains(page, "Anyone") {
		t.Errorf("after a comment:\n%s", page)
	}
	if _, page := ben.request("POST", app.url+"/projects/roadmap/leave", app.url, ""); !strings.Contains(page, "may not have worked") || !strings.Contains(page, "Roadmap") {
		t.Errorf("after leaving:\n%s", page)
	}
	if _, page := ben.request("POST", app.url+"/logout", app.url, ""); !strings.Contains(page, "Log in to") {
		t.Errorf("after the logout:\n%s", page)
	}
}

// TestTeamAppShowsItsEmail: without an SMTP server and without mailpit, start.js runs a stand-in.
func TestTeamAppShowsItsEmail(t *testing.T) {
	t.Parallel()
	app := startTeamApp(t, "EMAIL_AFTER=1s", "EMAIL_DIGEST=1s", "PATH="+t.TempDir())
	text := strings.Repeat("Grüße=", 30) // encoded, over several lines
	app.login("ben").submit("/projects/roadmap/comment", "text", text)
	eventually(t, "an email", func() bool { return strings.Contains(textAt(app.mailbox), text) })
}

func TestIntegrationTeamAppStartsMailpit(t *testing.T) {
	t.Parallel()
	redistest.Require(t, "mailpit")
	app := startTeamApp(t, "EMAIL_AFTER=1s", "EMAIL_DIGEST=1s")
	eventually(t, "an email", func() bool {
		return strings.Contains(textAt(app.mailbox+"/api/v1/messages"), `"Address":"ana@example.com"`)
	})
}

func TestIntegrationTeamAppSendsADigest(t *testing.T) {
	t.Parallel()
	mail := mailtest.Start(t, mailtest.Plain)
	app := startTeamApp(t, "HERALD_SMTP_URL="+mail.URL, "EMAIL_AFTER=1s", "EMAIL_DIGEST=10s")
	// Ana has not logged in, so what the sample data has sent her is unread.
	for _, wanted := range [][]string{
		{"Ben invited you to Roadmap"},
		{"Ben: I can do that", "Eli: The new photos", app.url + "/projects/launch"},
		{"five interviews"},
	} {
		eventually(t, fmt.Sprint("an email to Ana with ", wanted), func() bool {
			return slices.ContainsFunc(mail.List(), func(m mailtest.Summary) bool {
				html := mail.Read(m).HTML
				lacks := func(want string) bool { return !strings.Contains(html, want) }

				if !lacks("five interviews") && !lacks("new photos") {
					t.Fatal("two projects share an email")
				}

				return m.To[0].Address == "ana@example.com" && !slices.ContainsFunc(wanted, lacks)
			})
		})
	}
}
