package e2e

import (
	"encoding/json"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/oauth2"

	"herald/internal/testing/childtest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

const (
	ourAPI     = "https://api.example.com"
	everyScope = "publish sessions presence online broadcast timeline herald:support herald:sending"
)

// oidcProvider is a process of npm's oidc-provider.
type oidcProvider struct {
	t   *testing.T
	url string
}

func startOIDCProvider(t *testing.T) oidcProvider {
	node := redistest.Require(t, "node")
	if _, err := os.Stat("oidcprovider/node_modules/.package-lock.json"); err != nil {
		redistest.Missing(t, "the npm packages of tests/e2e/oidcprovider are not installed: run `make deps`")
	}

	cmd := exec.Command(node, "oidcprovider/provider.mjs")
	_, lines := childtest.Start(t, cmd)
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})

	for lines.Scan() {
		if _, err := strconv.Atoi(lines.Text()); err == nil {
			return oidcProvider{t, "http://127.0.0.1:" + lines.Text()}
		}
	}

	t.Fatalf("the provider does not listen: %v", lines.Err())

	return oidcProvider{}
}

// token returns the Authorization header with the access token for a grant.
func (p oidcProvider) token(client string, grant url.Values) string {
	p.t.Helper()

	req, _ := http.NewRequestWithContext(p.t.Context(), "POST", p.url+"/token", strings.NewReader(grant.Encode()))
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.SetBasicAuth(client, "secret")
	req.Close = true

	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		p.t.Fatal(err)
	}
	defer resp.Body.Close()

	var issued map[string]any
	err = json.NewDecoder(resp.Body).Decode(&issued)
	if err != nil || issued["scope"] != everyScope {
		p.t.Fatalf("the provider did not issue a token with every scope: %v, %v", issued, err)
	}

	return "Authorization: Bearer " + issued["access_token"].(string)
}

func (p oidcProvider) machineToken(client string) string {
	return p.token(client, url.Values{"grant_type": {"client_credentials"}, "resource": {ourAPI}, "scope": {everyScope}})
}

// userToken logs Bo in as a browser does, and asks for every scope of an API.
func (p oidcProvider) userToken(api string) string {
	p.t.Helper()

	const callback = "http://127.0.0.1/callback"
	verifier := oauth2.GenerateVerifier()

	jar, _ := cookiejar.New(nil)
	browser := http.Client{Jar: jar, Transport: &http.Transport{DisableKeepAlives: true}}
	browser.CheckRedirect = func(req *http.Request, _ []*http.Request) error {
		if req.URL.Path == "/callback" {
			return http.ErrUseLastResponse
		}

		return nil
	}

	resp, err := browser.Get(p.url + "/auth?" + url.Values{
		"client_id": {"web"}, "response_type": {"code"}, "redirect_uri": {callback}, "scope": {"openid " + everyScope}, "resource": {api},
		"code_challenge": {oauth2.S256ChallengeFromVerifier(verifier)}, "code_challenge_method": {"S256"},
	}.Encode())
	if err != nil {
		p.t.Fatal(err)
	}
	defer resp.Body.Close()

	back, err := resp.Location()
	if err != nil {
		p.t.Fatalf("%s: %v", resp.Status, err)
	}

	return p.token("web", url.Values{
		"grant_type": {"authorization_code"}, "code": {back.Query().Get("code")}, "redirect_uri": {callback},
		"code_verifier": {verifier}, "resource": {api},
	})
}

// guideSettings returns the first settings under a heading of docs/login.md.
func guideSettings(t *testing.T, heading string) string {
	page, err := os.ReadFile("../../docs/login.md")
	if err != nil {
		t.Fatal(err)
	}

	block := regexp.MustCompile("(?s)# " + heading + "\n.*?```ini\n(.*?)\n```").FindSubmatch(page)
	if block == nil {
		t.Fatalf("docs/login.md has no settings under %q", heading)
	}

	return string(block[1])
}

func TestIntegrationProvidersUserGetsOnlyTheirOwnInbox(t *testing.T) {
	t.Parallel()
	provider := startOIDCProvider(t)

	filled := strings.NewReplacer("https://<tenant>.eu.auth0.com/", provider.url, "<your API's identifier>", ourAPI)
	users := strings.Fields(filled.Replace(guideSettings(t, "Use an identity provider")))
	backends := guideSettings(t, "Authenticate your backend with a JWT")

	bo := provider.userToken(ourAPI)
	shop := provider.machineToken("shop")
	const toAna = `{"userId":"ana","message":"from the shop"}`

	for setting, shopGets := range map[string]int{"HERALD_JWT_BACKENDS=": 403, backends: 200} {
		g := gatewaytest.Start(t, gatewaytest.Settings("", append(users, "HERALD_JWT_KEYS=", setting)...)...)
		g.Publish("ana", `"for Ana"`)
		g.Publish("bo", `"for Bo"`)

		inbox := expectGet(t, g, "/inbox", 200, bo).Body
		if !strings.Contains(inbox, "for Bo") || strings.Contains(inbox, "for Ana") {
			t.Errorf("Bo's inbox: %s", inbox)
		}

		tried := 0
		for _, o := range operations() {
			if o.scope("jwt") == "" {
				continue
			}

			tried++
			path := regexp.MustCompile(`\{\w+\}`).ReplaceAllString(o.path, "ana")

			got := g.Do(o.method, path, "", bo)
			if got.Status != 403 || !strings.Contains(got.Body, "HERALD_JWT_BACKENDS") {
				t.Errorf("%s %s with Bo's token: %d %s", o.method, path, got.Status, got.Body)
			}
		}

		if tried < 50 {
			t.Errorf("only %d routes need a scope", tried)
		}

		expectGet(t, g, "/inbox", 401, provider.userToken("https://blog.example.com"))
		checkProblem(t, g.Do("POST", "/notify", toAna, provider.machineToken("billing")), 403)

		if got := g.Do("POST", "/notify", toAna, shop); got.Status != shopGets {
			t.Errorf("the shop with %s: %d %s, want %d", setting, got.Status, got.Body, shopGets)
		}
	}
}
