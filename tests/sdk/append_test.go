package sdk_test

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"herald/sdk"
)

func appendRoutes(s *scene) {
	about := strings.Repeat("n", 255)
	acme := with{"workspace": "acme"}

	s.ok("updateLive", obj{"about": about, "workspace": "acme", "message": "first"})

	addition := obj{"about": about, "workspace": "acme", "append": list{nil, obj{"n": 1}}, "id": "own", "ttl": 600}
	seq := s.ok("appendLive", addition).is(obj{"ok": true, "duplicate": nil}).at("seq").v
	s.ok("appendLive", addition).is(obj{"ok": true, "seq": seq, "duplicate": true})
	s.ok("getLive", about, acme).is(obj{"seq": seq, "message": nil, "messages": list{"first", nil, obj{"n": 1}}, "trimmed": nil})

	s.ok("writeLive", about, list{"written"}, with{"workspace": "acme", "ttl": 600})
	s.ok("getLive", about, acme).at("messages.3").is("written")

	s.ok("updateLive", obj{"about": about, "workspace": "acme", "message": "whole"})
	s.ok("getLive", about, acme).is(obj{"message": "whole", "messages": nil})
}

func appendRetries(s *scene) {
	addition := obj{"about": "appended", "append": list{1}}

	s.proxy.DropReplies(1, "HTTP/1.1 200")
	s.ok("appendLive", addition).is(obj{"duplicate": true})
	s.isOneAppend(s.sent(2))

	s.stub(problem(429, "rate_limited"), problem(503, "unconfirmed"))
	s.ok("appendLive", addition).is(obj{"duplicate": nil})
	s.isOneAppend(s.sent(3))

	s.ok("getLive", "appended").is(obj{"messages": list{1, 1}})
}

func (s *scene) isOneAppend(attempts []request) {
	s.Helper()

	for _, r := range attempts {
		if r.body != attempts[0].body || r.fields()["id"] == nil {
			s.Errorf("an attempt has %s, and the first %s", r.body, attempts[0].body)
		}
	}
}

func (r request) fields() obj { return convert[obj](json.RawMessage(r.body)) }

func writerOrder(s *scene) {
	messages := names(strings.Repeat("é", 200), 500)

	s.stub(problem(503, "unavailable"), problem(429, "backlog_full"))
	s.proxy.DropReplies(2, "HTTP/1.1 200")
	s.ok("writeLive", "written", messages, with{"ttl": 600})

	ids := map[any]bool{}
	for _, r := range s.sent(-1) {
		ids[r.fields()["id"]] = true
		value{s.T, r.fields()}.is(obj{"about": "written", "workspace": nil, "ttl": 600})
	}

	// The messages fill four requests, and the first message may go alone.
	if len(ids) > 5 {
		s.Errorf("%d appends for %d messages", len(ids), len(messages))
	}

	s.ok("getLive", "written").is(obj{"messages": messages, "trimmed": nil})
}

// largestMessages checks that the writer and the gateway count bytes in the same way.
func largestMessages(s *scene) {
	largest := "<é&>" + strings.Repeat("x", 64<<10-len(`["<é&>"]`))

	s.fails("too_large", "writeLive", "largest", list{largest + "x"})
	s.sent(0)
	s.fails("too_large", "appendLive", obj{"about": "largest", "append": list{largest + "x"}}).is(obj{"status": 413})

	// With 100 bytes for each request, 512 KiB have room for seven of the eight.
	s.ok("writeLive", "largest", slices.Repeat(list{largest}, 8))
	s.ok("getLive", "largest").is(obj{"messages": slices.Repeat(list{largest}, 7), "trimmed": true})
}

func writerFailure(s *scene) {
	threeRequests := names(strings.Repeat("x", 40<<10), 3)

	s.stub(problem(400, "bad_request"))
	s.fails("bad_request", "writeLive", "failed", threeRequests).is(obj{"status": 400})
	s.sent(1)

	s.client["retryFor"] = 1
	s.stub(slices.Repeat([]http.HandlerFunc{problem(503, "unavailable")}, 100)...)
	s.fails("unavailable", "writeLive", "failed", threeRequests)
	s.isOneAppend(s.sent(-1))
}

// writeLive is the drivers' method of that name in Go.
func writeLive(ctx context.Context, client *sdk.Client, c call) error {
	writer := client.LiveWriter(ctx, c.Args[0].(string), convert[sdk.LiveWriterOptions](inNanoseconds(c.Options)))

	for _, message := range convert[list](c.Args[1]) {
		if err := writer.Write(message); err != nil {
			return err
		}
	}

	return writer.Close()
}

func TestLiveWriterOfPython(t *testing.T) {
	t.Parallel()

	p := &project{t: t, dir: "testdata", env: pythonSDK()}
	p.run(python(t), "live_writer.py")
}
