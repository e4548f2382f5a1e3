// Package web embeds the files for browsers: herald.js and inbox.js, the client library and the
// inbox for any page, the demo page that uses them (demo/), and the operators' pages (admin/). The first two are
// of the npm package in client/, built and committed. All work under `default-src
// 'self'; base-uri 'none'; frame-ancestors 'none'; form-action 'self'`: nothing is inline,
// and nothing is loaded from other sites.
//
// The tests build production apps with Vite, Next.js and Vue, and use them in a browser.
package web

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
)

//go:embed brand.css favicon.svg demo admin
//go:embed client/dist/*.js client/dist/*.js.map
//go:embed third_party/uplot/uPlot.iife.min.js third_party/uplot/uPlot.min.css third_party/uplot/LICENSE
var files embed.FS

// Served at /assets/<name>, those of the client also at /<name>. The page names them by
// absolute path, since it is itself served at / and /demo/as/<user>/.
var assets = load(slices.Concat(clientFiles(), sharedFiles, assetFiles("demo"))...)

// sharedFiles are used by both the demo and the operators' pages.
var sharedFiles = []string{"brand.css", "favicon.svg", "admin/doubleclick.js"}

// assetFiles returns the paths of the scripts, styles and pictures in a folder.
func assetFiles(folder string) []string {
	names, _ := fs.Glob(files, folder+"/*") // fails only for a bad pattern

	return slices.DeleteFunc(names, func(name string) bool { return contentTypes[path.Ext(name)] == "" })
}

// clientFiles returns the paths of the npm package's scripts and source maps, except those that need a bundler.
func clientFiles() []string {
	names, _ := fs.Glob(files, "client/dist/*") // fails only for a bad pattern
	return slices.DeleteFunc(names, func(name string) bool {
		return strings.HasPrefix(path.Base(name), "react.") || strings.HasPrefix(path.Base(name), "core.")
	})
}

// ClientAssets returns the names of the assets that pages of any site may load.
func ClientAssets() (names []string) {
	for _, name := range clientFiles() {
		names = append(names, path.Base(name))
	}
	return names
}

// dashboardAssets are served at /assets/<name> of the admin listener, and there only.
var dashboardAssets = load(slices.Concat(sharedFiles, assetFiles("admin"), chartFiles)...)

var chartFiles = []string{"third_party/uplot/uPlot.iife.min.js", "third_party/uplot/uPlot.min.css"}

var dashboard, user, failures = mustRead("admin/dashboard.html"), mustRead("admin/user.html"), mustRead("admin/failures.html")

var pageOn, pageOff = pages()

type asset struct {
	body        []byte
	contentType string
	etag        string
}

// CSP is the Content-Security-Policy of all pages: they load nothing from other sites and
// run nothing inline.
const CSP = "default-src 'self'; base-uri 'none'; frame-ancestors 'none'; form-action 'self'"

// Page is the demo page, text/html in UTF-8: with demo a sample app with the bell, without
// it a form that connects with a JWT. The bytes are shared: the caller must not
// change them.
func Page(demo bool) []byte {
	if demo {
		return pageOn
	}
	return pageOff
}

// Asset returns a file by its bare name, its Content-Type and its strong ETag,
// quotes included (RFC 9110, 8.8.3); ok is false for any name that is not one of
// them. The ETag changes with the bytes only, so it holds across restarts and
// nodes. The body is shared: the caller must not change it.
func Asset(name string) (body []byte, contentType, etag string, ok bool) {
	a, ok := assets[name]
	return a.body, a.contentType, a.etag, ok
}

// Dashboard is the operators' page, text/html in UTF-8. It polls /stats.json
// beside it. The bytes are shared.
func Dashboard() []byte { return dashboard }

// User is the operators' page about one user, text/html in UTF-8. It reads /explain.json beside it.
// The bytes are shared.
func User() []byte { return user }

// Failures is the operators' page of failed messages, text/html in UTF-8. It reads /failures.json beside it.
// The bytes are shared.
func Failures() []byte { return failures }

// Kinds is the operators' page of figures by kind, text/html in UTF-8. It reads /kinds.json beside it.
func Kinds() []byte { return mustRead("admin/kinds.html") }

// EmailPreview returns the html/template of the demo's e-mail preview, and the comment that it begins with.
func EmailPreview() (page, comment string) {
	return string(mustRead("demo/email.html")), string(mustRead("demo/comment.html"))
}

// DashboardAsset is Asset for the dashboard's files.
func DashboardAsset(name string) (body []byte, contentType, etag string, ok bool) {
	a, ok := dashboardAssets[name]
	return a.body, a.contentType, a.etag, ok
}

func load(names ...string) map[string]asset {
	loaded := make(map[string]asset, len(names))
	for _, name := range names {
		body := mustRead(name)
		sum := sha256.Sum256(body)
		loaded[path.Base(name)] = asset{body, contentTypes[path.Ext(name)], `"` + hex.EncodeToString(sum[:16]) + `"`}
	}
	return loaded
}

// Not from package mime, whose answers depend on the system's tables.
var contentTypes = map[string]string{
	".css": "text/css; charset=utf-8",
	".js":  "text/javascript; charset=utf-8",
	".map": "application/json",
	".svg": "image/svg+xml",
}

func pages() (on, off []byte) {
	on = mustRead("demo/index.html")
	marker := []byte(`data-demo="on"`)
	if bytes.Count(on, marker) != 1 {
		panic("web: index.html must say data-demo=\"on\" once")
	}
	return on, bytes.Replace(on, marker, []byte(`data-demo="off"`), 1)
}

func mustRead(name string) []byte {
	body, err := files.ReadFile(name)
	if err != nil {
		panic(fmt.Sprintf("web: embedded %s: %v", name, err))
	}
	return body
}
