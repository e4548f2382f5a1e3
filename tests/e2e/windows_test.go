package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/coder/websocket"

	"herald/internal/testing/chromiumtest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/proctest"
	"herald/internal/testing/redistest"
)

// engines start a browser with an empty profile in dir, which opens a page. They need no driver:
// the pages of an app do what the test asks, in the same way in each browser.
var engines = map[string]func(t *testing.T, dir, url string) *exec.Cmd{
	"Chromium": func(t *testing.T, dir, url string) *exec.Cmd {
		return exec.Command(chromiumtest.Whole(t), slices.Concat(chromiumtest.Flags, []string{"--user-data-dir=" + dir, "--disable-popup-blocking", url})...)
	},
	"Firefox": func(t *testing.T, dir, url string) *exec.Cmd {
		program := redistest.Require(t, "firefox-esr")
		write(t, filepath.Join(dir, "user.js"), firefoxSettings)
		return exec.Command(program, "--headless", "--no-remote", "--profile", dir, url)
	},
	"WebKit": func(t *testing.T, _, url string) *exec.Cmd {
		programs, _ := filepath.Glob("/usr/lib/*/webkit2gtk-4.*/MiniBrowser")
		if len(programs) == 0 {
			redistest.Missing(t, "MiniBrowser of WebKitGTK is not installed: run `make deps`")
		}
		cmd := exec.Command(programs[0], "--javascript-can-open-windows-automatically=true", url)
		cmd.Env = []string{"WEBKIT_DISABLE_COMPOSITING_MODE=1", "NO_AT_BRIDGE=1"}
		return cmd
	},
}

// firefoxSettings let a page open and close windows, and keep Firefox from other hosts. The first two
// give each page a process, so that a page that the test stops does not stop others. For a thumbnail
// Firefox would load a page once more, in a profile apart.
const firefoxSettings = `
user_pref("dom.ipc.processCount", 64);
user_pref("dom.ipc.processCount.webIsolated", 64);
user_pref("dom.disable_open_during_load", false);
user_pref("dom.popup_maximum", 1000);
user_pref("dom.allow_scripts_to_close_windows", true);
user_pref("network.dns.forceResolve", "127.0.0.1");
user_pref("network.captive-portal-service.enabled", false);
user_pref("network.connectivity-service.enabled", false);
user_pref("browser.pagethumbnails.capturing_disabled", true);
user_pref("browser.aboutwelcome.enabled", false);
user_pref("browser.shell.checkDefaultBrowser", false);
user_pref("datareporting.policy.dataSubmissionEnabled", false);
`

func write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// app is a site whose pages show one user's notifications (testdata/tab.html).
type app struct {
	*httptest.Server
	t *testing.T

	gateway setting[string]        // address
	life    setting[time.Duration] // of the tokens
	cookie  setting[string]        // of a session, for the user "cookie"

	mu      sync.Mutex
	toasts  map[string]int     // guarded by mu: how often each message was toasted
	windows map[string]*window // guarded by mu: open pages by name, which outlives a reload
	thaw    chan struct{}      // guarded by mu: closed when frozen pages may go on
}

// setting is a value that a test sets while the app's server is already running.
type setting[T any] struct{ value atomic.Value }

func (s *setting[T]) set(v T) { s.value.Store(v) }

func (s *setting[T]) get() T {
	v, _ := s.value.Load().(T)
	return v
}

// window is one page, until it is closed or loaded again.
type window struct {
	app    *app
	name   string
	conn   *websocket.Conn
	answer chan string
	gone   chan struct{} // closed with the page
	mu     sync.Mutex    // held while the page works for the test
}

func newApp(t *testing.T) *app {
	a := &app{t: t, toasts: map[string]int{}, windows: map[string]*window{}, thaw: make(chan struct{})}
	a.life.set(time.Hour)
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("user") == "cookie" {
			w.Header().Set("Set-Cookie", a.cookie.get()+"; Path=/; HttpOnly")
		}
		http.ServeFile(w, r, "testdata/tab.html")
	})
	mux.HandleFunc("GET /gateway", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, a.gateway.get()) })
	mux.HandleFunc("GET /control.js", func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, "testdata/control.js") })
	mux.HandleFunc("GET /inbox.html", func(w http.ResponseWriter, _ *http.Request) {
		page, _ := os.ReadFile("testdata/inbox.html")
		_, _ = fmt.Fprintf(w, `%s<script type="module" src="/control.js"></script>`, bytes.ReplaceAll(page, []byte("GATEWAY"), []byte(a.gateway.get())))
	})
	mux.Handle("GET /dist/", http.StripPrefix("/dist/", http.FileServer(http.Dir("../../web/client/dist"))))
	mux.HandleFunc("GET /token", func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, gatewaytest.Token(gatewaytest.Claims{"sub": r.FormValue("user"), "exp": time.Now().Add(a.life.get()).Unix()}))
	})
	mux.HandleFunc("GET /page", a.serveWindow)
	mux.HandleFunc("GET /frozen", func(_ http.ResponseWriter, r *http.Request) {
		a.mu.Lock()
		thaw := a.thaw
		a.mu.Unlock()
		select {
		case <-thaw:
		case <-r.Context().Done():
		}
	})
	mux.HandleFunc("POST /toast", func(_ http.ResponseWriter, r *http.Request) {
		message, _ := io.ReadAll(r.Body)
		a.mu.Lock()
		defer a.mu.Unlock()
		a.toasts[string(message)]++
	})
	a.Server = httptest.NewServer(mux)
	t.Cleanup(a.Close)
	return a
}

func (a *app) serveWindow(rw http.ResponseWriter, r *http.Request) {
	conn, err := websocket.Accept(rw, r, nil)
	if err != nil {
		return
	}
	conn.SetReadLimit(1 << 20)
	w := &window{app: a, name: r.URL.RawQuery, conn: conn, answer: make(chan string, 1), gone: make(chan struct{})}
	a.mu.Lock()
	a.windows[w.name] = w
	a.mu.Unlock()
	for {
		_, text, err := conn.Read(r.Context())
		if err != nil {
			break
		}
		w.answer <- string(text)
	}
	a.mu.Lock()
	if a.windows[w.name] == w {
		delete(a.windows, w.name)
	}
	a.mu.Unlock()
	close(w.gone)
	_ = conn.CloseNow()
}

// open returns the names of the pages that are open now.
func (a *app) open() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Collect(maps.Keys(a.windows))
}

// start opens a page in a browser. It shows nothing and opens the others.
func (a *app) start(engine string) (opener *window) {
	a.t.Helper()
	cmd := a.command(engine, "/")
	if !slices.Contains(cmd.Args, "--headless") {
		onScreen(a.t, cmd)
	}
	return a.launch(cmd)
}

// command is a browser with an empty profile that opens a page of the app.
func (a *app) command(engine, path string) *exec.Cmd {
	a.t.Helper()
	dir, err := os.MkdirTemp("", "browser")
	if err != nil {
		a.t.Fatal(err)
	}
	a.t.Cleanup(func() { _ = os.RemoveAll(dir) })
	cmd := engines[engine](a.t, dir, a.URL+path)
	cmd.Env = append(cmd.Env, "PATH="+os.Getenv("PATH"), "HOME="+dir, "XDG_RUNTIME_DIR="+dir)
	return cmd
}

// onScreen gives a program a virtual screen. more are programs before it.
func onScreen(t *testing.T, cmd *exec.Cmd, more ...string) {
	t.Helper()
	screen := append([]string{redistest.Require(t, "xvfb-run"), "--auto-servernum"}, more...)
	cmd.Args = slices.Concat(screen, []string{cmd.Path}, cmd.Args[1:])
	cmd.Path = screen[0]
}

// launch starts a browser, and returns its page.
func (a *app) launch(cmd *exec.Cmd) *window {
	a.t.Helper()
	takeSeat(a.t)
	cmd.SysProcAttr = proctest.GroupAttr(syscall.SIGKILL)
	if err := cmd.Start(); err != nil {
		a.t.Fatalf("start %s: %v", cmd, err)
	}
	a.t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
	})
	return a.added(nil)
}

// added waits for a page that is not among the known ones.
func (a *app) added(known []string) (w *window) {
	a.t.Helper()
	eventually(a.t, "a new page", func() bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		for name := range a.windows {
			if !slices.Contains(known, name) {
				w = a.windows[name]
			}
		}
		return w != nil
	})
	return w
}

// show opens a page of the user in a tab of its own.
func (w *window) show(user string) *window {
	w.app.t.Helper()
	known := w.app.open()
	w.run(fmt.Sprintf(`void window.open('/?user=%s', '_blank', 'noopener')`, user))
	return w.app.added(known)
}

// eval returns the value of a JavaScript expression as JSON; ok is false if the page has gone.
func (w *window) eval(expression string) (value string, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.conn.Write(w.app.t.Context(), websocket.MessageText, []byte(expression)); err != nil {
		return "", false
	}
	select {
	case value = <-w.answer:
		return value, true
	case <-w.gone:
		return "", false
	case <-time.After(patience):
		w.app.t.Errorf("waited %v for %s", patience, expression)
		return "", false
	}
}

func (w *window) run(statement string) {
	w.app.t.Helper()
	if value, ok := w.eval(statement); !ok || value != "null" {
		w.app.t.Fatalf("%s: %s, page open: %v", statement, value, ok)
	}
}

func (w *window) is(expression string) bool {
	value, _ := w.eval(expression)
	return value == "true"
}

func (w *window) text(expression string) (text string) {
	value, _ := w.eval(expression)
	_ = json.Unmarshal([]byte(value), &text)
	return text
}

func (w *window) await(what, expression string) {
	w.app.t.Helper()
	defer func() {
		if w.app.t.Failed() {
			w.app.t.Logf("the page's state is %q: %s", w.text("window.state"), w.text("window.reason"))
		}
	}()
	eventually(w.app.t, what, func() bool { return w.is(expression) })
}

// close closes the tab, as its user does. A busy Firefox may ignore a call. The test repeats it, because
// browsers delay the timers of a hidden page.
func (w *window) close() {
	w.app.t.Helper()
	eventually(w.app.t, "the page to close", func() bool {
		_, open := w.eval(`window.close()`)
		return !open
	})
	w.ended()
}

func (w *window) reload() *window {
	w.app.t.Helper()
	w.run(`void setTimeout(() => location.reload())`)
	return w.next()
}

// hiddenPatience is for what hidden pages do after a timer or two. Browsers may let a timer of theirs
// wait for a minute.
const hiddenPatience = 5 * time.Minute

// next returns the page that the tab loads instead of this one.
func (w *window) next() *window {
	w.app.t.Helper()
	var next *window
	eventuallyWithin(w.app.t, hiddenPatience, "the next page", func() bool {
		w.app.mu.Lock()
		defer w.app.mu.Unlock()
		next = w.app.windows[w.name]
		return next != nil && next != w
	})
	return next
}

func (w *window) ended() {
	w.app.t.Helper()
	select {
	case <-w.gone:
	case <-time.After(patience):
		w.app.t.Fatal("the page is still there")
	}
}

// freeze stops the page until goOn is called.
func (w *window) freeze() (goOn func()) {
	w.app.t.Helper()
	w.run(`void freeze()`)
	return func() {
		w.app.mu.Lock()
		defer w.app.mu.Unlock()
		close(w.app.thaw)
		w.app.thaw = make(chan struct{})
	}
}

// toasted returns how many messages were toasted.
func (a *app) toasted() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.toasts)
}

// lacking returns which of the messages 0 to total-1 were not toasted.
func (a *app) lacking(total int) (messages []int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for i := range total {
		if a.toasts[strconv.Itoa(i)] == 0 {
			messages = append(messages, i)
		}
	}
	return messages
}

// checkToasts compares the toasts of all pages with the messages 0 to total-1.
func (a *app) checkToasts(total int) {
	a.t.Helper()
	defer func() {
		if a.t.Failed() {
			a.t.Logf("never toasted: %v", a.lacking(total))
		}
	}()
	eventuallyWithin(a.t, hiddenPatience, "all toasts", func() bool { return a.toasted() == total })
	a.mu.Lock()
	defer a.mu.Unlock()
	var twice []string
	for message, n := range a.toasts {
		if n != 1 {
			twice = append(twice, fmt.Sprintf("%s: %d", message, n))
		}
	}
	if len(twice) > 0 {
		a.t.Errorf("toasted more than once: %s", strings.Join(twice, ", "))
	}
}

// startWithKeys opens a page in a browser on a virtual screen. press types keys, by their X names.
func (a *app) startWithKeys(engine, path string) (w *window, press func(keys ...string)) {
	a.t.Helper()
	redistest.Require(a.t, "xdotool")
	cmd := a.command(engine, path)
	cmd.Args = slices.DeleteFunc(cmd.Args, func(arg string) bool { return arg == "--headless" })
	onScreen(a.t, cmd, "sh", "-c", `"$@" & exec xdotool -`, "sh")
	in, err := cmd.StdinPipe()
	if err != nil {
		a.t.Fatal(err)
	}
	do := func(command string) {
		if _, err := fmt.Fprintln(in, command); err != nil {
			a.t.Fatalf("xdotool %s: %v", command, err)
		}
	}
	w = a.launch(cmd)
	do("search --onlyvisible --name inbox windowfocus --sync") // there is no window manager
	w.await("the focus", `document.hasFocus()`)
	return w, func(keys ...string) { do("key " + strings.Join(keys, " ")) }
}
