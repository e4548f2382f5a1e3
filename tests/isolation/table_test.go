package isolation

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// rows has a test for each row that claims isolation, by the row's first cell.
var rows = map[string]struct {
	env []string
	run func(t *testing.T, d *deployment)
}{
	"The order of messages":      {[]string{oneConnection}, func(t *testing.T, d *deployment) { checkEmailOrder(t, d, "normal") }},
	"Urgent messages":            {[]string{oneConnection}, func(t *testing.T, d *deployment) { checkEmailOrder(t, d, "high") }},
	"The order of webhooks":      {nil, checkWebhookOrder},
	"Room in the webhook queue":  {[]string{"HERALD_LOG_LENGTH=10000"}, checkWebhookRoom},
	"Room for large attachments": {nil, checkFileRoom},
	"A rejected sender":          {nil, checkRejectedSender},
	"The rate limit":             {[]string{"HERALD_PUBLISH_LIMIT=30/1h", "HERALD_WORKSPACE_LIMIT=10/1h"}, checkRateLimit},
	"A user's flood limit":       {[]string{"HERALD_FLOOD_LIMIT=2/1h"}, checkFloodLimit},
	"A collapse key":             {nil, checkCollapseKey},
	"A live resource":            {nil, checkLiveResource},
}

const oneConnection = "HERALD_SMTP_CONNECTIONS=1"

func TestEveryRowThatClaimsIsolationHolds(t *testing.T) {
	page, err := os.ReadFile("../../docs/workspaces.md")
	if err != nil {
		t.Fatal(err)
	}

	_, section, _ := strings.Cut(string(page), "## What workspaces share")

	var claimed []string
	for _, match := range regexp.MustCompile(`(?m)^\| ([^|]+) \| Yes \|`).FindAllStringSubmatch(section, -1) {
		claimed = append(claimed, match[1])
	}

	if tested := slices.Sorted(maps.Keys(rows)); !slices.Equal(tested, slices.Sorted(slices.Values(claimed))) {
		t.Fatalf("the table claims %q, but the tests are %q", claimed, tested)
	}

	for name, row := range rows {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			row.run(t, start(t, gatewaytest.Build(t), 50*time.Millisecond, row.env...))
		})
	}
}

func placeOfBeta(emails []string) int {
	return slices.IndexFunc(emails, func(raw string) bool { return strings.Contains(raw, "From beta") })
}

func checkEmailOrder(t *testing.T, d *deployment, urgency string) {
	acme := users("a", 60)
	d.addContacts(append(acme, "bo")...)

	gatewaytest.WhilePaused(t, d, func() {
		d.notify("acme", acme, via("email"), `"urgency":"`+urgency+`"`)
		d.notify("beta", []string{"bo"}, via("email"))
	})

	if place := placeOfBeta(d.awaitEmails(61)); place > 9 {
		t.Errorf("Beta's email waited for %d of Acme's", place)
	}
}

func checkWebhookOrder(t *testing.T, d *deployment) {
	const flood = 3000

	d.notify("acme", users("a", flood), via("webhook"))
	d.awaitQueuedWebhooks(flood)
	d.notify("beta", []string{"bo"}, via("webhook"))
	d.awaitQueuedWebhooks(flood + 1)
	close(d.open)

	if place := slices.IndexFunc(d.awaitWebhooks(flood+1), func(a arrival) bool { return a.user == "bo" }); place > flood/3 {
		t.Errorf("Beta's webhook waited for %d of Acme's", place)
	}
}

// Ana is in both workspaces, and a loop at Acme overflows her queue while the backend hangs.
func checkWebhookRoom(t *testing.T, d *deployment) {
	const loop = 5100

	body := func(workspace string) string {
		return `{"userId":"ana","message":"Hi","workspace":"` + workspace + `",` + via("webhook") + `}`
	}

	var beta []string
	for range 5 {
		beta = append(beta, fmt.Sprint(d.PublishBody(body("beta")).ID))
	}

	first := fmt.Sprint(d.PublishBody(body("acme")).ID)
	d.awaitQueuedWebhooks(6)

	batch := `{"notifications":[` + strings.Join(slices.Repeat([]string{body("acme")}, 100), ",") + `]}`
	for third := range 3 {
		for range loop / 300 {
			d.call("POST", "/notify/batch", batch)
		}

		d.awaitQueuedWebhooks(6 + (third+1)*loop/3)
	}

	timeline := func(id string) string { return d.call("GET", "/users/ana/timeline?notification="+id, "").Body }
	await.True(t, "the timeline to blame the queue", func() bool { return strings.Contains(timeline(first), "the queue was full") })

	close(d.open)

	for i, got := range d.awaitWebhooks(5)[:5] {
		if got.id != beta[i] {
			t.Errorf("webhook %d is about %s, want %s", i, got.id, beta[i])
		}
	}
}

func checkFileRoom(t *testing.T, d *deployment) {
	redistest.SetMaxMemory(t, d.redis.Client(), 40<<20)
	d.Stop()
	d.Gateway = gatewaytest.Start(t, d.settings...) // it reads maxmemory at once
	d.addContacts("ana", "bo")

	send := func(workspace, user string, kibibytes int) int {
		file := `"email":{"attachments":[{"name":"invoice.pdf","content":"` + strings.Repeat("AAAA", kibibytes<<10/3) + `"}]}`
		body := fmt.Sprintf(`{"userId":%q,"workspace":%q,"message":"From %[2]s",%s,%s}`, user, workspace, file, via("email"))

		return d.Backend("POST", "/notify", body).Status
	}

	for sent := 0; send("acme", "ana", 500) != 429; sent++ {
		if sent > 20 {
			t.Fatal("Acme's files have no limit")
		}
	}

	if status := send("beta", "bo", 60); status >= 300 {
		t.Fatalf("Beta's invoice got %d", status)
	}

	await.True(t, "Beta's invoice", func() bool { return placeOfBeta(d.mail.Messages()) >= 0 })
}

func checkRejectedSender(t *testing.T, d *deployment) {
	acme := users("a", 40)
	d.addContacts(append(acme, "bo")...)
	d.mail.RejectContent("hi@acme.example", mailtest.SenderDenials["Microsoft 365"])
	d.call("PUT", "/workspaces/acme", `{"name":"Acme","from":"hi@acme.example"}`)
	d.call("PUT", "/workspaces/beta", `{"name":"Beta","from":"hi@beta.example"}`)

	d.notify("acme", acme, via("email"))
	d.awaitEmails(40)
	d.notify("beta", []string{"bo"}, via("email"))

	if last := d.awaitEmails(41)[40]; !strings.Contains(last, "<hi@beta.example>") {
		t.Error(last)
	}
}

func checkRateLimit(t *testing.T, d *deployment) {
	const key = "Idempotency-Key: import"

	d.Backend("POST", "/notify", `{"userId":"ana","workspace":"acme","message":"First"}`, key)

	for range 25 {
		for _, recipients := range []string{`"userId":"ana"`, `"userIds":["ana","cy"]`} {
			if got := d.Backend("POST", "/notify", `{`+recipients+`,"workspace":"acme","message":"Other"}`, key); got.Status != 422 {
				t.Fatal(got.Status, got.Body)
			}
		}
	}

	accepted := 1

	for range 50 {
		if d.Backend("POST", "/notify", `{"userId":"ana","workspace":"acme","message":"Hi"}`).Status < 300 {
			accepted++
		}
	}

	if accepted != 10 {
		t.Errorf("%d of Acme's requests were accepted", accepted)
	}

	d.notify("beta", users("b", 10))
}

func checkFloodLimit(t *testing.T, d *deployment) {
	d.addContacts("ana")

	for range 5 {
		d.notify("acme", []string{"ana"}, via("email"))
	}

	d.awaitEmails(2)
	d.notify("beta", []string{"ana"}, via("email"))

	if place := placeOfBeta(d.awaitEmails(3)); place != 2 {
		t.Errorf("Beta's email is at place %d", place)
	}
}

func checkCollapseKey(t *testing.T, d *deployment) {
	d.addContacts("ana")

	gatewaytest.WhilePaused(t, d, func() {
		for _, workspace := range []string{"beta", "acme", "acme"} {
			d.notify(workspace, []string{"ana"}, via("email"), `"collapseKey":"build"`)
		}
	})

	inbox := d.call("GET", "/users/ana/inbox", "").Body
	if strings.Count(inbox, "From beta") != 1 || strings.Count(inbox, "From acme") != 1 {
		t.Errorf("the inbox should have one notification from each workspace: %s", inbox)
	}

	if placeOfBeta(d.awaitEmails(2)) < 0 {
		t.Error("Beta's email is missing")
	}
}

func checkLiveResource(t *testing.T, d *deployment) {
	d.call("POST", "/live/access", `{"about":"board","workspace":"beta","allow":["ana"]}`)
	d.call("POST", "/live", `{"about":"board","workspace":"beta","message":"From beta","version":1}`)

	d.call("POST", "/live", `{"about":"board","workspace":"acme","message":"From acme","version":2}`)
	d.call("POST", "/live/access", `{"about":"board","workspace":"acme","deny":["ana"]}`)
	d.call("DELETE", "/users/ana/live?workspace=acme", "")
	d.call("DELETE", "/live?about=board&workspace=acme", "")

	token := gatewaytest.Token(gatewaytest.Claims{"sub": "ana", "exp": time.Now().Add(time.Hour).Unix()})

	poll := d.Do("POST", "/poll", `{"watch":[{"about":"board","workspace":"beta"}]}`, "Authorization: Bearer "+token)
	if !strings.Contains(poll.Body, "From beta") {
		t.Errorf("Ana's page should get Beta's update: %d %s", poll.Status, poll.Body)
	}
}
