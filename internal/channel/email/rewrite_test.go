package email

import (
	"strings"
	"testing"
)

func renderWith(t *testing.T, sources map[string]string, message string) Rendered {
	t.Helper()
	own, err := templateOf(sources)
	if err != nil {
		t.Fatal(sources, err)
	}
	r, err := own.Render(Letter{Frames: []string{`{"message":` + message + `}`}})
	if err != nil {
		t.Fatal(sources, err)
	}
	return r
}

func TestAMissingFieldIsEmpty(t *testing.T) {
	for action, want := range map[string]string{
		`{{.gone}}`: "", `{{.gone.id}}`: "", `{{.null}}`: "", `{{.null.id}}`: "", `{{index . "gone"}}`: "", `{{or .gone .null}}`: "",
		`{{$x := .gone}}{{$x}}{{if $x}}set{{end}}`: "", `{{if .gone}}{{else}}{{.gone}}{{end}}`: "", `{{template "part" .}}`: "",
		`{{printf "%s-%d" .gone .null}}`: "-", `{{.gone | printf "%s"}}`: "", `{{urlquery .gone}}`: "", `{{.gone | html}}`: "", `{{or (print .gone) "none"}}`: "none",
		`{{.zero}} {{.no}} {{printf "%s %03d" .zero 7}}`: "0 false 0 007", `{{.literal}}`: "<no value>",
	} {
		source := `{{define "part"}}{{.gone}}{{end}}[{{range .Items}}{{with .Message}}` + action + `{{end}}{{end}}]`
		r := renderWith(t, map[string]string{"subject.txt": source, "body.txt": source, "body.html": source}, `{"null":null,"zero":0,"no":false,"literal":"<no value>"}`)
		if want = "[" + want + "]"; r.Subject != want || r.Text != want || r.HTML != strings.NewReplacer("<", "&lt;", ">", "&gt;").Replace(want) {
			t.Errorf("%s: %+v, want %s", action, r, want)
		}
	}
}

func TestConditionalCommentsAreKept(t *testing.T) {
	const message = `{"title":"--><![endif]--><i>` + disguise + `","link":"javascript:x"}`
	const escaped = "--&gt;&lt;![endif]--&gt;&lt;i&gt;&lt;herald-conditional&gt;"
	for source, want := range map[string]string{
		`<!--[if mso]><table><tr><td><![endif]-->a<!--[if (gte mso 9)|(IE)]></td></tr></table><![endif]-->`:               "",
		`<!--[if !mso]><!-->a<!--<![endif]--><!--[if !mso]><!-- -->b<!-- <![endif]--><![if !mso]>c<![endif]>`:             "",
		`<!--[if gte mso 9]><xml><o:PixelsPerInch>96</o:PixelsPerInch></xml><style>td { color: red }</style><![endif]-->`: "",
		`<!--[if mso]><v:roundrect href="{{.Message.link}}" title="{{.Title}}">{{.Title}}</v:roundrect><![endif]-->`:      `<!--[if mso]><v:roundrect href="#ZgotmplZ" title="` + escaped + `">` + escaped + `</v:roundrect><![endif]-->`,
		`a<!-- a note, {{.Title}} -->b<!-- off: <!--[if mso]>x<![endif]-->c`:                                              "abc",
	} {
		if want == "" {
			want = source
		}
		if got := renderWith(t, map[string]string{"body.html": "{{range .Items}}" + source + "{{end}}"}, message).HTML; got != want {
			t.Errorf("%s\n got %s\nwant %s", source, got, want)
		}
	}
}
