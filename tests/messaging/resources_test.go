package messaging_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
)

func TestListCountAndMarkByResource(t *testing.T) {
	onEachRedis(t, func(s site) {
		s.publish("a", `"userId":"ana","workspace":"acme","about":"issue:17","ref":"comment:1"`)
		s.publish("b", `"userId":"ana","workspace":"acme","about":"issue:17","ref":2`)
		s.publish("c", `"userId":"ana","workspace":"beta","about":"issue:17"`)
		s.publish("d", `"userId":"ana","about":"issue:170"`)
		s.publish("e", `"userId":"ana"`)

		s.call("GET", "/users/ana/inbox?limit=1", "", `"about":"issue:17","ref":"comment:1"`)
		s.lists("/users/ana/inbox?about=issue:17", "a b c")
		s.lists("/users/ana/inbox?about=issue:17&workspace=acme", "a b")
		s.lists("/users/ana/inbox?about=issue:17&ref=2", "b")
		s.lists("/users/ana/inbox?about=issue:*", "")
		s.lists("/users/ana/inbox?ref=2", "a b c d e")

		s.call("GET", "/users/ana/inbox/counts?about=issue:17&about=issue:170&about=issue:3", "", `"unread":5`, `"about":{"issue:17":3,"issue:170":1}`)
		s.call("GET", "/users/ana/inbox/counts?about=issue:17&workspace=beta", "", `"about":{"issue:17":1}`)
		s.call("GET", "/users/bo/inbox/counts?about=issue:17", "", `"about":{}`)
		if body := s.call("GET", "/users/ana/inbox/counts", ""); strings.Contains(body, "about") {
			t.Errorf("counts without about: %s", body)
		}

		s.expect(s.as("ana", "POST", "/inbox/read", `{"about":"issue:17","ref":2}`), 200, `"unread":4`)
		s.call("POST", "/users/ana/inbox/read", `{"about":"issue:17","workspace":"acme"}`, `"unread":3`)
		s.lists("/users/ana/inbox?unread=true", "c d e")
	})
}

func TestMistakesChangeNothing(t *testing.T) {
	onEachRedis(t, func(s site) {
		s.publish("a", `"userId":"ana","workspace":"acme","about":"issue:17","ref":"c"`)

		for _, row := range [][4]string{
			{"POST", "/notify", `{"userId":"ana","message":1,"ref":"c"}`, "ref needs about"},
			{"POST", "/notify", `{"userId":"ana","message":1,"about":""}`, "about must be 1 to 128 bytes"},
			{"POST", "/notify", `{"userId":"ana","message":1,"about":"` + strings.Repeat("x", 129) + `"}`, "about must be 1 to 128 bytes"},
			{"POST", "/notify", `{"everyone":true,"message":1,"about":"x"}`, "about cannot be combined with everyone"},
			{"POST", "/users/ana/inbox/read", `{"about":null,"workspace":"acme"}`, "about must not be empty"},
			{"POST", "/users/ana/inbox/read", `{"about":"","workspace":"acme"}`, "about must be 1 to"},
			{"POST", "/users/ana/inbox/read", `{"about":"issue:17","ref":null}`, "ref must not be empty"},
			{"POST", "/users/ana/inbox/read?ref=other", `{"about":"issue:17"}`, "ref in the query is not supported"},
			{"POST", "/users/ana/inbox/read", `{"ref":"c"}`, "ref needs about"},
			{"DELETE", "/notifications?workspace=acme", "", "about is required"},
			{"DELETE", "/notifications?workspace=acme&about=", "", "about must not be empty"},
			{"DELETE", "/notifications?workspace=acme&about=issue:17&ref=", "", "ref must not be empty"},
			{"DELETE", "/notifications?workspace=acme&about=issue:17&kind=", "", "kind must not be empty"},
			{"DELETE", "/notifications?workspace=acme&about=issue:17&userId=bo", "", "userId in the query is not supported"},
			{"DELETE", "/notifications?workspace=acme&about=issue:17&about=issue:18", "", "about appears twice"},
			{"DELETE", "/notifications?workspace=acme&about=issue:17", `{"ref":"other"}`, "ref in the body is not supported"},
			{"DELETE", "/notifications?workspace=acme&about=issue:17&refs=other", "", "refs in the query is not supported"},
			{"PUT", "/users/ana/inbox/mutes/issue:17", `{"workspace":"acme"}`, "workspace in the body is not supported"},
			{"DELETE", "/users/ana/notifications?workspace=acme&ref=c", "", "about is required"},
			{"DELETE", "/users/ana/inbox?workspace=acme&about=issue:18", "", "about in the query is not supported"},
			{"PATCH", "/notifications?workspace=acme&about=issue:17", `{"message":1}`, "ref is required"},
			{"GET", "/users/ana/inbox/counts?" + strings.Repeat("about=x&", 101), "", "at most 100 times"},
			{"PUT", "/users/ana/inbox/mutes", `{"about":"issue:17"}`, "about in the body is not supported"},
			{"DELETE", "/users/ana/inbox/mutes?workspace=acme", "", "about is required in the query"},
			{"DELETE", "/users/ana/inbox/mutes?about=", "", "about "},
			{"DELETE", "/users/ana/inbox/mutes?about=a&about=b", "", "exactly once"},
			{"GET", "/users/ana/inbox/mutes?after=x", "", "after must be the next"},
		} {
			s.expect(s.Backend(row[0], row[1], row[2]), 400, row[3])
		}

		s.expect(s.Backend("DELETE", "/notifications?about=issue:17", ""), 422, "workspace_required")
		s.call("DELETE", "/users/ana/notifications?about=issue:17&workspace=beta", "", `"recalled":0`, "another workspace")
		s.lists("/users/ana/inbox?unread=true", "a")

		s.call("DELETE", "/notifications?about=issue:17&workspace=acme", "", `{"recalled":1}`)
		s.call("DELETE", "/notifications?about=issue:17&workspace=acme", "", `{"recalled":0}`)
	})
}

func TestRecallAndEditReachEveryPlace(t *testing.T) {
	onEachRedis(t, func(s site) {
		const thing = `"workspace":"acme","about":"issue:17"`
		s.call("POST", "/topics/watchers/members", `{"add":["cy"]}`)

		s.publish("one", `"userIds":["ana","auth0|bo"],"ref":1,"kind":"comment",`+thing)
		s.publish("two", `"userIds":["ana","auth0|bo"],"ref":2,"kind":"comment",`+thing)
		s.publish("mention", `"userId":"ana","ref":2,"kind":"mention",`+thing)
		s.publish("later", `"userId":"di","ref":2,"kind":"comment","delay":3600,`+thing)
		s.publish("copy", `"topics":["watchers"],"ref":2,"kind":"comment",`+thing)
		s.publish("job", `"topics":["watchers"],"ref":2,"kind":"comment","delay":3600,`+thing)
		s.publish("foreign", `"userId":"ana","ref":2,"kind":"comment","workspace":"beta","about":"issue:17"`)
		s.publish("plain", `"userId":"ana","ref":2,"kind":"comment","about":"issue:17"`)
		await.True(s.t, "the copy", func() bool { return s.messages("/users/cy/inbox") == "copy" })

		s.call("PATCH", "/notifications?workspace=acme&about=issue:17&ref=2&kind=comment", `{"message":"new"}`, `{"updated":5}`)
		s.lists("/users/ana/inbox", "one new mention foreign plain")
		s.lists("/users/auth0%7Cbo/inbox", "one new")
		s.lists("/users/di/scheduled", "new")
		await.True(s.t, "the edit", func() bool { return s.messages("/users/cy/inbox") == "new" })

		s.call("DELETE", "/notifications?workspace=acme&about=issue:17&ref=2", "", `{"recalled":6}`)
		s.lists("/users/ana/inbox", "one foreign plain")
		s.lists("/users/di/scheduled", "")
		await.True(s.t, "the recall", func() bool { return s.messages("/users/cy/inbox") == "" })
		await.True(s.t, "the jobs", func() bool { return strings.Contains(s.call("GET", "/broadcasts", ""), `"unfinished":0`) })

		s.call("DELETE", "/users/ana/notifications?workspace=acme&about=issue:17", "", `{"recalled":1}`)
		s.lists("/users/auth0%7Cbo/inbox", "one")
		s.call("DELETE", "/notifications?about=issue:17", "", `{"recalled":1}`)
		s.lists("/users/ana/inbox", "foreign")
	})
}

func TestARecallForOneUserKeepsAPendingBroadcastFromThem(t *testing.T) {
	onEachRedis(t, func(s site) {
		s.call("POST", "/topics/watchers/members", `{"add":["ana","bo"]}`)

		var accepted struct{ Broadcast string }
		_ = json.Unmarshal([]byte(s.publish("later", `"topics":["watchers"],"about":"issue:17","delay":3600`)), &accepted)
		s.call("DELETE", "/users/ana/notifications?about=issue:17", "")

		s.rdb.ZAdd(s.t.Context(), "broadcast:{jobs}:due", redis.Z{Score: 1, Member: accepted.Broadcast})
		s.publish("wakes the jobs", `"topics":["nobody"]`)
		await.True(s.t, "the job", func() bool { return strings.Contains(s.call("GET", "/broadcasts/"+accepted.Broadcast, ""), `"done"`) })

		s.lists("/users/bo/inbox", "later")
		s.lists("/users/ana/inbox", "")
	})
}

func TestGroupsBelongToTheirResource(t *testing.T) {
	onEachRedis(t, func(s site) {
		comment := func(about string, n int) {
			s.publish(fmt.Sprint("c", n), fmt.Sprintf(`"userId":"ana","about":%q,"ref":%d,"group":{"key":"comments","actor":{"id":"u%[2]d"}}`, about, n))
		}
		for n := 1; n <= 8; n++ {
			comment("issue:17", n)
		}
		comment("issue:18", 9)
		s.lists("/users/ana/inbox", "c8×8 c9×1")

		s.call("PATCH", "/notifications?about=issue:17&ref=7", `{"message":"edited"}`, `{"updated":1}`)
		s.call("DELETE", "/notifications?about=issue:17&ref=3", "", `{"recalled":1}`) // the oldest of the last six
		s.call("DELETE", "/notifications?about=issue:17&ref=2", "", `{"recalled":1}`) // the group only counts it
		s.call("DELETE", "/notifications?about=issue:17&ref=8", "", `{"recalled":1}`)
		s.lists("/users/ana/inbox", "edited×5 c9×1")
		s.call("GET", "/users/ana/inbox?about=issue:17&ref=7", "", `"ref":"7"`, `"actorCount":5`)
		s.lists("/users/ana/inbox?about=issue:17&ref=8", "")

		s.call("POST", "/users/ana/inbox/read", `{"about":"issue:17","ref":8}`, `"unread":2`)
		s.call("POST", "/users/ana/inbox/read", `{"about":"issue:17","ref":7}`, `"unread":1`)
		s.call("PATCH", "/notifications?about=issue:17&ref=7", `{"message":"again"}`, `{"updated":1}`)
		s.lists("/users/ana/inbox", "again×5 c9×1")

		s.call("DELETE", "/notifications?about=issue:17", "", `{"recalled":1}`)
		s.lists("/users/ana/inbox", "c9×1")
	})
}

func TestMutes(t *testing.T) {
	kinds := filepath.Join(t.TempDir(), "kinds.json")
	if err := os.WriteFile(kinds, []byte(`[{"kind":"mention.*","ignoreMutes":true},{"kind":"mention.team","ignoreMutes":false},{"kind":"billing","locked":true}]`), 0o600); err != nil {
		t.Fatal(err)
	}

	onEachRedis(t, func(s site) {
		const thing = `"userId":"ana","workspace":"acme","about":"a/b 1"`
		page := s.Open("ana", "ws", "")
		s.publish("before", thing)

		s.expect(s.as("ana", "PUT", "/inbox/mutes/a%2Fb%201?workspace=acme", ""), 200, `"muted":true`)
		await.True(s.t, "the frame", func() bool { return len(page.Frames("mute")) == 1 })

		for fields, skipped := range map[string]bool{
			thing:                              true,
			thing + `,"ephemeral":true`:        true,
			thing + `,"kind":"mention.team"`:   true,
			thing + `,"kind":"mention.direct"`: false,
			thing + `,"kind":"billing"`:        false,
			`"userId":"ana","about":"a/b 1"`:   false,
		} {
			if body := s.publish("x", fields); strings.Contains(body, `"skipped":"muted"`) != skipped {
				s.t.Errorf("%s: %s", fields, body)
			}
		}

		s.call("PUT", "/users/ana/inbox/mutes/other", "")
		s.call("PUT", "/users/bo/inbox/mutes/a%2Fb%201?workspace=beta", "", "another workspace")
		s.call("GET", "/users/ana/inbox/mutes?about=other&about=third", "", `"mutes":[{"about":"other","mutedAt":`)

		var first struct{ Next string }
		_ = json.Unmarshal([]byte(s.expect(s.as("ana", "GET", "/inbox/mutes?limit=1", ""), 200, `"about":"other"`)), &first)
		s.call("DELETE", "/users/ana/inbox/mutes/other", "", `"muted":false`)
		s.call("GET", "/users/ana/inbox/mutes?after="+first.Next, "", `"about":"a/b 1","workspace":"acme"`, `"notification":{`, `"next":null`)

		s.expect(s.as("ana", "DELETE", "/inbox/mutes/a%2Fb%201?workspace=acme", ""), 200)
		if body := s.publish("after", thing); strings.Contains(body, "skipped") {
			s.t.Error(body)
		}
	}, "HERALD_KINDS_FILE="+kinds)
}

func TestAMuteShowsTheNewestNotificationThatIsLeft(t *testing.T) {
	onEachRedis(t, func(s site) {
		s.publish("first", `"userId":"ana","about":"issue:17","ref":1`)
		s.publish("second", `"userId":"ana","about":"issue:17","ref":2`)

		// Herald stores an inbox's index only if the inbox is this long.
		for range 40 {
			s.publish("other", `"userId":"ana"`)
		}

		s.call("PUT", "/users/ana/inbox/mutes/issue:17", "")
		s.call("GET", "/users/ana/inbox/mutes", "", `"second"`)

		s.call("POST", "/users/ana/inbox/read", `{"upTo":9000000000000}`, `"unread":0`)
		s.call("DELETE", "/users/ana/notifications?about=issue:17&ref=2", "", `"recalled":1`)
		s.call("GET", "/users/ana/inbox/mutes", "", `"first"`)
	})
}

func TestMutesHaveALimit(t *testing.T) {
	onEachRedis(t, func(s site) {
		many := make([]redis.Z, 10_000)
		for i := range many {
			many[i] = redis.Z{Score: 1, Member: fmt.Sprint("\tissue:", i)}
		}
		s.rdb.ZAdd(s.t.Context(), "user:{ana}:mutes", many...)

		s.expect(s.Backend("PUT", "/users/ana/inbox/mutes/new", ""), 400, "10000 mutes", "end some first")
		s.call("PUT", "/users/ana/inbox/mutes/issue:1", "")
		s.call("DELETE", "/users/ana/inbox/mutes/issue:1", "")
		s.call("PUT", "/users/ana/inbox/mutes/new", "")
	})
}

// thingMembers returns the members of all things' lists, and checks that these expire.
func (s site) thingMembers() (members []string) {
	var mu sync.Mutex
	read := func(ctx context.Context, server *redis.Client) error {
		mu.Lock()
		defer mu.Unlock()

		for _, key := range server.Keys(ctx, "*thing*").Val() {
			members = append(members, key+"="+strings.Join(server.ZRange(ctx, key, 0, -1).Val(), ","))
			if days := server.PTTL(ctx, key).Val().Hours() / 24; days < 30 || days > 33.5 {
				s.t.Errorf("%s lasts for %.1f days", key, days)
			}
		}

		return nil
	}

	if cluster, ok := s.rdb.(*redis.ClusterClient); ok {
		_ = cluster.ForEachMaster(s.t.Context(), read)
	} else {
		_ = read(s.t.Context(), s.rdb.(*redis.Client))
	}

	return members
}

func TestErasureRemovesTheUserFromResources(t *testing.T) {
	onEachRedis(t, func(s site) {
		s.publish("a", `"userIds":["erased-user","kept-user"],"about":"issue:17"`)
		s.publish("b", `"userId":"erased-user","about":"issue:18","delay":3600`)
		s.call("DELETE", "/notifications?about=issue:17", "", `{"recalled":2}`)
		s.call("PUT", "/users/erased-user/inbox/mutes/issue:19", "")
		if all := strings.Join(s.thingMembers(), " "); strings.Count(all, "erased-user") != 3 {
			s.t.Fatal(all)
		}

		s.call("DELETE", "/users/erased-user", "")
		s.call("GET", "/users/erased-user/inbox/mutes", "", `"mutes":[]`)
		if all := strings.Join(s.thingMembers(), " "); strings.Contains(all, "erased-user") || strings.Count(all, "kept-user") != 2 {
			s.t.Error(all)
		}
	})
}
