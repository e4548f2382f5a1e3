package server

import (
	"strings"
	"testing"
)

func TestRepeatedHeaderIsNamedAsTheCause(t *testing.T) {
	h := newTestServer(t)

	for header, value := range map[string]string{"Content-Type": "text/plain", "Content-Length": "3", "Host": "y"} {
		b := newBackend(t, h)
		b.send(request(header+": "+value+"\r\n", `{"userId":"u","message":1}`))

		if response, body := b.answer(); response.StatusCode != 400 || !strings.Contains(string(body), header+" headers; send only one") {
			t.Errorf("%s: %d %s", header, response.StatusCode, body)
		}
	}
}
