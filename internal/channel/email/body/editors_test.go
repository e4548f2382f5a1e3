package body

import (
	"os"
	"strings"
	"testing"
)

// The files in testdata are what these editors wrote in Chromium: Quill 2.0.3, Trix 2.1.19, CKEditor 49.2.0, TinyMCE
// 8.11.1 and KaTeX 0.19.6. Each case has pieces of the plain part, and of the HTML part without its looks.
func TestRealEditorsKeepTheirMeaningAndSize(t *testing.T) {
	for editor, pieces := range map[string][]string{
		"quill":    {`alt="warning" height="20"> is wrong:`, "[View] <https://video.example/embed/7>\n\nPlease check it."},
		"trix":     {`<p>Thanks <img src="https://app.example/avatars/ana.png" alt="" width="20">`, " Ana, see this:\n\n", `width="300"`},
		"ckeditor": {`alt="ok" width="18"> done`, `plan.png" alt="" width="127">`, "[View] <https://"},
		"tinymce":  {`<b>Region: </b>eu-central`, `alt="rocket" height="18"> today`, "| checkout | eu-central |", "[View] <https://"},
		"katex":    {"So `\\frac{10^3}{\\sqrt{x_1}}` holds."},
	} {
		source, err := os.ReadFile("testdata/" + editor + ".html")
		if err != nil {
			t.Fatal(err)
		}

		parts := render(string(source))
		got := parts.Text + "\n" + looks.ReplaceAllString(parts.HTML, "")

		for _, piece := range pieces {
			if !strings.Contains(got, piece) {
				t.Errorf("%s: no %q in\n%s", editor, piece, got)
			}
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

	for _, tag := range strings.Split(got, "<") {
		isPadded := strings.Contains(tag, "padding") && !strings.Contains(tag, "padding:0") && !strings.Contains(tag, "cellpadding")
		if (isPadded && !strings.HasPrefix(tag, "td")) || strings.Contains(tag, "overflow") || strings.Contains(tag, "\t") {
			t.Errorf("<%s", tag)
		}
	}

	if !strings.Contains(got, "margin-left:24px") {
		t.Errorf("the list has no margin: %s", got)
	}
}
