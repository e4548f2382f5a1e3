package e2e

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
)

// TestIntegrationOneClickUnsubscribeStopsTheNextEmail does what RFC 8058 asks of a mail program, with a message that
// Mailpit has received.
func TestIntegrationOneClickUnsubscribeStopsTheNextEmail(t *testing.T) {
	t.Parallel()

	server := mailtest.Start(t, mailtest.Plain)
	g := gatewaytest.Start(t, gatewaytest.Settings("", mailSettings(server)...)...)
	responds(t, g.Backend("PUT", "/users/ana/contact", anaContact), 200, "")

	publishByEmail(g, "ana")
	header := server.Read(server.Await(1)[0]).Header

	form := header.Get("List-Unsubscribe-Post")
	link, err := url.Parse(strings.Trim(header.Get("List-Unsubscribe"), "<>"))
	if err != nil || link.Scheme != "https" || form != "List-Unsubscribe=One-Click" {
		t.Fatalf("the headers offer no one-click unsubscribe: %v, %v", header, err)
	}

	post := func(form string) gatewaytest.Answer {
		return g.Do("POST", link.RequestURI(), form, "Content-Type: application/x-www-form-urlencoded")
	}

	// A virus scanner opens the link, which must not unsubscribe.
	responds(t, g.Do("GET", link.RequestURI(), ""), http.StatusOK, "")
	publishByEmail(g, "ana")
	server.Await(2)

	first, retry := post(form), post(form)
	responds(t, first, http.StatusOK, "")
	responds(t, retry, http.StatusOK, first.Body)

	awaitEmailReceipt(t, g, publishByEmail(g, "ana"), "turned_off")
	if n := len(server.List()); n != 2 {
		t.Fatalf("Mailpit has %d emails, want only the 2 from before the click", n)
	}

	undo := regexp.MustCompile(`name="undo" value="(\w+)"`).FindStringSubmatch(retry.Body)
	if undo == nil {
		t.Fatal("no Undo in ", retry.Body)
	}

	responds(t, post("undo="+undo[1]), http.StatusOK, "")
	publishByEmail(g, "ana")
	server.Await(3)
}
