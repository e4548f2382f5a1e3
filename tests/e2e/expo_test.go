package e2e

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"herald/internal/testing/mobiletest"
)

// buildExpoApp bundles the app of docs/mobile.md for a browser, with stand-ins for the phone.
func buildExpoApp(t *testing.T, project string) {
	t.Helper()
	page, err := os.ReadFile("../../docs/mobile.md")
	code := regexp.MustCompile("(?s)```jsx\n(.*?)```").FindSubmatch(page)
	if code == nil {
		t.Fatalf("docs/mobile.md has no app: %v", err)
	}
	if err := os.CopyFS(project, os.DirFS("testdata/expo")); err != nil {
		t.Fatal(err)
	}
	guide := strings.ReplaceAll(string(code[1]), "https://notify.example.com", "GATEWAY")
	if err := os.WriteFile(filepath.Join(project, "guide.jsx"), []byte(guide), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), tool(t, "../../web/client/node_modules/esbuild/bin/esbuild"), "app.jsx", "--bundle", "--format=esm",
		"--jsx=automatic", "--outdir=.", "--alias:react-native=./phone.jsx", "--alias:expo-notifications=./phone.jsx", `--define:process.env.NODE_ENV="development"`)
	cmd.Dir, cmd.Env = project, append(os.Environ(), "NODE_PATH="+tool(t, "node/node_modules"))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("esbuild: %v\n%s", err, out)
	}
}

// TestIntegrationExpoAppOfTheGuide: the page stays visible throughout, so only AppState lets the push through.
func TestIntegrationExpoAppOfTheGuide(t *testing.T) {
	t.Parallel()
	project := install(t)
	buildExpoApp(t, project)
	expo := mobiletest.NewExpo(t)
	token := expo.Token("alice")
	s := newSite(t, project, "HERALD_MOBILE_APPS_FILE="+mobiletest.AppsFile(t, map[string]map[string]any{"expo": expo.App()}))
	awaitDevices := func(locales string) {
		t.Helper()
		eventually(t, "devices with the locales "+locales, func() bool {
			var list struct{ Devices []struct{ Locale string } }
			s.g.Backend("GET", "/users/alice/devices", "").Decode(t, &list)
			return fmt.Sprint(list.Devices) == locales
		})
	}
	p := startBrowser(t, s.g).openAt(s.url + "/index.html?token=" + url.QueryEscape(token))
	awaitDevices("[{de-AT}]")

	p.run(`phone.change({state: "background", shown: 1, badge: 9})`)
	const message = `{"title":"Hello","url":"/en","translations":{"de":{"title":"Hallo","url":"/de"}}}`
	s.g.Publish("alice", message)
	id := s.g.PublishBody(`{"userId":"alice","fallback":{"after":"3s"},"message":` + message + `}`).ID
	p.await("the list in German", `document.querySelector("ul").textContent === "HalloHallo"`)
	eventually(t, "the push", func() bool { return len(expo.To(token)) == 1 })
	p.await("the push and its badge, untouched", `phone.shown === 1 && phone.badge === 9`)

	p.run(fmt.Sprintf(`phone.change({state: "active", tap: {notification: {request: {content: {data: {id: "%d", url: "/push"}}}}}})`, id))
	p.await("the tap, and a tidy phone", `phone.opened.join() === "/push" && phone.shown === 0 && phone.badge === 1`)
	p.run(`document.querySelectorAll("button")[1].click()`)
	p.await("the item's link, and no badge", `phone.opened.join() === "/push,/de" && phone.badge === 0`)
	eventually(t, "that both are read", func() bool { return inboxOf(t, s.g, "alice").Unread == 0 })

	p.run(`render("alice", "en")`)
	p.await("the list in English", `document.querySelector("ul").textContent === "HelloHello"`)
	awaitDevices("[{en}]")
	p.run(`render(null, "en")`)
	awaitDevices("[]")
}
