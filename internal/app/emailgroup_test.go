package app_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/mailtest"
)

func TestEmailListsTheEventsOfItsGroup(t *testing.T) {
	t.Parallel()
	server := mailtest.Start(t, mailtest.Plain)
	g := apptest.Start(t, mailSettings(server.URL)...)

	for user, digest := range map[string]string{"single": "", "digest": `,"digest":"1s"`} {
		g.Backend("PUT", "/users/"+user+"/contact", `{"email":"`+user+`@example.com"}`)
		g.Backend("PUT", "/users/"+user+"/preferences", `{"channels":{"private":{"email":false}}}`)

		comment := func(name, text, more string) (path string) {
			actor := "null"
			if name != "" {
				actor = fmt.Sprintf(`{"id":%q,"name":%[1]q}`, name)
			}
			response := g.Backend("POST", "/notify", fmt.Sprintf(
				`{"userId":%q,"message":{"title":"Q3 plan","text":%q},"group":{"key":"q3","actor":%s}%s}`, user, text, actor, more))

			return "/users/" + user + "/notifications/" + regexp.MustCompile(`\d{13,}`).FindString(response.Body)
		}

		comment("Ana", "First <b>", "")
		g.Backend("DELETE", comment("Bo Hidden", "Hidden: recalled alone", "")+"?only=event", "")
		comment("", "Second", "")
		recalled := comment("Bo Hidden", "Hidden: recalled", "")
		comment("Bo Hidden", "Hidden: turned off", `,"kind":"private"`)
		g.Backend("DELETE", recalled, "")
		comment("Cy", "Third", `,"fallback":{"after":1,"via":["email"]`+digest+`}`)
	}

	want := regexp.MustCompile(`Q3 plan\nCy\nThird\n.*\n\nEarlier:\nSecond\n.*\n\nAna\nFirst <b>\n.*\n`)
	for _, summary := range server.Await(2) {
		m := server.Read(summary)
		if !want.MatchString(strings.ReplaceAll(m.Text, "\r", "")) {
			t.Error(m.Text)
		}
		if !strings.Contains(m.HTML, "First &lt;b&gt;") || strings.Contains(m.HTML, "Hidden") || strings.Contains(m.Text, "Hidden") {
			t.Error(m.HTML)
		}
	}
}

func TestEmailsHaveThreadsAndTheOperatorsHeaders(t *testing.T) {
	t.Parallel()
	server := mailtest.Start(t, mailtest.Plain)
	settings := mailSettings(server.URL, "HERALD_EMAIL_REPLY_TO=Acme, Inc. <help@example.com>", `HERALD_EMAIL_HEADERS=X-Tag: a, X-Tag: {"b":"c"}`)
	if warnings := fmt.Sprint(mailConfig(t, settings).Warnings); strings.Contains(warnings, "HERALD_EMAIL_HEADERS") {
		t.Error(warnings)
	}

	g := apptest.Start(t, settings...)
	g.Backend("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)

	fields := []string{`"kind":"plain"`, `"collapseKey":"a"`, `"collapseKey":"b"`, `"group":{"key":"a"}`, `"group":{"key":"a"},"workspace":"w"`}
	for round := 1; round <= 2; round++ {
		for _, field := range fields {
			more := field
			if strings.Contains(field, "group") { // the groups of all kinds with one key share a thread
				more += fmt.Sprintf(`,"kind":"k%d"`, round)
			}

			g.Backend("POST", "/notify", fmt.Sprintf(`{"userId":"ana","message":%q,%s,"fallback":{"after":1,"via":["email"]}}`, field, more))
		}
		server.Await(round * len(fields))
	}

	threads := map[string][]string{}
	for _, summary := range server.List() {
		h := server.Read(summary).Header
		root := h.Get("References")
		threads[root] = append(threads[root], summary.Subject)

		if h.Get("In-Reply-To") != root || h.Get("Message-ID") == root {
			t.Errorf("the thread: %v", h)
		}
		if h.Get("Reply-To") != `"Acme, Inc." <help@example.com>` || !slices.Equal(h["X-Tag"], []string{"a", `{"b":"c"}`}) {
			t.Errorf("the settings: %v", h)
		}
	}

	for root, subjects := range threads {
		if len(subjects) != 2 || subjects[0] != subjects[1] || (root == "") != (subjects[0] == fields[0]) {
			t.Errorf("the thread %q has %q", root, subjects)
		}
	}
}
