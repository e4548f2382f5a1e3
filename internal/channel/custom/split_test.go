package custom_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
)

func TestDigestThatGets413IsSplit(t *testing.T) {
	a := startApp(t)
	a.respondWith(func(m message, _ http.Header) int {
		if len(m.Data.Notifications) > 2 || slices.ContainsFunc(m.Data.Notifications, isHuge) {
			return http.StatusRequestEntityTooLarge
		}

		return http.StatusNoContent
	})

	const inDigest = `"fallback":{"after":1,"unless":"read","via":["sms"],"digest":1}`
	var fitting []string
	var huge string

	gatewaytest.WhilePaused(t, a.g, func() {
		for i, more := range []string{``, `"group":{"key":"g"},`, `"group":{"key":"g"},`, `"collapseKey":"k",`, ``, ``} {
			fitting = append(fitting, a.notify("ana", fmt.Sprintf(`"message":"%d",%s%s`, i, more, inDigest)))
		}
		huge = a.notify("ana", `"message":"huge",`+inDigest)
	})

	for _, id := range fitting {
		a.awaitStep("ana", id, "sms", "sent")
	}
	a.awaitStep("ana", huge, "sms", "rejected")

	var texts []string
	ids := map[string]bool{}
	for _, m := range a.messages() {
		if ids[m.ID] {
			t.Errorf("two requests have the webhook-id %s", m.ID)
		}
		ids[m.ID] = true

		for _, frame := range m.Data.Notifications {
			var n struct{ Message string }
			_ = json.Unmarshal(frame, &n) // the list of texts shows a broken frame

			if m.Status == http.StatusNoContent {
				texts = append(texts, n.Message)
			}
		}
	}

	slices.Sort(texts)
	if got := strings.Join(texts, " "); got != "0 2 3 4 5" {
		t.Errorf("the app has accepted %s", got)
	}
}

func isHuge(frame json.RawMessage) bool { return strings.Contains(string(frame), "huge") }
