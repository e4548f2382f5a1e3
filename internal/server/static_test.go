package server

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	brrr "github.com/molecule-man/go-brrr"

	"herald/internal/testing/redistest"
	"herald/web"
)

// getStatic neither follows redirects nor decodes. header has names and values in turn.
func (h *testServer) getStatic(t *testing.T, path string, header ...string) (int, http.Header, []byte) {
	t.Helper()

	request := httptest.NewRequest(http.MethodGet, path, nil)
	for i := 0; i < len(header); i += 2 {
		request.Header.Set(header[i], header[i+1])
	}

	response, err := h.app.Test(request, -1)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }()

	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}

	return response.StatusCode, response.Header, body
}

func TestScriptsAreCompressed(t *testing.T) {
	t.Parallel()
	h := newTestServer(t)
	_, _, plain := h.getStatic(t, "/inbox.js")
	etags := map[string]bool{}

	for accepted, want := range map[string]string{"": "", "identity": "", "gzip;q=0": "", "GZIP, br; q=0.0": "gzip", "gzip, deflate, br, zstd": "br"} {
		_, header, body := h.getStatic(t, "/inbox.js", "Accept-Encoding", accepted)
		if header.Get("Content-Encoding") != want || header.Get("Vary") != "Accept-Encoding" {
			t.Fatalf("%q: %v", accepted, header)
		}

		var reader io.Reader = bytes.NewReader(body)
		switch want {
		case "gzip":
			reader, _ = gzip.NewReader(reader)
		case "br":
			reader = brrr.NewReader(reader)
		}
		if decoded, err := io.ReadAll(reader); err != nil || !bytes.Equal(decoded, plain) {
			t.Errorf("%q: other content, %v", accepted, err)
		}

		etags[header.Get("ETag")] = true
		if status, _, _ := h.getStatic(t, "/inbox.js", "Accept-Encoding", accepted, "If-None-Match", header.Get("ETag")); status != 304 {
			t.Errorf("%q: revalidation got %d", accepted, status)
		}
	}

	if len(etags) != 3 {
		t.Errorf("ETags of three encodings: %v", etags)
	}
}

// TestScriptsAreSmall bounds what the gateway sends with Brotli: until a first visit shows its badge, in each
// language, and all scripts together.
func TestScriptsAreSmall(t *testing.T) {
	t.Parallel()
	h := newTestServer(t)
	size := func(name string) int {
		_, _, body := h.getStatic(t, "/"+name, "Accept-Encoding", "br", "Sec-Fetch-Dest", "script")
		return len(body)
	}
	versioned := "?v=" + scriptVersion()

	all := size("herald-sw.js")
	largestLanguage := 0
	for _, name := range clientModules() {
		sent := size(name + versioned)
		all += sent

		if strings.HasPrefix(name, "inbox-") {
			largestLanguage = max(largestLanguage, sent)
		}
	}

	english := size("inbox.js") + size("herald.js") + size("herald.js"+versioned)
	first := english + largestLanguage
	t.Logf("a first visit: %d bytes, or up to %d in another language; all scripts: %d", english, first, all)

	if first > 38_000 {
		t.Errorf("a first visit loads %d bytes, more than 38,000", first)
	}
	if all > 107_000 {
		t.Errorf("all scripts have %d bytes, more than 107,000", all)
	}
}

func TestOnlyAScriptOfTheRequestedVersionIsImmutable(t *testing.T) {
	t.Parallel()
	h := newTestServer(t)

	for path, want := range map[string]string{
		"/herald.js?v=" + scriptVersion(): versionedScriptCaching,
		"/herald.js":                      "private, max-age=600, stale-while-revalidate=86400",
		"/herald.js?v=2":                  plainScriptCaching,
		"/herald-sw.js":                   "no-cache",
	} {
		status, header, body := h.getStatic(t, path)
		if status != 200 || header.Get("Cache-Control") != want || len(body) < 1000 {
			t.Errorf("%s: %d, %d bytes, %v", path, status, len(body), header)
		}
	}

	path := "/herald.js?v=" + scriptVersionPrefix + "0123456789ab"
	for retry := range maxVersionRetries + 1 {
		want := 307
		if retry == maxVersionRetries {
			want = 404
		}

		status, header, _ := h.getStatic(t, path)
		if status != want || header.Get("Cache-Control") != "no-store" || header.Get("Access-Control-Allow-Origin") != "*" {
			t.Fatalf("%s: %d, %v", path, status, header)
		}
		path = "/" + header.Get("Location")
	}
}

func TestEveryImportOfAScriptHasTheVersion(t *testing.T) {
	t.Parallel()
	unversioned := regexp.MustCompile(`(from|import\(?)"\./[^"?]*"`)

	for name, module := range servedScripts() {
		built, _, _, _ := web.Asset(name)
		served, _ := module.file.encoded[""]()
		if found := unversioned.FindAll(served, -1); len(found) > 0 {
			t.Errorf("%s has %q", name, found)
		}

		if bytes.Index(served, []byte("export const v"+scriptVersion())) != bytes.Index(built, sourceMapLine) {
			t.Errorf("%s no longer fits its source map", name)
		}
	}
}

// Files ignore the query, as a node of 0.6.0 does.
func TestScriptRejectsAnImportOfAnotherVersion(t *testing.T) {
	t.Parallel()
	node := redistest.Require(t, "node")
	dir := t.TempDir()

	for name, content := range map[string][]byte{
		"package.json": []byte(`{"type":"module"}`),
		"same.js":      linkModule([]byte("export const a=1;\n"), "A"),
		"other.js":     linkModule([]byte("export const a=2;\n"), "B"),
		"mixed.js":     linkModule([]byte(`import{a}from"./other.js";`+"\n"), "A"),
		"main.js": linkModule([]byte(`import{a}from"./same.js";console.log(a,(await import("./same.js")).a,`+
			`await import("./other.js").catch(e=>e.name),await import("./mixed.js").catch(e=>e.name));`+"\n"), "A"),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	cmd := exec.CommandContext(t.Context(), node, filepath.Join(dir, "main.js"))
	cmd.Env = []string{"NO_COLOR=1"}
	out, err := cmd.CombinedOutput()
	if err != nil || strings.TrimSpace(string(out)) != "1 1 Error SyntaxError" {
		t.Errorf("%v: %s", err, out)
	}
}

func TestFailedImportRefreshesTheScriptThatThePageNamed(t *testing.T) {
	t.Parallel()
	node := redistest.Require(t, "node")
	dir := t.TempDir()

	for name, content := range map[string][]byte{
		"package.json": []byte(`{"type":"module"}`),
		"part.js":      linkModule([]byte(`export const load=()=>import("./gone.js");`+"\n"), "A"),
		"entry.js":     linkModule([]byte(`export const load=()=>import("./part.js");`+"\n"), "A"),
		"page.js": []byte(`globalThis.fetch=async(url,{cache})=>console.log(url.split("/").at(-1),cache);` +
			`const part=await(await import("./entry.js?v=2")).load();await part.load().catch(()=>console.log("rejected"));`),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	cmd := exec.CommandContext(t.Context(), node, filepath.Join(dir, "page.js"))
	cmd.Env = []string{"NO_COLOR=1"}
	out, err := cmd.CombinedOutput()
	if err != nil || string(out) != "entry.js?v=2 reload\nrejected\n" {
		t.Errorf("%v: %s", err, out)
	}
}
