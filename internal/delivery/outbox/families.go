package outbox

import "herald/internal/redis/family"

var (
	_ = family.Declare(family.Family{
		Name: "user:{id}:outbox:webhook", Type: family.Hash, Ends: family.AfterTime, OwnErase: true,
		Doc:   "pending [webhooks](webhooks.md): `<Unix µs>` → attempts, id, body",
		Shows: family.Each("pendingWebhooks", showItem),
	})
	_ = family.Declare(family.Family{
		Name: "outbox:webhook:{shard}:due", Type: family.ZSet, Ends: family.WhenEmpty,
		Doc: "users with pending webhooks, by time of the next attempt (ms)",
	})
	_ = family.Declare(family.Family{
		Name: "outbox:webhook:{shard}:items", Type: family.ZSet, Ends: family.WhenEmpty, Pending: family.Webhooks,
		Doc: "pending webhooks by age (µs)",
	})
	_ = family.Declare(family.Family{
		Name: "outbox:webhook:{shard}:paused:<hash>", Type: family.String, Ends: family.AfterTime, Housekeeping: true,
		Doc: "exists while the webhook URL is paused",
	})
	_ = family.Declare(family.Family{
		Name: "user:{id}:outbox:webhook2", Type: family.Hash, Ends: family.AfterTime, OwnErase: true,
		Doc:   "resent webhooks, as in `outbox:webhook`",
		Shows: family.Each("pendingWebhooks", showItem),
	})
	_ = family.Declare(family.Family{
		Name: "outbox:webhook2:{shard}:due", Type: family.ZSet, Ends: family.WhenEmpty,
		Doc: "users with resent webhooks, by time of the next attempt (ms)",
	})
	_ = family.Declare(family.Family{
		Name: "outbox:webhook2:{shard}:items", Type: family.ZSet, Ends: family.WhenEmpty, Pending: family.Webhooks,
		Doc: "resent webhooks by age (µs)",
	})
)
