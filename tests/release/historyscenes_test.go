package release

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"herald/internal/testing/await"
)

// historyScenes are stored scenes about old notifications: how they get in, how they are found, and how long they stay.
var historyScenes = []scene{
	{"imported", func(p *player) func() {
		yesterday := time.Now().Add(-24 * time.Hour).UnixMilli()
		var rows string
		var ids []string

		for i, fields := range []string{
			`"message":{"title":"Invoice paid"},"kind":"billing","read":true`,
			`"message":{"title":"Café opened"},"workspace":"acme","archived":true`,
			`"message":{"title":"Invoice due"}`,
			`"message":{"title":"Regretted"}`,
		} {
			sentAt := yesterday + int64(i)*1000
			rows += fmt.Sprintf(`{"type":"notification","userId":%q,"sentAt":%d,%s}`+"\n", p.user, sentAt, fields)
			ids = append(ids, p.name(sentAt, fmt.Sprint("date of row ", i)))
		}

		file := filepath.Join(p.t.TempDir(), "notifications.jsonl")
		writeFile(p.t, file, rows)
		p.record("import", p.run("import", file)["exit code"])
		p.call("recall", "DELETE /users/$user/notifications/"+ids[3], "", key)

		return func() {
			for _, query := range []string{"", "?unread=true", "?archived=true", "?kind=billing", "?q=invoice", "?q=cafe"} {
				p.call("inbox"+query, "GET /inbox"+query, "", p.token())
			}
			p.call("receipt", "GET /users/$user/notifications/"+ids[2], "", key)
			p.timeline("timeline", ids[2])

			p.call("read", "POST /inbox/state", `{"ids":[`+ids[2]+`],"read":true}`, p.token())
			p.record("import again", p.run("import", file)["exit code"])
			p.publish("new")
			p.call("afterwards", "GET /users/$user/inbox", "", key)

			// The notifications in these ranges are not reported as expired.
			ranges := p.redis.HGet(p.t.Context(), "user:{imported}:state", "imported").Val()
			p.record("imported ranges", strings.NewReplacer(ids[0], "first", ids[3], "last").Replace(ranges))
		}
	}},
	{"remembering", func(p *player) func() {
		rdb, ownURL := p.startOwnRedis()

		// Neither value can be inferred from the logs.
		defer p.with(ownURL, "HERALD_LOG_RETENTION=auto", "HERALD_LOG_LENGTH=2500")()
		p.publish("kept")
		p.awaitKey(rdb, "herald:retention:policy")
		p.retention("with the settings")

		return func() {
			defer p.with(ownURL, "HERALD_LOG_LENGTH")()
			p.retention("without the settings")
			p.call("inbox", "GET /inbox", "", p.token())
		}
	}},
	{"shortening", playShorterRetention},
}

// playShorterRetention lowers the retention with one gateway. The next continues the wait, and takes the change back.
func playShorterRetention(p *player) func() {
	const pendingKey = "herald:retention:pending1"
	const long, short = "HERALD_LOG_RETENTION=30d", "HERALD_LOG_RETENTION=10d"
	rdb, ownURL := p.startOwnRedis()
	first := p.program

	run := func(args ...string) any {
		usual := p.settings
		defer func() { p.settings = usual }()

		p.settings = append(slices.Clip(usual), ownURL)
		return p.run(args...)["exit code"]
	}

	stop := p.with(ownURL, long)
	p.publish("recent")
	p.awaitKey(rdb, "herald:retention:policy")

	file := filepath.Join(p.t.TempDir(), "notifications.jsonl")
	sentAt := time.Now().AddDate(0, 0, -20).UnixMilli()
	writeFile(p.t, file, fmt.Sprintf(`{"type":"notification","userId":"shortening-2","sentAt":%d,"message":{"title":"Old"}}`, sentAt))
	p.record("import", run("import", file))
	stop()

	defer p.with(ownURL, short)()
	p.awaitKey(rdb, pendingKey)
	p.call("hidden", "GET /users/$user-2/inbox", "", key)

	return func() {
		readPending := func() map[string]any {
			fields, _ := decode(rdb.Get(p.t.Context(), pendingKey).Val()).(map[string]any)
			return fields
		}

		// A gateway that began the wait again would count less than this hour.
		before := readPending()
		before["waited"] = time.Hour.Milliseconds()
		rdb.Set(p.t.Context(), pendingKey, brief(before), 0)

		stopSecond := p.with(ownURL, short)
		var after map[string]any
		await.True(p.t, "the wait to be counted", func() bool {
			after = readPending()
			return after["at"] != before["at"]
		})

		waited, _ := after["waited"].(json.Number)
		milliseconds, _ := waited.Int64()
		after["waited"] = milliseconds >= time.Hour.Milliseconds()
		p.record("pending", after)
		p.call("still hidden", "GET /users/$user-2/inbox", "", key)
		p.record("trim only counts", run("trim"))
		stopSecond()

		if p.other != nil { // the longer value of one release cancels the shorter one of the other
			second := p.program
			p.program = first
			defer p.with(ownURL, short)()
			p.program = second
		}

		defer p.with(ownURL, long)()
		await.True(p.t, "the change to be cancelled", func() bool { return readPending() == nil })
		p.await("shown again", "/users/$user-2/inbox", `"Old"`)
	}
}

// retention records how much history the gateway keeps.
func (p *player) retention(step string) {
	p.t.Helper()

	var storage map[string]any
	await.True(p.t, p.user+" > "+step+": the retention auto", func() bool {
		stats, _ := decode(p.g.Admin("/stats.json").Body).(map[string]any)
		features, _ := stats["features"].(map[string]any)
		storage, _ = features["storage"].(map[string]any)

		return storage["auto"] != nil
	})

	p.record(step, map[string]any{"seconds": storage["retentionSeconds"], "length": storage["logLength"]})
}
