// Package chromiumtest says how tests start Chromium.
package chromiumtest

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/redistest"
)

// Flags keep Chromium from reaching other hosts, and from starting what no test uses. Even when headless, the
// whole browser would render parts of each window's toolbar as web pages, which takes more CPU than most tests do.
var Flags = []string{
	"--headless", "--no-sandbox", "--disable-gpu", "--disable-software-rasterizer", "--no-first-run", "--disable-quic",
	"--disable-background-networking", "--disable-component-update", "--disable-sync", "--disable-breakpad",
	"--disable-extensions", "--disable-component-extensions-with-background-pages", "--disable-default-apps",
	"--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,InitialWebUI,WebUIReloadButton," +
		"PreloadTopChromeWebUI,SpareRendererForSitePerProcess,OptimizationHints,MediaRouter,Translate",
	"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
}

// Whole returns the path of the browser that people use.
func Whole(t testing.TB) string {
	t.Helper()
	return redistest.Require(t, "chromium")
}

// Light returns the path of Chromium's headless shell if it is installed, otherwise that of the whole browser.
// The shell has the same engine and takes half the CPU time, but lacks notifications and push.
func Light(t testing.TB) string {
	t.Helper()
	whole := Whole(t)
	if shell, err := exec.LookPath("chromium-headless-shell"); err == nil {
		return shell
	}
	return whole
}

// Options returns chromedp's options to start a program with Flags.
func Options(program string) []chromedp.ExecAllocatorOption {
	options := []chromedp.ExecAllocatorOption{chromedp.ExecPath(program), chromedp.Headless}
	for _, text := range Flags {
		if name, value, ok := strings.Cut(text[len("--"):], "="); ok {
			options = append(options, chromedp.Flag(name, value))
		} else {
			options = append(options, chromedp.Flag(name, true))
		}
	}
	return options
}
