package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/proctest"
	"herald/internal/testing/redistest"
)

const channelsDir = "../../examples/channels"

// runChannelsExample runs a script of examples/channels until the test ends. The result returns its output so far.
func runChannelsExample(t *testing.T, script string, env ...string) (printed func() string) {
	t.Helper()
	tool(t, channelsDir+"/node_modules/emulate")

	output, err := os.Create(filepath.Join(t.TempDir(), "output"))
	if err != nil {
		t.Fatal(err)
	}

	printed = func() string {
		text, _ := os.ReadFile(output.Name())
		return string(text)
	}

	cmd := exec.Command(redistest.Require(t, "node"), filepath.Join(channelsDir, script))
	cmd.Env = append(os.Environ(), env...)
	cmd.Stdout = output
	cmd.Stderr = output
	cmd.SysProcAttr = proctest.GroupAttr(syscall.SIGTERM)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGINT) // only to the script, which must stop its gateway
		_ = cmd.Wait()
		_ = output.Close()

		if t.Failed() {
			t.Logf("%s printed\n%s", script, printed())
		}
	})

	return printed
}

func TestIntegrationChannelsExampleReachesTheEmulators(t *testing.T) {
	t.Parallel()

	port := redistest.FreePort(t)
	t.Cleanup(func() {
		eventually(t, "the gateway to stop", func() bool { return textAt(fmt.Sprintf("http://127.0.0.1:%d/health", port)) == "" })
	})

	env := []string{patientWithRedis, "GATEWAY=" + gatewaytest.Build(t), fmt.Sprint("GATEWAY_PORT=", port)}
	for _, name := range []string{"APP_PORT", "SLACK_PORT", "TWILIO_PORT"} {
		env = append(env, fmt.Sprint(name, "=", redistest.FreePort(t)))
	}
	printed := runChannelsExample(t, "start.js", env...)

	readme, err := os.ReadFile(channelsDir + "/README.md")
	if err != nil {
		t.Fatal(err)
	}

	for line := range strings.Lines(gatewaytest.CodeBlocks(string(readme), "text")[0]) {
		eventually(t, line, func() bool { return strings.Contains(printed(), line) })
	}
}

type providerResponse struct {
	status     int
	retryAfter string
	body       string
}

// providerResponses are the failures that the emulator never has. A message selects one with its title.
var providerResponses = map[string]providerResponse{
	// https://docs.slack.dev/apis/web-api/rate-limits: 429, with the seconds to wait in Retry-After.
	"slack-limited": {429, "1", `{"ok":false,"error":"ratelimited"}`},
	// https://docs.slack.dev/reference/methods/chat.postMessage: other errors are in the body of a 200.
	"slack-invalid": {200, "", `{"ok":false,"error":"invalid_auth"}`},
	"slack-unknown": {200, "", `{"ok":false,"error":"channel_not_found"}`},
	"slack-broken":  {200, "", `{"ok":false,"error":"internal_error"}`},
	"slack-down":    {503, "", ``},

	"slack-ratelimited":  {200, "7", `{"ok":false,"error":"ratelimited"}`},
	"slack-rate_limited": {200, "", `{"ok":false,"error":"rate_limited"}`},
	"slack-migrating":    {200, "", `{"ok":false,"error":"team_added_to_org"}`},
	"slack-migration":    {200, "", `{"ok":false,"error":"org_login_required"}`},
	"slack-no-scope":     {200, "", `{"ok":false,"error":"missing_scope"}`},

	// https://www.twilio.com/docs/api/errors/20429: the request was not processed, and is safe to retry.
	"sms-limited": {429, "", `{"status":429,"code":20429,"message":"Too many requests"}`},
	// https://www.twilio.com/docs/api/errors/20003
	"sms-invalid": {401, "", `{"status":401,"code":20003,"message":"Authenticate"}`},
	// https://www.twilio.com/docs/api/errors/21610: the recipient has replied STOP.
	"sms-stopped": {400, "", `{"status":400,"code":21610,"message":"Unsubscribed recipient"}`},
	"sms-down":    {503, "", `{"status":503,"code":20503,"message":"Service unavailable"}`},

	// Each code has a page below https://www.twilio.com/docs/api/errors.
	"sms-invalid-sender":  {400, "", `{"status":400,"code":21212}`},
	"sms-no-sender":       {400, "", `{"status":400,"code":21603}`},
	"sms-unusable-sender": {400, "", `{"status":400,"code":21606}`},
	"sms-unknown-sender":  {400, "", `{"status":400,"code":21659}`},
	"sms-foreign-sender":  {400, "", `{"status":400,"code":21660}`},
	"sms-voice-sender":    {400, "", `{"status":400,"code":21661}`},
	"sms-inactive":        {403, "", `{"status":403,"code":20005}`},
	"sms-unknown-account": {404, "", `{"status":404,"code":20404}`},
	"sms-landline":        {400, "", `{"status":400,"code":21635}`},
	"sms-short-code":      {400, "", `{"status":400,"code":21265}`},
	"sms-premium":         {400, "", `{"status":400,"code":21268}`},
	"sms-no-route":        {400, "", `{"status":400,"code":21612}`},
	"sms-queue-full":      {400, "", `{"status":400,"code":21611}`},
	"sms-region-off":      {400, "", `{"status":400,"code":21408}`},
	"sms-too-long":        {400, "", `{"status":400,"code":21617}`},
}

// stubbedChannelsApp is the example's server with one stub for both providers. Each failure happens once.
type stubbedChannelsApp struct {
	url string

	mu    sync.Mutex
	calls map[string]int // by the first line of the message
}

func startStubbedChannelsApp(t *testing.T) *stubbedChannelsApp {
	t.Helper()

	port := redistest.FreePort(t)
	app := &stubbedChannelsApp{url: fmt.Sprint("http://127.0.0.1:", port), calls: map[string]int{}}

	stub := httptest.NewServer(http.HandlerFunc(app.serveProvider))
	t.Cleanup(stub.Close)

	runChannelsExample(t, "server.js", fmt.Sprint("APP_PORT=", port),
		"SLACK_API_URL="+stub.URL+"/api/", "SLACK_CHANNEL_SECRET="+webhookSecret,
		"TWILIO_API_URL="+stub.URL, "SMS_CHANNEL_SECRET="+webhookSecret,
		"TWILIO_ACCOUNT_SID=AC1", "TWILIO_AUTH_TOKEN=token", "TWILIO_PHONE_NUMBER=+15555550101")

	eventually(t, "the app to listen", func() bool {
		resp, err := http.Get(app.url)
		return err == nil && resp.Body.Close() == nil
	})

	return app
}

func (a *stubbedChannelsApp) serveProvider(w http.ResponseWriter, r *http.Request) {
	title, _, _ := strings.Cut(r.FormValue("text")+r.FormValue("Body"), "\n")

	a.mu.Lock()
	defer a.mu.Unlock()
	a.calls[title]++

	response, fails := providerResponses[title]
	if !fails || a.calls[title] > 1 {
		response = providerResponse{status: 200, body: `{"ok":true}`}
	}

	if response.retryAfter != "" {
		w.Header().Set("Retry-After", response.retryAfter)
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(response.status)
	_, _ = io.WriteString(w, response.body)
}

func (a *stubbedChannelsApp) callsFor(title string) int {
	a.mu.Lock()
	defer a.mu.Unlock()

	return a.calls[title]
}

// post sends a message for ana as the gateway would, with its title as its id. It returns the status and Retry-After.
func (a *stubbedChannelsApp) post(t *testing.T, secret, channel, workspace, title string) string {
	t.Helper()

	data := map[string]string{"channel": channel, "userId": "ana", "title": title}
	if workspace != "" {
		data["workspace"] = workspace
	}
	body, _ := json.Marshal(map[string]any{"type": "channel.message", "data": data})

	signer, err := standardwebhooks.NewWebhook(secret)
	if err != nil {
		t.Fatal(err)
	}

	now := time.Now()
	signature, _ := signer.Sign(title, now, body)

	req, _ := http.NewRequestWithContext(t.Context(), "POST", a.url+"/"+channel, strings.NewReader(string(body)))
	req.Header.Set("webhook-id", title)
	req.Header.Set("webhook-timestamp", fmt.Sprint(now.Unix()))
	req.Header.Set("webhook-signature", signature)

	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()

	return strings.TrimSpace(fmt.Sprint(resp.StatusCode, " ", resp.Header.Get("Retry-After")))
}

func TestIntegrationChannelsExampleTranslatesFailures(t *testing.T) {
	t.Parallel()
	app := startStubbedChannelsApp(t)

	expect := func(secret, channel, workspace, title, want string, wantCalls int) {
		t.Helper()

		got := app.post(t, secret, channel, workspace, title)
		if got != want || app.callsFor(title) != wantCalls {
			t.Errorf("%s: %s after %d calls of the provider, want %s after %d", title, got, app.callsFor(title), want, wantCalls)
		}
	}

	for title, want := range map[string]string{
		"slack-limited": "429 1", "slack-invalid": "422", "slack-unknown": "410", "slack-broken": "500", "slack-down": "500",
		"sms-limited": "429", "sms-invalid": "503", "sms-stopped": "410", "sms-down": "500",

		"slack-ratelimited": "429 7", "slack-rate_limited": "429", "slack-migrating": "500", "slack-migration": "500", "slack-no-scope": "422",

		"sms-invalid-sender": "503", "sms-no-sender": "503", "sms-unusable-sender": "503", "sms-unknown-sender": "503",
		"sms-foreign-sender": "503", "sms-voice-sender": "503", "sms-inactive": "503", "sms-unknown-account": "503",
		"sms-landline": "410", "sms-short-code": "410", "sms-premium": "410", "sms-no-route": "410",
		"sms-queue-full": "429", "sms-region-off": "422", "sms-too-long": "422",
	} {
		channel, _, _ := strings.Cut(title, "-")

		expect(webhookSecret, channel, "acme", title, want, 1)  // the SDK does not retry
		expect(webhookSecret, channel, "acme", title, "204", 2) // a retry reaches the provider
		expect(webhookSecret, channel, "acme", title, "204", 2) // a duplicate does not
	}

	const otherSecret = "whsec_YW5vdGhlciBzZWNyZXQgb2YgMjQrIGJ5dGVz"
	expect(otherSecret, "slack", "acme", "wrong-secret", "401", 0)
	expect(webhookSecret, "slack", "", "no-workspace", "410", 0)
	expect(webhookSecret, "slack", "initech", "not-installed", "410", 0)
	expect(otherSecret, "sms", "acme", "wrong-secret", "401", 0)
	expect(webhookSecret, "sms", "", "own-account", "204", 1)
	expect(webhookSecret, "sms", "", strings.Repeat("uncut", 80), "204", 1) // the channel's maxLength decides
}

func TestIntegrationChannelsExampleKeepsOneCustomersFailureFromOthers(t *testing.T) {
	t.Parallel()
	app := startStubbedChannelsApp(t)

	file := filepath.Join(t.TempDir(), "channels.json")
	declaration := fmt.Sprintf(`[{"name":"slack","url":"%s/slack","secret":%q,"everyone":true}]`, app.url, webhookSecret)
	if err := os.WriteFile(file, []byte(declaration), 0o600); err != nil {
		t.Fatal(err)
	}
	g := gatewaytest.Start(t, "HERALD_API_KEYS=shop:"+gatewaytest.Key, "HERALD_CHANNELS_FILE="+file, "HERALD_FALLBACK=*=1s:never:slack")

	send := func(workspace, title, state string) {
		t.Helper()

		receipt := g.PublishBody(fmt.Sprintf(`{"userId":"ana","workspace":%q,"kind":"a","message":{"title":%q}}`, workspace, title))
		timeline := fmt.Sprint("/users/ana/timeline?notification=", receipt.ID)

		eventually(t, title+" to be "+state, func() bool {
			return strings.Contains(g.Backend("GET", timeline, "").Body, `"slack":{"state":"`+state+`"`)
		})
	}

	send("globex", "slack-invalid", "failed")
	responds(t, g.Do("GET", "/health", ""), 200, `"slack":{"status":"ok"`)

	send("acme", "slack-limited", "sent")
	if calls := app.callsFor("slack-limited"); calls != 2 {
		t.Errorf("Slack got %d calls, want one that was limited and one retry", calls)
	}
}
