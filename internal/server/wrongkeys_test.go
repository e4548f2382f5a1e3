package server

import (
	"bytes"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestWrongKeysAreSummedUpOnceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		w := &wrongKeys{ctx: t.Context(), log: slog.New(slog.NewTextHandler(&log, nil))}

		expectWarnings := func(count int, last string) {
			t.Helper()
			synctest.Wait()

			w.mu.Lock()
			defer w.mu.Unlock()

			if strings.Count(log.String(), "level=WARN") != count || !strings.HasSuffix(log.String(), last+"\n") {
				t.Fatalf("want %d warnings, the last with %s:\n%s", count, last, &log)
			}
		}

		for range 300 {
			w.add(netip.MustParseAddr("127.0.0.2"))
		}
		time.Sleep(time.Minute - time.Second)
		expectWarnings(1, "client=127.0.0.2 count=1")

		time.Sleep(time.Hour)
		expectWarnings(2, "client=127.0.0.2 count=299")

		w.add(netip.MustParseAddr("127.0.0.3"))
		expectWarnings(3, "client=127.0.0.3 count=1")
	})
}
