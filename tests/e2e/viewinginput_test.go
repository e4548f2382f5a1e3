package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
)

// editorPage views a thing and has an editor in a frame. By its clock, it was opened three minutes ago.
const editorPage = `<!doctype html><link rel="icon" href="data:,"><body style="height: 300vh">
<label id="label"><input type="checkbox"></label><input id="field"><iframe id="frame" src="%[3]s"></iframe>
<script type="module">
  import {Herald} from "%[1]s/herald.js";
  window.herald = new Herald("%[1]s", {token: "%[2]s"});
  await herald.ready();

  const now = Date.now;
  Date.now = () => now() + 180_000;
  window.toasts = [];
  herald.toast((n) => toasts.push(n.message.title));
  herald.view("issue:17");
</script>`

func TestViewingCountsTypingInAFrameButNoScript(t *testing.T) {
	t.Parallel()
	editor := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `<!doctype html><body contenteditable>Draft`)
	})
	other := httptest.NewServer(editor)
	t.Cleanup(other.Close)

	for name, frame := range map[string]string{"same origin": "/editor", "other origin": other.URL} {
		t.Run(name, func(t *testing.T) {
			mux := http.NewServeMux()
			site := httptest.NewServer(mux)
			t.Cleanup(site.Close)

			g, _ := node(t, "HERALD_ALLOWED_ORIGINS="+site.URL)
			mux.Handle("/editor", editor)
			mux.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) {
				_, _ = fmt.Fprintf(w, editorPage, g.URL, gatewaytest.UserToken("alice"), frame)
			})

			p := startBrowser(t, g).openFocused(site.URL)
			p.await("the view", `Boolean(window.toasts)`)

			p.run(`frame.focus(); field.focus(); document.execCommand("insertText", false, "x"); label.click(); scrollTo(0, 50);
				for (const type of ["keydown", "pointermove", "click"]) dispatchEvent(new Event(type));
				frame.focus()`)
			publishAbout(g, "issue:17", "unattended")
			p.await("a toast, and nothing read", `toasts.join() === "unattended" && herald.unread === 1`)

			p.do(chromedp.KeyEvent("a"))
			p.await("that it is read", `herald.unread === 0 && document.activeElement === frame`)
		})
	}
}
