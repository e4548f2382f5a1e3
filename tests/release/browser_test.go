package release

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"herald/internal/testing/chromiumtest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/proctest"
	"herald/internal/testing/redistest"
)

// In Chromium, testdata/client/page.js uses the last release's client with today's gateway, as a page does that has it
// in its bundle. Then it uses today's client in the same way: events, methods, and the element's
// attributes, parts, slots and custom properties.
func TestClientInABrowser(t *testing.T) { lastRelease(t, compareInABrowser) }

func compareInABrowser(t *testing.T, r gatewaytest.Release) {
	client := filepath.Join(r.Dir(t), "web/client/dist")
	chromium := chromiumtest.Whole(t)
	mux := http.NewServeMux()
	site := httptest.NewServer(mux)
	t.Cleanup(site.Close)
	g := gatewaytest.Start(t, gatewaytest.Settings(redistest.StartAlone(t).URL(), "HERALD_ALLOWED_ORIGINS="+site.URL, "HERALD_REDIS_TIMEOUT=10s")...)
	mux.HandleFunc("GET /herald-sw.js", func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Type", "text/javascript") })

	reports := make(chan string, 2)
	servePage(mux, g, 0, client, reports)
	servePage(mux, g, 1, filepath.Join(top, "web/client/dist"), reports)
	startChromium(t, chromium, site.URL+"/0/")

	next := func(whose string) any {
		select {
		case text := <-reports:
			seen, _ := decode(text).(map[string]any)
			if seen["failed"] != nil {
				t.Errorf("%s: %v", whose, seen["failed"])
				return nil
			}
			return new(player).generalize("", seen)
		case <-time.After(2 * patience):
			t.Fatalf("%s: the page has reported nothing", whose)
			return nil
		}
	}
	old, today := next("the release's client"), next("today's client")
	if old != nil && today != nil {
		requireKept(t, r, "browser", old, today)
	}
}

// servePage serves the n-th page, with a client from a directory.
func servePage(mux *http.ServeMux, g *gatewaytest.Gateway, n int, client string, reports chan<- string) {
	at, user := fmt.Sprintf("/%d/", n), fmt.Sprint("user", n)
	handle := func(name string, respond func(body string) string) {
		mux.HandleFunc(at+name, func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			_, _ = io.WriteString(w, respond(string(body)))
		})
	}
	mux.Handle(at+"dist/", http.StripPrefix(at+"dist/", http.FileServer(http.Dir(client))))
	mux.HandleFunc(at+"page.js", func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, "testdata/client/page.js") })
	handle("{$}", func(string) string {
		return `<!doctype html><html lang="en"><script type="module" src="page.js"></script>`
	})
	handle("words.pl.json", func(string) string {
		return `{"inbox":{"title":"Powiadomienia"},"preferences":{"title":"Ustawienia"}}`
	})
	handle("token", func(string) string { return gatewaytest.UserToken(user) })
	handle("settings", func(string) string {
		return fmt.Sprintf(`{"gateway":%q,"token":%q}`, g.URL, gatewaytest.UserToken(user))
	})
	handle("publish", func(fields string) string {
		a, _ := g.Try("POST", "/notify", fmt.Sprintf(`{"userId":%q,%s`, user, strings.TrimPrefix(fields, "{")), key)
		var receipt gatewaytest.Receipt
		_ = json.Unmarshal([]byte(a.Body), &receipt) // without an id the page fails
		return fmt.Sprint(receipt.ID)
	})
	handle("report", func(seen string) string {
		reports <- strings.ReplaceAll(seen, user, "user")
		return fmt.Sprintf("/%d/", n+1)
	})
}

// startChromium shows a page until the test ends.
func startChromium(t *testing.T, chromium, url string) {
	t.Helper()
	profile, err := os.MkdirTemp("", "chromium") // not t.TempDir: a child process may still write to it
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(chromium, slices.Concat(chromiumtest.Flags, []string{"--remote-debugging-port=0", "--user-data-dir=" + profile, url})...)
	cmd.SysProcAttr = proctest.GroupAttr(syscall.SIGKILL)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
		_ = os.RemoveAll(profile)
	})
}
