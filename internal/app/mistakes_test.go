package app_test

import (
	"fmt"
	"strings"
	"testing"

	"herald/internal/app/commands"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/mobiletest"
)

// awaitWarning waits until the last warning in a node's log has part.
func awaitWarning(t *testing.T, g *apptest.Gateway, part string) {
	t.Helper()
	admin := *g
	admin.URL = g.AdminURL
	await.True(t, "the warning "+part, func() bool { return strings.Contains(admin.Do("GET", "/nodes.json", "").Body, part) })
}

func TestRelativeLinksInEmailNameTheSetting(t *testing.T) {
	t.Parallel()
	const setting, link, byEmail = "HERALD_EMAIL_APP_URL", `"message":{"url":"/posts/9"}`, `,"fallback":{"after":"1h","via":["email"]}`
	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	for more, warns := range map[string]bool{
		setting + "=": true, "HERALD_PUBLIC_URL=": true, setting + "=https://example.com": false, "HERALD_PUBLIC_URL=https://example.com/herald": false,
	} {
		settings := mailSettings("smtp://"+mock.Addr, "HERALD_FALLBACK=ruled=1h:read:email:1h", more)
		if found := fmt.Sprint(commands.Diagnose(mailConfig(t, settings)).Findings); strings.Contains(found, setting+" is not set") != warns {
			t.Errorf("%s: the doctor finds %s", more, found)
		}
		g := apptest.Start(t, settings...)
		for fields, relative := range map[string]bool{
			`"userId":"ana",` + link + byEmail:                                                                true,
			`"userIds":["ana","bo"],"kind":"ruled",` + link:                                                   true,
			`"topics":["team"],` + link + byEmail:                                                             true,
			`"userId":"ana","delay":"1h","kind":"ruled",` + link:                                              true,
			`"userId":"ana","message":1,"group":{"key":"a","actor":{"id":"bo","avatar":"/bo.png"}}` + byEmail: true,
			`"userId":"ana",` + link:                                                                          false,
			`"userId":"ana","message":{"url":"https://example.com/9"}` + byEmail:                              false,
		} {
			if a := g.Backend("POST", "/notify", "{"+fields+"}"); a.Status >= 300 || strings.Contains(a.Body, setting) != (warns && relative) {
				t.Errorf("%s, %s: %d %s", more, fields, a.Status, a.Body)
			}
		}
		batch := `{"notifications":[{"userIds":["ana","bo"],"message":1` + byEmail + `},{"message":1},{"userId":"ana",` + link + byEmail + `}]}`
		if a := g.Backend("POST", "/notify/batch", batch); warns && strings.Count(a.Body, setting) != 2 { // in the item and at the top
			t.Errorf("%s: %s", more, a.Body)
		}
	}
}

func TestSendingARelativeLinkIsLogged(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t, mailSettings("smtp://"+mailtest.StartMock(t, mailtest.MockOptions{}).Addr)...)
	g.Backend("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)
	g.Backend("POST", "/notify", `{"userId":"ana","message":{"url":"/9"},"fallback":{"after":1,"via":["email"],"digest":"1s"}}`)
	awaitWarning(t, g, "an email has a relative URL, and HERALD_EMAIL_APP_URL")
}

func TestEveryEntranceWarnsOfADoubtfulUserID(t *testing.T) {
	t.Parallel()
	ios := mobiletest.NewAPNs(t)
	g := apptest.Start(t, withApps(t, ios.App()))
	for _, c := range [][3]string{
		{"PUT", "/users/USER/contact", `{"email":"ana@example.com"}`},
		{"PUT", "/users/USER/preferences", `{}`},
		{"PATCH", "/users/USER/preferences", `{"muted":["a"]}`},
		{"POST", "/users/USER/devices", fmt.Sprintf(`{"app":"ios","token":%q}`, ios.Token("ana"))},
		{"POST", "/sessions", `{"userId":"USER"}`},
		{"DELETE", "/users/USER", ""},
	} {
		for _, user := range []string{"ana", " ana "} {
			a := g.Backend(c[0], strings.Replace(c[1], "USER", strings.ReplaceAll(user, " ", "%20"), 1), strings.Replace(c[2], "USER", user, 1))
			if a.Status >= 300 || strings.Contains(a.Body, `"warnings":["the user id`) != (user != "ana") {
				t.Errorf("%s %s for %q: %d %s", c[0], c[1], user, a.Status, a.Body)
			}
		}
	}
	awaitWarning(t, g, "path begins or ends with a space")
	g.Do("GET", "/inbox", "", "Authorization: Bearer "+gatewaytest.UserToken("bo "))
	awaitWarning(t, g, "the user id of a login begins or ends with a space")
	expectAnswer(t, g.Backend("PUT", "/users/ana/contact", `{"email":"ana@gmail"}`), 200, "has no dot")
}

func TestTheDoctorMissesAnAudience(t *testing.T) {
	t.Parallel()
	for audience, warns := range map[string]bool{"": true, "app": false} {
		found := fmt.Sprint(commands.Diagnose(mailConfig(t, []string{"HERALD_JWKS_URL=https://127.0.0.1/keys", "HERALD_JWT_AUDIENCE=" + audience})).Findings)
		if strings.Contains(found, "HERALD_JWT_AUDIENCE is not set") != warns {
			t.Errorf("%q: %s", audience, found)
		}
	}
}

func TestPublishWarnsOfAnEmailWithoutTitleOrText(t *testing.T) {
	t.Parallel()

	const bare, byEmail = `"message":{"message":"Late"}`, `,"fallback":{"after":"1h","via":["email"]}`
	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	g := apptest.Start(t, mailSettings("smtp://"+mock.Addr, "HERALD_FALLBACK=ruled=1h:read:email")...)

	for fields, warns := range map[string]bool{
		`"userId":"ana",` + bare + byEmail:                   true,
		`"topics":["team"],` + bare + byEmail:                true,
		`"userId":"ana","kind":"ruled","delay":"1h",` + bare: true,
		`"userId":"ana",` + bare:                             false,
		`"userId":"ana","message":"Late"` + byEmail:          false,
		`"userId":"ana","message":{"body":"Late"}` + byEmail: false,
	} {
		a := g.Backend("POST", "/notify", "{"+fields+"}")
		if a.Status >= 300 || strings.Contains(a.Body, "no title or text") != warns {
			t.Errorf("%s: %d %s", fields, a.Status, a.Body)
		}
	}
}
