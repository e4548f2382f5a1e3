package push

import (
	"herald/internal/queue/delayed"
	"herald/internal/redis/family"
)

var (
	_ = family.Declare(family.Family{
		Name: "user:{id}:push", Type: family.Hash, Ends: family.AfterTime, OwnErase: true,
		Counted: family.Noun{One: "user with Web Push", Many: "users with Web Push"},
		Doc:     "id → a browser's subscription to Web Push, as JSON",
		Shows:   family.Each("browsers", showReceiver),
	})
	_ = family.Declare(family.Family{
		Name: "push:login:<handle>", Type: family.String, Ends: family.AfterTime,
		Doc: "id of the subscription that a session made",
	})
	_ = family.Declare(family.Family{
		Name: "push:owner:<id>", Type: family.String, Ends: family.AfterTime,
		Doc: "who subscribed an endpoint last, and when (ms)",
	})
	_ = delayed.Declare(delayed.Declaration{
		Queue: "push:sessions",
		Doc:   "checks of another program's session for a subscription",
	})
	vapidFamily = family.Declare(family.Family{
		Name: "push:vapid", Type: family.String, Ends: family.AtErasure, Housekeeping: true,
		Doc: "private key that signs Web Push notifications, in base64url",
	})

	// The Registry of phones.
	_ = family.Declare(family.Family{
		Name: "user:{id}:mobile1", Type: family.Hash, Ends: family.AfterTime, OwnErase: true,
		Counted: family.Noun{One: "user with mobile devices", Many: "users with mobile devices"},
		Doc:     "id → a [mobile device](mobile-push.md) with its token, as JSON; 270 days",
		Shows:   family.Each("phones", showReceiver),
	})
	_ = family.Declare(family.Family{
		Name: "mobile1:login:<handle>", Type: family.String, Ends: family.AfterTime,
		Doc: "id of the mobile device that a session registered",
	})
	_ = family.Declare(family.Family{
		Name: "mobile1:owner:<id>", Type: family.String, Ends: family.AfterTime,
		Doc: "who registered a token last, and when (ms)",
	})
	_ = delayed.Declare(delayed.Declaration{
		Queue: "mobile1:sessions",
		Doc:   "checks of another program's session for a mobile device",
	})
)

// showReceiver leaves out the endpoint or token, the keys and the login, which are secrets. The id is a hash.
func showReceiver(e family.Entry) (any, error) {
	item, err := family.Pick(e.Value, []string{"app", "platform", "locale", "origin", "suspended"}, "at", "expirationTime")
	item.Rename("at", "renewedAt")
	item.Rename("expirationTime", "expiresAt")
	item["id"] = e.Name

	return item, err
}
