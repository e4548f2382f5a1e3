package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
)

// followTheTutorial builds the app from the code blocks of docs/tutorial.md, and uses it as the page describes.
func followTheTutorial(r *reader, b *browser) {
	site := r.addresses.Replace("http://127.0.0.1:3800")
	startTutorialApp(r, site)

	ana := b.openAt(site)
	ana.do(chromedp.Click(chromedp.CSS(`button[value="ana"]`)))
	ana.do(chromedp.Click(chromedp.CSS(`a[href="/issues/17"]`)))
	ana.await("the issue", `document.querySelector("h1") !== null`)
	ana.do(chromedp.Navigate(site))
	ana.await("the bell", part("bell")+`.length === 1`)
	ana.run(part("bell") + `[0].click()`)

	awaitInbox := func(texts ...string) {
		ana.await(fmt.Sprint(texts), fmt.Sprintf(`%s.map((e) => e.textContent).join() === %q`, part("item-text"), strings.Join(texts, ",")))
	}

	post := logInToTheTutorial(b.t, site, "bo")

	first := post("/comments", "Fryday?")
	awaitInbox("Fryday?")

	post(first+"/edit", "Friday?")
	awaitInbox("Friday?")

	second := post("/comments", "Never mind")
	awaitInbox("Never mind", "Friday?")

	post(second+"/delete", "")
	awaitInbox("Friday?")

	post("/comments", "@ana, can you look?")
	awaitInbox("@ana, can you look?", "Friday?")

	post("/export", "")

	awaitEmail(b.t, r.mail, "ana@example.com", "Bo mentioned you", "@ana, can you look?")
	awaitEmail(b.t, r.mail, "ana@example.com", "Bo commented", "Friday?")
	awaitEmail(b.t, r.mail, "bo@example.com", "Your export is ready", site+"/export.json")

	ana.do(chromedp.Navigate(site + "/issues/17"))
	ana.await("the bell", part("bell")+`.length === 1`)
	ana.run(part("bell") + `[0].click()`)
	awaitInbox("@ana, can you look?", "Friday?")
	ana.await("everything to be read", part("unread")+`.length === 0`)
}

// tutorialFile matches the first line of a code block, which names the file that the block belongs to.
var tutorialFile = regexp.MustCompile(`^// (\w+\.js)(, at the end)?\n`)

func startTutorialApp(r *reader, site string) {
	t, dir := r.t, r.t.TempDir()

	page, err := os.ReadFile("../../docs/tutorial.md")
	if err != nil {
		t.Fatal(err)
	}

	files := map[string]string{"package.json": `{"type":"module"}`}
	for _, code := range gatewaytest.CodeBlocks(string(page), "js") {
		name := tutorialFile.FindStringSubmatch(code)
		if name == nil {
			t.Fatalf("this block names no file:\n%s", code)
		}

		files[name[1]] += r.addresses.Replace(code)
	}

	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	r.run(block{text: fmt.Sprintf("mkdir %[1]s/node_modules\nln -s %s %s %[1]s/node_modules\nln -s %[4]s %[1]s/node_modules/herald-client",
		dir, tool(t, "node/node_modules/express"), tool(t, "node/node_modules/cookie-session"), tool(t, "../../web/client"))})

	r.startServer(block{text: "cd " + dir + "\nnode app.js"}, site, http.StatusUnauthorized)
}

var editForm = regexp.MustCompile(`action="(/comments/[\w-]+)/edit"`)

// logInToTheTutorial returns a function that submits a form as the user, and returns the path of their newest comment.
func logInToTheTutorial(t *testing.T, site, user string) func(path, text string) string {
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}

	client := http.Client{Jar: jar, Timeout: patience}

	post := func(path, text string) (newest string) {
		response, err := client.PostForm(site+path, url.Values{"id": {user}, "text": {text}})
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()

		page, err := io.ReadAll(response.Body)
		if err != nil || response.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s, %v\n%s", path, response.Status, err, page)
		}

		for _, form := range editForm.FindAllStringSubmatch(string(page), -1) {
			newest = form[1]
		}

		return newest
	}

	post("/login", "")

	return post
}

func awaitEmail(t *testing.T, server *mailtest.Server, to, subject, text string) {
	t.Helper()

	await.True(t, fmt.Sprintf("an email to %s with %q and %q", to, subject, text), func() bool {
		return slices.ContainsFunc(server.List(), func(email mailtest.Summary) bool {
			return email.To[0].Address == to && strings.Contains(email.Subject, subject) && strings.Contains(server.Read(email).Text, text)
		})
	})
}
