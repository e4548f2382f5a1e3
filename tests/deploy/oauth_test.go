package deploy

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

const (
	oauthSecret = "a~b+c=d/e%41" // must be encoded in a form
	tokenLife   = time.Hour
)

// oauthProvider is Microsoft 365 with passwords turned off. It follows
// https://learn.microsoft.com/exchange/client-developer/legacy-protocols/how-to-authenticate-an-imap-pop-smtp-application-by-using-oauth
// and https://learn.microsoft.com/entra/identity-platform/v2-oauth2-client-creds-grant-flow. At /token it has the
// refresh grant of RFC 6749, section 6, which Google uses.
type oauthProvider struct {
	url  string
	cert *mailtest.Certificate
	smtp *mailtest.Mock

	mu      sync.Mutex
	now     time.Duration
	expires map[string]time.Duration // by token
}

func startOAuthProvider(t *testing.T) *oauthProvider {
	t.Helper()
	redistest.Require(t, "jq")

	p := &oauthProvider{cert: mailtest.NewCertificate(t), expires: map[string]time.Duration{}}
	p.smtp = mailtest.StartMock(t, mailtest.MockOptions{Certificate: p.cert, Extensions: []string{"AUTH PLAIN XOAUTH2"}})
	p.smtp.Intercept(p.reply)

	mux := http.NewServeMux()
	mux.Handle("POST /TENANT_ID/oauth2/v2.0/token", p.grant("client_credentials", "scope", "https://outlook.office365.com/.default"))
	mux.Handle("POST /token", p.grant("refresh_token", "refresh_token", "1//refresh"))
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	p.url = server.URL

	return p
}

func (p *oauthProvider) grant(grantType, field, value string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		for name, want := range map[string]string{"grant_type": grantType, "client_id": "CLIENT_ID", "client_secret": oauthSecret, field: value} {
			if r.PostFormValue(name) != want {
				http.Error(w, `{"error":"invalid_request","error_description":"wrong `+name+`"}`, http.StatusBadRequest)
				return
			}
		}

		p.mu.Lock()
		defer p.mu.Unlock()

		token := rand.Text()
		p.expires[token] = p.now + tokenLife
		_, _ = fmt.Fprintf(w, `{"token_type":"Bearer","expires_in":3599,"access_token":%q}`, token)
	}
}

// reply judges by the latest login, and ends a session whose token has expired.
func (p *oauthProvider) reply(verb, _ string, usual func() string) string {
	if verb != "AUTH" && verb != "MAIL" {
		return usual()
	}

	logins := p.smtp.Lines("AUTH")
	encoded, isToken := strings.CutPrefix(logins[len(logins)-1], "AUTH XOAUTH2 ")
	login, _ := base64.StdEncoding.DecodeString(encoded)
	token := strings.TrimPrefix(string(login), "user=notify@example.com\x01auth=Bearer ")

	switch {
	case !isToken:
		return "550 5.7.30 Basic authentication is not supported for Client Submission."
	case p.accepts(strings.TrimSuffix(token, "\x01\x01")):
		return usual()
	case verb == "MAIL":
		return "close"
	default:
		return "535 5.7.3 Authentication unsuccessful"
	}
}

func (p *oauthProvider) accepts(token string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()

	return p.now < p.expires[token]
}

func (p *oauthProvider) advance(d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.now += d
}

// TestOAuthAfterPasswordsAreTurnedOff follows the advice to the section of docs/email.md, on the server of
// docs/one-server.md.
func TestOAuthAfterPasswordsAreTurnedOff(t *testing.T) {
	t.Parallel()
	p := startOAuthProvider(t)
	s := newOneServer(t)

	s.follow("1. Install")
	s.follow("2. Write the settings")
	s.shell(fmt.Sprintf("printf '%%s\\n' HERALD_SMTP_URL=smtp://me:s3cret-word@%s HERALD_SMTP_CA_FILE=%s HERALD_ADMIN_LISTEN=127.0.0.1:0 "+
		">>etc/herald.env; set -a; . etc/herald.env", p.smtp.Addr, p.cert.File))
	s.start("herald-data")
	s.gateway.AwaitReady()

	backend := func(method, path, body string) string {
		return s.shell(fmt.Sprintf(`curl -sS --fail -X %s http://%s%s -d '%s' `+
			`-H "Authorization: Bearer ${HERALD_API_KEYS#*:}" -H 'Content-Type: application/json'`, method, s.addr, path, body))
	}
	publish := func() {
		backend("POST", "/notify", `{"userId":"alice","message":"Hi","fallback":{"after":"1s","via":["email"]}}`)
	}
	awaitAdvice := func(advice string) {
		for place, read := range map[string]func() string{
			"log":       s.gateway.Log,
			"dashboard": func() string { return s.shell("curl -sS " + s.gateway.AdminURL + "/channels.json") },
			"timeline":  func() string { return backend("GET", "/users/alice/timeline", "") },
		} {
			await.True(t, "the "+place+" says "+advice, func() bool { return strings.Contains(read(), advice) })
		}
	}
	awaitEmails := func(n int) {
		await.True(t, fmt.Sprint(n, " emails"), func() bool { return len(p.smtp.Messages()) == n })
	}

	backend("PUT", "/users/alice/contact", `{"email":"alice@example.com"}`)
	publish()
	awaitAdvice("use OAuth, as docs/email.md#oauth describes")

	s.page = strings.NewReplacer(
		"https://login.microsoftonline.com", p.url, "smtp.office365.com", p.smtp.Addr, "=SECRET_VALUE", "="+oauthSecret,
	).Replace(s.local.Replace(read(t, "../../docs/email.md")))
	s.shell("mkdir var/lib/" + unit(t, "herald-token.service", "StateDirectory"))
	s.follow("OAuth")
	awaitEmails(1)

	if limits := s.shell(`. etc/herald.env; echo "$HERALD_SMTP_CONNECTIONS at $HERALD_EMAIL_RATE"`); !strings.Contains(limits, "3 at 30/1m") {
		t.Errorf("the recipe exceeds the limits of Microsoft 365: %s", limits)
	}

	// Without a renewal the e-mail waits, and the timer's next run lets it go.
	p.advance(tokenLife)
	publish()
	awaitAdvice("renew the token")
	s.start("herald-token")
	awaitEmails(2)

	// With the timer, no login fails.
	interval, err := time.ParseDuration(unit(t, "herald-token.timer", "OnUnitActiveSec"))
	s.check(err)
	for passed := time.Duration(0); passed <= tokenLife; passed += interval {
		p.advance(interval)
		if !p.accepts(strings.TrimSpace(read(t, s.root+"/var/lib/herald-token/token"))) {
			t.Fatal("the token expires before the timer's next run")
		}
		s.start("herald-token")
	}
	publish()
	awaitEmails(3)
}

func TestTheTokenScriptKeepsTheTokenIfRenewalFails(t *testing.T) {
	t.Parallel()
	p := startOAuthProvider(t)
	file := filepath.Join(t.TempDir(), "token")

	renew := func(path, refreshToken string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "sh", "../../deploy/herald-token.sh", file)
		cmd.Env = []string{
			"PATH=" + os.Getenv("PATH"), "TOKEN_URL=" + p.url + path,
			"CLIENT_ID=CLIENT_ID", "CLIENT_SECRET=" + oauthSecret, "REFRESH_TOKEN=" + refreshToken,
		}
		out, err := cmd.CombinedOutput()

		return string(out), err
	}

	if out, err := renew("/token", "1//refresh"); err != nil || out != "" {
		t.Fatalf("%v: %s", err, out)
	}
	if out, err := renew("/token", "revoked"); err == nil || !strings.Contains(out, "wrong refresh_token") {
		t.Errorf("a rejection: %v: %s", err, out)
	}
	if out, err := renew("/missing", "1//refresh"); err == nil || !strings.Contains(out, "not found") {
		t.Errorf("a response without JSON: %v: %s", err, out)
	}

	info, err := os.Stat(file)
	if err != nil || info.Mode().Perm() != 0o600 || !p.accepts(strings.TrimSpace(read(t, file))) {
		t.Errorf("the token is lost, or others can read it: %v, %v", info, err)
	}
}
