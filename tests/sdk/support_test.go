package sdk_test

import "herald/internal/testing/gatewaytest"

func supportRoutes(s *scene, user string) {
	contact := obj{"email": "support@example.com"}
	s.ok("setContact", user, contact)
	s.ok("searchContacts", " Support@Example.com").at("userIds").is(list{user})

	s.ok("getKindStats", with{"days": 7, "workspace": user}).is(obj{"users": 0, "kinds": list{}})

	s.g.Do("PATCH", "/preferences", `{"channels":{"*":{"email":false}}}`, "Authorization: Bearer "+gatewaytest.UserToken(user))
	s.ok("getTimeline", user).at("summary.email.reason").is("turned_off")
	s.ok("resubscribe", user, with{"workspace": "acme"}).is(list{})
	s.ok("resubscribe", user, with{"kind": "invoice"}).is(list{})
	s.ok("resubscribe", user, with{"userAsked": true}).is(list{obj{"kind": "*", "how": "panel"}})
	s.ok("resubscribe", user).is(list{})
	s.ok("getTimeline", user).at("repairs.0.text").says("turned back on")

	s.ok("exportUser", user).is(obj{"userId": user, "contact": contact})
	s.ok("exportUser", user+"-unknown").is(obj{"userId": nil})
}
