package attack

import (
	"strings"
	"testing"
)

// testOrigins: a page of another site cannot use its visitor's cookies (CSWSH, CSRF), nor read an
// answer.
func testOrigins(t *testing.T, g *target) {
	cookie, token := g.alice.Cookie(), bearer("alice")
	const evil, fetched = "Origin: https://evil.example", "Sec-Fetch-Site: "
	read := func(path string, header ...string) string {
		return g.send("POST", path, `{"upTo":1}`, append(header, cookie)...)
	}
	g.try(t, []row{
		{"own page", g.upgrade("/ws", cookie, g.own), "101"},
		{"own page with a token", g.upgrade("/ws", token, g.own), "101"},
		{"no Origin, as a program sends it", g.upgrade("/ws", cookie), "101"},

		{"foreign page", g.upgrade("/ws", cookie, evil), "403 origin_not_allowed"},
		{"foreign page with a token", g.upgrade("/ws", token, evil), "403 origin_not_allowed"},
		{"without Origin, but cross-site", g.upgrade("/ws", cookie, fetched+"cross-site"), "403 origin_not_allowed"},
		{"without Origin, but same-site", g.upgrade("/ws", cookie, fetched+"same-site"), "403 origin_not_allowed"},
		{"sandboxed frame", g.upgrade("/ws", cookie, "Origin: null"), "403 origin_not_allowed"},
		{"empty Origin", g.upgrade("/ws", cookie, "Origin:"), "403 origin_not_allowed"},
		{"https for http", g.upgrade("/ws", cookie, strings.Replace(g.own, "http:", "https:", 1)), "403 origin_not_allowed"},
		{"ws for http", g.upgrade("/ws", cookie, strings.Replace(g.own, "http:", "ws:", 1)), "403 origin_not_allowed"},
		{"another port", g.upgrade("/ws", cookie, "Origin: http://127.0.0.1:1"), "403 origin_not_allowed"},
		{"no port", g.upgrade("/ws", cookie, "Origin: http://127.0.0.1"), "403 origin_not_allowed"},
		{"own host as a prefix", g.upgrade("/ws", cookie, g.own+".evil.example"), "403 origin_not_allowed"},
		{"own host as a user name", g.upgrade("/ws", cookie, g.own+"@evil.example"), "403 origin_not_allowed"},
		{"own host with a user name", g.upgrade("/ws", cookie, strings.Replace(g.own, "://", "://x@", 1)), "403 origin_not_allowed"},
		{"own host behind a space", g.upgrade("/ws", cookie, "Origin: https://evil.example "+g.URL), "403 origin_not_allowed"},
		{"browser extension", g.upgrade("/ws", cookie, strings.Replace(g.own, "http:", "chrome-extension:", 1)), "403 origin_not_allowed"},
		{"trailing slash", g.upgrade("/ws", cookie, g.own+"/"), "403 origin_not_allowed"},
		{"the address as an integer", g.upgrade("/ws", cookie, strings.Replace(g.own, "127.0.0.1", "2130706433", 1)), "403 origin_not_allowed"},
		{"two Origins", g.upgrade("/ws", cookie, g.own, evil), "400 bad_request"},
		{"two equal Origins", g.upgrade("/ws", cookie, g.own, g.own), "400 bad_request"},
		{"X-Forwarded-Host of an attacker", g.upgrade("/ws", cookie, evil, "X-Forwarded-Host: evil.example", "X-Forwarded-Proto: https"), "403 origin_not_allowed"},

		{"events for a foreign page", g.get("/events", cookie, evil), "403 origin_not_allowed"},
		{"events in a foreign page's image", g.get("/events", cookie, "Referer: https://evil.example/"), "403 origin_not_allowed"},
		{"events, cross-site", g.get("/events", cookie, fetched+"cross-site"), "403 origin_not_allowed"},
		{"poll for a foreign page", g.get("/poll?wait=0", cookie, evil), "403 origin_not_allowed"},
		{"poll, cross-site", g.get("/poll?wait=0", cookie, fetched+"cross-site"), "403 origin_not_allowed"},
		{"watching events for a foreign page", g.send("POST", "/events", `{"watch":[{"about":"a"}]}`, cookie, evil), "403 origin_not_allowed"},
		{"watching poll for a foreign page", g.send("POST", "/poll?wait=0", `{"watch":[{"about":"a"}]}`, cookie, evil), "403 origin_not_allowed"},
		{"inbox for a foreign page", g.get("/inbox", cookie, evil), "403 origin_not_allowed"},

		{"form of a foreign page", read("/inbox/read", evil), "403 origin_not_allowed"},
		{"change without Origin", read("/inbox/read"), "403 origin_not_allowed"},
		{"seen without Origin", read("/inbox/seen"), "403 origin_not_allowed"},
		{"acknowledged without Origin", read("/inbox/ack"), "403 origin_not_allowed"},
		{"form encoded as text", read("/inbox/read", g.own, "Content-Type: text/plain"), "415 unsupported_media_type"},
		{"log out by a foreign page", g.head("DELETE", "/sessions/current", cookie, evil), "403 origin_not_allowed"},
		{"log out without Origin", g.head("DELETE", "/sessions/current", cookie), "403 origin_not_allowed"},
		{"log out by a link", g.get("/sessions/current?_method=DELETE", cookie), "200"},
		{"method in a header", g.get("/sessions/current", cookie, "X-HTTP-Method-Override: DELETE"), "200"},
	})
	t.Run("a foreign page may read no answer", func(t *testing.T) {
		for _, method := range []string{"GET", "OPTIONS"} {
			a := g.For(t).Do(method, "/inbox", "", cookie, evil, "Access-Control-Request-Method: GET")
			if v := a.Header.Get("Access-Control-Allow-Origin") + a.Header.Get("Access-Control-Allow-Credentials"); v != "" {
				t.Errorf("%s: CORS allows %q", method, v)
			}
		}
	})
}

// testSessions: a session cookie is worth something only whole, live and alone.
func testSessions(t *testing.T, g *target) {
	over := g.CreateSession("alice")
	g.Backend("DELETE", "/sessions/"+over.Handle, "")
	id := g.alice.SessionID
	ws := func(header ...string) string { return g.upgrade("/ws", append(header, g.own)...) }
	g.try(t, []row{
		{"among others", ws("Cookie: a=b; sid=" + id + "; c=d"), "101"},
		{"beside one that is over", ws("Cookie: sid=" + over.SessionID + "; sid=" + id), "101"},
		{"beside a token of the same user", ws(g.alice.Cookie(), bearer("alice")), "101"},

		{"made up", ws("Cookie: sid=" + strings.Repeat("0", 64)), "401 unauthorized"},
		{"empty", ws("Cookie: sid="), "401 unauthorized"},
		{"revoked", ws(over.Cookie()), "401 unauthorized"},
		{"its handle", ws("Cookie: sid=" + g.alice.Handle), "401 unauthorized"},
		{"half of it", ws("Cookie: sid=" + id[:32]), "401 unauthorized"},
		{"in upper case", ws("Cookie: sid=" + strings.ToUpper(id)), "401 unauthorized"},
		{"a pattern", ws("Cookie: sid=*"), "401 unauthorized"},
		{"a Redis key", ws("Cookie: sid=user:{alice}:state"), "401 unauthorized"},
		{"a command of Redis", ws("Cookie: sid=x\tKEYS\t*"), "401 unauthorized"},
		{"of 5,000 bytes", ws("Cookie: sid=" + strings.Repeat("a", 5000)), "401 unauthorized"},
		{"name in upper case", ws("Cookie: SID=" + id), "401 unauthorized"},
		{"name with a prefix", ws("Cookie: xsid=" + id), "401 unauthorized"},
		{"behind ten others", ws("Cookie: sid=a; sid=b; sid=c; sid=d; sid=e; sid=" + id), "401 unauthorized"},
		{"in the query", g.upgrade("/ws?sid="+id, g.own), "401 unauthorized"},
		{"as a token", ws("Authorization: Bearer " + id), "401 unauthorized"},
		{"with a bad token", ws(g.alice.Cookie(), "Authorization: Bearer x.y.z"), "401 unauthorized"},
		{"as a ticket", g.upgrade("/ws?ticket="+id, g.own), "401 unauthorized"},

		{"planted beside another user's", ws("Cookie: sid=" + id + "; sid=" + g.bob.SessionID), "400 two_users"},
		{"with another user's token", ws(g.alice.Cookie(), bearer("bob")), "400 two_users"},
		{"with another user's token in a link", g.upgrade("/ws?token="+token("bob"), g.alice.Cookie(), g.own), "400 two_users"},
		{"with another user's subprotocol", ws(g.alice.Cookie(), "Sec-WebSocket-Protocol: herald.v1, bearer."+token("bob")), "400 two_users"},
		{"a link logs no one in to the inbox", g.get("/inbox?token=" + token("bob")), "401 unauthorized"},
	})
}
