package app_test

import (
	"strings"
	"testing"
	"time"

	"herald/internal/testing/apptest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

const workspaceRequired = `"error":"workspace_required"`

// removal is a backend's request that selects by a name and an optional workspace.
type removal struct {
	create       [2]string // the path and the body of a POST, in which WORKSPACE stands for that field
	method, path string
	body         string
}

var removals = map[string]removal{
	"recall":       {createComment, "DELETE", "/notifications?about=issue:1", ""},
	"recall a ref": {createComment, "DELETE", "/notifications?about=issue:1&ref=c", ""},
	"recall for u": {createComment, "DELETE", "/users/u/notifications?about=issue:1", ""},
	"edit":         {createComment, "PATCH", "/notifications?about=issue:1&ref=c", `{"message":2}`},
	"mute":         {createComment, "PUT", "/users/u/inbox/mutes?about=issue:1", ""},
	"mute by path": {createComment, "PUT", "/users/u/inbox/mutes/issue:1?", ""},
	"unmute":       {createComment, "DELETE", "/users/u/inbox/mutes?about=issue:1", ""},
	"cancel":       {createReminder, "DELETE", "/users/u/scheduled?scheduleKey=due", ""},
	"live update":  {createUpdate, "DELETE", "/live?about=issue:1", ""},
	"live grant":   {createGrant, "DELETE", "/live?about=issue:1", ""},
	"denial":       {createGrant, "POST", "/live/access?", `{"about":"issue:1",WORKSPACE"deny":["other","u"]}`},
}

var (
	createComment  = [2]string{"/notify", `{"userId":"u","about":"issue:1","ref":"c",WORKSPACE"message":1}`}
	createReminder = [2]string{"/notify", `{"userId":"u","scheduleKey":"due","delay":86400,WORKSPACE"message":1}`}
	createUpdate   = [2]string{"/live", `{"about":"issue:1",WORKSPACE"ttl":"1d","message":1}`}
	createGrant    = [2]string{"/live/access", `{"about":"issue:1",WORKSPACE"ttl":"1d","allow":["u"]}`}
)

func withWorkspace(body, workspace string) string {
	if workspace == "" {
		return strings.Replace(body, "WORKSPACE", "", 1)
	}

	return strings.Replace(body, "WORKSPACE", `"workspace":"`+workspace+`",`, 1)
}

func (r removal) createIn(b itemsBackend, workspace string) {
	b.Helper()
	b.want(200, "", "POST", r.create[0], withWorkspace(r.create[1], workspace))
}

// send sends the removal without a workspace, and with further query parameters.
func (r removal) send(b itemsBackend, status int, part, query string) string {
	b.Helper()

	return b.want(status, part, r.method, r.path+query, withWorkspace(r.body, ""))
}

// sendFor sends the removal with a workspace, which may be empty.
func (r removal) sendFor(b itemsBackend, status int, workspace, query string) {
	b.Helper()

	if strings.Contains(r.body, "WORKSPACE") {
		b.want(status, "", r.method, r.path+query, strings.Replace(r.body, "WORKSPACE", `"workspace":"`+workspace+`",`, 1))
	} else {
		b.want(status, "", r.method, r.path+query+"&workspace="+workspace, r.body)
	}
}

func TestRemovalThatForgetsItsWorkspaceIsRejected(t *testing.T) {
	t.Parallel()

	for name, r := range removals {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := itemsBackend{t, apptest.Start(t)}

			r.send(b, 200, "", "") // nobody knows the name yet

			r.createIn(b, "acme")
			r.send(b, 422, workspaceRequired, "")
			r.send(b, 422, "noWorkspace=true", "&noWorkspace=false")

			response := r.send(b, 200, "", "&noWorkspace=true")
			if strings.Contains(response, "warnings") {
				t.Errorf("noWorkspace=true gets %s", response)
			}

			r.send(b, 400, "noWorkspace", "&noWorkspace=maybe")
			r.sendFor(b, 400, "", "")
			r.sendFor(b, 400, "acme", "&noWorkspace=true")
			r.sendFor(b, 200, "beta", "")
			r.sendFor(b, 200, "acme", "")
			r.sendFor(b, 200, "acme", "")
		})
	}
}

func TestRepeatedRemovalWithoutAWorkspaceSucceeds(t *testing.T) {
	t.Parallel()

	for name, r := range removals {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			redis, clock := redistest.StartWithClock(t)
			b := itemsBackend{t, apptest.Start(t, "REDIS_URL="+redis.URL())}

			r.createIn(b, "acme")
			short := r
			short.create[1] = strings.Replace(r.create[1], `"1d"`, `"1m"`, 1)
			short.createIn(b, "")

			r.send(b, 200, "", "")
			r.send(b, 200, "", "")

			// After an hour, the first request's refusal and the entry in the user's index have expired.
			gatewaytest.SetClock(t, b, clock, time.Hour)
			r.send(b, 200, "", "")
		})
	}
}

func TestForgottenWorkspaceIsNeverWidened(t *testing.T) {
	t.Parallel()
	b := itemsBackend{t, apptest.Start(t)}

	for _, r := range removals {
		r.createIn(b, "acme")
	}
	for _, name := range []string{"recall", "edit", "unmute", "mute", "cancel", "denial", "live update"} {
		removals[name].send(b, 422, workspaceRequired, "")
	}

	b.want(200, `"unread":7`, "GET", "/users/u/inbox/counts?workspace=acme", "")
	b.want(200, `"scheduleKey":"due"`, "GET", "/users/u/scheduled", "")
	b.want(200, `"message":1`, "GET", "/live?about=issue:1&workspace=acme", "")
	b.want(200, `"refused":[]`, "POST", createGrant[0], withWorkspace(createGrant[1], "acme"))

	// A mute and a denial are applied all the same, without a workspace.
	b.want(200, `"mutes":[{"about":"issue:1","mutedAt"`, "GET", "/users/u/inbox/mutes", "")
	b.want(200, `"refused":["u"]`, "POST", createGrant[0], withWorkspace(createGrant[1], ""))
}

func TestOnlyTheUsersOwnGrantsAndRemindersRequireAWorkspace(t *testing.T) {
	t.Parallel()
	b := itemsBackend{t, apptest.Start(t)}
	denial, cancellation := removals["denial"], removals["cancel"]

	denial.createIn(b, "acme")
	cancellation.createIn(b, "acme")
	b.want(200, "", "POST", "/live/access", `{"about":"issue:1","deny":["bo"]}`)
	b.want(200, "", "POST", "/live/access", `{"about":"ssue:1","deny":["u"]}`)
	b.want(200, "", "POST", "/live/access", `{"about":"issue:1","deny":["u"],"noWorkspace":true}`)
	b.want(200, `"cancelled":0`, "DELETE", "/users/bo/scheduled?scheduleKey=due", "")
	b.want(200, `"cancelled":0`, "DELETE", "/users/u/scheduled?scheduleKey=acme", "")

	// The request's grants are not made, because they would be for another resource than the intended one.
	b.want(422, workspaceRequired, "POST", "/live/access", `{"about":"issue:1","deny":["u"],"allow":["cy"]}`)
	b.want(422, workspaceRequired, "DELETE", "/live?about=issue:1", "")

	denial.sendFor(b, 200, "acme", "")
	denial.send(b, 200, "", "")
	cancellation.sendFor(b, 200, "acme", "")
	cancellation.send(b, 200, "", "")
}

func TestUsersMuteWithoutAWorkspace(t *testing.T) {
	t.Parallel()
	b := itemsBackend{t, apptest.Start(t)}
	removals["mute"].createIn(b, "acme")

	response := b.Do("PUT", "/inbox/mutes?about=issue:1&workspace=", "", "Authorization: Bearer "+gatewaytest.UserToken("u"))
	expectAnswer(t, response, 200, `"muted":true`)
}

func TestRemovalCanBeRepeatedAfterAWorkspaceHasTakenItsName(t *testing.T) {
	t.Parallel()

	for name, r := range removals {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := itemsBackend{t, apptest.Start(t)}

			r.createIn(b, "")
			r.send(b, 200, "", "")

			r.createIn(b, "acme")
			r.send(b, 200, "", "")
		})
	}
}

func TestMuteWithoutItsWorkspaceWaitsForTheReplicas(t *testing.T) {
	t.Parallel()
	url := "REDIS_URL=" + redistest.Start(t).URL()
	mute := removals["mute"]

	mute.createIn(itemsBackend{t, apptest.Start(t, url)}, "acme")
	mute.send(itemsBackend{t, apptest.Start(t, url, "HERALD_WAIT_REPLICAS=5")}, 503, "unconfirmed", "")
}
