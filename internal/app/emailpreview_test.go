package app_test

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
)

func TestTheDemosPreviewHasTheDeploymentsTemplate(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	source := `{{.Accent}} {{.Lang}}{{range .Items}}{{range .Events}} {{.Author}}:{{.Text}}{{end}}{{end}}`
	if err := os.WriteFile(filepath.Join(dir, "body.html"), []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}

	g := apptest.Start(t, "HERALD_DEMO=on", "HERALD_EMAIL_TEMPLATES="+dir, "HERALD_EMAIL_ACCENT=#c00")
	g.Backend("PUT", "/users/ana/contact", `{"email":"ana@example.com","locale":"de"}`)
	for _, name := range []string{"Bo", "Dirk"} {
		g.Backend("POST", "/notify", fmt.Sprintf(`{"userId":"ana","message":"By %s","group":{"key":"a","actor":{"id":%[1]q,"name":%[1]q}}}`, name))
	}

	login := g.Do("POST", "/demo/login", `{"userId":"ana"}`, "Origin: "+g.URL)
	cookie, _, _ := strings.Cut(login.Header.Get("Set-Cookie"), ";")

	if got := g.Do("GET", "/demo/as/ana/digest", "", "Cookie: "+cookie).Body; got != "#cc0000 de Dirk:By Dirk Bo:By Bo" {
		t.Error(got)
	}
}

func TestThePreviewResolvesRelativeLinksAsTheEmailDoes(t *testing.T) {
	t.Parallel()
	const body = `<a href="/issues/7">the issue</a>`

	for setting, want := range map[string]string{
		"HERALD_EMAIL_APP_URL=https://app.example.com": "https://app.example.com/issues/7",
		"HERALD_PUBLIC_URL=https://example.com/herald": "https://example.com/issues/7",
		"HERALD_PUBLIC_URL=":                           "", // the link is left out
	} {
		t.Run(setting, func(t *testing.T) {
			t.Parallel()
			g := apptest.Start(t, "HERALD_DEMO=on", setting)

			form := url.Values{"html": {body}}.Encode()
			page := g.Do("POST", "/demo/email", form, "Content-Type: application/x-www-form-urlencoded", "Origin: "+g.URL).Body
			_, plain, _ := strings.Cut(page, `id="plain"`)

			link := regexp.MustCompile(`http\S+/issues/7`).FindString(plain)
			warns := strings.Contains(page, "only the text is kept")
			if link != want || warns != (want == "") || strings.Contains(page, g.URL) {
				t.Errorf("got the link %q, want %q, in:\n%s", link, want, page)
			}
		})
	}
}

func TestALongDigestAboutOneResourceStaysInItsThread(t *testing.T) {
	t.Parallel()

	server := mailtest.Start(t, mailtest.Plain)
	g := apptest.Start(t, mailSettings(server.URL)...)
	g.Backend("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)

	const comment = `{"userId":"ana","about":"doc:1","message":{"title":"Plan","text":"Yes"},"fallback":{"after":1,"via":["email"]%s}}`
	g.Backend("POST", "/notify", fmt.Sprintf(comment, ""))
	single := server.Read(server.Await(1)[0])

	inDigest := fmt.Sprintf(comment, `,"digest":"1s"`)
	gatewaytest.WhilePaused(t, g, func() {
		g.Backend("POST", "/notify/batch", `{"notifications":[`+strings.Repeat(inDigest+",", 54)+inDigest+`]}`)
	})
	digest := server.Read(server.Await(2)[1])

	root := single.Header.Get("References")
	if root == "" || digest.Header.Get("References") != root || digest.Header.Get("Subject") != "Plan" {
		t.Errorf("%v\n%v", single.Header, digest.Header)
	}
}
