package app_test

import "testing"

func TestOnlyPublishAndSupportReadInboxes(t *testing.T) {
	t.Parallel()
	g := startWithKeyPerScope(t, "off")

	for _, scope := range keyScopes {
		want := 403
		if scope == "publish" || scope == "support" {
			want = 200
		}

		for _, path := range []string{"/users/ana/inbox", "/users/ana/inbox?q=secret", "/users/ana/inbox/counts"} {
			response := g.Do("GET", path, "", "Authorization: Bearer "+secretOfScope(scope))
			if response.Status != want {
				t.Errorf("GET %s with the scope %s: %d %s", path, scope, response.Status, response.Body)
			}
		}
	}
}
