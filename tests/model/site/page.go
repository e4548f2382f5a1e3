package site

import (
	"bufio"
	_ "embed"
	"encoding/json"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"

	"herald/internal/testing/childtest"
	"herald/internal/testing/redistest"
)

//go:embed browser.mjs
var browserScript string

// PageOptions describe a Page.
type PageOptions struct {
	Workspace string // the workspace that the page's inbox shows; default: all
	Hidden    bool   // the tab is in the background
}

// Page simulates a browser with one tab. It runs the gateway's browser client with the React hook useInbox, and never
// marks a notification as read.
type Page struct {
	site   *Site
	id     int
	closed bool
	shown  []string // the final result of Shown, saved by Close
}

// OpenPage opens a page for the user. It returns when the page has connected, loaded its list of notifications, and
// acknowledged the notifications that it received.
//
// The page acknowledges later WebSocket frames at the same time as a real browser would, and at the latest during
// Settle, Advance, Restart or Close. It reconnects after a restart, a kill or a clock jump. If the user is erased, the
// page stays disconnected.
func (s *Site) OpenPage(user string, o PageOptions) *Page {
	s.t.Helper()

	if s.browser == nil {
		s.startBrowser()
	}

	s.browser.opened++
	s.browser.open++
	p := &Page{site: s, id: s.browser.opened}

	s.command("open", object{
		"id": p.id, "url": s.nextNode().URL, "token": s.Token(user), "workspace": o.Workspace, "hidden": o.Hidden,
		"hooks": filepath.Join(s.sources, "web/client/dist/react.js"), // the gateway does not serve this file
	}, nil)

	return p
}

// Shown returns the JSON of every version of every notification that the page's list has shown so far.
func (p *Page) Shown() []string {
	p.site.t.Helper()

	if p.closed {
		return p.shown
	}

	var shown []string
	p.site.command("shown", object{"id": p.id}, &shown)

	return shown
}

// Close closes the page, after it has acknowledged the frames that it received and the gateway has stored the acks.
func (p *Page) Close() {
	p.site.t.Helper()

	if p.closed {
		return
	}

	p.site.command("close", object{"id": p.id}, &p.shown)
	p.closed = true
	p.site.browser.open--
	p.site.settled = false
	p.site.awaitIdle()
}

// browser is the Node.js process that runs all pages of a site; see browser.mjs.
type browser struct {
	in           io.Writer
	lines        *bufio.Scanner
	opened, open int // how many pages were ever opened, and how many are still open
}

func (s *Site) startBrowser() {
	cmd := exec.Command(redistest.Require(s.t, "node"),
		"--no-warnings", "--experimental-vm-modules", "--input-type=module", "--eval", browserScript)
	in, lines := childtest.Start(s.t, cmd)
	lines.Buffer(nil, 64<<20)

	s.t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	s.browser = &browser{in: in, lines: lines}
}

// syncPages returns when all pages are connected and idle. It reports whether any page has sent an ack since the last
// call.
func (s *Site) syncPages() (acked bool) {
	if s.browser != nil && s.browser.open > 0 {
		s.command("sync", object{}, &acked)
	}

	return acked
}

func (s *Site) disconnectPages() {
	if s.browser != nil {
		s.command("disconnect", object{}, nil)
	}
}

// command runs a command of browser.mjs, and decodes its output into result unless result is nil.
func (s *Site) command(name string, arguments object, result any) {
	s.t.Helper()

	_, err := fmt.Fprintln(s.browser.in, encode(object{"name": name, "arguments": arguments, "ahead": s.offset().Milliseconds()}))
	must(s.t, err)

	if !s.browser.lines.Scan() {
		s.t.Fatalf("the pages' process ended during %q\n%s", name, s.Log())
	}

	if result != nil {
		must(s.t, json.Unmarshal(s.browser.lines.Bytes(), result))
	}
}
