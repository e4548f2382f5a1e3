package e2e

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// BenchmarkEmailContentMemory measures what the field email adds to a publish for 200 readers. Its body is 8 KB of
// the manual's prose.
func BenchmarkEmailContentMemory(b *testing.B) {
	const publishes, readers = 500, 200 // many, because a log grows in steps of 4 KB

	prose, err := os.ReadFile("../../docs/email.md")
	if err != nil {
		b.Fatal(err)
	}

	html := strings.ReplaceAll(string(prose), "\n\n", "</p><p>")[:8000]
	own := map[string]any{}

	var users []string
	for i := range readers {
		users = append(users, fmt.Sprint("user-", i))
		own[users[i]] = map[string]string{"replyTo": "reply+" + strings.Repeat(rand.Text(), 3) + "@app.example.com"}
	}

	measure := func(email any) float64 {
		server := redistest.StartAlone(b)
		g := gatewaytest.Start(b, gatewaytest.Settings(server.URL(), patientWithRedis, "HERALD_PUBLISH_LIMIT=off")...)
		defer g.Stop()

		for ref := range publishes {
			body, _ := json.Marshal(map[string]any{"userIds": users, "about": "issue:17", "ref": ref, "message": "Bo commented", "email": email})
			g.PublishBody(string(body))
		}

		return float64(redistest.StoredBytes(b, server.Client())) / publishes
	}

	for b.Loop() {
		withBody := measure(map[string]any{"html": html})

		b.ReportMetric(withBody-measure(nil), "bytes/body")
		b.ReportMetric((measure(map[string]any{"html": html, "readers": own})-withBody)/readers, "bytes/reader")
	}
}
