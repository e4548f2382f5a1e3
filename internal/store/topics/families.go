package topics

import "herald/internal/redis/family"

var (
	// MembersFamily is exported in a form of its own (package backup). An import rebuilds each user's topics from it.
	MembersFamily = family.Declare(family.Family{
		Name: "topic:{name}:members", Type: family.ZSet, Ends: family.AtErasure, Exported: true,
		Doc: "user ids, all with score 0; `name` is encoded like `id`",
	})
	leavingFamily = family.Declare(family.Family{
		Name: "topic:{name}:leaving", Type: family.ZSet, Ends: family.AfterTime,
		Doc: "former members that a deletion of the topic is still handling; 7 days",
	})
	deletionsFamily = family.Declare(family.Family{
		Name: "topic:{name}:deletions1", Type: family.ZSet, Ends: family.AfterTime,
		Doc: "the topic's deletions by their time (ms); the retention and 7 days",
	})
	snapshotFamily = family.Declare(family.Family{
		Name: "topic:{name}:snapshot1:<deletion>", Type: family.ZSet, Ends: family.AfterTime,
		Doc: "members at a deletion that left broadcasts or fallbacks to send; the retention and 7 days",
	})
	formerFamily = family.Declare(family.Family{
		Name: "user:{id}:topics:former1", Type: family.ZSet, Ends: family.AfterTime, OwnErase: true,
		Doc:   "deleted topics whose snapshots have the user, by their expiry (ms)",
		Shows: family.Each("deletedTopics", showTopic),
	})
	topicsFamily = family.Declare(family.Family{
		Name: "user:{id}:topics", Type: family.ZSet, Ends: family.AtErasure, OwnErase: true,
		Counted: family.Noun{One: "user in topics", Many: "users in topics"},
		Doc:     "the user's [topics](topics.md), and after a failure perhaps others",
		Shows:   family.Each("topics", showTopic),
	})
)

func showTopic(e family.Entry) (any, error) { return e.Name, nil }
