package sdk_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"herald/internal/testing/await"
)

func thingRoutes(s *scene, user string) {
	const about = "issue/1?a&b=%2F ü"
	other := user + "-other"
	acme := with{"workspace": "acme"}

	for _, ref := range []string{"a", "b", "c"} {
		s.ok("notify", obj{"userIds": list{user, other}, "message": ref, "kind": "comment", "workspace": "acme", "about": about, "ref": ref})
	}
	s.ok("notify", to(user, "unrelated"))

	s.ok("listInbox", user, with{"about": about, "ref": "b"}).is(list{obj{"about": about, "ref": "b"}})
	s.ok("markRead", user, obj{"about": about, "ref": "a"}).is(obj{"unread": 3})
	s.ok("markRead", user, obj{"about": about, "shownKinds": list{}}).is(obj{"unread": 3}) // a row has exactly one workspace
	s.ok("notify", obj{"userId": user, "message": "only mailed", "inbox": false})
	s.ok("countInbox", user, with{"about": list{about, "absent"}}).is(obj{"unread": 3, "about": obj{about: 2, "absent": nil}})

	s.ok("updateAbout", about, "b", "edited", with{"workspace": "acme", "kinds": list{"comm*"}}).is(2)
	s.fails("workspace_required", "recallAbout", about)
	none := with{"noWorkspace": true}
	s.ok("recallAbout", about, none).is(0)
	s.ok("recallAboutForUser", user, about, none).is(0)
	s.ok("updateAbout", about, "b", "edited", none).is(0)
	s.ok("mute", user, about, none)
	s.ok("unmute", user, about, none)
	s.ok("recallAbout", about, with{"ref": "a", "workspace": "acme", "kinds": list{"comment"}}).is(2)
	s.ok("recallAboutForUser", user, about, with{"ref": "c", "workspace": "acme", "kinds": list{"comment"}}).is(1)
	s.stored(user).is(list{"edited", "unrelated"})
	s.stored(other).is(list{"edited", "c"})

	s.ok("mute", user, about, acme)
	s.ok("notify", obj{"userId": user, "message": 1, "workspace": "acme", "about": about}).is(obj{"skipped": "muted"})
	s.ok("listMutes", user, with{"workspace": "acme", "about": list{about}}).
		is(list{obj{"about": about, "workspace": "acme", "notification": obj{"message": "edited"}}})

	s.ok("mute", user, "second")
	var page struct{ Next string }
	s.g.Backend("GET", "/users/"+user+"/inbox/mutes?limit=1", "").Decode(s, &page)
	s.pagedOnce(string(must(json.Marshal(obj{"mutes": list{}, "next": page.Next}))), "listMutes", user).is(list{obj{}})

	s.ok("unmute", user, about, acme)
	s.ok("listMutes", user).at("*.about").is(list{"second"})

	s.ok("recallAbout", about, acme).is(3)
	s.stored(user).is(list{"unrelated"})
}

func emptyNames(s *scene) {
	const user, about = "empty-names", "empty-names:1"
	s.allowInvalid()
	s.ok("notify", obj{"userId": user, "message": 1, "about": about, "ref": "a"})

	empties := list{""}
	if s.language != "Go" { // whose nil means that there is no filter
		empties = append(empties, nil)
	}
	if s.fetch {
		empties = append(empties, "$undefined")
	}

	for _, empty := range empties {
		s.fails("bad_request", "recallAbout", empty)
		s.fails("bad_request", "recallAbout", about, with{"ref": empty})
		s.fails("bad_request", "recallAboutForUser", user, about, with{"ref": empty})
		s.fails("bad_request", "updateAbout", about, empty, 2)
		s.fails("bad_request", "markRead", user, obj{"about": empty, "workspace": "acme"})
		s.fails("bad_request", "markRead", user, obj{"about": about, "ref": empty})
		s.fails("bad_request", "markRead", user, obj{"about": about, "kind": empty})
		s.fails("bad_request", "mute", user, empty)
	}
	s.fails("bad_request", "recallAbout", about, with{"kinds": list{}})

	s.ok("listInbox", user).is(list{obj{"message": 1, "read": false}})
}

func slowRecalls(s *scene) {
	// A node that lacks the route has not done the rest of the work.
	s.stub(problem(503, "unavailable"), problem(404, "not_found"))
	s.fails("not_found", "recallAbout", "slow")
	s.sent(2)

	s.client["timeout"] = 0.001
	s.client["retryFor"] = 0
	s.stub(func(w http.ResponseWriter, r *http.Request) {
		await.Within(100*time.Millisecond, func() bool { return r.Context().Err() != nil })
		_, _ = fmt.Fprint(w, `{"recalled":7}`)
	})
	s.ok("recallAbout", "slow").is(7)
}
