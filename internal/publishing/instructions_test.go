package publishing

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
	"herald/limiter"
)

// BenchmarkInstructions counts what Redis executes for a publish, plain or as in normal use, for batches of several sizes. Other
// programs on the machine do not change the result. It needs valgrind.
func BenchmarkInstructions(b *testing.B) {
	valgrind, err := exec.LookPath("valgrind")
	if err != nil {
		b.Skip("valgrind is not installed")
	}
	out := filepath.Join(b.TempDir(), "callgrind")
	wrapper := filepath.Join(b.TempDir(), "redis-server")
	text := fmt.Sprintf("#!/bin/sh\nexec %q --tool=callgrind --callgrind-out-file=%q %q \"$@\"\n", valgrind, out, redistest.Program(b))
	if err := os.WriteFile(wrapper, []byte(text), 0o700); err != nil {
		b.Fatal(err)
	}
	b.Setenv("REDIS_SERVER", wrapper)
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: redistest.Start(b).Addr}, time.Minute))
	defer rdb.Close()
	subscriber := rdb.PSubscribe(b.Context(), "user:*:events") // as a gateway does
	defer subscriber.Close()
	go func() {
		for range subscriber.Channel() {
		}
	}()
	limit := limiter.New(rdb, "publish", limiter.Limit{N: 1e9, Per: time.Minute}, limiter.Options{})
	publisher := broker.New(rdb, broker.Options{Budget: time.Minute, Admit: limit.Lua(), IsHere: func(string) bool { return true }})
	server := regexp.MustCompile(`process_id:(\d+)`).FindStringSubmatch(rdb.Info(b.Context(), "server").Val())[1]
	control := func(b *testing.B, action string) {
		if text, err := exec.Command("callgrind_control", action, server).CombinedOutput(); err != nil {
			b.Fatalf("%v\n%s", err, text)
		}
	}
	message, sent, dumps := []byte(`"`+fmt.Sprintf("%0198d", 0)+`"`), 0, 0
	publish := func(b *testing.B, size int, normal bool) {
		var answers sync.WaitGroup
		for range size {
			answers.Add(1)
			sent++
			j := &broker.Job{Drafts: []notify.Draft{{UserID: strconv.Itoa(sent % 100), Message: message}}, AdmitKey: limit.Key("shop")}
			if normal {
				j.Drafts[0].Kind, j.Drafts[0].TTL = "order", time.Hour
				j.Idempotency = broker.Idempotency{Client: "shop", Key: strconv.Itoa(sent), Print: fmt.Sprintf("%064x", sent)}
			}
			publisher.Post(j, func(err error, _ bool) {
				if err != nil || !j.Admission.Asked {
					b.Errorf("%+v, %v", j.Admission, err)
				}
				answers.Done()
			})
		}
		publisher.Flush()
		answers.Wait()
	}
	for range 20 {
		publish(b, 10, false) // each user's first notification costs more
	}
	preferences, err := recipients.ParseDocument([]byte(`{"muted":["marketing.*","digest"],"quietHours":{"from":"03:00","to":"03:01","timezone":"Europe/Berlin"}}`))
	if err != nil {
		b.Fatal(err)
	}
	count := func(b *testing.B, size int, run func()) {
		control(b, "--zero")
		for b.Loop() {
			run()
		}
		control(b, "--dump")
		dumps++
		profile, err := os.ReadFile(fmt.Sprintf("%s.%d", out, dumps))
		total := regexp.MustCompile(`(?m)^(?:totals|summary): (\d+)`).FindSubmatch(profile)
		if err != nil || total == nil {
			b.Fatalf("no total in the profile: %v", err)
		}
		n, _ := strconv.ParseFloat(string(total[1]), 64)
		b.ReportMetric(n/float64(b.N*size), "instructions/publish")
	}
	for i, size := range []int{1, 4, 16, 1, 4, 16, 16} {
		normal, name := i >= 3, fmt.Sprintf("normal=%t/batch=%d", i >= 3, size)
		if i == 6 {
			name = "preferences/batch=16"
			for user := range 100 {
				publisher.Preferences().PutEach(b.Context(), []string{strconv.Itoa(user)}, []recipients.Document{preferences})
			}
		}
		b.Run(name, func(b *testing.B) { count(b, size, func() { publish(b, size, normal) }) })
	}
	for _, shape := range patternShapes {
		b.Run("patterns/"+shape.name, func(b *testing.B) {
			var d recipients.Document
			for i := 0; i < 200 && shape.pattern != nil; i++ {
				d.Muted = append(d.Muted, shape.pattern(i))
			}
			drafts := make([]notify.Draft, notify.MaxRecipients)
			for i := range drafts {
				drafts[i] = notify.Draft{UserID: fmt.Sprint(shape.name, i), Kind: strings.Repeat("k", notify.MaxKindBytes), Message: message}
				publisher.Preferences().PutEach(b.Context(), []string{drafts[i].UserID}, []recipients.Document{d})
			}
			run := func() {
				if receipts, _, err := publisher.Publish(b.Context(), drafts, broker.Idempotency{}); err != nil || receipts[0].ID == 0 {
					b.Fatalf("not stored: %v", err)
				}
			}
			run() // each user's first notification costs more
			count(b, len(drafts), run)
		})
	}
}

// patternShapes are ways in which 200 long patterns just miss a kind of 128 times k.
var patternShapes = []struct {
	name    string
	pattern func(i int) string
}{
	{"none", nil},
	{"numbered", func(i int) string { return fmt.Sprintf("%s%03d*", strings.Repeat("k", 124), i) }},
	{"lengths", func(i int) string { return fmt.Sprintf("%s%d*", strings.Repeat("k", 126-i%127), i/127) }},
	{"deepest", func(i int) string { // the kind takes the smaller branch at each of 7 forks
		pattern := []byte(strings.Repeat("k", 126) + "x*")
		for bit := range 8 {
			if i>>bit&1 == 1 || i >= 128 && bit == 0 {
				pattern[15*bit+14] = 'a'
			}
		}
		pattern[126] = byte('0' + i%2)
		return string(pattern)
	}},
}
