package custom_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func pauseForAnHour() string {
	return fmt.Sprintf(`{"pausedUntil":%q}`, time.Now().Add(time.Hour).Format(time.RFC3339))
}

func TestAPauseSkipsOneStepAndHoldsTheOther(t *testing.T) {
	a := startApp(t)
	a.call("PATCH", "/users/ana/preferences", pauseForAnHour())

	id := a.notify("ana", steps("read", "read"))
	a.awaitStep("ana", a.notify("ana", `"urgency":"high",`+viaSMS), "sms", "sent")

	await.True(t, "the text message to be skipped", func() bool {
		step := (*a.timeline("ana", id).Channels)["sms"]

		return step.State == "skipped" && step.Reason == "user_paused"
	})
	a.awaitStep("ana", id, "email", "user_paused")

	a.call("PATCH", "/users/ana/preferences", `{"pausedUntil":null}`)
	a.awaitStep("ana", id, "email", "sent")

	if n := len(a.messages()); n != 1 {
		t.Errorf("the app got %d messages, want only the urgent one", n)
	}
}

func TestIntegrationKillsDuringAPauseLoseNothing(t *testing.T) {
	for _, topology := range []redistest.Topology{"", "cluster"} {
		t.Run(string(topology), func(t *testing.T) {
			t.Parallel()

			a := newApp(t)
			server := redistest.StartTopology(t, topology, "--appendonly", "yes", "--appendfsync", "always")
			settings := a.settings("REDIS_URL=" + server.URL())
			node := gatewaytest.Start(t, gatewaytest.Settings(server.URL(), settings...)...)

			node.Backend("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)
			node.Backend("PATCH", "/users/ana/preferences", pauseForAnHour())

			const fallback = `"fallback":{"after":1,"via":["email"]%s}`
			notifications := map[string]string{
				"Plain":     fmt.Sprintf(fallback, ""),
				"Digested":  fmt.Sprintf(fallback, `,"digest":1`),
				"Grouped":   `"group":{"key":"g"},` + fmt.Sprintf(fallback, ""),
				"Scheduled": `"delay":1,` + fmt.Sprintf(fallback, ""),
				"Exported":  `"inbox":false`,
			}
			for text, fields := range notifications {
				node.PublishBody(fmt.Sprintf(`{"userId":"ana","message":%q,%s}`, text, fields))
			}

			await.True(t, "the pause to hold all of them", func() bool {
				return strings.Count(node.Backend("GET", "/users/ana/timeline", "").Body, `"reason":"user_paused"`) >= len(notifications)
			})

			node.Kill()
			server.Kill()
			server.Restart()
			a.g = apptest.Start(t, settings...)

			if n := len(a.mail.Messages()); n > 0 {
				t.Fatalf("%d emails during the pause", n)
			}

			await.True(t, "the resume", func() bool {
				return a.g.Backend("PATCH", "/users/ana/preferences", `{"pausedUntil":null}`).Status == 200
			})

			for text := range notifications {
				await.True(t, "an email with "+text, func() bool { return strings.Contains(strings.Join(a.mail.Messages(), ""), text) })
			}
		})
	}
}

func TestAnUrgentEventTakesItsGroupsMessagePastAPause(t *testing.T) {
	a := startApp(t)
	a.call("PATCH", "/users/ana/preferences", pauseForAnHour())

	const fallback = `"fallback":[{"after":2,"via":["sms"]},{"after":3600,"via":["email"]}]`

	urgent := a.notify("ana", `"group":{"key":"a"},"urgency":"high",`+fallback)
	a.notify("ana", `"group":{"key":"a"},`+fallback)
	a.notify("ana", `"group":{"key":"b"},`+fallback)

	a.awaitStep("ana", urgent, "sms", "sent")
	await.True(t, "the other group's message to be skipped", func() bool {
		return strings.Contains(a.call("GET", "/users/ana/timeline", "").Body, "because the user had paused notifications")
	})

	for _, m := range a.messages() {
		if m.Data.Urgency != "high" {
			t.Errorf("during the pause, the app got %+v", m.Data)
		}
	}
}
