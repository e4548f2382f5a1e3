package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

const (
	mailOrigin = "https://notify.example.com"
	anaContact = `{"email":"ana@example.com","locale":"de"}`
)

func mailSettings(server *mailtest.Server, more ...string) []string {
	return append([]string{"HERALD_SMTP_URL=" + server.URL, "HERALD_SMTP_CA_FILE=" + server.CAFile,
		"HERALD_EMAIL_FROM=Acme <notify@example.com>", "HERALD_PUBLIC_URL=" + mailOrigin}, more...)
}

func publishByEmail(g *gatewaytest.Gateway, userID string) int64 {
	return g.PublishBody(`{"userId":"` + userID + `","message":{"title":"Hallo","url":"/a"},"fallback":{"after":"1s","unless":"read","via":["email"]}}`).ID
}

func responds(t *testing.T, a gatewaytest.Answer, status int, part string) {
	t.Helper()
	if a.Status != status || !strings.Contains(a.Body, part) {
		t.Fatalf("%d %s, want %d with %s", a.Status, a.Body, status, part)
	}
}

func awaitEmailReceipt(t *testing.T, g *gatewaytest.Gateway, id int64, part string) {
	t.Helper()
	await.True(t, part, func() bool {
		_, receipt, _ := strings.Cut(g.Backend("GET", fmt.Sprint("/users/ana/notifications/", id), "").Body, `"email":[`)
		return strings.Contains(receipt, part)
	})
}

func TestContacts(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, gatewaytest.Settings("")...)
	responds(t, g.Backend("GET", "/users/ana/contact", ""), 404, "not_found")
	responds(t, g.Do("PUT", "/users/ana/contact", anaContact, g.CreateSession("ana").Cookie(), g.Origin()), 401, "")
	for _, remove := range []string{"/users/ana/contact", "/users/ana"} {
		responds(t, g.Backend("PUT", "/users/ana/contact", anaContact), 200, anaContact)
		responds(t, g.Backend("PUT", "/users/ana/contact", `{"email":"ana"}`), 400, "email must be")
		responds(t, g.Backend("GET", "/users/ana/contact", ""), 200, anaContact)
		responds(t, g.Backend("DELETE", remove, ""), 200, "")
		responds(t, g.Backend("GET", "/users/ana/contact", ""), 404, "not_found")
	}
	for range 3 { // a reused connection takes the fast path
		responds(t, g.Backend("POST", "/notify", `{"userId":"ana","message":1,"fallback":{"after":"1m","via":["email"]}}`), 200, "via email is not sent, because HERALD_SMTP_URL is not set")
	}
}

func TestIntegrationUnsubscribeOnAnotherNode(t *testing.T) {
	t.Parallel()
	server, redis := mailtest.Start(t, mailtest.StartTLS), redistest.Start(t)
	first := gatewaytest.Start(t, gatewaytest.Settings(redis.URL(), mailSettings(server)...)...)
	first.Backend("PUT", "/users/ana/contact", anaContact)
	awaitEmailReceipt(t, first, publishByEmail(first, "ana"), `"outcome":"sent","status":250`)
	const emailed = `herald_fallback_total{outcome="emailed"}`
	await.True(t, "the count, which follows the receipt", func() bool { return first.Metric(emailed) > 0 })
	m := server.Read(server.Await(1)[0])
	link := strings.TrimPrefix(strings.Trim(m.Header.Get("List-Unsubscribe"), "<>"), mailOrigin)
	if !strings.Contains(m.Text, "Abbestellen: "+mailOrigin+link) || !strings.Contains(m.HTML, mailOrigin+"/a") || first.Metric(emailed) != 1 {
		t.Errorf("%+v", m)
	}
	first.Backend("PUT", "/users/ana/contact", `{"email":"new@example.com","locale":"de"}`)
	first.Stop()

	const rotated = "Authorization: Bearer fedcba9876543210-rotated"
	g := gatewaytest.Start(t, gatewaytest.Settings(redis.URL(), mailSettings(server, "HERALD_API_KEYS=backend:fedcba9876543210-rotated")...)...)
	oneClick := func(link string) gatewaytest.Answer {
		return g.Do("POST", link, "List-Unsubscribe=One-Click", "Content-Type: application/x-www-form-urlencoded")
	}
	responds(t, g.Do("GET", link, ""), 200, `<form method="post">`)
	responds(t, g.Do("HEAD", link, ""), 200, "")
	responds(t, oneClick(link+"x"), 400, "not valid")
	responds(t, g.Do("GET", "/users/ana/preferences", "", rotated), 200, "{}")
	responds(t, oneClick(link), 200, "abbestellt")
	responds(t, g.Do("POST", link, "--b\r\nContent-Disposition: form-data; name=\"List-Unsubscribe\"\r\n\r\nOne-Click\r\n--b--\r\n", "Content-Type: multipart/form-data; boundary=b"), 200, "abbestellt")
	responds(t, g.Do("GET", "/users/ana/preferences", "", rotated), 200, `{"channels":{"*":{"email":false}}}`)

	var r gatewaytest.Receipt
	g.Do("POST", "/notify", `{"userId":"ana","message":1,"fallback":{"after":"1s","via":["email"]}}`, rotated).Decode(t, &r)
	await.True(t, "the receipt", func() bool {
		return strings.Contains(g.Do("GET", fmt.Sprint("/users/ana/notifications/", r.ID), "", rotated).Body, "turned_off")
	})
	if n := len(server.List()); n != 1 || strings.Contains(first.Log()+g.Log(), "s3cret") {
		t.Errorf("%d emails, or the password is in the log", n)
	}
	responds(t, g.Do("DELETE", "/users/ana", "", rotated), 200, "")
	responds(t, oneClick(link), 400, "not valid")
	responds(t, g.Do("GET", "/users/ana/preferences", "", rotated), 200, "{}")
}

func TestIntegrationOperatingEmail(t *testing.T) {
	t.Parallel()
	server, dir := mailtest.Start(t, mailtest.ImplicitTLS), t.TempDir()
	setSubject := func(text string) {
		if err := os.WriteFile(filepath.Join(dir, "subject.txt"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	setSubject("Old")
	settings := gatewaytest.Settings("", mailSettings(server, "HERALD_EMAIL_TEMPLATES="+dir, "HERALD_EMAIL_RATE=off")...)
	g := gatewaytest.Start(t, settings...)
	setSubject("New")
	g.Hangup()
	await.True(t, "the reload", func() bool { return strings.Contains(g.Log(), "a setting is reloaded") })
	explains := func(id int64, part string) {
		t.Helper()
		await.True(t, part, func() bool {
			return strings.Contains(g.Admin(fmt.Sprintf("/explain.json?user=ana&notification=%d", id)).Body, part)
		})
	}
	explains(publishByEmail(g, "ana"), "email skipped: No email address was stored")
	g.Backend("PUT", "/users/ana/contact", anaContact)

	explains(g.PublishBody(`{"userId":"ana","message":1,"fallback":{"after":1,"via":["email"],"digest":"1h"}}`).ID, "It is in a digest via email")

	server.Fail("Recipient", 550, 100)
	id := publishByEmail(g, "ana")
	awaitEmailReceipt(t, g, id, `"outcome":"refused","status":550`)
	explains(id, "email failed: It was rejected permanently")

	server.Fail("Recipient", 451, 100)
	id = publishByEmail(g, "ana")
	explains(id, "failed: the recipient is not accepted: 451 ")
	server.Heal()
	explains(id, "accepted an email")
	if list := server.List(); len(list) != 1 || list[0].Subject != "New" || g.Metric(`herald_email_attempts_total{result="refused"}`) != 1 || g.Metric(`herald_email_attempts_total{result="deferred"}`) == 0 {
		t.Errorf("%+v", list)
	}

	for password, want := range map[string]string{"s3cret": "accepts the sender notify@example.com, over TLS", "wr0ng": "the login failed: 535"} {
		doctor := exec.Command(gatewaytest.Build(t), "doctor", "--json")
		doctor.Env = append(settings, patientWithRedis, "HERALD_SMTP_URL="+strings.Replace(server.URL, "s3cret", password, 1))
		if out, _ := doctor.CombinedOutput(); !strings.Contains(string(out), want) || strings.Contains(string(out), password) {
			t.Errorf("no %q in %s", want, out)
		}
	}
}

func TestIntegrationNodesShareTheEmailRate(t *testing.T) {
	t.Parallel()
	server := mailtest.Start(t, mailtest.Plain)
	settings := gatewaytest.Settings(redistest.Start(t).URL(), mailSettings(server, "HERALD_EMAIL_RATE=1/1h")...)
	for _, outcome := range []string{"sent", "waiting"} {
		g := gatewaytest.Start(t, settings...)
		g.Backend("PUT", "/users/ana/contact", anaContact)
		awaitEmailReceipt(t, g, publishByEmail(g, "ana"), outcome)
		g.Stop()
	}
	if n := len(server.List()); n != 1 {
		t.Errorf("%d emails", n)
	}
}
