package attack

import (
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
)

// testLive sends invalid bodies and wrong credentials to the routes of live resources.
func testLive(t *testing.T, g *target) {
	update := func(fields string) string {
		return g.send("POST", "/live", `{"about":"a",`+fields+`}`, gatewaytest.BearerKey)
	}
	access := func(fields string) string {
		return g.send("POST", "/live/access", `{"about":"a",`+fields+`}`, gatewaytest.BearerKey)
	}
	poll := func(body string) string { return g.send("POST", "/poll?wait=0", body, bearer("watcher")) }

	users := func(n int) string { return `["live` + strings.Join(numbers(n), `","live`) + `"]` }
	watches := func(n int) string {
		return `{"watch":[{"about":"` + strings.Join(numbers(n), `"},{"about":"`) + `"}]}`
	}

	rows := []row{
		{"a message of 64 KiB", update(`"message":` + text(64<<10)), "200"},
		{"a message over 64 KiB", update(`"message":` + text(64<<10+1)), "413 too_large"},
		{"no message", update(`"version":1`), "400 bad_request"},
		{"a message of 100,000 levels", update(`"message":` + nested(100_000)), "400 bad_request"},
		{"a message with invalid UTF-8", update("\"message\":\"\xff\""), "400 bad_request"},
		{"a version above 2^53", update(`"message":1,"version":9007199254740993`), "400 bad_request"},
		{"a version with a fraction", update(`"message":1,"version":1.5`), "400 bad_request"},
		{"an update for 31 days", update(`"message":1,"ttl":"31d"`), "400 bad_request"},
		{"a misspelled workspace", update(`"message":1,"workspce":"acme"`), "400 bad_request"},

		{"an append of 64 KiB", update(`"append":[` + text(64<<10-2) + `]`), "200"},
		{"an append over 64 KiB", update(`"append":[` + text(32<<10) + `,` + text(32<<10) + `]`), "413 too_large"},
		{"an append of 30,000 messages", update(`"append":[` + strings.Repeat("0,", 29_999) + `0]`), "200"},
		{"an empty append", update(`"append":[ ]`), "400 bad_request"},
		{"an append of null", update(`"append":null`), "400 bad_request"},
		{"an append of a text", update(`"append":"[1]"`), "400 bad_request"},
		{"an append of an object", update(`"append":{"0":1}`), "400 bad_request"},
		{"an append with a last comma", update(`"append":[1,]`), "400 bad_request"},
		{"an append of 10,000 levels", update(`"append":[` + nested(10_000) + `]`), "400 bad_request"},
		{"an append with invalid UTF-8", update("\"append\":[\"\xff\"]"), "400 bad_request"},
		{"append twice", update(`"append":[1],"append":[2]`), "400 bad_request"},
		{"append and message", update(`"append":[1],"message":1`), "400 bad_request"},
		{"a message of null and append", update(`"message":null,"append":[1]`), "400 bad_request"},
		{"an append with version 0", update(`"append":[1],"version":0`), "400 bad_request"},
		{"an append for 31 days", update(`"append":[1],"ttl":"31d"`), "400 bad_request"},
		{"a message with an ID", update(`"message":1,"id":"a"`), "400 bad_request"},
		{"an ID of 128 bytes", update(`"append":[1],"id":` + text(128+2)), "200"},
		{"an ID of 129 bytes", update(`"append":[1],"id":` + text(129+2)), "400 bad_request"},
		{"an empty ID", update(`"append":[1],"id":""`), "400 bad_request"},
		{"an ID with a line break", update(`"append":[1],"id":"a\r\nb"`), "400 bad_request"},
		{"an ID that is an object", update(`"append":[1],"id":{}`), "400 bad_request"},
		{"an append without credentials", g.send("POST", "/live?visitor", `{"about":"lot:1","append":[1]}`), "401 unauthorized"},

		{"1,001 users", access(`"allow":` + users(1000) + `,"deny":["other"]`), "400 bad_request"},
		{"neither allow nor deny", access(`"viewers":true`), "400 bad_request"},
		{"users as a text", access(`"allow":"bob"`), "400 bad_request"},
		{"an empty user", access(`"deny":[""]`), "400 bad_request"},
		{"a grant for two days", access(`"allow":["bob"],"ttl":"2d"`), "400 bad_request"},

		{"a deletion without a resource", g.head("DELETE", "/live", gatewaytest.BearerKey), "400 bad_request"},
		{"a denial in an empty workspace", g.head("DELETE", "/users/bob/live?workspace=", gatewaytest.BearerKey), "400 bad_request"},

		{"200 watches", poll(watches(200)), "200"},
		{"201 watches", poll(watches(201)), "400 bad_request"},
		{"a watch without a resource", poll(`{"watch":[{}]}`), "400 bad_request"},
		{"watches that are not JSON", poll(`{"watch":`), "400 bad_request"},
		{"watches without credentials", g.send("POST", "/poll?wait=0", watches(1)), "401 unauthorized"},
	}

	for _, route := range []string{"POST /live", "POST /live/access", "GET /live?about=a", "DELETE /live?about=a", "DELETE /users/bob/live"} {
		method, path, _ := strings.Cut(route, " ")

		rows = append(rows,
			row{route + " with a key to publish", g.send(method, path, "", g.publish), "403 insufficient_scope"},
			row{route + " with a user's token", g.send(method, path, "", bearer("bob")), "403 insufficient_scope"})
	}

	g.try(t, rows)
}
