package server

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"herald/limiter"
)

func TestLargeRequestsCountSeveralTimes(t *testing.T) {
	t.Parallel()
	const limit = 12
	h := newTestServer(t, func(p *testOptions) { p.own = limiter.Limit{N: limit, Per: 24 * time.Hour} })
	large := `"` + strings.Repeat("x", 65_000) + `"`
	for name, c := range map[string]struct {
		message            string
		count              int
		update             bool
		method, path, body string
		admitted           int
	}{
		"a default page":  {`"hi"`, 50, false, "GET", "/inbox", "", limit},
		"a large page":    {large, 3, false, "GET", "/inbox", "", limit / 4},
		"an empty page":   {large, 3, false, "GET", "/inbox?unread=false", "", limit / 4},
		"a poll":          {large, 3, false, "GET", "/poll?wait=0&since=0", "", limit / 4},
		"missed changes":  {large, 3, true, "GET", "/poll?wait=0&changed=1&since=LAST", "", limit / 4},
		"one mark":        {`"hi"`, 1, false, "POST", "/inbox/state", `{"ids":[LAST],"read":true}`, limit},
		"a hundred marks": {`"hi"`, 1, false, "POST", "/inbox/state", `{"ids":[` + strings.Repeat("1,", 99) + `LAST],"read":true}`, 2},
	} {
		user, last := strings.ReplaceAll(name, " ", "-"), ""
		for range c.count {
			last = fmt.Sprint(h.publish(user, c.message))
			if c.update {
				h.request("PATCH", "/users/"+user+"/notifications/"+last, `{"message":`+c.message+`}`)
			}
		}
		fill, cookie := strings.NewReplacer("LAST", last), h.cookie(user)
		for n := range c.admitted + 1 {
			want := 200
			if n == c.admitted {
				want = 429
			}
			resp, body := h.request(c.method, fill.Replace(c.path), fill.Replace(c.body), "Authorization", "", "Cookie", cookie, "Origin", h.url)
			if resp.StatusCode != want {
				t.Errorf("%s, request %d: %d %.100s, want %d", name, n+1, resp.StatusCode, body, want)
			}
		}
		if resp, _ := h.request("GET", "/users/"+user+"/inbox", ""); resp.StatusCode != 200 {
			t.Errorf("%s: the backend gets %d", name, resp.StatusCode)
		}
	}
}
