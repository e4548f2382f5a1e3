package app_test

import (
	"fmt"
	"strings"
	"testing"

	"herald/internal/operate/explain"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// Only one node sends e-mail, and the other one is asked.
func TestSupportSeesWhoWasMissed_Race(t *testing.T) {
	t.Parallel()
	mock, shared := mailtest.StartMock(t, mailtest.MockOptions{}), "REDIS_URL="+redistest.Start(t).URL()
	mock.Apply(mailtest.Rule{Verb: "RCPT", Reply: "550 5.1.1 <{to}>: no such user"}, "")
	g, other := apptest.Start(t, mailSettings("smtp://"+mock.Addr, shared)...), apptest.Start(t, shared)
	succeed(t, g, "PUT", "/users/ana/contact", `{"email":"ana.lima@example.com"}`)
	var receipt struct{ ID int64 }
	succeed(t, g, "POST", "/notify", `{"userId":"ana","message":"Hi","fallback":{"after":1,"via":["email"]}}`).Decode(t, &receipt)

	var page explain.FailurePage
	await.True(t, "the failure", func() bool {
		succeed(t, other, "GET", "/failures?channel=&before=&limit=", "").Decode(t, &page)
		return len(page.Failures) > 0
	})
	expectAnswer(t, other.Backend("GET", "/failures?channel=email", ""), 200, fmt.Sprintf(`{"failures":[{"userId":"ana","notification":%d,"channel":"email","at":%d,`+
		`"reason":"rejected","detail":"550 5.1.1 `, receipt.ID, page.Failures[0].At))
	if got := page.Failures[0].Detail; got != "550 5.1.1 <***@example.com>: no such user" {
		t.Errorf("the detail is %q", got)
	}
	const none = `{"failures":[],"next":null}`
	expectAnswer(t, other.Backend("GET", "/failures?channel=mobile", ""), 200, none)
	succeed(t, other, "DELETE", "/users/ana", "")
	expectAnswer(t, g.Backend("GET", "/failures", ""), 200, none)
}

func TestFailuresNeedAKeyAndValidInput(t *testing.T) {
	t.Parallel()
	const support, publisher = "support-0123456789", "publisher-0123456789"
	g := apptest.Start(t, "HERALD_API_KEYS=s:"+support+":timeline,p:"+publisher+":publish", "HERALD_DEMO=off")
	admin := *g
	admin.URL = g.AdminURL
	expectAnswer(t, g.Do("GET", "/failures", ""), 401, "")
	expectAnswer(t, g.Do("GET", "/failures", "", "Authorization: Bearer "+publisher), 403, "timeline")
	expectAnswer(t, g.Do("GET", "/failures", "", "Authorization: Bearer "+gatewaytest.UserToken("ana")), 403, "timeline")
	for header, says := range map[string]string{
		"Accept: */*": "Herald-Key", "Authorization: Bearer " + publisher: "Herald-Key", "Herald-Key: " + publisher: "lacks the scope", "Herald-Key: x": "unknown API key",
	} {
		expectAnswer(t, admin.Do("GET", "/failures.json", "", header), 403, says)
	}
	expectAnswer(t, admin.Do("GET", "/failures.json", "", "Herald-Key: "+support), 200, `"failures":[]`)
	for query, says := range map[string]string{
		"limit=0": "limit must be", "limit=101": "limit must be", "limit=x": "limit must be", "channel=email&channel=mobile": "channel is given twice",
		"userId=ana": "is not a filter", "channel=sms": "channel must be one of email, ", "before=x": "before must be", "before=-1": "before must be", "before=" + strings.Repeat("9", 14): "before must be",
	} {
		expectAnswer(t, g.Do("GET", "/failures?"+query, "", "Authorization: Bearer "+support), 400, says)
		expectAnswer(t, admin.Do("GET", "/failures.json?"+query, "", "Herald-Key: "+support), 400, says)
	}
}

func TestResendOnTheAdminListenerNeedsAKeyThatMayPublish(t *testing.T) {
	t.Parallel()
	const support, publisher = "support-0123456789", "publisher-0123456789"
	g := apptest.Start(t, "HERALD_API_KEYS=s:"+support+":timeline,p:"+publisher+":publish+timeline", "HERALD_DEMO=off")
	admin := *g
	admin.URL = g.AdminURL

	var receipt struct{ ID int64 }
	g.Do("POST", "/notify", `{"userId":"ana","message":"Hi"}`, "Authorization: Bearer "+publisher).Decode(t, &receipt)
	stored := fmt.Sprint("user=ana&channel=email&notification=", receipt.ID)

	expectAnswer(t, admin.Do("GET", "/failures.json", "", "Herald-Key: "+support), 200, `"mayResend":false`)
	for _, header := range []string{"Accept: */*", "Authorization: Bearer " + publisher} {
		expectAnswer(t, admin.Do("POST", "/resend?"+stored, "", header), 403, "send an API key")
	}
	expectAnswer(t, admin.Do("POST", "/resend?"+stored, "", "Herald-Key: "+support), 403, "scope publish")
	expectAnswer(t, admin.Do("POST", "/resend?"+stored, "", "Herald-Key: x"), 403, "unknown API key")

	for query, says := range map[string]string{
		"notification=1&channel=email":          "user ",
		"user=ana&notification=x&channel=email": "notification must be",
		"user=ana&notification=1&channel=sms":   "channel must be",
		stored:                                  "no gateway has configured",
	} {
		expectAnswer(t, admin.Do("POST", "/resend?"+query, "", "Herald-Key: "+publisher), 400, says)
	}
	expectAnswer(t, admin.Do("POST", "/resend?user=ana&notification=1&channel=email", "", "Herald-Key: "+publisher), 404, "no notification")
}
