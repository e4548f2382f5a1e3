package e2e

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"herald/internal/testing/proctest"
	"herald/internal/testing/redistest"
)

// firefox is a Firefox on a virtual screen, driven through Marionette, which also reaches the browser's own
// windows: https://firefox-source-docs.mozilla.org/testing/marionette/Protocol.html.
type firefox struct {
	t       *testing.T
	display string // the variable DISPLAY=…
	conn    net.Conn
	reader  *bufio.Reader
	lastID  int
}

// jsonObject is a command's parameters, or preferences.
type jsonObject = map[string]any

// startFirefox adds preferences to those of firefoxSettings.
func startFirefox(t *testing.T, preferences jsonObject) *firefox {
	t.Helper()

	program := redistest.Require(t, "firefox-esr")
	redistest.Require(t, "xdotool")
	takeSeat(t)

	f := &firefox{t: t, display: startScreen(t)}
	port := redistest.FreePort(t)
	profile := firefoxProfile(t, port, preferences)

	cmd := exec.Command(program, "--marionette", "--no-remote", "--profile", profile)
	cmd.Env = []string{f.display, "PATH=" + os.Getenv("PATH"), "HOME=" + profile, "MOZ_REMOTE_ALLOW_SYSTEM_ACCESS=1"}
	startGroup(t, cmd, syscall.SIGKILL)

	eventually(t, "Marionette's port", func() bool {
		var err error
		f.conn, err = net.Dial("tcp", "127.0.0.1:"+strconv.Itoa(port))
		return err == nil
	})
	t.Cleanup(func() { _ = f.conn.Close() })

	f.reader = bufio.NewReader(f.conn)
	f.receive() // the greeting
	f.call("WebDriver:NewSession", jsonObject{}, nil)

	return f
}

// firefoxProfile returns a new profile. Its proxy rejects all requests, and loopback addresses bypass it.
func firefoxProfile(t *testing.T, marionettePort int, preferences jsonObject) string {
	t.Helper()

	proxy := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(proxy.Close)
	proxyPort := proxy.Listener.Addr().(*net.TCPAddr).Port

	all := jsonObject{
		"marionette.port":               marionettePort,
		"network.proxy.type":            1,
		"network.proxy.http":            "127.0.0.1",
		"network.proxy.http_port":       proxyPort,
		"network.proxy.ssl":             "127.0.0.1",
		"network.proxy.ssl_port":        proxyPort,
		"network.proxy.allow_bypass":    false,
		"network.proxy.failover_direct": false,
		"network.trr.mode":              5, // no DNS over HTTPS
		"network.manage-offline-status": false,
	}
	maps.Copy(all, preferences)

	settings := firefoxSettings
	for name, value := range all {
		settings += fmt.Sprintf("user_pref(%q, %#v);\n", name, value)
	}

	// Not in t.TempDir: child processes may outlive the browser, and write to it.
	dir, err := os.MkdirTemp("", "browser")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	write(t, filepath.Join(dir, "user.js"), settings)

	return dir
}

// startScreen runs an X server, and returns the variable that selects it.
func startScreen(t *testing.T) string {
	t.Helper()

	cmd := exec.Command(redistest.Require(t, "Xvfb"), "-displayfd", "1", "-nolisten", "tcp", "-screen", "0", "1280x900x24")
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	startGroup(t, cmd, syscall.SIGTERM) // so that it removes its socket

	number, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatalf("Xvfb names no display: %v", err)
	}

	return "DISPLAY=:" + strings.TrimSpace(number)
}

// startGroup starts a program, and ends it and its children with a signal when the test ends.
func startGroup(t *testing.T, cmd *exec.Cmd, signal syscall.Signal) {
	t.Helper()

	cmd.SysProcAttr = proctest.GroupAttr(signal)
	if err := cmd.Start(); err != nil {
		t.Fatalf("start %s: %v", cmd, err)
	}

	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, signal)
		_ = cmd.Wait()
	})
}

// receive reads one packet: a length, a colon, and JSON.
func (f *firefox) receive() []byte {
	f.t.Helper()
	_ = f.conn.SetReadDeadline(time.Now().Add(patience))

	var size int
	if _, err := fmt.Fscanf(f.reader, "%d:", &size); err != nil {
		f.t.Fatalf("Marionette: %v", err)
	}

	packet := make([]byte, size)
	if _, err := io.ReadFull(f.reader, packet); err != nil {
		f.t.Fatalf("Marionette: %v", err)
	}

	return packet
}

// call runs a command, and decodes its response into result, which may be nil.
func (f *firefox) call(command string, parameters jsonObject, result any) {
	f.t.Helper()

	f.lastID++
	packet, err := json.Marshal([]any{0, f.lastID, command, parameters})
	if err != nil {
		f.t.Fatal(err)
	}
	if _, err := fmt.Fprintf(f.conn, "%d:%s", len(packet), packet); err != nil {
		f.t.Fatalf("%s: %v", command, err)
	}

	var failure struct{ Error, Message string }
	response := []any{new(int), new(int), &failure, result}
	if err := json.Unmarshal(f.receive(), &response); err != nil {
		f.t.Fatalf("%s: %v", command, err)
	}
	if failure.Error != "" {
		f.t.Fatalf("%s: %s: %s", command, failure.Error, failure.Message)
	}
}

// inPage evaluates an expression in the current tab.
func (f *firefox) inPage(expression string, value any) {
	f.t.Helper()

	result := struct{ Value any }{value}
	f.call("WebDriver:ExecuteScript", jsonObject{"script": "return " + expression, "args": []any{}}, &result)
}

// inBrowser evaluates an expression with the privileges of Firefox's own interface.
func (f *firefox) inBrowser(expression string, value any) {
	f.t.Helper()

	f.call("Marionette:SetContext", jsonObject{"value": "chrome"}, nil)
	f.inPage(expression, value)
	f.call("Marionette:SetContext", jsonObject{"value": "content"}, nil)
}

// screenPoint is a position on the screen, in pixels.
type screenPoint struct{ X, Y int }

// click moves the X server's pointer, and presses its left button.
func (f *firefox) click(at screenPoint) {
	f.t.Helper()

	cmd := exec.CommandContext(f.t.Context(), "xdotool", "mousemove", strconv.Itoa(at.X), strconv.Itoa(at.Y), "click", "1")
	cmd.Env = []string{f.display}
	if out, err := cmd.CombinedOutput(); err != nil {
		f.t.Fatalf("xdotool: %v\n%s", err, out)
	}
}
