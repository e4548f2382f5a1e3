package release

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// fairnessScenes are stored scenes about how one workspace is kept from displacing another's webhooks and files.
var fairnessScenes = []scene{
	webhookSourcesSample.scene(),
	{fileReserveSample.name, func(p *player) func() { // maxmemory concerns every user
		rdb, ownURL := p.startOwnRedis()

		defer p.with(ownURL)()
		p.useUpFileReserve(rdb)

		return func() {
			defer p.with(ownURL)()
			p.checkFileReserves(rdb)
		}
	}},
}

const (
	// unreachableUser is the user whose webhooks the backend never accepts.
	unreachableUser = "crowded"

	maxWebhooksPerUser = 5000
	webhookAtOnce      = `"fallback":{"after":"1s","via":["webhook"]}`
	queueWasFull       = "the queue was full"
)

// webhookSourcesSample leaves two workspaces' webhooks in a user's queue. When the second workspace then fills the
// queue, only the index of sources tells Herald to spare the first one's webhook, which is the oldest.
var webhookSourcesSample = sample{unreachableUser, "0.13.0", func(p *player, kept map[string]string) {
	kept["spared"] = p.publish("spared", `"workspace":"quiet"`, webhookAtOnce)
	p.awaitText("/users/$user/notifications/"+kept["spared"], `"status":500`)

	kept["dropped"] = p.publish("dropped", `"workspace":"busy"`, webhookAtOnce)
	await.True(p.t, p.user+" > two queued webhooks", func() bool {
		number, _ := p.newestWebhook()
		_, _, isIndexed := p.sourceOfWebhook(number)

		return isIndexed && p.redis.HLen(p.t.Context(), p.webhookQueue()).Val() == 2
	})
}, func(p *player, kept map[string]string) {
	p.fillWebhookQueue()
	p.publish("one too many", `"workspace":"busy"`, webhookAtOnce)
	p.awaitText("/users/$user/timeline?notification="+kept["dropped"], queueWasFull)

	spared, _ := p.channelSteps(kept["spared"])["webhook"].(map[string]any)
	if spared["state"] != "pending" {
		p.t.Errorf("%s: the other workspace's webhook is no longer pending: %s", p.user, brief(spared))
	}

	p.call("erase", "DELETE /users/$user", "", key)
}}

// webhookQueue returns the key of the user's queue. A pause of sending moves fallbacks to the second outbox.
func (p *player) webhookQueue() string {
	main := "user:{" + p.user + "}:outbox:webhook"
	if p.redis.Exists(p.t.Context(), main+"2").Val() == 1 {
		return main + "2"
	}

	return main
}

// newestWebhook returns the number and the stored value of the last item in the user's queue.
func (p *player) newestWebhook() (number, item string) {
	items := p.redis.HGetAll(p.t.Context(), p.webhookQueue()).Val()
	for field := range items {
		number = max(number, field)
	}

	return number, items[number]
}

// sourceOfWebhook looks up an item in the indexes of sources. shard is the prefix of its shard's keys.
func (p *player) sourceOfWebhook(number string) (shard string, source float64, isIndexed bool) {
	for _, index := range keysLike(p.t, p.redis, "outbox:webhook*:sources") {
		source, err := p.redis.ZScore(p.t.Context(), index, number).Result()
		if err == nil {
			return strings.TrimSuffix(index, "sources"), source, true
		}
	}

	return "", 0, false
}

// fillWebhookQueue fills the user's queue with copies of its newest item, in the layout of release 0.13.0. Publishing
// so many would need other limits than the scenes have.
func (p *player) fillWebhookQueue() {
	p.t.Helper()

	ctx := p.t.Context()
	newest, item := p.newestWebhook()

	shard, source, isIndexed := p.sourceOfWebhook(newest)
	if !isIndexed {
		p.t.Fatalf("%s: no index has the webhook %q", p.user, newest)
	}

	number, err := strconv.ParseInt(newest, 10, 64)
	must(p.t, err)

	var fields []any
	var listed, indexed []redis.Z

	for range maxWebhooksPerUser - p.redis.HLen(ctx, p.webhookQueue()).Val() {
		number++
		fields = append(fields, number, item)
		listed = append(listed, redis.Z{Score: float64(number), Member: fmt.Sprint(number, "/", p.user)})
		indexed = append(indexed, redis.Z{Score: source, Member: number})
	}

	must(p.t, p.redis.HSet(ctx, p.webhookQueue(), fields...).Err())

	// A gateway repairs an index that differs from its list, so both change at once.
	_, err = p.redis.TxPipelined(ctx, func(tx redis.Pipeliner) error {
		tx.ZAdd(ctx, shard+"items", listed...)
		tx.ZAdd(ctx, shard+"sources", indexed...)

		return nil
	})
	must(p.t, err)
}

// fileReserveSample leaves the room for large files full, and one workspace's reserve used up.
var fileReserveSample = sample{"reserve", "0.13.0", func(p *player, _ map[string]string) {
	p.useUpFileReserve(p.redis)
}, func(p *player, _ map[string]string) {
	p.checkFileReserves(p.redis)
}}

// limitFiles sets a maxmemory with which large files have a room of 4 MiB, and each reserve has 128 KiB.
func (p *player) limitFiles(rdb redis.Cmdable) (restore func()) {
	usual, err := strconv.Atoi(rdb.ConfigGet(p.t.Context(), "maxmemory").Val()["maxmemory"])
	must(p.t, err)

	redistest.SetMaxMemory(p.t, rdb, 40<<20)

	return func() { redistest.SetMaxMemory(p.t, rdb, usual) }
}

// sendFile publishes a notification with one file, whose email stays pending, and expects a status.
func (p *player) sendFile(workspace string, kibibytes, want int) {
	p.t.Helper()

	body := fmt.Sprintf(`{"userId":"$user-%s","workspace":%[1]q,"message":"Your invoice",
		"fallback":{"after":"2h","unless":"never","via":["email"]},
		"email":{"attachments":[{"name":"invoice.csv","content":%q}]}}`, workspace, inBase64(strings.Repeat("x", kibibytes<<10)))

	got := p.send("POST /notify", body, key)
	isReserveError := strings.Contains(got.Body, "backlog_full") && strings.Contains(got.Body, workspace)

	if got.Status != want || isReserveError != (want == http.StatusTooManyRequests) {
		p.t.Fatalf("%s > a file of %s: got %d %s, want %d", p.user, workspace, got.Status, got.Body, want)
	}
}

func (p *player) useUpFileReserve(rdb redis.Cmdable) {
	defer p.limitFiles(rdb)()

	for range 8 {
		p.sendFile("hoarder", 512, http.StatusOK)
	}

	p.sendFile("spent", 128, http.StatusOK)
}

func (p *player) checkFileReserves(rdb redis.Cmdable) {
	defer p.limitFiles(rdb)()

	p.sendFile("spent", 17, http.StatusTooManyRequests)
	p.sendFile("untouched", 17, http.StatusOK)
}
