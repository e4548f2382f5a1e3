package e2e

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func TestAuditLinesNameEachActionAndNoAddress(t *testing.T) {
	t.Parallel()
	const supportKey = "0123456789abcdef-maria"
	keys := "HERALD_API_KEYS=backend:" + gatewaytest.Key + ",maria:" + supportKey + ":support"
	g := gatewaytest.Start(t, gatewaytest.Settings(redistest.Start(t).URL(), patientWithRedis, "HERALD_ADMIN_LOGIN=required", "HERALD_LOG_FORMAT=json", keys)...)
	g.Backend("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)
	id := itoa(g.Publish("ana", "1").ID)

	g.Backend("POST", "/contacts/search", `{"email":"ana@example.com"}`)
	g.Backend("GET", "/users/ana/timeline", "")
	g.Backend("GET", "/users/ana/export", "")
	g.Backend("POST", "/users/ana/notifications/"+id+"/resend", `{"via":["webpush"]}`)
	g.Backend("POST", "/users/ana/resubscribe", "")

	for _, args := range [][]string{{"ana@example.com"}, {"nobody@example.com"}, {"nobody@example.com", id}} {
		code, out := runExplain(t, append(args, "--admin-listen="+g.AdminURL, "--api-key="+gatewaytest.Key))
		if code != 0 {
			t.Errorf("%q: exit code %d: %s", args, code, out)
		}
	}

	g.Backend("GET", "/users/ana/inbox", "")
	for _, path := range []string{"/users/ana/inbox", "/users/ana/inbox", "/users/bo/inbox/counts"} {
		g.Do("GET", path, "", "Authorization: Bearer "+supportKey)
	}

	g.Backend("DELETE", "/users/ana", "")
	eventually(t, "the last line", func() bool { return strings.Contains(g.Log(), `"action":"erase"`) })

	var got []string
	for _, m := range regexp.MustCompile(`"msg":"audit".*"action":"(\w+)","key":"backend","user":"ana"`).FindAllStringSubmatch(g.Log(), -1) {
		got = append(got, m[1])
	}

	if want := strings.Fields("search timeline export resend resubscribe search timeline erase"); !slices.Equal(got, want) {
		t.Errorf("the actions are %v, want %v", got, want)
	}
	for _, userID := range []string{"ana", "bo"} {
		if strings.Count(g.Log(), `"action":"inbox","key":"maria","user":"`+userID+`"`) != 1 {
			t.Errorf("the log does not say once who has read the inbox of %s:\n%s", userID, g.Log())
		}
	}
	if strings.Contains(g.Log(), "@example.com") {
		t.Errorf("the log has an address:\n%s", g.Log())
	}
}
