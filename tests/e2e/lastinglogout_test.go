package e2e

import (
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func TestIntegrationLogoutsCrossBetweenThisReleaseAndTheLast(t *testing.T) {
	released := gatewaytest.LastRelease(t).Build(t, "cmd/gateway")
	redis := redistest.StartAlone(t, "--rdbcompression", "no")
	settings := gatewaytest.Settings(redis.URL())
	rdb := redis.Client()

	now := time.Now().Unix()
	expect := func(g *gatewaytest.Gateway, userID string, status int) {
		t.Helper()

		token := gatewaytest.Token(gatewaytest.Claims{"sub": userID, "iat": now, "exp": now + 3600})
		expectStatus(t, userID, g.Do("GET", "/inbox", "", "Authorization: Bearer "+token), status)
	}
	end := func(g *gatewaytest.Gateway, method, path string) {
		await.True(t, path, func() bool { return g.Backend(method, path, "").Status == 200 })
	}

	old := gatewaytest.Launch(t, released, settings...)
	old.AwaitReady()
	end(old, "POST", "/users/before/logout")

	current := gatewaytest.Start(t, settings...)
	end(old, "POST", "/users/during/logout")
	end(current, "POST", "/users/new/logout")
	end(current, "DELETE", "/users/erased-user")

	users := []string{"before", "during", "new", "erased-user"}
	for _, g := range []*gatewaytest.Gateway{old, current} {
		for _, userID := range users {
			expect(g, userID, 401)
		}
		expect(g, "bystander", 200)
	}

	old.Stop()
	await.True(t, "the erased ID is gone", func() bool {
		for _, key := range rdb.Keys(t.Context(), "*").Val() {
			if key != "revoked" && strings.Contains(key+rdb.Dump(t.Context(), key).Val(), "erased-user") {
				return false
			}
		}

		return true
	})
	current.Stop()

	// These keys expire after 30 days.
	rdb.Del(t.Context(), append(rdb.Keys(t.Context(), "*:logout1").Val(), "logouts1")...)

	current = gatewaytest.Start(t, settings...)
	for _, userID := range users {
		expect(current, userID, 401)
	}
}
