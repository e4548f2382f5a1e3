package e2e

import (
	"encoding/json"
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

// blockAfterHeading returns the first block in a language that follows a heading of a page.
func blockAfterHeading(t *testing.T, file, heading, language string) string {
	t.Helper()

	page, err := os.ReadFile("../../" + file)
	if err != nil {
		t.Fatal(err)
	}

	_, section, _ := strings.Cut(string(page), heading+"\n")
	code := regexp.MustCompile("(?s)```" + language + "\n(.*?)```").FindStringSubmatch(section)
	if code == nil {
		t.Fatalf("%s has no %s after %q", file, language, heading)
	}

	return code[1]
}

// buildExpoApp bundles the app of examples/expo for a browser, with stand-ins for the phone.
func buildExpoApp(t *testing.T, project string) {
	t.Helper()
	if err := os.CopyFS(project, os.DirFS("testdata/expo")); err != nil {
		t.Fatal(err)
	}
	app := blockAfterHeading(t, "examples/expo/README.md", "# An Expo app", "jsx")
	guide := strings.ReplaceAll(app, "https://notify.example.com", "GATEWAY")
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
	var apps map[string]struct{ AndroidChannels map[string]string }
	if err := json.Unmarshal([]byte(blockAfterHeading(t, "docs/mobile-push.md", "### 1. List your apps in a file", "json")), &apps); err != nil {
		t.Fatal(err)
	}
	expo := mobiletest.NewExpo(t)
	s := newSite(t, project, "HERALD_MOBILE_APPS_FILE="+mobiletest.AppsFile(t, map[string]map[string]any{"expo": expo.App()}))
	awaitDevices := func(user, want string) {
		t.Helper()
		eventually(t, "the devices "+want, func() bool {
			var list struct {
				Devices []struct{ Locale, Platform string }
			}
			s.g.Backend("GET", "/users/"+user+"/devices", "").Decode(t, &list)
			return fmt.Sprint(list.Devices) == want
		})
	}
	b := startBrowser(t, s.g)
	open := func(user, query string) *tab {
		p := b.openAt(s.url + "/index.html?token=" + url.QueryEscape(expo.Token(user)) + query)
		p.await("the app", `Boolean(globalThis.phone?.channelsBeforeToken)`)
		p.run(fmt.Sprintf(`render(%q, "de-AT")`, user))
		return p
	}
	const untouched, tidy = `phone.shown === 1 && phone.badge === 9`, `phone.shown === 0 && phone.badge === 0`

	iPhone := expo.Phone(expo.Token("alice"), mobiletest.Handset{Platform: mobiletest.IOS, ExpoApp: true})
	p := open("alice", "&os=ios&offline")
	p.await("the pushes and the badge after a start offline", `phone.failed > 0 && `+untouched)
	p.run(`phone.change({offline: false})`)
	p.await("a tidy phone, once the count is known to be 0", tidy)
	awaitDevices("alice", "[{de-AT ios}]")

	p.run(`phone.change({state: "background", shown: 1, badge: 9})`)
	const message = `{"lang":"en","title":"Hello","url":"/en","translations":{"de":{"title":"Hallo","url":"/de"}}}`
	s.g.Publish("alice", message)
	s.g.PublishBody(`{"userId":"alice","fallback":{"after":"3s"},"message":` + message + `}`)
	p.await("the list in German", `document.querySelector("ul").textContent === "HalloHallo"`)
	eventually(t, "the push", func() bool { return len(iPhone.Screen().Tray) == 1 })
	screen := iPhone.Screen()
	if screen.Tray[0].Title != "Hallo" || screen.Badge != 2 {
		t.Errorf("the iPhone shows %+v", screen)
	}
	p.await("the pushes and the badge in the background", untouched)
	p.run(`phone.change({state: "active", offline: true, failed: 0})`)
	p.await("the pushes and the badge after a return offline", `phone.failed > 0 && `+untouched)
	p.run(`phone.change({state: "background"}); phone.change({state: "active", offline: false})`)
	p.await("the count after a return online", `phone.shown === 0 && phone.badge === 2`)

	data, _ := json.Marshal(screen.Tray[0].Tap) // it was JSON
	p.run(fmt.Sprintf(`phone.change({tap: {notification: {request: {content: {data: %s}}}}})`, data))
	p.await("the push's link, and a lower badge", `phone.opened.join() === "/de" && phone.badge === 1`)
	p.run(`document.querySelectorAll("button")[1].click()`)
	p.await("the item's link, and no badge", `phone.opened.join() === "/de,/de" && `+tidy)
	eventually(t, "a push that clears the iPhone's badge", func() bool { return iPhone.Screen().Badge == 0 })

	p.run(`render("alice", "en")`)
	p.await("the list in English", `document.querySelector("ul").textContent === "HelloHello"`)
	awaitDevices("alice", "[{en ios}]")
	s.g.Publish("alice", message)
	p.await("the new count", `phone.badge === 1`)
	p.run(`phone.shown = 1; render(null, "en")`)
	p.await("a tidy phone after the logout", tidy)
	awaitDevices("alice", "[]")

	p = open("bob", "&os=android")
	awaitDevices("bob", "[{de-AT android}]")
	for urgency, importance := range map[string]string{"low": "low", "normal": "default", "high": "high"} {
		p.await("the channel for "+urgency, fmt.Sprintf(`phone.channelsBeforeToken[%q] === %q`, apps["expo"].AndroidChannels[urgency], importance))
	}
}
