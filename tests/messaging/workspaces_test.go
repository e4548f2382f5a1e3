package messaging_test

import (
	"fmt"
	"strings"
	"testing"

	"herald/internal/recipients"
	"herald/internal/testing/await"
)

const (
	anasGeneral = "/users/ana/preferences"
	anasAcme    = anasGeneral + "/workspaces/acme"
	anasBeta    = anasGeneral + "/workspaces/beta"
)

func (s site) has(path, want string) {
	s.t.Helper()

	if got := s.call("GET", path, ""); got != want {
		s.t.Fatalf("%s has %s, want %s", path, got, want)
	}
}

func TestRegisteringAWorkspace(t *testing.T) {
	onEachRedis(t, func(s site) {
		const acme = `{"name":"Acme","logoUrl":"https://acme.example/logo.png","accent":"#c00","replyTo":"help@acme.example","appUrl":"https://acme.example"}`
		s.expect(s.Backend("GET", "/workspaces/a%2F1", ""), 404)
		s.call("PUT", "/workspaces/a%2F1", acme)
		s.has("/workspaces/a%2F1", acme)

		for body, problem := range map[string]string{
			`{"logoUrl":"https://a.example"}`:                   "name is required",
			`{"name":"A\r\nBcc: x@example.com"}`:                "name must be",
			`{"name":"A","appUrl":"javascript:alert(1)"}`:       "appUrl must be",
			`{"name":"A","accent":"red;"}`:                      "accent must be",
			`{"name":"A","replyTo":"a@a.example, b@a.example"}`: "replyTo must be",
			`{"name":"A","replyTo":"jörg@a.example"}`:           "replyTo must have only ASCII",
			`{"name":"A","sender":"a@a.example"}`:               "is not a known field",
		} {
			s.expect(s.Backend("PUT", "/workspaces/a%2F1", body), 400, problem)
		}

		const options = "/preferences/workspaces/a%2F1?include=options"
		if body := s.expect(s.as("ana", "GET", options, ""), 200, `"schedules":["immediate","daily","weekly"]`); strings.Contains(body, "Acme") {
			s.t.Errorf("a stranger reads the name: %s", body)
		}
		s.publish("x", `"userId":"ana","workspace":"a/1"`)
		s.expect(s.as("ana", "GET", options, ""), 200, `"workspaceName":"Acme"`)

		s.call("DELETE", "/workspaces/a%2F1", "")
		s.expect(s.Backend("GET", "/workspaces/a%2F1", ""), 404)
		s.lists("/users/ana/inbox", "x")
	})
}

func TestTurningOffInGeneralClearsOptIns(t *testing.T) {
	onEachRedis(t, func(s site) {
		s.call("PUT", anasAcme, `{"channels":{"comment.new":{"email":true,"webpush":true},"like":{"email":true}}}`)
		s.call("PUT", anasBeta, `{"channels":{"*":{"email":true}}}`)

		s.call("PATCH", anasGeneral, `{"channels":{"comment.*":{"email":false}}}`)
		s.has(anasAcme, `{"channels":{"comment.new":{"webpush":true},"like":{"email":true}}}`)
		s.has(anasBeta, `{"channels":{"*":{"email":true},"comment.*":{"email":false}}}`)

		s.call("PUT", anasAcme, `{"channels":{"comment.new":{"email":true}}}`)
		s.call("PUT", anasGeneral, `{"channels":{"comment.*":{"email":false}},"muted":["like"]}`) // e-mail was off already
		s.has(anasAcme, `{"channels":{"comment.new":{"email":true}}}`)

		s.expect(s.Backend("PUT", anasAcme, `{"digestAt":"08:00"}`), 400, "set it in the general preferences")
	})
}

func TestAPutKeepsTheScheduleUnlessItNamesIt(t *testing.T) {
	onEachRedis(t, func(s site) {
		s.call("PUT", anasGeneral, `{"emailSchedule":{"a":"daily","b":"weekly"},"digestAt":"7:30"}`)
		s.call("PUT", anasGeneral, `{"muted":["c"]}`)
		s.has(anasGeneral, `{"muted":["c"],"emailSchedule":{"a":"daily","b":"weekly"},"digestAt":"07:30"}`)

		s.call("PATCH", anasGeneral, `{"emailSchedule":{"a":null}}`, `"emailSchedule":{"b":"weekly"}`)
		s.call("PUT", anasGeneral, `{"emailSchedule":{},"digestAt":null}`)
		s.has(anasGeneral, `{}`)
		s.expect(s.Backend("PUT", anasGeneral, `{"emailSchedule":{"a":"hourly"}}`), 400, "emailSchedule.a must be")
	})
}

func TestOptionsSayWhyNoEmailComes(t *testing.T) {
	onEachRedis(t, func(s site) {
		const options = "/preferences?include=options"
		s.expect(s.as("ana", "GET", options, ""), 200, `"browsers":0,"workspacesOff":[]`)

		s.call("PUT", "/workspaces/acme", `{"name":"Acme"}`)
		s.call("PUT", "/workspaces/secret", `{"name":"Another customer"}`)
		s.publish("x", `"userId":"ana","workspace":"acme"`)
		s.unsubscribeAnaFrom(recipients.UnsubscribeScope{Workspace: "acme"}, recipients.UnsubscribeScope{Workspace: "closed"})
		s.call("PUT", anasGeneral+"/workspaces/beta", `{"channels":{"like":{"email":false}}}`)
		s.call("PUT", anasGeneral+"/workspaces/calm", `{"channels":{"*":{"webpush":false}}}`)
		s.call("PUT", anasGeneral+"/workspaces/secret", `{"muted":["*"]}`)

		s.expect(s.as("ana", "GET", options, ""), 200,
			`"workspacesOff":[{"id":"acme","name":"Acme"},{"id":"secret"},{"id":"beta","partly":true}]`)

		s.call("PATCH", anasGeneral+"/workspaces/acme", `{"emailSchedule":{"a":"weekly","b":"daily","c":"daily"}}`)
		s.expect(s.as("ana", "GET", options, ""), 200, `"workspacesChanged":[{"id":"acme","name":"Acme","schedules":["daily","weekly"],"switches":true,`+
			`"emailSchedule":{"a":"weekly","b":"daily","c":"daily"}},`+
			`{"id":"beta","switches":true},{"id":"calm","switches":true},{"id":"secret","switches":true}]`)
	})
}

func TestUnsubscribesLastUntilEmailIsTurnedOnByName(t *testing.T) {
	onEachRedis(t, func(s site) {
		for _, scope := range []recipients.UnsubscribeScope{{Kind: "like"}, {Workspace: "acme"}} {
			if _, err := s.preferences().UnsubscribeFrom(s.t.Context(), "ana", scope); err != nil {
				s.t.Fatal(err)
			}
		}

		for _, path := range []string{anasGeneral, anasAcme} {
			s.call("PUT", path, `{}`)
			s.call("PATCH", path, `{"channels":null,"unsubscribed":[]}`)
		}
		s.call("DELETE", "/users/ana/workspaces/acme", "")
		s.has(anasGeneral, `{"channels":{"like":{"email":false}},"unsubscribed":["like"]}`)
		s.has(anasAcme, `{"channels":{"*":{"email":false}},"unsubscribed":["*"]}`)

		s.call("POST", "/users/ana/resubscribe", "")
		for _, path := range []string{anasGeneral, anasAcme} {
			s.call("PUT", path, `{}`)
			s.has(path, `{}`)
		}
	})
}

func TestUndoRestoresOnlyItsOwnChange(t *testing.T) {
	onEachRedis(t, func(s site) {
		const general, inAcme = `{"channels":{"like":{"email":true}}}`, `{"channels":{"like":{"email":true},"tip":{"email":false}}}`
		ctx, store := s.t.Context(), s.preferences()

		for _, scope := range []recipients.UnsubscribeScope{{}, {Kind: "like"}, {Workspace: "acme"}} {
			s.call("PUT", anasGeneral, general)
			s.call("PUT", anasAcme, inAcme)

			token, err := store.UnsubscribeFrom(ctx, "ana", scope)
			if body := s.call("GET", anasAcme, ""); err != nil || strings.Contains(body, "true") {
				s.t.Fatal(scope, body, err)
			}
			if again, _ := store.UnsubscribeFrom(ctx, "ana", scope); again != token {
				s.t.Errorf("%+v: repeating the link gives another token", scope)
			}

			s.call("PATCH", anasGeneral, `{"muted":["other"]}`)
			if err := store.Undo(ctx, "ana", token); err != nil {
				s.t.Fatal(err)
			}
			s.has(anasGeneral, `{"muted":["other"],`+general[1:])
			s.has(anasAcme, inAcme)

			if err := store.Undo(ctx, "ana", token); err != nil {
				s.t.Errorf("a second undo: %v", err)
			}
		}
	})
}

func TestLeavingAWorkspace(t *testing.T) {
	onEachRedis(t, func(s site) {
		for _, workspace := range []string{"acme", "beta"} {
			in := fmt.Sprintf(`"workspace":%q`, workspace)
			s.call("POST", "/topics/"+workspace+":all/members", `{"add":["ana"]}`)
			s.publish(workspace, `"userId":"ana",`+in)
			s.publish(workspace, `"userId":"ana","delay":3600,`+in)
			s.publish("copy", `"topics":["`+workspace+`:all"],`+in)
			s.call("PUT", "/users/ana/inbox/mutes/issue:1?workspace="+workspace, "")
			s.call("PUT", anasGeneral+"/workspaces/"+workspace, `{"muted":["like"]}`)
		}
		await.True(s.t, "the copies", func() bool { return strings.Count(s.messages("/users/ana/inbox"), "copy") == 2 })

		s.expect(s.Backend("DELETE", "/users/ana/workspaces/acme?topics=", ""), 400, "topics must be")
		s.call("DELETE", "/users/ana/workspaces/acme?topics=acme:*", "", `{"recalled":3,"topicsLeft":1}`)

		s.lists("/users/ana/inbox", "beta copy")
		s.lists("/users/ana/scheduled", "beta")
		s.call("GET", "/users/ana/topics", "", `["beta:all"]`)
		s.call("GET", "/users/ana/inbox/mutes?workspace=acme", "", `"mutes":[]`)
		s.call("GET", "/users/ana/inbox/mutes", "", `"workspace":"beta"`)
		s.has(anasAcme, `{}`)
		s.has(anasBeta, `{"muted":["like"]}`)
	})
}
