package messaging_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
)

// From its third request on, internal/server/bulk.go serves a connection that sends only plain publishes.
func TestFastPathListsUsersAndObeysMutes(t *testing.T) {
	onEachRedis(t, func(s site) {
		s.call("PUT", "/users/muter/inbox/mutes/issue:17", "")

		conn, err := net.Dial("tcp", strings.TrimPrefix(s.URL, "http://"))
		if err != nil {
			s.t.Fatal(err)
		}
		defer conn.Close()
		responses := bufio.NewReader(conn)

		users := []string{"first", "second", "ana", "muter", "auth0|{bo}", "ana", "muter"}
		for _, userID := range users {
			body := fmt.Sprintf(`{"userId":%q,"about":"issue:17","ref":1,"message":"a"}`, userID)
			const head = "POST /notify HTTP/1.1\r\nHost: herald\r\n%s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n"
			_, _ = fmt.Fprintf(conn, head+"%s", gatewaytest.BearerKey, len(body), body) // ReadResponse fails too

			response, err := http.ReadResponse(responses, nil)
			if err != nil {
				s.t.Fatal(err)
			}
			text, _ := io.ReadAll(response.Body)
			_ = response.Body.Close()

			skipped := strings.Contains(string(text), `"skipped":"muted"`)
			if response.StatusCode != http.StatusOK || skipped != (userID == "muter") {
				s.t.Fatalf("%s: %s %s", userID, response.Status, text)
			}
		}

		s.lists("/users/ana/inbox?about=issue:17&ref=1", "a a")
		s.lists("/users/muter/inbox", "")
		s.call("DELETE", "/notifications?about=issue:17", "", `{"recalled":5}`)
	})
}
