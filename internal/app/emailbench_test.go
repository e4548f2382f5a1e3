package app_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// BenchmarkBodyLoop sends 20,000 bodies of 4 KB, and reports Redis's memory at its peak, once it has levelled off, and
// after a discard. Run it with -benchtime 1x.
func BenchmarkBodyLoop(b *testing.B) {
	for name, to := range map[string]string{"user": `"userId":"u0"`, "topic": `"topics":["five"]`} {
		b.Run(name, func(b *testing.B) {
			server := redistest.Start(b)
			rdb := server.Client()
			g := apptest.Start(b, "REDIS_URL="+server.URL(), "HERALD_PUBLISH_LIMIT=1000000/1s")
			g.Backend("POST", "/topics/five/members", `{"add":["u0","u1","u2","u3","u4"]}`)

			megabytes := func() float64 {
				used, _ := strconv.ParseFloat(rdb.InfoMap(b.Context(), "memory").Item("Memory", "used_memory"), 64)

				return used / 1e6
			}
			awaitBodies := func(most int) {
				await.True(b, "a sweep", func() bool { return len(rdb.Keys(b.Context(), "email1:{*}").Val()) <= most })
			}

			peak := 0.0
			for i := range 20_000 {
				if a := g.Backend("POST", "/notify", loopRequest(to+`,"kind":"loop"`)); a.Status >= 300 {
					b.Fatal(a.Status, a.Body)
				}
				if i%100 == 0 {
					peak = max(peak, megabytes())
				}
			}
			b.ReportMetric(peak, "MB-peak")

			awaitBodies(2500)
			b.ReportMetric(megabytes(), "MB-level")

			g.Backend("POST", "/sending/discard", `{"workspace":null,"kind":"loop"}`)
			awaitBodies(0)
			b.ReportMetric(megabytes(), "MB-discarded")
		})
	}
}

// BenchmarkEmailOnlyDigest reports the Redis commands for each email-only notification of one digest, from its publish
// to its email. Run it with -benchtime 1x.
func BenchmarkEmailOnlyDigest(b *testing.B) {
	for _, bodies := range []string{"equal", "different"} {
		for _, count := range []int{100, 1000} {
			b.Run(fmt.Sprint(bodies, "/", count), func(b *testing.B) { b.ReportMetric(commandsPerDigestItem(b, count, bodies), "commands/item") })
		}
	}
}

func commandsPerDigestItem(b *testing.B, count int, bodies string) float64 {
	server := redistest.Start(b)
	rdb := server.Client()
	mock := mailtest.StartMock(b, mailtest.MockOptions{})

	g := apptest.Start(b, mailSettings("smtp://"+mock.Addr, "REDIS_URL="+server.URL(), "HERALD_FLOOD_LIMIT=off")...)
	g.Backend("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)
	rdb.ConfigResetStat(b.Context())

	for i := range count {
		body := strings.Repeat("word ", 800)
		if bodies == "different" {
			body += strconv.Itoa(i)
		}

		g.Backend("POST", "/notify", fmt.Sprintf(`{"userId":"ana","inbox":false,"message":"Failed","email":{"html":%q},"fallback":{"after":1,"via":["email"],"digest":10}}`, body))
	}

	for sent := 0; sent == 0 || sent < len(mock.Messages()); time.Sleep(5 * time.Second) { // until no further email comes
		sent = len(mock.Messages())
	}
	b.ReportMetric(float64(len(mock.Messages())), "emails")

	commands, _ := strconv.ParseFloat(rdb.InfoMap(b.Context(), "stats").Item("Stats", "total_commands_processed"), 64)

	return commands / float64(count)
}
