package deploy

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/redistest"
)

// TestScaleOutKeepsEverything goes from --data to a Redis of its own, to a Cluster and back, by the commands of
// docs/move-to-redis.md and docs/cluster.md. Users join at each stage, and the later stages must have all that is theirs.
func TestScaleOutKeepsEverything(t *testing.T) {
	t.Parallel()
	s := newGrowingSite(t)
	cluster := redistest.StartCluster(t, 3, false)
	hosts := cluster.Addrs()

	s.call("POST", "/sending/pause", "") // so that the messages are still pending on the Cluster
	s.join("ana", "bo", "cy")
	s.follow("6. Back up every night")

	for _, command := range []string{"gateway export --help", "gateway export --data var/lib/herald first.jsonl"} {
		out := strings.Join(strings.Fields(s.shell(command)), " ")
		if !strings.Contains(out, "leaves out inboxes") || !strings.Contains(out, "docs/cluster.md") {
			t.Errorf("%s does not say what it leaves out, and how to keep it: %s", command, out)
		}
	}

	s.page = strings.NewReplacer("host1:6379", hosts[0], "host2:6379", hosts[1], "host3:6379", hosts[2], "scripts/run.sh", "gateway").
		Replace(s.local.Replace(read(t, "../../docs/move-to-redis.md") + read(t, "../../docs/cluster.md")))

	s.follow("1. Make a last backup")
	s.follow("2. Load the backup into Redis")
	s.followLink("redis.md", "Keep the data")
	s.follow("3. Start the gateway on the new Redis")
	s.followLink("systemd.md", "1. Install the gateway and its units")
	s.followLink("systemd.md", "3. Start the service")
	s.gateway.AwaitReady()
	s.expectEverything()

	s.join("di", "ed", "flo")
	s.stop("redis-server") // without a snapshot, so only the append-only file has them
	s.start("redis-server")
	s.gateway.AwaitRecovery()
	s.expectEverything()

	s.gateway.Stop()
	s.shell(s.local.Replace("redis-cli CONFIG SET requirepass OLD_PASSWORD"))
	for _, primary := range cluster.Primaries {
		s.check(primary.Client().ConfigSet(t.Context(), "requirepass", "CLUSTER_PASSWORD").Err())
	}

	if out := s.follow("2. Copy your data"); !strings.Contains(out, "Copied") {
		t.Fatal(out)
	}
	s.configure(gatewaytest.CodeBlocks(s.page, "ini")[0])
	s.start("herald.service")
	s.gateway.AwaitReady()
	s.expectEverything()
	s.expectPendingMessages()

	s.call("PUT", "/users/ana/preferences", `{"muted":["muted.on.the.cluster"]}`)
	s.gateway.Stop()
	s.shell("gateway export cluster.jsonl")
	s.configure("REDIS_URL=redis://" + s.redisAddr + "\nREDIS_PASSWORD=OLD_PASSWORD\nHERALD_SENDING=paused")
	s.shell("gateway import cluster.jsonl")
	s.start("herald.service")
	s.gateway.AwaitReady()
	s.expectEverything()

	if got := s.call("GET", "/users/ana/preferences", "").Body; !strings.Contains(got, "muted.on.the.cluster") {
		t.Errorf("the way back has lost a preference: %s", got)
	}
}

// growingSite is a oneServer with users.
type growingSite struct {
	*oneServer
	expo  *mobiletest.Expo
	users []siteUser
}

type siteUser struct {
	id        string
	session   gatewaytest.Session
	responses []string // to publish
}

func newGrowingSite(t *testing.T) *growingSite {
	t.Helper()
	s := &growingSite{oneServer: newOneServer(t), expo: mobiletest.NewExpo(t)}

	s.follow("1. Install")
	s.follow("2. Write the settings")

	apps := mobiletest.AppsFile(t, map[string]map[string]any{"expo": s.expo.App()})
	s.configure("HERALD_API_KEYS=app:" + gatewaytest.Key + "\nHERALD_FALLBACK=test=5s:read:email\nHERALD_MOBILE_APPS_FILE=" + apps)

	s.follow("3. Start the gateway and Caddy")
	s.mail.Await(1) // the doctor's

	return s
}

// configure appends settings, which override earlier ones, and loads them into the shell.
func (s *growingSite) configure(lines string) {
	s.t.Helper()
	s.shell("cat >>etc/herald.env <<'END'\n" + strings.TrimSpace(lines) + "\nEND\nset -a; . etc/herald.env")
}

func (s *growingSite) call(method, path, body string, header ...string) gatewaytest.Answer {
	s.t.Helper()

	a := s.gateway.Backend(method, path, body, header...)
	if a.Status >= http.StatusMultipleChoices {
		s.t.Fatalf("%s %s: %d %s", method, path, a.Status, a.Body)
	}

	return a
}

func (s *growingSite) join(userIDs ...string) {
	s.t.Helper()

	for _, id := range userIDs {
		s.call("PUT", "/users/"+id+"/contact", `{"email":"`+id+`@example.com"}`)
		s.call("POST", "/users/"+id+"/devices", fmt.Sprintf(`{"app":"expo","token":%q}`, s.expo.Token(id)))
		s.call("POST", "/topics/of-"+id+"/members", `{"add":["`+id+`"]}`)

		user := siteUser{id: id, session: s.gateway.CreateSession(id), responses: s.publish(id)}
		s.users = append(s.users, user)

		await.True(s.t, "the topic's copy", func() bool { return strings.Contains(s.inbox(user), "To the topic") })
	}
}

// publish sends the same requests for a user at every call, and returns the responses.
func (s *growingSite) publish(id string) (responses []string) {
	s.t.Helper()

	for i, body := range []string{
		`{"userId":"ID","message":{"title":"Due soon"},"fallback":{"after":"1s","via":["email","mobile"]}}`,
		`{"userId":"ID","message":{"title":"Due later"},"fallback":{"after":"1h","via":["email"]}}`,
		`{"userId":"ID","message":{"title":"Scheduled"},"delay":"1h"}`,
		`{"topics":["of-ID"],"message":{"title":"To the topic"}}`,
	} {
		key := fmt.Sprint("Idempotency-Key: ", id, i)
		unique := fmt.Sprint("Idempotency-Unique: ", i == 0)

		responses = append(responses, s.call("POST", "/notify", strings.ReplaceAll(body, "ID", id), key, unique).Body)
	}

	return responses
}

// inbox reads it with the user's session.
func (s *growingSite) inbox(user siteUser) string {
	return s.gateway.Do("GET", "/inbox", "", user.session.Cookie(), "Origin: https://app.example.com").Body
}

func (s *growingSite) expectEverything() {
	s.t.Helper()

	for _, user := range s.users {
		if got := s.publish(user.id); !slices.Equal(got, user.responses) {
			s.t.Errorf("%s: the retries got\n%s\nwant\n%s", user.id, got, user.responses)
		}

		inbox := s.inbox(user)
		for _, title := range []string{"Due soon", "Due later", "To the topic"} {
			if strings.Count(inbox, title) != 1 {
				s.t.Errorf("%s: want %q once in %s", user.id, title, inbox)
			}
		}

		scheduled := s.call("GET", "/users/"+user.id+"/scheduled", "").Body
		if strings.Count(scheduled, `"Scheduled"`) != 1 {
			s.t.Errorf("%s: want one scheduled notification in %s", user.id, scheduled)
		}
	}
}

// expectPendingMessages resumes sending. Each user gets what is due, and the later e-mail stays pending.
func (s *growingSite) expectPendingMessages() {
	s.t.Helper()
	s.call("POST", "/sending/resume", "")

	var recipients []string
	for _, summary := range s.mail.Await(1 + len(s.users))[1:] {
		recipients = append(recipients, s.mail.Read(summary).Header.Get("To"))
	}

	for _, user := range s.users {
		if strings.Count(fmt.Sprint(recipients), user.id+"@example.com") != 1 {
			s.t.Errorf("%s: want one email among %s", user.id, recipients)
		}

		await.True(s.t, "the push to "+user.id, func() bool { return len(s.expo.To(s.expo.Token(user.id))) == 1 })
		await.True(s.t, "one pending email of "+user.id, func() bool {
			return strings.Count(s.call("GET", "/users/"+user.id+"/timeline", "").Body, `"state":"pending"`) == 1
		})
	}
}
