package app_test

import (
	"testing"

	"herald/internal/testing/apptest"
)

func TestPreferencesKeepTheZoneThatTheContactLoses(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t)

	const night = `"quietHours":{"from":"22:00","to":"07:00"}`

	for name, c := range map[string]struct{ path, fields, method, contact, zone string }{
		"omitted":   {"", night, "PUT", `{"email":"new@example.com"}`, "Asia/Tokyo"},
		"null":      {"", night, "PUT", `{"email":"new@example.com","timezone":null}`, "Asia/Tokyo"},
		"deleted":   {"", night, "DELETE", "", "Asia/Tokyo"},
		"outdated":  {"", night + `,"timezone":"Europe/Rome"`, "DELETE", "", "Asia/Tokyo"},
		"days":      {"", `"pausedDays":["sun"]`, "DELETE", "", "Asia/Tokyo"},
		"daily":     {"", `"emailSchedule":{"*":"daily"}`, "DELETE", "", "Asia/Tokyo"},
		"workspace": {"/workspaces/acme", `"emailSchedule":{"*":"weekly"}`, "DELETE", "", "Asia/Tokyo"},
		"unused":    {"", `"emailSchedule":{"*":"1h"}`, "DELETE", "", "UTC"},
	} {
		user := "/users/" + name
		expectZone := func(zone string) {
			t.Helper()
			expectAnswer(t, g.Backend("GET", user+"/preferences?include=options", ""), 200, `"timezone":"`+zone+`","timezoneSource"`)
		}

		expectAnswer(t, g.Backend("PUT", user+"/contact", `{"email":"old@example.com","timezone":"Asia/Tokyo"}`), 200, "")
		expectAnswer(t, g.Backend("PATCH", user+"/preferences"+c.path, "{"+c.fields+"}"), 200, "")
		expectAnswer(t, g.Backend(c.method, user+"/contact", c.contact), 200, "")
		expectZone(c.zone)

		g.Backend("PUT", user+"/contact", `{"email":"new@example.com","timezone":"Europe/Paris"}`)
		expectZone("Europe/Paris")
	}
}
