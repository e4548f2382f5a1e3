package sdk_test

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

func ownKeys(s *scene) {
	s.client["chunkSize"] = 2
	users := names("own", 5)
	n := obj{"userIds": users, "message": 1}
	first := s.ok("notify", n, with{"idempotencyKey": "order-17"})
	s.ok("notify", n, with{"idempotencyKey": "order-17"}).is(first.v)
	// The derived keys must never change: a call may be repeated after an upgrade.
	for i, r := range s.sent(6) {
		want := fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%d:order-17", i%3)))
		if i%3 == 0 {
			want = "order-17"
		}
		value{s.T, r.key()}.is(want)
		value{s.T, r.header.Get("Idempotency-Unique")}.is("")
	}
	s.ok("notify", obj{"userIds": names("random", 3), "message": 1})
	s.ok("notifyBatch", list{to("random", 1)})
	for _, r := range s.sent(3) {
		value{s.T, r.header.Get("Idempotency-Unique")}.is("true")
	}
	s.fails("idempotency_mismatch", "notify", to(users[0], 2), with{"idempotencyKey": "order-17"})
	for _, user := range users {
		s.stored(user).is(list{1})
	}

	keys := []string{"k", " k", `"k"`, "k\r\nX: y", "ключ 🔑", strings.Repeat("k", 300), strings.Repeat("k", 301)}
	for _, key := range slices.Concat(keys, keys) {
		s.ok("notify", to("oddkeys", key), with{"idempotencyKey": key})
	}
	s.stored("oddkeys").is(keys)
}

// chunked checks that a call took n requests, not counting retries.
func (s *scene) chunked(n int) {
	s.Helper()
	if got := s.keysOf(s.sent(-1)); got != n {
		s.Errorf("%d chunks, want %d", got, n)
	}
}

func publishChunks(s *scene) {
	users := names("many", 1001)
	ephemeral := func(users []string, message any) obj {
		return obj{"userIds": users, "message": message, "ephemeral": true}
	}
	s.ok("notify", ephemeral(append(users, users[0]), 1)).is(obj{"ok": true}).at("results.*.userId").is(users)
	s.chunked(2)

	large := strings.Repeat("<é", 21_000) // 63,000 bytes, unless it is escaped
	s.ok("notify", ephemeral(users[:140], large)).at("results.*.userId").is(users[:140])
	s.chunked(2)
	s.ok("notifyBatch", list{ephemeral(users[:70], large), ephemeral(users[:70], large)}).at("results.1.results.*.userId").is(users[:70])
	s.chunked(2)

	var items, bulky list
	for _, user := range users {
		items = append(items, obj{"userId": user, "message": 1, "ephemeral": true})
	}
	s.ok("notifyBatch", items).at("results.*.ok").is(slices.Repeat(list{true}, 1001))
	s.chunked(2)
	for _, user := range users[:17] {
		bulky = append(bulky, to(user, large))
	}
	s.ok("notifyBatch", bulky).at("results.*.ok").is(slices.Repeat(list{true}, 17))
	s.chunked(2)
	s.stored(users[16]).is(list{large})

	s.client["chunkSize"] = 3
	mixed := s.ok("notifyBatch", list{to("mixed", 1), ephemeral(users[:7], 2), ephemeral([]string{}, 3), to("mixed", 4)})
	mixed.is(obj{"ok": true, "results": list{obj{"ok": true, "results": nil}, obj{"ok": true}, obj{"ok": true, "results": list{}}, obj{"ok": true}}})
	mixed.at("results.1.results.*.userId").is(users[:7])
	s.chunked(4)
	s.stored("mixed").is(list{1, 4})

	s.ok("notify", ephemeral([]string{}, 1)).is(obj{"ok": true, "results": list{}})
	s.ok("notifyBatch", list{}).is(obj{"ok": true, "results": list{}})
	s.fails("too_large", "notifyBatch", list{to("mixed", 5), to("mixed", strings.Repeat("x", 1<<20))}).at("detail").says("notifications[1]")
	s.sent(0)
}

func invalidItems(s *scene) {
	s.allowInvalid()
	s.client["chunkSize"] = 2
	batch := list{to("items", 0), to("items", 1), to("items", 2), obj{"userId": "items"}, to("items", 4)}
	err := s.fails("bad_request", "notifyBatch", batch).is(obj{"status": 200, "retryable": false, "partial": obj{"ok": false}})
	err.at("detail").says("notifications[3].message is required")
	err.at("partial.results.*.ok").is(list{true, true, true, false, true})
	s.stored("items").is(list{0, 1, 2, 4})

	// A request that is rejected ends the call, and the error has the results before it.
	s.ok("notifyBatch", batch[:3], with{"idempotencyKey": "items"})
	s.fails("idempotency_mismatch", "notifyBatch", batch, with{"idempotencyKey": "items"}).at("partial.results.*.ok").is(list{true, true})
}

func otherChunks(s *scene) {
	users := names("member", 10_001)
	s.ok("addMembers", "large", users).is(10_001)
	s.ok("listMembers", "large").is(users)
	s.ok("removeMembers", "large", append(users[1:], "nobody")).is(1)
	s.ok("addMembers", "large", list{}).is(1)

	s.ok("queryPresence", append(users[:1001:1001], users[0])).at("*.userId").is(users[:1001])
	s.ok("queryPresence", list{}).is(list{})

	ids := s.ok("notifyBatch", slices.Repeat(list{to("marked", 1)}, 102)).at("results.*.id").v.(list)
	s.ok("markNotifications", "marked", obj{"ids": ids[:101], "read": true}).is(obj{"unread": 1})
}

func paging(s *scene) {
	messages := names("", 205)
	var now, later list
	for _, message := range messages {
		now = append(now, obj{"userId": "paged", "message": message, "kind": "a&b=c +"})
		later = append(later, obj{"userId": "paged", "message": message, "delay": 3600 + 2*len(later)})
	}
	ids := s.ok("notifyBatch", now).at("results.*.id").v.(list)
	s.ok("notifyBatch", later[:101])
	s.ok("notify", obj{"userId": "paged", "message": "other", "kind": "other"})
	s.ok("markRead", "paged", obj{"upTo": ids[1]})
	s.ok("markNotifications", "paged", obj{"ids": ids[:1], "read": false})

	kinds := list{"a&b=c +", "none"}
	s.ok("listInbox", "paged", with{"after": 0, "kinds": kinds}).at("*.message").is(messages)
	s.ok("listInbox", "paged", with{"before": ids[3]}).is(list{
		obj{"id": ids[2], "read": false, "archived": false}, obj{"id": ids[1], "read": true}, obj{"id": ids[0], "read": false},
	})
	s.ok("listScheduled", "paged").at("*.message").is(messages[:101])
	slices.Reverse(messages)
	s.ok("listInbox", "paged", with{"kinds": kinds}).at("*.message").is(messages)
	s.ok("listInbox", "paged", with{"kinds": kinds, "before": nil, "after": nil}).at("*.message").is(messages)
	s.ok("listInbox", "nobody").is(list{})

	s.ok("listInbox", "paged", with{"q": "HER ót"}).at("*.message").is(list{"other"})

	s.sent(-1)
	s.ok("listInbox", "paged", with{"take": 1}).at("*.message").is(list{"other"})
	s.sent(1)
	s.stub(problem(403, "insufficient_scope"))
	s.fails("insufficient_scope", "listTopics", "paged")
}
