package e2e

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
)

// slowNetwork delays each request of the page. The list gets no page between the reader's look and her action: a
// mention in it would count as shown.
const slowNetwork = `{
	const real = window.fetch.bind(window);
	const pause = (ms) => new Promise((go) => window.setTimeout(go, ms));
	window.loading = 0;

	window.fetch = async (url, init) => {
		await pause(560);
		const response = await real(url, init);
		if (init?.method === "POST" || /about=/.test(url)) return response;

		const body = await response.text();
		window.loading++;
		while (window.aiming) await pause(1);

		pause(0).then(() => pause(50)).then(() => window.loading--); // after the list's own timer
		return Object.assign(response, {text: async () => body, json: async () => JSON.parse(body)});
	};
}`

// chatter is a JavaScript function that tells a row which shows nothing that needs the reader.
const chatter = `((row) => !/Mentions|mentioned|Approve/.test(row.innerText))`

// mondayReader clears an inbox. It archives each row that looks like chatter.
type mondayReader struct {
	is func(expression string) bool

	// clearOne calls meanwhile between aiming and acting. It may only move on, and then does not call it.
	clearOne func(meanwhile func())
}

func afterTheWeekend(t *testing.T) site {
	t.Helper()

	s := newSite(t, "testdata", kindsFile(t, trackerKinds))
	publishToAlice(t, s.g, `"about":"issue:1",`+requestForApproval)
	publishMonday(t, s.g)

	return s
}

// clearLiveMonday lets comments, mentions and requests arrive while the reader works.
func clearLiveMonday(t *testing.T, s site, r mondayReader) {
	t.Helper()

	eventually(t, "the badge", func() bool { return r.is(theInbox + `?.herald?.unread === 151`) })

	arrivals := []string{
		commentOn(20, "+1"), `"kind":"mention","about":"issue:29","message":"Bo mentioned you"`, commentOn(40, "A new issue"),
		`"about":"issue:27",` + requestForApproval, commentOn(27, "+1"), commentOn(29, "+1"), commentOn(3, "Again"),
	}
	arrive := func() {
		if len(arrivals) == 0 {
			return
		}

		id := s.g.PublishBody(`{"userId":"alice",` + arrivals[0] + `}`).ID
		arrivals = arrivals[1:]
		eventually(t, "the arrival", func() bool { return r.is(fmt.Sprint(theInbox, `.herald.lastId === `, id)) })
	}

	r.is(`(() => { ` + slowNetwork + theInbox + `.stack = true; ` + theInbox + `.show(); return true; })()`)
	eventually(t, "the first page", func() bool {
		return r.is(part("item") + `.length > 0 && !` + part("panel") + `[0].getAnimations().length`)
	})

	cleared := part("item") + `.length === 6 && !` + part("item") + `.some(` + chatter + `) && ` + texts("arrivals")
	eventually(t, "only the rows with mentions and requests", func() bool {
		for range 10 {
			if r.is(`window.aiming = !window.loading`) {
				r.clearOne(arrive)
			}
		}

		return r.is(cleared)
	})

	eventually(t, "the chatter in the archive", func() bool { return len(listedMessages(t, s.g, "archived=true")) >= 24*5+3 })
	awaitListedCount(t, s.g, "unread=true&kind=mention&kind=approval", 6)
}

func (p *tab) holds(expression string) bool {
	p.t.Helper()

	is, err := chromedp.Run(p.ctx, chromedp.Evaluate[bool](`Boolean(`+expression+`)`))
	if err != nil {
		p.t.Fatal(err)
	}

	return is
}

// keyboardReader goes down the list, and up again for what has arrived.
func keyboardReader(is func(string) bool, press func(key string)) mondayReader {
	return mondayReader{is: is, clearOne: func(meanwhile func()) {
		switch {
		case is(focused + `?.matches("article") && ` + chatter + `(` + focused + `)`):
			meanwhile()
			press("e")
		case is(part("item") + `.slice(` + part("item") + `.indexOf(` + focused + `) + 1).some(` + chatter + `)`):
			press("j")
		default:
			press("k")
		}
	}}
}

func TestLiveMondayIsClearedByMouse(t *testing.T) {
	t.Parallel()
	s := afterTheWeekend(t)
	p := startBrowser(t, s.g).openFocused(s.url + "/inbox.html")

	clearLiveMonday(t, s, mondayReader{is: p.holds, clearOne: func(meanwhile func()) {
		next := part("item") + `.find(` + chatter + `)?.querySelector("[part=archive]") ?? ` + part("arrivals") + `[0]`
		if !p.holds(`(window.aim = ` + next + `)?.scrollIntoView({block: "nearest"}), aim`) {
			return
		}

		x, y := p.pointAt("aim")
		meanwhile()
		p.do(chromedp.MouseClickXY(x, y))
	}})
}

func TestLiveMondayIsClearedByKeyboard(t *testing.T) {
	t.Parallel()
	s := afterTheWeekend(t)
	p := startBrowser(t, s.g).openFocused(s.url + "/inbox.html")

	clearLiveMonday(t, s, keyboardReader(p.holds, func(key string) { p.do(chromedp.KeyEvent(key)) }))
}

func TestIntegrationLiveMondayIsClearedByKeyboardInFirefox(t *testing.T) {
	t.Parallel()
	s := afterTheWeekend(t)
	f := startFirefox(t, jsonObject{})
	f.call("WebDriver:Navigate", jsonObject{"url": s.url + "/inbox.html"}, nil)

	is := func(expression string) (is bool) {
		f.inPage(`Boolean(`+expression+`)`, &is)

		return is
	}
	press := func(key string) {
		stroke := []jsonObject{{"type": "keyDown", "value": key}, {"type": "keyUp", "value": key}}
		f.call("WebDriver:PerformActions", jsonObject{"actions": []jsonObject{{"type": "key", "id": "keys", "actions": stroke}}}, nil)
	}

	clearLiveMonday(t, s, keyboardReader(is, press))
}
