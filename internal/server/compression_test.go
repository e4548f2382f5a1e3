package server

import (
	"strings"
	"testing"
)

// An inbox has other people's text beside secrets, so its compressed length would reveal them.
func TestInboxIsNotCompressed(t *testing.T) {
	h := newTestServer(t)
	text := strings.Repeat("x", 2000)
	for range 20 {
		h.publish("u", `"`+text+`"`)
	}

	for path, header := range map[string][]string{"/inbox": h.asUser(), "/poll?wait=0&since=0": h.asUser(), "/users/u/inbox": nil} {
		response, body := h.request("GET", path, "", append(header, "Accept-Encoding", "gzip, deflate, br, zstd")...)

		encoding := response.Header.Get("Content-Encoding")
		if encoding != "" || !strings.Contains(body, text) {
			t.Errorf("%s has the encoding %q: %.100q", path, encoding, body)
		}
	}
}
