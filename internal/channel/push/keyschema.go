package push

import (
	"herald/internal/queue/delayed"
	"herald/internal/redis/keyschema"
)

var (
	_ = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:push", Type: keyschema.Hash, Ends: keyschema.AfterTime, OwnErase: true, Repaired: true,
		Counted: keyschema.Noun{One: "user with Web Push", Many: "users with Web Push"},
		Doc:     "id → a browser's subscription to Web Push, as JSON",
		Shows:   keyschema.Each("browsers", showReceiver),
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "push:login:<handle>", Type: keyschema.String, Ends: keyschema.AfterTime, Repaired: true,
		Doc: "id of the subscription that a session made",
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "push:owner:<id>", Type: keyschema.String, Ends: keyschema.AfterTime, Repaired: true,
		Doc: "who subscribed an endpoint last, and when (ms)",
	})
	_ = delayed.Declare(delayed.Declaration{
		Queue: "push:sessions",
		Doc:   "checks of another program's session for a subscription",
	})
	vapidFamily = keyschema.Declare(keyschema.Family{
		Name: "push:vapid", Type: keyschema.String, Ends: keyschema.AtErasure, Housekeeping: true,
		Doc: "private key that signs Web Push notifications, in base64url",
	})

	// The remaining keys belong to the Registry that stores mobile devices.
	_ = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:mobile1", Type: keyschema.Hash, Ends: keyschema.AfterTime, OwnErase: true, Repaired: true,
		Counted: keyschema.Noun{One: "user with mobile devices", Many: "users with mobile devices"},
		Doc:     "id → a [mobile device](mobile-push.md) with its token, as JSON; 270 days",
		Shows:   keyschema.Each("phones", showReceiver),
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "mobile1:login:<handle>", Type: keyschema.String, Ends: keyschema.AfterTime, Repaired: true,
		Doc: "id of the mobile device that a session registered",
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "mobile1:owner:<id>", Type: keyschema.String, Ends: keyschema.AfterTime, Repaired: true,
		Doc: "who registered a token last, and when (ms)",
	})
	_ = delayed.Declare(delayed.Declaration{
		Queue: "mobile1:sessions",
		Doc:   "checks of another program's session for a mobile device",
	})
)

// showReceiver formats a registered browser or phone for the export of a user's data. It leaves out the secrets: the
// push endpoint or device token, the encryption keys and the login. The ID is safe to include, because it is only a
// hash.
func showReceiver(e keyschema.Entry) (any, error) {
	item, err := keyschema.Pick(e.Value, []string{"app", "platform", "locale", "origin", "suspended"}, "at", "expirationTime")
	item.Rename("at", "renewedAt")
	item.Rename("expirationTime", "expiresAt")
	item["id"] = e.Name

	return item, err
}
