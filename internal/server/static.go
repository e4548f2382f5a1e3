package server

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"strings"
	"sync"

	"github.com/gofiber/fiber/v2"
	"github.com/klauspost/compress/gzip" // smaller output than the standard library's
	brrr "github.com/molecule-man/go-brrr"

	"herald/web"
)

const (
	// plainScriptCaching is the Cache-Control of a script without a version in its URL. After a gateway update, a
	// browser may use the previous release's script for ten minutes. For a day after that, it may use the script for
	// one more page load while it revalidates in the background. The response is private so that a CDN does not give a
	// new visitor an old script, whose imports no node serves any more.
	plainScriptCaching     = "private, max-age=600, stale-while-revalidate=86400"
	versionedScriptCaching = "public, max-age=31536000, immutable"

	// maxVersionRetries is the maximum number of redirects in search of a node that has the requested version of a
	// script.
	maxVersionRetries = 6
)

var errScriptVersion = &problem{status: 404, code: errNotFound.code, detail: "this gateway has another version of the script: reload the page"}

// staticFile is an embedded file. Each encoding is computed once, when it is first requested.
type staticFile struct {
	contentType string
	hash        string
	encoded     map[string]func() ([]byte, error) // by Content-Encoding; "" is uncompressed
}

func newStaticFile(body []byte, contentType string) *staticFile {
	sum := sha256.Sum256(body)
	compressed := func(newWriter func(io.Writer) (io.WriteCloser, error)) func() ([]byte, error) {
		return sync.OnceValues(func() ([]byte, error) { return compressWith(newWriter, body) })
	}

	return &staticFile{contentType: contentType, hash: fmt.Sprintf("%x", sum[:16]), encoded: map[string]func() ([]byte, error){
		"":     func() ([]byte, error) { return body, nil },
		"gzip": compressed(func(w io.Writer) (io.WriteCloser, error) { return gzip.NewWriterLevel(w, gzip.BestCompression) }),
		"br": compressed(func(w io.Writer) (io.WriteCloser, error) {
			return brrr.NewWriterOptions(w, 11, brrr.WriterOptions{LGWin: 17}) // a larger window only costs memory
		}),
	}}
}

func compressWith(newWriter func(io.Writer) (io.WriteCloser, error), body []byte) ([]byte, error) {
	var out bytes.Buffer
	w, err := newWriter(&out)
	if err != nil {
		return nil, err
	}

	if _, err := w.Write(body); err != nil {
		return nil, err
	}

	err = w.Close()
	return out.Bytes(), err
}

// otherFiles caches a *staticFile by name for each requested asset that is not one of the client's modules.
var otherFiles sync.Map

// sendAsset responds with one of package web's assets.
func sendAsset(c *fiber.Ctx, name string) error {
	if module, ok := servedScripts()[name]; ok {
		return sendScript(c, name, module)
	}

	body, contentType, _, ok := web.Asset(name)
	if !ok {
		return errNotFound
	}

	file, ok := otherFiles.Load(name)
	if !ok {
		file, _ = otherFiles.LoadOrStore(strings.Clone(name), newStaticFile(body, contentType))
	}

	return file.(*staticFile).send(c, "no-cache")
}

func sendScript(c *fiber.Ctx, name string, module script) error {
	version := c.Query("v")
	if version == scriptVersion() {
		return module.file.send(c, versionedScriptCaching)
	}

	if strings.HasPrefix(version, scriptVersionPrefix) {
		return retryOnAnotherNode(c, name, version)
	}

	if module.alias == nil {
		return module.file.send(c, plainScriptCaching)
	}

	// The alias is a stub that re-exports the module's versioned URL. It is served only when a browser loads the URL as
	// a script. Any other request, such as a download with curl, gets the module itself.
	c.Vary("Sec-Fetch-Dest")
	if c.Get("Sec-Fetch-Dest") == "script" {
		return module.alias.send(c, plainScriptCaching)
	}

	return module.file.send(c, plainScriptCaching)
}

// retryOnAnotherNode handles a request for a script version that this node does not have, by redirecting to the same
// script. While two releases run side by side, the load balancer may send the new request to a node that has that
// version.
func retryOnAnotherNode(c *fiber.Ctx, name, version string) error {
	retries := c.QueryInt("retry")
	if retries < 0 || retries >= maxVersionRetries {
		return errScriptVersion
	}

	query := url.Values{"v": {version}, "retry": {strconv.Itoa(retries + 1)}}
	c.Set("Cache-Control", "no-store")
	c.Context().SetConnectionClose() // some load balancers choose a node once per connection

	return c.Redirect(name+"?"+query.Encode(), fiber.StatusTemporaryRedirect)
}

func (f *staticFile) send(c *fiber.Ctx, caching string) error {
	encoding := chooseEncoding(c.Get("Accept-Encoding"))
	body, err := f.encoded[encoding]()
	if err != nil {
		return fmt.Errorf("compress a file: %w", err)
	}

	etag := `"` + f.hash + encoding + `"`
	c.Set("ETag", etag)
	c.Set("Cache-Control", caching)
	c.Vary("Accept-Encoding")

	if match := c.Get("If-None-Match"); match == "*" || strings.Contains(match, etag) {
		return c.SendStatus(fiber.StatusNotModified)
	}

	if encoding != "" {
		c.Set("Content-Encoding", encoding)
	}
	c.Set("Content-Type", f.contentType)

	return c.Send(body)
}

// chooseEncoding returns "br" if the Accept-Encoding header accepts it, otherwise "gzip" if it accepts that, and
// otherwise "" (RFC 9110, 12.5.3).
func chooseEncoding(header string) string {
	chosen := ""
	for element := range strings.SplitSeq(strings.ToLower(header), ",") {
		name, weight, _ := strings.Cut(strings.ReplaceAll(element, " ", ""), ";q=")
		if q, err := strconv.ParseFloat(weight, 64); err == nil && q == 0 {
			continue
		}

		switch name {
		case "br":
			return "br"
		case "gzip":
			chosen = "gzip"
		}
	}

	return chosen
}
