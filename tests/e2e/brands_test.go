package e2e

import (
	"context"
	"fmt"
	"os"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/input"
	devlog "github.com/chromedp/cdproto/log"
	"github.com/chromedp/chromedp"
)

// measuring is a script that runs one of the measurements of testdata/brands.js.
func measuring(t *testing.T, call string) string {
	t.Helper()
	script, err := os.ReadFile("testdata/brands.js")
	if err != nil {
		t.Fatal(err)
	}
	return string(script) + call
}

// measure fails the test with what a measurement finds.
func (p *tab) measure(call string) {
	p.t.Helper()
	if found, err := chromedp.Run(p.ctx, chromedp.Evaluate[string](measuring(p.t, call))); found != "" || err != nil {
		p.t.Errorf("%s: %v\n%s", call, err, found)
	}
}

func (w *window) measure(call string) {
	w.app.t.Helper()
	if found, _ := w.eval(measuring(w.app.t, call)); found != `""` {
		w.app.t.Errorf("%s: %s", call, found)
	}
}

// brand sets the style of the page's root.
func (p *tab) brand(style string) {
	p.t.Helper()
	p.run(fmt.Sprintf(`document.documentElement.style.cssText = %q`, style))
}

const (
	yellowBrand = "--herald-accent: #ffd400; --herald-radius: 0; --herald-font: 15px/1.4 serif;"
	violetBrand = "--herald-accent: #7c3aed; --herald-radius: 24px; --herald-surface: #1e1533;"
)

func (p *tab) pressKey(key string, code int64) {
	p.t.Helper()
	p.do(func(ctx context.Context, _ *chromedp.Target) (v chromedp.Void, err error) {
		_, err = chromedp.Call(ctx, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: "rawKeyDown", Key: key, WindowsVirtualKeyCode: code})
		return v, err
	})
}

// console records what the browser itself logs. The result ends the recording and returns it.
func (p *tab) console() func() string {
	p.t.Helper()
	ctx, cancel := context.WithCancel(p.ctx)
	p.t.Cleanup(cancel)
	entries := chromedp.Events(ctx, devlog.EntryAdded)
	if _, err := chromedp.Call(ctx, devlog.Enable, cdp.Empty{}); err != nil {
		p.t.Fatal(err)
	}
	logged := make(chan string, 1)
	go func() {
		text := ""
		for e, err := range entries {
			if err != nil {
				break
			}
			text += e.Entry.URL + ": " + e.Entry.Text + "\n"
		}
		logged <- text
	}()
	return func() string {
		cancel()
		return <-logged
	}
}

// checkSheet needs an open panel in a window of a phone's size, and leaves it open.
func (p *tab) checkSheet() {
	p.t.Helper()
	panel := part("panel") + `[0]`
	open := func() {
		p.t.Helper()
		p.run(theInbox + `.show()`)
		p.await("a modal sheet at the bottom, with the focus", `((box) => box?.left === 0 && box.right === innerWidth && box.bottom === innerHeight && box.top > 40)(`+
			panel+`?.getBoundingClientRect()) && `+panel+`.ariaModal === "true" && `+panel+`.matches(":focus-within")`)
	}
	closed := func(by string) {
		p.t.Helper()
		p.await("that "+by+" closes the sheet", `!`+theInbox+`.open && `+focused+` === `+part("bell")+`[0] && !window.reached`)
		open()
	}
	p.run(theInbox + `.hide(); document.querySelector("header").onclick = (e) => { window.reached ||= e.target !== ` + theInbox + `; }`)
	open()
	p.do(chromedp.MouseClickXY(30, 20)) // over the page's header
	closed("the backdrop")
	p.pressKey("Escape", 27)
	closed("Escape")
	p.run(part("close") + `[0].click()`)
	closed("its button")

	p.run(`document.querySelector("main").append(Object.assign(document.createElement("button"), {id: "after", textContent: "After"})); ` + part("push-switch") + `[0].focus()`)
	p.pressKey("Tab", 9)
	p.await("that Tab stays in the sheet", focused+` === `+panel)
	p.run(`document.getElementById("after").remove()`)
	p.await("a list that keeps its scrolling", `((e) => e.scrollHeight > e.clientHeight && getComputedStyle(e).overscrollBehaviorY === "contain")(`+part("scroller")+`[0])`)
}
