package messaging_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/recipients"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

// closingSite has the workspaces acme and beta, with the same in each. Every text begins with its workspace.
type closingSite struct {
	*digestSite
	browser *pushtest.Browser // Ana's
	running string            // a broadcast in acme that has begun, and waits for memory
}

var closingUsers = []string{"ana", "bo", "cy"} // as in the manual

func startClosingSite(t *testing.T) closingSite {
	t.Parallel()

	server, clock := redistest.StartWithClock(t)
	if err := server.Client().ConfigSet(t.Context(), "maxmemory", "64mb").Err(); err != nil {
		t.Fatal(err)
	}

	s := closingSite{digestSite: &digestSite{primaries: []*redis.Client{server.Client()}, clock: clock}}
	s.start(t, server.URL(), server.Client())

	s.browser = pushtest.Start(t).Subscribe()
	s.expect(s.as("ana", "GET", "/push/key", ""), 200)
	if a := s.as("ana", "POST", "/push/subscriptions", string(s.browser.Subscription)); a.Status/100 != 2 {
		t.Fatal(a.Status, a.Body)
	}

	for _, userID := range closingUsers {
		s.addReader(userID)
	}
	s.call("PATCH", "/users/bo/preferences", `{"quietHours":{"from":"11:00","to":"15:00","timezone":"UTC"}}`)
	s.call("POST", "/topics/staff/members", `{"add":["ana"]}`)

	s.fill("acme")
	s.fill("beta")
	s.running = s.startLargeBroadcast()
	s.mailedNow()

	return s
}

// fill leaves something of a workspace in every place where it can wait.
func (s closingSite) fill(workspace string) {
	const later = `,"fallback":{"after":1800,"unless":"read","via":["email","webpush"]}`
	in := fmt.Sprintf(`,"workspace":%q`, workspace)

	s.call("PUT", "/workspaces/"+workspace, `{"name":"The `+workspace+` team"}`)
	s.call("POST", "/topics/"+workspace+":all/members", `{"add":["ana","cy"]}`)

	s.send("ana", workspace+"_pending", "plain", in+later)
	s.send("ana", workspace+"_hourly", "plain", in+hourlyDigest)
	s.send("ana", workspace+"_daily", "daily", in+unlessRead)
	s.send("ana", workspace+"_scheduled", "plain", in+`,"delay":3600`+unlessRead)
	s.send("ana", workspace+"_grouped", "plain", in+`,"group":{"key":"comments"}`+later)
	s.send("ana", workspace+"_grouped", "plain", in+`,"group":{"key":"comments"}`+later)
	s.send("bo", workspace+"_quiet", "plain", in+unlessRead)

	s.publish("note_"+workspace+"_copy", `"topics":["`+workspace+`:all"]`+in+later)
	s.publish("note_"+workspace+"_planned", `"topics":["staff"],"delay":3600`+in)
	await.True(s.t, "the copies", func() bool { return strings.Contains(s.messages("/users/cy/inbox"), workspace+"_copy") })

	var archived struct{ ID int64 }
	s.Backend("POST", "/notify", `{"userId":"cy","message":"note_`+workspace+`_archived"`+in+`}`).Decode(s.t, &archived)
	s.call("POST", "/users/cy/inbox/state", fmt.Sprintf(`{"ids":[%d],"archived":true}`, archived.ID))

	s.call("PUT", "/users/ana/inbox/mutes?about=issue:1&workspace="+workspace, "")
	s.call("PUT", "/users/ana/preferences/workspaces/"+workspace, `{"channels":{"like":{"email":false}}}`)

	if _, err := s.preferences().UnsubscribeFrom(s.t.Context(), "cy", recipients.UnsubscribeScope{Workspace: workspace}); err != nil {
		s.t.Fatal(err)
	}
}

func (s closingSite) startLargeBroadcast() string {
	crowd := make([]string, 5000)
	for i := range crowd {
		crowd[i] = fmt.Sprint("crowd", i)
	}
	names, _ := json.Marshal(crowd) // strings cannot fail
	s.call("POST", "/topics/crowd/members", `{"add":`+string(names)+`}`)

	var receipt struct{ Broadcast string }
	s.Backend("POST", "/notify", `{"topics":["crowd"],"workspace":"acme","message":"`+strings.Repeat("acme ", 12_000)+`"}`).Decode(s.t, &receipt)
	await.True(s.t, "the broadcast pauses", func() bool {
		return strings.Contains(s.call("GET", "/broadcasts/"+receipt.Broadcast, ""), `"state":"paused"`)
	})

	return receipt.Broadcast
}

// shown returns all that the users' bells, settings and backend can list.
func (s closingSite) shown() string {
	var all []string
	for _, userID := range append([]string{"newcomer", "crowd0"}, closingUsers...) {
		for _, path := range []string{"/inbox", "/inbox?archived=true", "/inbox/counts", "/inbox/mutes", "/preferences?include=options"} {
			all = append(all, s.expect(s.as(userID, "GET", path, ""), 200))
		}
		for _, path := range []string{"/scheduled", "/topics"} {
			all = append(all, s.call("GET", "/users/"+userID+path, ""))
		}
	}

	return strings.Join(all, "\n")
}

// checkClosed lets everything come due, and expects all of beta and nothing of acme.
func (s closingSite) checkClosed() {
	t := s.t
	s.call("POST", "/topics/staff/members", `{"add":["newcomer"]}`)

	if shown := s.shown(); strings.Contains(shown, "acme") {
		t.Errorf("right after closing, acme is shown:\n%s", shown)
	}

	s.moveTo(s.utc(0, "13:30"))
	await.True(t, "the scheduled ones have arrived", func() bool {
		return strings.Contains(s.call("GET", "/broadcasts", ""), `"unfinished":0`) && s.messages("/users/ana/scheduled") == ""
	})

	var mails []string
	s.moveTo(s.utc(0, "16:00"))
	await.True(t, "the quiet hours have ended", func() bool {
		mails = append(mails, s.newMails()...)
		return strings.Contains(strings.Join(mails, " "), "beta_quiet")
	})

	s.moveTo(s.utc(tuesday, "10:00"))
	mails = append(mails, s.newMails()...)

	mailed := regexp.MustCompile(`\w+_\w+`).FindAllString(strings.Join(mails, " "), -1)
	slices.Sort(mailed)
	const want = "beta_copy beta_daily beta_grouped beta_hourly beta_pending beta_quiet beta_scheduled"
	if got := strings.Join(slices.Compact(mailed), " "); got != want {
		t.Errorf("mailed %q, want %q", got, want)
	}

	pushed := fmt.Sprint(s.pushes())
	if strings.Contains(pushed, "acme") || !strings.Contains(pushed, "beta_pending") {
		t.Errorf("pushed %s", pushed)
	}

	if shown := s.shown(); strings.Contains(shown, "acme") {
		t.Errorf("a day later, acme is shown:\n%s", shown)
	}
	s.call("GET", "/broadcasts/"+s.running, "", `"state":"recalled"`)
	s.call("GET", "/topics/acme:all/members", "", `"members":0`)
	s.has("/users/ana/preferences/workspaces/acme", `{}`)
	s.expect(s.Backend("GET", "/workspaces/acme", ""), 404)

	s.call("GET", "/users/ana/inbox/counts", "", `"unread":7,`, `"workspaces":{"beta":7}`)
	s.lists("/users/newcomer/inbox", "note_beta_planned")
	s.lists("/users/cy/inbox?archived=true", "note_beta_archived")
	s.call("GET", "/topics/beta:all/members", "", `"members":2`)
	s.call("GET", "/users/ana/inbox/mutes", "", `"workspace":"beta"`)
	s.has("/users/ana/preferences/workspaces/beta", `{"channels":{"like":{"email":false}}}`)
	s.has("/workspaces/beta", `{"name":"The beta team"}`)
}

func (s closingSite) pushes() (payloads []string) {
	for _, m := range s.browser.Messages() {
		payloads = append(payloads, m.Payload)
	}

	return payloads
}

func TestTheManualsRecipeClosesAWorkspace(t *testing.T) {
	redistest.Require(t, "curl")
	s := startClosingSite(t)

	page, err := os.ReadFile("../../docs/workspaces.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## Close a workspace\n")
	section, _, _ = strings.Cut(section, "\n## ")

	shell := exec.CommandContext(t.Context(), "sh", "-ec", strings.Join(gatewaytest.CodeBlocks(section, "sh"), "\n"))
	shell.Env = append(os.Environ(), "HERALD="+s.URL, "KEY="+gatewaytest.BearerKey)
	out, err := shell.CombinedOutput()
	if err != nil || strings.Contains(string(out), `"error"`) {
		t.Fatalf("%v: %s", err, out)
	}

	s.checkClosed()
}

func TestFollowingTheWarningClosesAWorkspace(t *testing.T) {
	s := startClosingSite(t)

	var response struct{ Warnings []string }
	s.Backend("DELETE", "/workspaces/acme", "").Decode(t, &response)
	s.call("GET", "/users/ana/inbox", "", "acme_pending")

	advice := regexp.MustCompile(`send DELETE (\S+) for each broadcast with this workspace in GET (\S+), and send DELETE (\S+) for each of its users`).
		FindStringSubmatch(strings.Join(response.Warnings, " "))
	if advice == nil {
		t.Fatalf("the warnings are %q", response.Warnings)
	}

	var page struct {
		Broadcasts []struct{ ID, Workspace string }
	}
	s.Backend("GET", advice[2], "").Decode(t, &page)
	for _, b := range page.Broadcasts {
		if b.Workspace == "acme" {
			s.call("DELETE", strings.Replace(advice[1], "<id>", b.ID, 1), "")
		}
	}

	for _, userID := range closingUsers {
		s.call("DELETE", strings.NewReplacer("<user>", userID, "<prefix>", "acme:").Replace(advice[3]), "")
	}

	s.checkClosed()
}

func TestDeletingTopicsByAPatternGetsAWarning(t *testing.T) {
	onEachRedis(t, func(s site) {
		for _, topic := range []string{"acme:1", "real*"} {
			s.call("POST", "/topics/"+topic+"/members", `{"add":["ana"]}`)
		}

		s.call("DELETE", "/topics/acme:*", "", `"deleted":true`, "* is not a wildcard")
		s.call("GET", "/users/ana/topics", "", `["acme:1","real*"]`)

		for _, topic := range []string{"acme:1", "real*", "absent"} {
			if body := s.call("DELETE", "/topics/"+topic, ""); body != `{"deleted":true}` {
				s.t.Errorf("%s: %s", topic, body)
			}
		}
		s.call("GET", "/users/ana/topics", "", `"topics":[]`)
	})
}
