package body

import (
	"os"
	"strings"
	"testing"
)

// The files are what these editors wrote in Chromium: Quill 2.0.3, Trix 2.1.19, CKEditor 49.2.0, TinyMCE
// 8.11.1 and KaTeX 0.19.6. forum.html is written by hand, in the markup of Discourse and GitLab.
func TestRealEditorsKeepTheirMeaningAndSize(t *testing.T) {
	for editor, pieces := range map[string][]string{
		"quill":    {`alt="warning" height="20"> is wrong:`, "[View] <https://video.example/embed/7>\n\nPlease check it."},
		"trix":     {`<p>Thanks <img src="https://app.example/avatars/ana.png" alt="" width="20">`, " Ana, see this:\n\n", `width="300"`},
		"ckeditor": {`alt="ok" width="18"> done`, `plan.png" alt="" width="127">`, "[View] <https://"},
		"tinymce":  {`<b>Region: </b>eu-central`, `alt="rocket" height="18"> today`, "| checkout | eu-central |", "[View] <https://"},
		"forum":    {"| ### Version 4 is here", `editor.png" alt="" width="64"`, "[View] <https://app.example/uploads/demo.mp4>", "~~Monday~~ Friday,\nto 10^3 users."},
		"katex":    {"So `\\frac{10^3}{\\sqrt{x_1}}` holds."},
	} {
		checkFile(t, editor, pieces)
	}
}

// word.html and googledocs.html are written by hand, in the markup that these programs put on the clipboard. The other
// files are what the editors made of a paste of them. A case leaves out what its editor has already lost.
func TestPastesKeepTheirListsAndEmphasis(t *testing.T) {
	const (
		emphasis  = "We move on ~~Monday~~ *Friday*, _if_ the lift works."
		highlight = "the <span>lift works</span>."
		bullets   = "- Furniture\n  - Desks, which the movers take apart on the evening before\n    - Screws\n- "
		lettered  = "On the day:\n\n1. Pack\n   a. Books\n   b. Cables\n      i. Chargers\n2. Label\n\nAfter lunch:"
		numbered  = "On the day:\n\n1. Pack\n   1. Books\n   2. Cables\n      1. Chargers\n2. Label\n\nAfter lunch:"
		resumed   = `<ol start="3"><li>Unpack</li></ol>`
		headings  = "<b>Floor: </b>Third"
		tasks     = "- [x] Book the van\n- [ ] Return the keys"
	)

	for paste, pieces := range map[string][]string{
		"word":                {emphasis, highlight, "m^2.\n\n" + bullets + "*Plants*", lettered, resumed, headings, "[Floor plan] <https://app"},
		"word-tinymce":        {emphasis, highlight, "m^2.\n\n" + bullets + "*Plants*", lettered, resumed, headings},
		"word-ckeditor":       {emphasis, highlight, bullets, lettered, resumed, headings},
		"word-quill":          {emphasis, highlight, bullets, numbered, headings, "[Floor plan] <https://app"},
		"googledocs":          {emphasis, highlight, "m^2.\n\n" + bullets + "*Plants*", lettered, resumed, headings, tasks, `width="300"`},
		"googledocs-tinymce":  {bullets, numbered, resumed, tasks},
		"googledocs-ckeditor": {emphasis, highlight, bullets, numbered, resumed, headings, tasks},
		"googledocs-quill":    {emphasis, highlight, bullets, numbered, headings, tasks},
	} {
		checkFile(t, paste, pieces)
	}
}

// checkFile looks for pieces in the plain part, and in the HTML part without its looks.
func checkFile(t *testing.T, name string, pieces []string) {
	t.Helper()

	source, err := os.ReadFile("testdata/" + name + ".html")
	if err != nil {
		t.Fatal(err)
	}

	parts := render(string(source))
	got := parts.Text + "\n" + looks.ReplaceAllString(parts.HTML, "")

	for _, piece := range pieces {
		if !strings.Contains(got, piece) {
			t.Errorf("%s: no %q in\n%s", name, piece, got)
		}
	}
}

// Classic Outlook reads only the attribute, and the other programs let the style win.
func TestImagesAreNoLargerThanOnThePage(t *testing.T) {
	for source, want := range map[string]string{
		`a <img src=/a alt=":tada:">`:                             `width="20"`,
		`a <img src=/a alt="👍🏽" width=72>`:                        `width="20"`,
		`a <img src=/a class="inline h-5 w-5">`:                   `width="20"`,
		`a <span class=custom-emoji><img src=/a></span>`:          `width="20"`,
		`a <span class=mention><img src=/a width=512>Ana</span>`:  `width="20"`,
		`a <span style="width:32px"><img src=/a width=512>`:       `width="32"`,
		`<div class=has-avatar><img src=/a width=400>`:            `width="400"`,
		`<img src=/a style="max-width:300px">`:                    `max-width:300px"><img src="https://app.example/a" alt="" width="300" style="width:auto;`,
		`<p>Look:<br><img src=/a><br>b`:                           `width="510" style="width:auto;`,
		`<ul><li><img src=/a width=1400>`:                         `width="486"`,
		`<table><td><img src=/a width=1400><td><img src=/b><td>c`: `width="148"`,
		`<img src=/a width=1400><img src=/b height=900>`:          `height="510"`,
	} {
		if got := render(source).HTML; !strings.Contains(got, want) {
			t.Errorf("%s: no %s in %s", source, want, got)
		}
	}
}

func TestWordsAfterALargePastedPictureStay(t *testing.T) {
	got := render(`<img src="data:image/png;base64,` + strings.Repeat("A", 200_000) + `"><p>Please check it.`)

	if got.Cut || !strings.HasSuffix(got.Text, "Please check it.") {
		t.Errorf("%+v", got)
	}
}

func TestLongHighlightedCodeIsComplete(t *testing.T) {
	line := strings.Repeat(`<span class="hljs-keyword" style="color:#d73a49">go</span> `, 8) + "\n"

	if got := render("<pre>" + strings.Repeat(line, 1100) + "</pre>The end."); got.Cut || !strings.HasSuffix(got.Text, "The end.") {
		t.Errorf("cut after %d lines", strings.Count(got.Text, "\n"))
	}
}

// Classic Outlook pads only table cells, and draws the markers of a list in its margin (caniemail.com: css-padding and
// css-list-style). Gmail for Android cannot scroll a box (css-overflow).
func TestBlocksNeedNeitherPaddingNorScrolling(t *testing.T) {
	got := render("<ul><li>a</ul><blockquote>b</blockquote><pre>\tc</pre><details>d</details><table>" + strings.Repeat("<td>cell", 6)).HTML

	for tag := range strings.SplitSeq(got, "<") {
		isPadded := strings.Contains(tag, "padding") && !strings.Contains(tag, "padding:0") && !strings.Contains(tag, "cellpadding")
		if (isPadded && !strings.HasPrefix(tag, "td")) || strings.Contains(tag, "overflow") || strings.Contains(tag, "\t") {
			t.Errorf("<%s", tag)
		}
	}

	if !strings.Contains(got, "margin-left:24px") {
		t.Errorf("the list has no margin: %s", got)
	}
}

func TestHeadingsAreNotRepeatedAboveTheirLabels(t *testing.T) {
	for heading, isRepeated := range map[string]bool{"Region": true, "<a href=/r>Region</a>": false, strings.Repeat("Region ", 9): false} {
		table := func(columns int) string {
			return render("<table><tr>" + strings.Repeat("<th>"+heading, columns) + "<tr>" + strings.Repeat("<td>Europe", columns)).HTML
		}

		if got := table(6); strings.Contains(got, `<tr class="headings">`) != isRepeated {
			t.Errorf("on a phone: %s", got)
		}
		if got := table(11); (strings.Count(got, "<tr>") == 1) != isRepeated {
			t.Errorf("with many columns: %s", got)
		}
	}
}
