package e2e

import (
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func TestUsersAreFoundByTheirAddress(t *testing.T) {
	t.Parallel()
	const supportKey = "0123456789abcdef-support"
	r := redistest.Start(t)
	g := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), patientWithRedis,
		"HERALD_API_KEYS=backend:"+gatewaytest.Key+",sam:"+supportKey+":support")...)

	for userID, address := range map[string]string{
		"ana": "Ana@example.com", "bob": "team@example.com", "cy": "team@example.com",
		"dee": "id@example.com", "id@example.com": "other@example.com",
	} {
		g.Backend("PUT", "/users/"+userID+"/contact", `{"email":"`+address+`"}`)
	}

	search := func(body string) gatewaytest.Answer {
		return g.Do("POST", "/contacts/search", body, "Authorization: Bearer "+supportKey)
	}
	eventually(t, "a complete index", func() bool { return strings.Contains(search(`{"email":"a@b.c"}`).Body, `"complete":true`) })

	for body, want := range map[string]string{
		`{"email":" ana@EXAMPLE.com "}`: `{"userIds":["ana"],"complete":true}`,
		`{"email":"example.com"}`:       `{"userIds":[],"complete":true}`,
	} {
		if got := strings.TrimSpace(search(body).Body); got != want {
			t.Errorf("%s: got %s, want %s", body, got, want)
		}
	}
	for _, body := range []string{`[]`, `{}`, `{"email":1}`, `{"email":" "}`, `{"email":"` + strings.Repeat("a", 255) + `"}`} {
		checkProblem(t, search(body), 400)
	}

	listener := "--admin-listen=" + g.AdminURL
	key := "--api-key=" + supportKey
	for _, c := range []struct {
		args []string
		env  string
		code int
		want string
	}{
		{[]string{"ana@example.com", key}, "", 0, "Email: Ana@example.com"},
		{[]string{"ana@example.com"}, "HERALD_API_KEYS=sam:" + supportKey + ":support", 0, "the user ana."},
		{[]string{"to=<ana@example.com>, status=sent", key}, "", 0, "the user ana."},
		{[]string{"mailto:ana%40example.com", key}, "", 0, "the user ana."},
		{[]string{"ａｎａ＠ｅｘａｍｐｌｅ．ｃｏｍ", key}, "", 0, "the user ana."},
		{[]string{"id@example.com", key}, "", 0, "Email: other@example.com"},
		{[]string{"team@example.com", key}, "", 2, "bob, cy"},
		{[]string{"nobody@example.com", key}, "", 0, "No contact has this address"},
		{[]string{"ana@example.com"}, "", 2, "needs an API key"},
		{[]string{"ana@example.com"}, "REDIS_URL=" + r.URL(), 0, "Email: Ana@example.com"},
		{[]string{"to=<ana@example.com>,\tstatus=sent"}, "REDIS_URL=" + r.URL(), 0, "the user ana."},
	} {
		code, out := runExplain(t, append(c.args, listener), strings.Fields(c.env)...)
		if code != c.code || !strings.Contains(out, c.want) {
			t.Errorf("%q: exit code %d, want %d and %q in:\n%s", c.args, code, c.code, c.want, out)
		}
	}

	for _, address := range []string{"ana@", "team@", "nobody@"} {
		if strings.Contains(strings.ToLower(g.Log()), address) {
			t.Errorf("the log has %s", address)
		}
	}
}
