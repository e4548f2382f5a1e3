package e2e

import (
	"fmt"
	"image"
	"image/png"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/channel/email"
)

// mailPrograms match what each removes from an e-mail, according to https://www.caniemail.com.
var mailPrograms = map[string]*regexp.Regexp{
	"whole":       regexp.MustCompile(`^$`),
	"Yahoo":       regexp.MustCompile(`\b(word-break|overflow-wrap|object-fit):[^;"]*`),
	"Gmail's app": regexp.MustCompile(`(?s)<style>.*?</style>|<wbr>|\b(overflow-wrap|object-fit):[^;"]*`),
	"all of it":   regexp.MustCompile(`(?s)<style>.*?</style>|\b(word-break|word-wrap|overflow-wrap|object-fit|table-layout):[^;"]*`),
}

// misshapen lists what sticks out of the e-mail's column or its own cell, and the images that are distorted.
const misshapen = `{
	const faults = [];
	const width = document.documentElement.clientWidth;
	const card = document.querySelector(".card").getBoundingClientRect();
	if (document.documentElement.scrollWidth > width || card.width > Math.min(width, 560)) faults.push("the card has " + card.width);

	const texts = document.createTreeWalker(document.querySelector("table"), NodeFilter.SHOW_TEXT);
	for (const range = new Range(); texts.nextNode();) {
		if (!texts.currentNode.data.trim()) continue;

		range.selectNode(texts.currentNode);
		if (!range.getClientRects().length) continue; // it is not displayed

		const box = range.getBoundingClientRect();
		const cell = texts.currentNode.parentElement.closest("td").getBoundingClientRect();
		const outside = box.left < Math.max(card.left, cell.left) - 1 || box.right > Math.min(card.right, cell.right) + 1;
		if (outside) faults.push("sticks out: " + texts.currentNode.data.slice(0, 30));
	}

	for (const image of document.images) {
		const box = image.getBoundingClientRect();
		const stretch = box.width / box.height / (image.naturalWidth / image.naturalHeight);
		const kept = Math.abs(stretch - 1) < 0.03 || getComputedStyle(image).objectFit === "cover";
		if (!kept || box.left < card.left || box.right > card.right) faults.push(image.src + " has " + box.width + "x" + box.height);
	}

	for (const button of document.querySelectorAll(".first, .second")) {
		if (button.textContent.length < 20 && button.offsetHeight > 50) faults.push("wraps: " + button.textContent);
	}

	faults.slice(0, 5)
}`

// servePictures serves black pictures at paths such as /40x20, and otherwise an empty page.
func servePictures(t *testing.T) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var width, height int
		if _, err := fmt.Sscanf(r.URL.Path, "/%dx%d", &width, &height); err != nil {
			_, _ = fmt.Fprint(w, "<!doctype html>")
			return
		}

		_ = png.Encode(w, image.NewGray(image.Rect(0, 0, width, height)))
	}))
	t.Cleanup(server.Close)

	return server.URL
}

func TestEmailKeepsItsShape(t *testing.T) {
	t.Parallel()
	pictures := servePictures(t)
	link := "https://ci.example.com/builds/" + strings.Repeat("0123456789abcdef", 8) + "?a=1&b=2"
	word := strings.Repeat("W", 58)

	frame := func(title, avatar, actor string, labels ...string) string {
		return fmt.Sprintf(`{"ts":1797712200000,"workspace":"a","message":{"title":%q,"text":%q,"url":"https://app.example.com/","avatar":%q,`+
			`"actions":[{"label":%q},{"label":%q}]},"group":{"count":2,"actorCount":1,"actors":[%s]}}`,
			title, "See "+link+". "+word, pictures+avatar, labels[0], labels[1], actor)
	}
	long := frame(link, "/200x100", "", word, word)
	group := frame(word, "/100x200", `{"name":"`+word+`"}`, "Einladung annehmen", "Einladung ablehnen")
	arabic := frame(strings.Repeat("م", 90), "/100x200", "", "قبول", "رفض")
	earlier := map[int][]email.GroupEvent{0: {{Frame: frame(link, "/200x100", `{"name":"Bo"}`, "a", "b"), HasActor: true}}}
	named := map[string]email.Workspace{"a": {Name: word + word}}

	g, _ := node(t)
	p := startBrowser(t, g).openAt(pictures)

	for name, l := range map[string]email.Letter{
		"single": {Frames: []string{long}, Sender: "Acme", Brand: email.Brand{Logo: pictures + "/1000x100"}},
		"group":  {Frames: []string{group}, Earlier: earlier, Sender: word, Brand: email.Brand{Logo: pictures + "/2000x50"}},
		"digest": {Frames: []string{group, long}, Count: 9, Earlier: earlier, Sender: word, Workspaces: named, Locale: "de"},
		"vector": {Frames: []string{long}, Sender: "Acme", Brand: email.Brand{Logo: g.URL + "/assets/avatar.svg"}}, // it has no size of its own
		"arabic": {Frames: []string{arabic, long}, Sender: "Acme", Brand: email.Brand{Logo: pictures + "/100x400"}, Locale: "ar"},
	} {
		l.KindLabels = []string{word}
		l.UnsubscribeURL = "https://notify.example.com/u"
		r, err := email.Render(l)
		if err != nil {
			t.Fatal(err)
		}

		for program, removed := range mailPrograms {
			p.run(fmt.Sprintf(`document.open(); document.write(%q); document.close()`, removed.ReplaceAllString(r.HTML, "")))
			p.await("the images", `[...document.images].every((image) => image.naturalWidth)`)
			p.await("the text as it was published", fmt.Sprintf(`document.body.innerText.includes(%q)`, "See "+link+". "+word))

			for _, width := range []int64{320, 800} {
				p.emulate("light", width)
				faults, err := chromedp.Run(p.ctx, chromedp.Evaluate[[]string](misshapen))
				if err != nil || len(faults) > 0 {
					t.Errorf("%s in %s at %d px: %q, %v", name, program, width, faults, err)
				}
				if program == "Yahoo" {
					p.picture(fmt.Sprintf("mail-shape-%s-%d.png", name, width))
				}
			}
		}
	}
}
