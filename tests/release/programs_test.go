package release

import (
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/childtest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

// programScenes are about the programs that call a gateway: its own commands, and the release's SDKs.
var programScenes = []scene{
	{"commands", func(p *player) func() {
		url := "--url=" + p.g.URL
		send := func(step string, args ...string) map[string]any {
			result := p.run(append([]string{"send", url}, args...)...)
			p.record(step, result)
			fields, _ := result["output"].(map[string]any)
			return fields
		}
		p.name(send("send", p.user, "Hello", "--kind=a", "--ttl=1h", "--idempotency-key=once")["id"], "first id")
		send("send again", p.user, "Hello", "--kind=a", "--ttl=1h", "--idempotency-key=once")
		send("send JSON", p.user, `{"title":"Invoice"}`, "--json", "--api-key="+gatewaytest.Key)
		send("send as text", p.user, `{"title"`, "--text")
		send("invalid JSON", p.user, `{"title":`)
		send("wrong key", p.user, "Hello", "--api-key="+presenceKey)
		broadcast := p.name(send("send to a topic", "--topic=commands", "Hello")["broadcast"], "broadcast")
		p.awaitText("/broadcasts/"+broadcast, `"state":"done"`) // or the SDKs would list it

		_, lines, stop := p.converse(exec.Command(p.program, "tail", url, "-n", "2", p.user))
		defer stop()
		p.record("tail", []any{lines(), lines()})
		p.publish("followed")
		p.record("tail follows", lines())

		token, _ := p.run("token", p.user, "--ttl=10m")["output"].(string)
		p.call("token", "GET /inbox/counts", "", "Authorization: Bearer "+strings.TrimSpace(token))
		p.record("script", p.run("script", "publish")["exit code"])
		p.record("import of no export", p.run("import", os.DevNull))
		p.record("unknown command", p.run("nonsense"))
		return nil
	}},
	{"go", func(p *player) func() {
		return p.useSDK(exec.Command(p.release.Build(p.t, "sdk-driver")))
	}},
	{"python", func(p *player) func() {
		cmd := exec.Command(redistest.Require(p.t, "python3"), "-B", filepath.Join(p.release.Dir(p.t), "tests/sdk/testdata/driver.py"))
		cmd.Env = []string{"PYTHONPATH=" + filepath.Join(p.release.Dir(p.t), "sdk/python/src")}
		return p.useSDK(cmd)
	}},
	{"typescript", func(p *player) func() {
		return p.useSDK(exec.Command(redistest.Require(p.t, "node"), filepath.Join(p.release.Dir(p.t), "tests/sdk/testdata/driver.mjs")))
	}},
}

// converse starts a program with the scene's settings. It returns its input, a function that reads a
// line of its output, and one that ends it.
func (p *player) converse(cmd *exec.Cmd) (in io.Writer, next func() any, stop func()) {
	p.t.Helper()
	cmd.Env = slices.Concat(cmd.Env, p.settings, []string{"PATH=" + os.Getenv("PATH")})
	in, lines := childtest.Start(p.t, cmd)
	timeout := time.AfterFunc(patience, func() { _ = cmd.Process.Kill() })
	return in, func() any {
		p.t.Helper()
		if !lines.Scan() {
			p.t.Fatalf("%s: no output of %s: %v", p.user, cmd, lines.Err())
		}
		return decode(lines.Text())
	}, func() { timeout.Stop(); _ = cmd.Process.Kill(); _ = cmd.Wait() }
}

var sdkMethod = regexp.MustCompile(`(?m)^    (\w+)\(`)

// useSDK calls every method of an SDK through a driver, which speaks the protocol of tests/sdk.
func (p *player) useSDK(driver *exec.Cmd) func() {
	in, next, stop := p.converse(driver)
	defer stop()
	called := map[string]any{"constructor": true}
	options := map[string]any{} // of the calls that follow
	try := func(method, args string) map[string]any {
		called[method] = true
		call := map[string]any{
			"id": 1, "method": method, "args": json.RawMessage("[" + strings.ReplaceAll(args, "$user", p.user) + "]"), "options": options,
			"client": map[string]any{"url": p.g.URL, "apiKey": gatewaytest.Key, "timeout": patience.Seconds()},
		}
		if err := json.NewEncoder(in).Encode(call); err != nil {
			p.t.Fatalf("%s > %s: %v", p.user, method, err)
		}
		reply, _ := next().(map[string]any)
		return reply
	}
	result := func(method, args string) any {
		reply := try(method, args)
		if reply["error"] != nil {
			p.t.Fatalf("%s > %s: %v", p.user, method, reply["error"])
		}
		return reply["result"]
	}
	call := func(method, args string) map[string]any {
		value := result(method, args)
		p.record(strconv.Itoa(len(p.steps))+" "+method, value)
		fields, _ := value.(map[string]any)
		return fields
	}
	const user = `"$user"`

	id := p.name(call("notify", `{"userId":"$user","message":1,"kind":"a","workspace":"acme","group":{"key":"k","actor":{"id":"ana"}}}`)["id"], "id")
	call("notifyBatch", `[{"userId":"$user","message":2}]`)
	call("updateNotification", user+","+id+",3")
	call("getNotification", user+","+id)
	call("countInbox", user)
	call("markRead", user+`,{"upTo":`+id+`}`)
	call("markNotifications", user+`,{"ids":[`+id+`],"read":false}`)
	call("listInbox", user)
	call("recallNotification", user+","+id)
	failure, _ := try("getNotification", user+","+id)["error"].(map[string]any)
	p.record("error", []any{failure["status"], failure["code"], failure["retryable"]})
	scheduled := p.name(call("notify", `{"userId":"$user","message":4,"delay":3600}`)["scheduled"], "scheduled id")
	call("listScheduled", user)
	call("cancelScheduled", strconv.Quote(scheduled))

	call("addMembers", user+`,["$user","$user-2"]`)
	call("removeMembers", user+`,["$user-2"]`)
	call("listMembers", user)
	call("listTopics", user)
	broadcast := strconv.Quote(p.name(call("notify", `{"topics":["$user"],"message":5,"delay":3600}`)["broadcast"], "broadcast"))
	call("listBroadcasts", "")
	call("getBroadcast", broadcast)
	call("updateBroadcast", broadcast+",6")
	call("recallBroadcast", broadcast)
	await.True(p.t, "the end of the broadcast", func() bool { return !strings.Contains(p.send("GET /broadcasts", "", key).Body, broadcast) })
	call("deleteTopic", user)

	call("setPreferences", user+`,{"muted":["tips"]}`)
	call("updatePreferences", user+`,{"channels":{"a":{"email":false}}}`)
	call("getPreferences", user)
	call("invalidatePreferences", user)
	call("setContact", user+`,{"email":"ana@example.com","locale":"de"}`)
	call("getContact", user)
	call("deleteContact", user)

	session := call("createSession", user+`,{"device":"phone"}`)
	p.name(session["sessionId"], "secret")
	handle := strconv.Quote(p.name(session["handle"], "handle"))
	call("updateSession", handle+`,{"theme":"dark"}`)
	call("listSessions", user)
	call("revokeSession", handle)
	call("revokeSessions", user)

	token, _ := result("userToken", `"`+gatewaytest.JWTKeyID+"=HS256:"+gatewaytest.JWTSecret+`",`+user).(string)
	p.call("the SDK's token", "POST /push/subscriptions", pushtest.Start(p.t).Subscribe().Subscription, "Authorization: Bearer "+token)
	subscription := result("listPushSubscriptions", user).([]any)[0].(map[string]any)
	p.record("push subscription", shape{subscription})
	call("removePushSubscription", user+","+brief(subscription["id"]))
	call("removePushSubscriptions", user)
	call("getPresence", user)
	call("queryPresence", "["+user+"]")

	device := p.name(result("registerDevice", user+`,{"app":"expo","token":"`+p.backend.phones.expo.Token(p.user)+`","locale":"de"}`), "device")
	call("listDevices", user)
	timeline, _ := result("getTimeline", user).(map[string]any)
	entries, _ := timeline["notifications"].([]any)
	recalled := slices.IndexFunc(entries, func(entry any) bool { return entry.(map[string]any)["cause"] == "recalled" })
	if recalled < 0 {
		p.t.Fatalf("%s: the timeline lacks the recalled notification: %s", p.user, brief(entries))
	}
	timeline["notifications"] = withoutProse(entries[recalled].(map[string]any)) // the journal's entries may be unwritten
	p.record("timeline", withoutSummaryProse(timeline))
	call("removeDevice", user+","+strconv.Quote(device))

	event := p.name(call("notify", `{"userId":"$user","message":7,"group":{"key":"events","actor":{"id":"ana"}}}`)["id"], "event")
	call("recallEvent", user+","+event)
	p.name(call("notify", `{"userId":"$user","message":8,"workspace":"former"}`)["id"], "id in a workspace")
	call("recallWorkspace", user+`,"former"`)

	call("changeMembers", user+`,{"add":["$user"],"remove":["$user-2"],"recall":true}`)
	grouped := strconv.Quote(p.name(call("notify", `{"topics":["$user"],"message":9,"group":{"key":"events"},"delay":3600}`)["broadcast"], "grouped broadcast"))
	p.record("newest broadcast", result("listAllBroadcasts", "").([]any)[0])
	call("recallBroadcastEvent", grouped)
	await.True(p.t, "the end of the broadcast", func() bool { return !strings.Contains(p.send("GET /broadcasts", "", key).Body, grouped) })

	result("registerDevice", user+`,{"app":"expo","platform":"ios","token":"`+p.backend.phones.expo.Token(p.user)+`"}`)
	call("removeDevices", user)

	p.bounce("bounced")
	call("getFailures", "")

	resent := p.name(call("notify", `{"userId":"$user","message":10}`)["id"], "resent id")
	call("resendNotification", user+","+resent+`,["webhook"]`)
	call("reportEmailEvent", `{"email":"nobody@example.com","type":"complaint"}`)

	const workspace = `"$user-acme"`
	call("setWorkspace", workspace+`,{"name":"Acme","accent":"#c2410c"}`)
	call("getWorkspace", workspace)
	call("setWorkspacePreferences", user+","+workspace+`,{"muted":["tips"]}`)
	call("updateWorkspacePreferences", user+","+workspace+`,{"emailSchedule":{"a":"daily"}}`)
	call("getWorkspacePreferences", user+","+workspace)
	call("getPreferenceOptions", user)
	call("leaveWorkspace", user+","+workspace)
	call("deleteWorkspace", workspace)

	const thing = `"$user:17"`
	p.name(call("notify", `{"userId":"$user","message":11,"about":"$user:17","ref":"comment:9"}`)["id"], "id about a thing")
	call("updateAbout", thing+`,"comment:9",12`)
	call("mute", user+","+thing)
	call("listMutes", user)
	call("unmute", user+","+thing)
	call("recallAboutForUser", user+","+thing)
	call("recallAbout", thing)

	found, _ := result("searchContacts", `"$user@Example.com"`).(map[string]any)
	found["complete"] = shape{found["complete"]} // a scan follows each start of a node
	p.record("search", found)

	p.call("unsubscribe", "PATCH /preferences", allEmailOff, p.token())
	p.record("export", p.sections(result("exportUser", user), "userId", "preferences", "unsubscribes"))
	call("resubscribe", user)
	p.record("kinds", shape{p.sections(result("getKindStats", ""), "users", "sampled", "countedAt", "kinds")})

	resent = p.name(call("notify", `{"userId":"$user","message":13}`)["id"], "id resent with consent")
	call("resendAndLiftSuppression", user+","+resent+`,["webhook"]`)
	call("deleteTopicAndSendPending", user)

	call("pauseSending", "")
	p.record("sending", shape{result("getSending", "")})

	options = map[string]any{"workspace": p.user, "kind": "loop"}
	p.record("discard", shape{result("discardMessages", "")})
	clear(options)

	call("resumeSending", "")

	reminder := call("notify", `{"userId":"$user","message":14,"scheduleKey":"task:5","delay":3600}`)
	p.name(reminder["scheduled"], "reminder")
	call("cancelScheduledByKey", user+`,"task:5"`)

	call("setWorkspace", `"$user-north",{"name":"North","from":"hello@north.example"}`)
	call("deleteWorkspace", `"$user-north"`)
	call("updatePreferences", user+`,{"timezone":"Asia/Tokyo","emailSchedule":{"a":"90m"}}`)

	p.name(call("updateLive", `{"about":"$user:18","message":15,"version":1}`)["seq"], "seq")
	call("changeLiveAccess", `{"about":"$user:18","allow":["$user"]}`)
	call("getLive", `"$user:18"`)
	call("revokeLiveAccess", user)
	call("deleteLive", `"$user:18"`)

	result("createSession", user+`,{}`)
	call("logoutUser", user)

	var sent any
	await.True(p.t, p.user+" > a webhook", func() (ok bool) { sent, ok = p.backend.signed.Load(p.user); return ok })
	webhook, _ := json.Marshal(sent) // strings cannot fail
	p.record("webhook", shape{result("verifyWebhook", `"`+webhookSecret+`",`+string(webhook[1:len(webhook)-1]))})
	call("eraseUser", user)

	for _, m := range sdkMethod.FindAllStringSubmatch(readFile(p.t, p.release.Dir(p.t), "web/client/dist/types/server/client.d.ts"), -1) {
		if called[m[1]] == nil {
			p.t.Errorf("no scene calls %s of the SDKs: add it", m[1])
		}
	}
	return nil
}

// The Python SDK has each name, parameter and field of a release. TestGoAPI and the tests of the npm
// package check the other two SDKs.
func TestPythonAPI(t *testing.T) { lastRelease(t, comparePythonAPI) }

func comparePythonAPI(t *testing.T, r gatewaytest.Release) {
	observe := func(root string) any {
		cmd := exec.CommandContext(t.Context(), redistest.Require(t, "python3"), "-B", "testdata/python_api.py")
		cmd.Env = append(os.Environ(), "PYTHONPATH="+filepath.Join(root, "sdk/python/src"))
		return decode(string(output(t, cmd)))
	}
	requireKept(t, r, "herald_sdk", observe(r.Dir(t)), observe(top))
}
