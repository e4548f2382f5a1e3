package email

import (
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
	"testing"
)

// customSources returns an operator's three templates. They are copies of the defaults of release 0.7.0.
func customSources(t *testing.T) map[string]string {
	t.Helper()

	sources := map[string]string{}
	for _, name := range []string{"subject.txt", "body.txt", "body.html"} {
		text, err := os.ReadFile("testdata/custom/" + name)
		if err != nil {
			t.Fatal(err)
		}

		sources[name] = string(text)
	}

	return sources
}

func TestCompleteSetOfTemplatesKeepsItsEmail(t *testing.T) {
	own, err := templateOf(customSources(t))
	if err != nil {
		t.Fatal(err)
	}

	all := Letter{Frames: []string{said("Dirk", "Yes"), invitation}, Count: 3, Earlier: map[int][]GroupEvent{0: {{Frame: said("Bo", "May?"), HasActor: true}}}}
	all.Sender, all.Brand.Logo = "Acme", "https://example.com/a.png"
	all.AppURL, all.UnsubscribeURL = app, "https://n.example.com/u"
	locked := Letter{Frames: []string{invitation}, Essential: true, Locale: "de"}
	thing := Letter{Frames: []string{inAcme, inAcme}}

	// Each is the SHA-256 of the subject, text and HTML that release 0.7.0 made.
	for want, l := range map[string]Letter{
		"8eeb202d6d423af8e07641e61661acbfa41c9638e2b864f38607177f8b3c3017": all,
		"5981809be04518f0550826b3325e6e20161fe3f4cf1f11b9e445e156c0efaedc": locked,
		"acd048180a90c6358cfaa6cbf8a3daf2084bdc58c8c7c08cf730555c869104e7": thing,
	} {
		l.SettingsURL, l.Schedule = "https://app.example.com/", "daily"
		l.KindLabels = []string{"Comments"}

		r, err := own.Render(l)
		whole := strings.ReplaceAll(r.Subject+r.Text+r.HTML, "receiving this email", "receiving this e-mail") // as 0.7.0 spelled it

		got := fmt.Sprintf("%x", sha256.Sum256([]byte(whole)))
		if got != want || err != nil {
			t.Errorf("%v\n%s\n%s", err, r.Subject, r.Text)
		}
	}
}

func TestMissingTemplatesAreTheDefaults(t *testing.T) {
	const message = `{"title":"Hi","text":"There"}`

	defaults := renderWith(t, map[string]string{"subject.txt": "{{.Subject}}"}, message)
	if !strings.HasPrefix(defaults.Text, "Hi\n") {
		t.Fatalf("the default text is %s", defaults.Text)
	}

	for name, source := range customSources(t) {
		got := renderWith(t, map[string]string{name: source}, message)

		if name != "subject.txt" && got.Subject != defaults.Subject {
			t.Errorf("with only %s, the subject is %s", name, got.Subject)
		}
		if name != "body.txt" && got.Text != defaults.Text {
			t.Errorf("with only %s, the text is %s", name, got.Text)
		}
		if name != "body.html" && got.HTML != defaults.HTML {
			t.Errorf("with only %s, the HTML is %s", name, got.HTML)
		}
	}
}

func TestMalformedConditionalCommentIsRejectedAtStart(t *testing.T) {
	_, err := templateOf(map[string]string{"body.html": `a<!--[if mso]><td width="1><![endif]-->b`})
	if err == nil || !strings.Contains(err.Error(), "body.html") {
		t.Errorf("got %v, want an error that names the file", err)
	}
}
