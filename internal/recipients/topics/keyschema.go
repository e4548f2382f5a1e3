package topics

import "herald/internal/redis/keyschema"

var (
	// MembersFamily has its own format in export files (see package backup). An import rebuilds each user's list of
	// topics from it.
	MembersFamily = keyschema.Declare(keyschema.Family{
		Name: "topic:{name}:members", Type: keyschema.ZSet, Ends: keyschema.AtErasure, Exported: true, Repaired: true,
		Doc: "user ids, all with score 0; `name` is encoded like `id`",
	})
	leavingFamily = keyschema.Declare(keyschema.Family{
		Name: "topic:{name}:leaving", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "former members that a deletion of the topic is still handling; 7 days",
	})
	deletionsFamily = keyschema.Declare(keyschema.Family{
		Name: "topic:{name}:deletions1", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "the topic's deletions by their time (ms); the retention and 7 days",
	})
	snapshotFamily = keyschema.Declare(keyschema.Family{
		Name: "topic:{name}:snapshot1:<deletion>", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "members at a deletion that left broadcasts or fallbacks to send; the retention and 7 days",
	})
	formerFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:topics:former1", Type: keyschema.ZSet, Ends: keyschema.AfterTime, OwnErase: true,
		Doc:   "deleted topics whose snapshots have the user, by their expiry (ms)",
		Shows: keyschema.Each("deletedTopics", showTopic),
	})
	topicsFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:topics", Type: keyschema.ZSet, Ends: keyschema.AtErasure, OwnErase: true, Repaired: true,
		Counted: keyschema.Noun{One: "user in topics", Many: "users in topics"},
		Doc:     "the user's [topics](topics.md), and after a failure perhaps others",
		Shows:   keyschema.Each("topics", showTopic),
	})
)

func showTopic(e keyschema.Entry) (any, error) { return e.Name, nil }
