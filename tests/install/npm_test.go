package install

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/await"
	"herald/internal/testing/chromiumtest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// npm installs a git URL from the top of the repository, and `npm pack` from web/client. Both must
// give the same package.
func TestTheManifestsAgree(t *testing.T) {
	var got, want map[string]any
	moved := strings.NewReplacer(`"./dist/`, `"./web/client/dist/`).Replace(read(t, top+"/web/client/package.json"))
	if err := json.Unmarshal([]byte(moved), &want); err != nil {
		t.Fatal(err)
	}
	// With scripts, npm would install the tools and build. The other two would apply to all sources
	// in the repository, so dist gets them from the manifest beside it.
	for _, name := range []string{"scripts", "devDependencies", "type", "sideEffects"} {
		delete(want, name)
	}
	want["files"] = []any{"web/client/dist", "web/client/package.json"}
	if err := json.Unmarshal([]byte(read(t, top+"/package.json")), &got); err != nil || !reflect.DeepEqual(got, want) {
		text, _ := json.MarshalIndent(want, "", "  ")
		t.Errorf("package.json (%v) should have these fields:\n%s", err, text)
	}
}

// testNpm builds a React app for production after each way, and publishes to it with the package's SDK.
func testNpm(t *testing.T, r repository) {
	redistest.Require(t, "npm")
	tools, err := filepath.Abs("../e2e/frameworks/node_modules")
	if _, missing := os.Stat(filepath.Join(tools, "vite")); err != nil || missing != nil {
		redistest.Missing(t, "vite is not installed: run `make deps`")
	}
	r = r.with("TOOLS="+tools, "npm_config_cache="+t.TempDir(), "npm_config_offline=true", "npm_config_audit=false",
		"npm_config_update_notifier=false")
	ways := documented(t, "Install the npm package", "sh", 2)
	for name, commands := range map[string]string{
		"git": strings.ReplaceAll(ways[0], home+"herald.git", "file://"+r.dir), "pack": ways[1],
	} {
		t.Run(name, func(t *testing.T) {
			app := filepath.Join(t.TempDir(), "app")
			if err := os.CopyFS(app, os.DirFS("testdata/app")); err != nil {
				t.Fatal(err)
			}
			write(t, filepath.Join(app, "package.json"), `{"private":true,"type":"module"}`)
			r.run(t, app, `ln -s "$REPOSITORY" ../herald`+"\n"+commands+
				`ln -s "$TOOLS/react" "$TOOLS/react-dom" node_modules && node "$TOOLS/vite/bin/vite.js" build`)

			site := httptest.NewServer(http.FileServer(http.Dir(filepath.Join(app, "dist"))))
			t.Cleanup(site.Close)
			g := gatewaytest.Start(t, gatewaytest.Settings("", "REDIS_URL", "HERALD_ALLOWED_ORIGINS="+site.URL)...)
			shows := open(t, site.URL+"/?"+url.Values{"gateway": {g.URL}, "token": {gatewaytest.UserToken("alice")}}.Encode())
			shows(`document.querySelector("ul")?.textContent === ""`)
			r.run(t, app, "node send.js "+g.URL+" "+gatewaytest.Key)
			shows(`document.querySelector("li")?.textContent === "Hello from npm"`)
			shows(`document.querySelector("herald-inbox").shadowRoot?.querySelector('[part~="badge"]')?.textContent === "1"`)
		})
	}
}

// open shows a page in Chromium, and returns a function that waits until an expression is true there.
func open(t *testing.T, address string) func(expression string) {
	t.Helper()
	options := append(chromiumtest.Options(chromiumtest.Light(t)), chromedp.WSURLReadTimeout(2*time.Minute))
	allocator, release := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(release)
	page, cancel := chromedp.NewContext(allocator)
	t.Cleanup(func() { _ = chromedp.Cancel(page); cancel() })
	if err := chromedp.Do(page, chromedp.Navigate(address)); err != nil {
		t.Fatal(err)
	}
	return func(expression string) {
		t.Helper()
		await.True(t, expression, func() bool {
			ok, _ := chromedp.Run(page, chromedp.Evaluate[bool](expression))
			return ok
		})
	}
}
