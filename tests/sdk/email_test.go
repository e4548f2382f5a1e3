package sdk_test

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"herald/sdk"
)

func emailRoutes(s *scene, user string) {
	email := obj{"html": "<b>Hi</b>", "readers": obj{user: obj{"replyTo": "r@example.com"}}}
	edited := with{"email": obj{"html": "Edited"}}

	picture := "data:image/png;base64," + strings.Repeat("A", 1<<20)
	pasted := obj{"html": `<figure data-trix-attachment="{&quot;url&quot;:&quot;` + picture + `&quot;}"><img src="` + picture + `">Hi`}
	id := s.ok("notify", obj{"userId": user, "message": 1, "email": pasted}).at("id").v
	s.ok("updateNotification", user, id, 2, with{"email": pasted})
	s.ok("recallNotification", user, id)

	id = s.ok("notify", obj{"userId": user, "message": 1, "about": user, "ref": "a", "email": email}).at("id").v
	s.ok("updateNotification", user, id, 2, edited)
	s.ok("updateAbout", user, "a", 3, edited).is(1)
	s.stored(user).is(list{3})

	broadcast := s.ok("notify", obj{"topics": list{user}, "message": 1, "delay": 3600, "email": obj{"text": "Hi"}}).at("broadcast").v
	s.ok("updateBroadcast", broadcast, 2, edited)
	s.ok("recallBroadcast", broadcast)
}

func readersOfChunks(s *scene) {
	s.client["chunkSize"] = 40
	users := names("reader", 40)

	readers := obj{}
	for _, user := range users {
		readers[user] = obj{"subject": strings.Repeat("s", 30_000)}
	}

	s.ok("notify", obj{"userIds": users, "message": 1, "email": obj{"html": "Hi", "readers": readers}})

	for _, r := range s.sent(2) {
		n := convert[sdk.Notification](json.RawMessage(r.body))
		slices.Sort(n.UserIDs)

		if got := slices.Sorted(maps.Keys(n.Email.Readers)); !slices.Equal(got, n.UserIDs) || n.Email.HTML != "Hi" {
			s.Errorf("the request for %v has the readers %v", n.UserIDs, got)
		}
	}

	s.fails("bad_request", "notify", obj{"userIds": users[:1], "message": 1, "email": obj{"readers": obj{"stranger": obj{}}}})
}
