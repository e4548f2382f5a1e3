//go:build linux

package live_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/coder/websocket"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

const crowd = 5000

func startForACrowd(b *testing.B) (*gatewaytest.Gateway, *redistest.Server) {
	b.Helper()

	server := redistest.Start(b)
	settings := gatewaytest.Settings(server.URL(), public, "HERALD_MAX_CONNECTIONS_PER_ADDRESS=0", "HERALD_USER_REQUEST_LIMIT=off",
		"HERALD_CONNECT_RATE=off", "HERALD_PING=10m")

	return gatewaytest.Start(b, settings...), server
}

// numberAfter returns the number that follows a pattern in a text, or 0.
func numberAfter(pattern, text string) float64 {
	match := regexp.MustCompile(pattern + `\s*(\d+)`).FindStringSubmatch(text)
	if match == nil {
		return 0
	}

	number, _ := strconv.ParseFloat(match[1], 64)

	return number
}

func dialCrowd(b *testing.B, url func(i int) string) (conns []*websocket.Conn) {
	b.Helper()

	for i := range crowd {
		conn, _, err := websocket.Dial(b.Context(), url(i), nil) //nolint:bodyclose // Dial closes it
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { _ = conn.CloseNow() })

		conn.SetReadLimit(-1)
		_, _, _ = conn.Read(b.Context()) // hello
		conns = append(conns, conn)
	}

	return conns
}

// BenchmarkCatchUp has 5,000 visitors ask for a full list at the same moment. Run it with -benchtime 1x.
func BenchmarkCatchUp(b *testing.B) {
	for _, transport := range []string{"ws", "poll"} {
		for _, size := range []int{400, 8000} {
			b.Run(fmt.Sprintf("%s/%d bytes", transport, size), func(b *testing.B) { catchUp(b, transport, size) })
		}
	}
}

func catchUp(b *testing.B, transport string, size int) {
	g, server := startForACrowd(b)

	var last reply
	for range (512 << 10) / size {
		g.Backend("POST", "/live", fmt.Sprintf(`{"about":"lot:1","append":["%0*d"]}`, size, 0)).Decode(b, &last)
	}

	var conns []*websocket.Conn
	if transport == "ws" {
		conns = dialCrowd(b, func(int) string { return g.URL + "/ws?visitor" })
	}

	memory := func(field string) float64 {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", g.PID()))

		return numberAfter(field, string(status)) / 1024
	}
	before := memory("VmRSS:")

	rdb := server.Client()
	rdb.ConfigResetStat(b.Context())
	b.ResetTimer()

	var pages sync.WaitGroup
	for i := range crowd {
		if conns != nil {
			pages.Go(func() { readList(b, conns[i], last.Seq) })
		} else {
			pages.Go(func() { pollList(b, g.URL, last.Seq) })
		}
	}
	pages.Wait()

	stats := rdb.Info(b.Context(), "all").Val()

	b.ReportMetric(before, "start-MiB")
	b.ReportMetric(memory("VmHWM:"), "peak-MiB")
	b.ReportMetric(numberAfter("cmdstat_lrange:calls=", stats), "list-reads")
	b.ReportMetric(numberAfter("cmdstat_zmscore:calls=", stats), "checks")
	b.ReportMetric(numberAfter("total_net_output_bytes:", stats)/1024, "Redis-KiB")
}

func readList(b *testing.B, conn *websocket.Conn, last int64) {
	err := conn.Write(b.Context(), websocket.MessageText, []byte(`{"type":"watch","about":"lot:1"}`))
	want := fmt.Sprintf(`"seq":%d,`, last)

	for head := make([]byte, 60); err == nil && !strings.Contains(string(head), want); {
		var frame io.Reader

		_, frame, err = conn.Reader(b.Context())
		if err == nil {
			_, _ = io.ReadFull(frame, head)
			_, err = io.Copy(io.Discard, frame)
		}
	}

	if err != nil {
		b.Error(err)
	}
}

func pollList(b *testing.B, url string, last int64) {
	for have := int64(0); have != last; {
		body := fmt.Sprintf(`{"watch":[{"about":"lot:1","seq":%d,"answered":%t}]}`, have, have != 0)
		request, _ := http.NewRequestWithContext(b.Context(), "POST", url+"/poll?visitor", strings.NewReader(body))
		request.Header.Set("Content-Type", "application/json")

		response, err := http.DefaultClient.Do(request)
		if err != nil {
			b.Error(err)
			return
		}

		text, _ := io.ReadAll(response.Body)
		_ = response.Body.Close()

		if at := strings.LastIndex(string(text), `"seq":`); at >= 0 {
			_ = json.Unmarshal(text[at+len(`"seq":`):][:len(fmt.Sprint(last))], &have)
		}
	}
}

// BenchmarkIdleConnection reports the gateway's heap for each WebSocket. Run it with -benchtime 1x.
func BenchmarkIdleConnection(b *testing.B) {
	for name, query := range map[string]func(i int) string{
		"user":    func(i int) string { return "token=" + gatewaytest.UserToken(fmt.Sprint("user", i)) },
		"visitor": func(int) string { return "visitor" },
	} {
		b.Run(name, func(b *testing.B) {
			g, _ := startForACrowd(b)
			heap := func() float64 {
				g.Admin("/debug/pprof/heap?gc=1", gatewaytest.BearerKey)

				return numberAfter("# HeapAlloc =", g.Admin("/debug/pprof/heap?gc=1&debug=1", gatewaytest.BearerKey).Body)
			}

			before := heap()
			dialCrowd(b, func(i int) string { return g.URL + "/ws?" + query(i) })
			b.ReportMetric((heap()-before)/crowd, "B/connection")
		})
	}
}
