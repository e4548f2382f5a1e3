package live_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

const public = "HERALD_LIVE_PUBLIC=lot:*, status"

func visit(t *testing.T, g *apptest.Gateway) *page {
	t.Helper()

	return dialURL(t, g.URL+"/ws?visitor")
}

// post sends the fields of an update of a resource.
func post(t *testing.T, g *apptest.Gateway, about, fields string) reply {
	t.Helper()

	return call(t, g, "POST", "/live", fmt.Sprintf(`{"about":%q,%s}`, about, fields))
}

// stored returns the messages of GET /live as one text.
func stored(t *testing.T, g *apptest.Gateway, about string) string {
	t.Helper()

	got := call(t, g, "GET", "/live?about="+about, "")
	if got.Messages == nil {
		return "message " + string(got.Message)
	}

	text, _ := json.Marshal(got.Messages)

	return string(got.Message) + string(text)
}

// summary shows what a frame means for a list. Its numbers are positions in seqs, from 1.
func summary(frame reply, seqs []int64) string {
	position := map[int64]int{}
	for i, seq := range seqs {
		position[seq] = i + 1
	}

	text := fmt.Sprintf("%d>%d %s%s", position[frame.Prev], position[frame.Seq], string(frame.Message), string(frame.Append))
	if frame.Reset {
		text += fmt.Sprint(" reset to ", position[frame.Last])
	}
	if frame.Trimmed {
		text += " trimmed"
	}
	if frame.ExpiresIn > 0 {
		text += " answer"
	}

	return text
}

func (p *page) expect(seqs []int64, frames ...string) {
	p.t.Helper()

	for _, want := range frames {
		if got := summary(p.next("live"), seqs); got != want {
			p.t.Fatalf("got %q, want %q", got, want)
		}
	}
}

func TestAPageGetsWhatFollowsItsSeqOrTheWholeList(t *testing.T) {
	onEachRedis(t, func(t *testing.T, g *apptest.Gateway) {
		call(t, g, "POST", "/live/access", `{"about":"chat","allow":["ana"]}`)

		var seqs []int64
		add := func(fields string) { seqs = append(seqs, post(t, g, "chat", fields).Seq) }
		watchFrom := func(seq int64) *page {
			p := open(t, g, "ana")
			p.send(`{"type":"watch","about":"chat","seq":%d}`, seq)

			return p
		}

		early := watchFrom(0)
		early.expect(seqs, "0>0  answer")

		add(`"append":["a"]`)
		early.expect(seqs, `0>1 ["a"] reset to 1`)
		add(`"message":"b","version":7`)
		early.expect(seqs, `1>2 "b"`)
		add(`"append":["c",null]`)
		add(`"append":[{"d":1}]`)
		early.expect(seqs, `2>3 ["c",null]`, `3>4 [{"d":1}]`)

		watchFrom(seqs[2]).expect(seqs, `3>4 [{"d":1}] answer`)
		watchFrom(seqs[1]).expect(seqs, `2>3 ["c",null] answer`, `3>4 [{"d":1}]`)

		for _, seq := range []int64{0, seqs[0], seqs[3] + 1} {
			watchFrom(seq).expect(seqs, `1>2 "b" reset to 4 answer`, `2>3 ["c",null]`, `3>4 [{"d":1}]`)
		}

		early.send(`{"type":"watch","about":"chat","seq":%d}`, seqs[1])
		early.expect(seqs, "3>4  answer")

		if got := stored(t, g, "chat"); got != `["b","c",null,{"d":1}]` {
			t.Errorf("GET /live has %s", got)
		}
		if !post(t, g, "chat", `"message":"old","version":7`).Stale {
			t.Error("an append has lost the version")
		}

		add(`"message":"whole"`)
		add(`"append":["e"]`)
		if got := stored(t, g, "chat"); got != `["whole","e"]` {
			t.Errorf("after a plain update, GET /live has %s", got)
		}
	})
}

// fill appends requests that count as 8 KiB each.
func fill(t *testing.T, g *apptest.Gateway, about string, count int) (seqs []int64) {
	t.Helper()

	for i := range count {
		seqs = append(seqs, post(t, g, about, fmt.Sprintf(`"append":["%0*d"]`, 8<<10-104, i)).Seq)
	}

	return seqs
}

func TestAListKeepsItsNewest512KiB(t *testing.T) {
	onEachRedis(t, func(t *testing.T, g *apptest.Gateway) {
		early := visit(t, g)
		early.watch("lot:1")

		seqs := fill(t, g, "lot:1", 64)
		if got := call(t, g, "GET", "/live?about=lot:1", ""); len(got.Messages) != 64 || got.Trimmed {
			t.Fatalf("a full list has %d messages, and is trimmed: %t", len(got.Messages), got.Trimmed)
		}

		seqs = append(seqs, fill(t, g, "lot:1", 2)...)
		if got := call(t, g, "GET", "/live?about=lot:1", ""); len(got.Messages) != 64 || !got.Trimmed {
			t.Fatalf("a longer list has %d messages, and is trimmed: %t", len(got.Messages), got.Trimmed)
		}

		for had, reset := range map[int]bool{0: true, 1: false} {
			p := visit(t, g)
			p.send(`{"type":"watch","about":"lot:1","seq":%d}`, seqs[had])

			for i, seq := range seqs[2:] {
				want := reset && i == 0
				if got := p.next("live"); got.Seq != seq || got.Reset != want || got.Trimmed != want {
					t.Fatalf("frame %d for a page with %d entries: %.150s", i, had+1, got.text)
				}
			}
		}
	}, public)
}

func TestPollsCatchUpInPartsAndRedisSendsTheListOnce(t *testing.T) {
	t.Parallel()

	server := redistest.Start(t)
	g := apptest.Start(t, "REDIS_URL="+server.URL(), public)
	seqs := fill(t, g, "lot:1", 64)

	rdb := server.Client()
	rdb.ConfigResetStat(t.Context())

	for range 3 {
		var got []int64

		for body := `{"watch":[{"about":"lot:1"}]}`; len(got) < len(seqs); {
			response := g.Do("POST", "/poll?visitor", body)
			if len(response.Body) > 300<<10 {
				t.Fatalf("an answer has %d bytes", len(response.Body))
			}

			var answer reply
			response.Decode(t, &answer)

			for _, frame := range answer.Frames {
				got = append(got, frame.Seq)
			}

			body = fmt.Sprintf(`{"watch":[{"about":"lot:1","answered":true,"seq":%d}]}`, got[len(got)-1])
		}

		if fmt.Sprint(got) != fmt.Sprint(seqs) {
			t.Fatalf("the polls had %v, want %v", got, seqs)
		}
	}

	if stats := rdb.Info(t.Context(), "commandstats").Val(); !strings.Contains(stats, "cmdstat_lrange:calls=1,") {
		t.Errorf("the list was not read exactly once:\n%s", stats)
	}
}

func TestARetriedAppendAddsNothing(t *testing.T) {
	onEachRedis(t, func(t *testing.T, g *apptest.Gateway) {
		retry := func() reply { return post(t, g, "chat", `"append":["a"],"id":"first"`) }
		retry()

		var newest int64
		for i := range 999 {
			newest = post(t, g, "chat", fmt.Sprintf(`"append":[0],"id":%d`, i)).Seq
		}
		if got := retry(); !got.Duplicate || got.Stale || got.Seq != newest {
			t.Errorf("after 999 others: %+v", got)
		}

		post(t, g, "chat", `"message":"whole"`)
		if got := retry(); !got.Duplicate || stored(t, g, "chat") != `message "whole"` {
			t.Errorf("after a plain update: %+v", got)
		}

		call(t, g, "DELETE", "/live?about=chat", "")
		if got := retry(); got.Duplicate || stored(t, g, "chat") != `["a"]` {
			t.Errorf("after a deletion: %+v", got)
		}
	})
}

func TestTheLifeOfAList(t *testing.T) {
	t.Parallel()

	server := redistest.Start(t)
	g := apptest.Start(t, "REDIS_URL="+server.URL(), public)
	rdb := server.Client()

	key := func(name string) string { return rdb.Keys(t.Context(), "*lot*:"+name).Val()[0] }
	expectLife := func(want time.Duration) {
		t.Helper()

		for _, name := range []string{"update", "list"} {
			if got := rdb.PTTL(t.Context(), key(name)).Val(); got > want || got < want*9/10 {
				t.Fatalf("the %s lasts %v, want %v", name, got, want)
			}
		}
	}

	for _, step := range []struct {
		ttl  string
		life time.Duration
	}{{"null", time.Hour}, {"86400", 24 * time.Hour}, {"null", 24 * time.Hour}, {"1200", 20 * time.Minute}, {"null", time.Hour}} {
		post(t, g, "lot:1", `"append":[1],"ttl":`+step.ttl)
		expectLife(step.life)
	}

	// A visitor keeps a list that was last written 50 minutes ago.
	header := strings.Fields(rdb.Get(t.Context(), key("update")).Val())
	aged := fmt.Sprintf("%s 0  0%d %s ", header[0], time.Now().Unix()+600, header[len(header)-1])
	rdb.Set(t.Context(), key("update"), aged, 10*time.Minute)
	rdb.Expire(t.Context(), key("list"), 10*time.Minute)

	p := visit(t, g)
	p.watch("lot:1")
	expectLife(time.Hour)

	post(t, g, "lot:1", `"append":[2],"ttl":1`)
	for p.next("live").Seq != 0 {
	}
}

func TestWhatIsLeftOfAListDoesNotCount(t *testing.T) {
	t.Parallel()

	server := redistest.Start(t)
	g := apptest.Start(t, "REDIS_URL="+server.URL())
	rdb := server.Client()

	post(t, g, "chat", `"append":["a"]`)
	update := rdb.Keys(t.Context(), "*chat*:update").Val()[0]

	// A node of 0.14.0 updates and deletes only this key.
	rdb.Set(t.Context(), update, "5 4  1999999999 200 1", time.Hour)
	post(t, g, "chat", `"append":["b"]`)
	if got := stored(t, g, "chat"); got != `[1,"b"]` {
		t.Errorf("after its update: %s", got)
	}

	rdb.Del(t.Context(), update)
	post(t, g, "chat", `"append":["c"]`)
	if got := stored(t, g, "chat"); got != `["c"]` {
		t.Errorf("after its deletion: %s", got)
	}

	rdb.Del(t.Context(), strings.TrimSuffix(update, "update")+"list")
	post(t, g, "chat", `"append":["d"]`)
	if got := call(t, g, "GET", "/live?about=chat", ""); len(got.Messages) != 1 || !got.Trimmed {
		t.Errorf("after an eviction: %+v", got)
	}
}

func TestListsCountTowardLiveDataAndAreNeverTrimmedForIt(t *testing.T) {
	t.Parallel()

	server := redistest.Start(t)
	server.Client().ConfigSet(t.Context(), "maxmemory", "20mb")
	g := apptest.Start(t, "REDIS_URL="+server.URL())

	accepted := map[string]int{}
	refused := func() bool {
		about := fmt.Sprint("chat", len(accepted))
		for range 7 {
			response := g.Backend("POST", "/live", fmt.Sprintf(`{"about":%q,"append":["%060000d"]}`, about, 0))
			if response.Status != http.StatusOK {
				return response.Status == http.StatusTooManyRequests
			}
			accepted[about]++
		}

		return false
	}
	if !await.Within(time.Minute, refused) || len(accepted) < 3 || len(accepted) > 5 {
		t.Fatalf("a tenth of 20 MB took %v", accepted)
	}

	for about, count := range accepted {
		if got := call(t, g, "GET", "/live?about="+about, ""); len(got.Messages) != count {
			t.Errorf("%s has %d of %d messages", about, len(got.Messages), count)
		}
	}
}

func TestADenialStopsACatchUp(t *testing.T) {
	t.Parallel()

	g := apptest.Start(t)
	call(t, g, "POST", "/live/access", `{"about":"chat","allow":["ana"]}`)
	seqs := fill(t, g, "chat", 64)

	poll := func(entry string) (answer reply) {
		g.Do("POST", "/poll?token="+gatewaytest.UserToken("ana"), `{"watch":[{"about":"chat"`+entry+`}]}`).Decode(t, &answer)
		return answer
	}

	first := poll("").Frames
	if len(first) >= len(seqs) {
		t.Fatal("one poll has the whole list")
	}

	call(t, g, "POST", "/live/access", `{"about":"chat","deny":["ana"]}`)

	if rest := poll(fmt.Sprintf(`,"answered":true,"seq":%d`, first[len(first)-1].Seq)).Frames; len(rest) != 1 || !rest[0].Denied {
		t.Errorf("%d frames after the denial", len(rest))
	}
}

func TestASlowPageSkipsNoAppend(t *testing.T) {
	t.Parallel()

	g := apptest.Start(t, public)
	slow := visit(t, g)

	// Together the lists are larger than the kernel's buffers.
	newest := map[string]int64{}
	for i := range 30 {
		slow.watch(fmt.Sprint("lot:", i))
	}
	for i := range 30 * 8 {
		about := fmt.Sprint("lot:", i%30)
		newest[about] = post(t, g, about, fmt.Sprintf(`"append":["%060000d"]`, i)).Seq
	}

	have := map[string]int64{}
	for range 30 * 8 {
		frame := slow.next("live")
		if frame.Prev != have[frame.About] {
			t.Fatalf("after %d: %.150s", have[frame.About], frame.text)
		}
		have[frame.About] = frame.Seq
	}

	if fmt.Sprint(have) != fmt.Sprint(newest) {
		t.Errorf("the page has %v, want %v", have, newest)
	}
}
