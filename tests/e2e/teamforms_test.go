package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// submitRepeatedly sends a form twice at once, as a double click does, and then again, as a reload does.
func (c colleague) submitRepeatedly(path, body string) {
	c.t.Helper()

	submit := func() {
		status, page := c.request("POST", c.url+path, c.url, body)
		if status != http.StatusOK || strings.Contains(page, "notice bad") {
			c.t.Errorf("POST %s: %d\n%s", path, status, page)
		}
	}

	var clicks sync.WaitGroup
	clicks.Go(submit)
	clicks.Go(submit)
	clicks.Wait()

	submit()
}

// field returns the last value of a form field on a page.
func (c colleague) field(path, name string) string {
	c.t.Helper()

	found := regexp.MustCompile(`name="`+name+`" value="(.*?)"`).FindAllStringSubmatch(c.get(c.url+path), -1)
	if found == nil {
		c.t.Fatalf("%s has no field %s", path, name)
	}

	return found[len(found)-1][1]
}

func TestTeamAppIgnoresRepeatedForms(t *testing.T) {
	t.Parallel()
	tool(t, teamDir+"/node_modules/herald-client")

	address := fmt.Sprint("http://127.0.0.1:", redistest.FreePort(t))
	g := gatewaytest.Start(t, "HERALD_API_KEYS=team:"+gatewaytest.Key, patientWithRedis, "HERALD_AUTH_URL="+address+"/me")
	app := startTeamServer(t, address, g)
	ana := app.login("ana")
	cleo := app.login("cleo")
	ben := app.login("ben")

	const project = "/projects/research"
	awaitCount := func(reader colleague, text string, want int) {
		t.Helper()
		eventually(t, fmt.Sprint(want, " of ", text), func() bool { return strings.Count(reader.inbox(), text) == want })
	}

	// The same words from a new page are a new comment.
	for range 2 {
		ana.submitRepeatedly(project+"/comment", "text=Agreed&form="+ana.field(project, "form"))
	}
	if count := strings.Count(cleo.get(address+project), "Agreed"); count != 2 {
		t.Errorf("the page has %d comments, want 2", count)
	}
	awaitCount(cleo, "Agreed", 2)

	ana.submitRepeatedly(project+"/comment/delete", "comment="+ana.field(project, "comment"))
	awaitCount(cleo, "Agreed", 1)

	ana.submitRepeatedly("/workspaces/acme/announce", "text=Closed&form="+ana.field("/workspaces/acme", "form"))
	awaitCount(cleo, "Closed", 1)

	ana.submitRepeatedly(project+"/invite", "user=ben")
	cleo.submitRepeatedly(project+"/invite", "user=ben")
	awaitCount(ben, "Ana invited you", 1)
	awaitCount(ben, "Cleo invited you", 0)

	ana.submitRepeatedly(project+"/remind", "delay=a+day")
	var reminders struct{ Scheduled []struct{ ID string } }
	g.Backend("GET", "/users/ana/scheduled", "").Decode(t, &reminders)
	if len(reminders.Scheduled) != 1 {
		t.Errorf("Ana has the reminders %v, want one", reminders.Scheduled)
	}

	cleo.submitRepeatedly(project+"/leave", "workspace=orbit")
	ana.submitRepeatedly(project+"/delete", "workspace=orbit")

	t.Run("the login leads to no other site", func(t *testing.T) {
		client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}

		for _, next := range []string{"//other.example", `/\other.example`, "@other.example", ".other.example", "https://other.example", "/\r\nA: b", "/李", ""} {
			request, _ := http.NewRequest("POST", address+"/login?next="+url.QueryEscape(next), strings.NewReader("user=ana"))
			request.Header.Set("Origin", address)

			response, err := client.Do(request)
			if err != nil {
				t.Fatal(err)
			}
			response.Body.Close()

			if location := response.Header.Get("Location"); !strings.HasPrefix(location, address+"/") {
				t.Errorf("%q leads to %q", next, location)
			}
		}
	})
}

func TestIntegrationTeamAppOpensTheSettingsOfAnEmailsWorkspace(t *testing.T) {
	t.Parallel()
	mail := mailtest.Start(t, mailtest.Plain)
	startTeamApp(t, "HERALD_SMTP_URL="+mail.URL, "EMAIL_AFTER=1s", "EMAIL_DIGEST=1s")

	var html string
	eventually(t, "an email from Orbit Labs", func() bool {
		for _, summary := range mail.List() {
			html = mail.Read(summary).HTML
			if strings.Contains(html, "five interviews") {
				return true
			}
		}

		return false
	})

	link := regexp.MustCompile(`href="([^"]*#herald-settings)"`).FindStringSubmatch(html)
	if link == nil || !strings.Contains(html, "Orbit Labs") {
		t.Fatalf("the email lacks its workspace's name or the settings:\n%s", html)
	}

	p := teamPage{startBrowser(t, nil).openAt(link[1])}
	p.follow("[value=ana]")
	p.awaitIn("h1", "Orbit Labs")
	p.await("the settings", theInbox+`.shadowRoot.querySelector("herald-preferences")?.checkVisibility()`)
}
