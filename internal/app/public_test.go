package app_test

import (
	"bufio"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"herald/internal/app"
	"herald/internal/app/commands"
	"herald/internal/redis/redisinfo"
	"herald/internal/testing/apptest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
)

const anaLogin = `{"userId":"ana"}`

func TestTheDoctorWarnsOfAPublicGatewayWithoutRedis(t *testing.T) {
	t.Parallel()
	apps := filepath.Join(t.TempDir(), "apps.json")
	if err := os.WriteFile(apps, []byte(`{"shop":{"provider":"expo"}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	cert := mailtest.NewCertificate(t)
	const (
		from = " HERALD_EMAIL_FROM=a@example.com"
		hook = " HERALD_WEBHOOK_SECRET=whsec_c2VjcmV0IG9mIHRoZSBkb2N1bWVudGF0aW9u"
	)
	// The first setting of each row is the one that shows it.
	public := []string{
		"HERALD_LISTEN=:3000", "HERALD_LISTEN=0.0.0.0:3000", "HERALD_LISTEN=[::]:3000", "HERALD_LISTEN=127.0.0.1:3000,192.0.2.1:3000",
		"HERALD_LISTEN=web-1:3000", "HERALD_LISTEN=unix:/run/h", "HERALD_LISTEN=systemd", "HERALD_LISTEN=fd:3",
		"HERALD_ADMIN_LISTEN=:3001", "HERALD_TLS_CERT=" + cert.File + " HERALD_TLS_KEY=" + cert.KeyFile,
		"HERALD_TRUSTED_PROXIES=127.0.0.1", "HERALD_TRUSTED_PROXIES=127.0.0.1 HERALD_PROXY_PROTOCOL=on",
		"HERALD_TRUSTED_PROXIES=127.0.0.1 HERALD_DEMO=on", "HERALD_TRUSTED_PROXIES=127.0.0.1 HERALD_DEMO=off",
		"HERALD_ALLOWED_ORIGINS=http://localhost:5173,https://app.example.com", "HERALD_ALLOWED_ORIGINS=https://*.example.com",
		"HERALD_ALLOWED_ORIGINS=HTTP://localhost.example.com",
		"HERALD_PUBLIC_URL=https://example.com/herald", "HERALD_EMAIL_APP_URL=https://example.com",
		"HERALD_AUTH_URL=https://example.com/me", "HERALD_RECIPIENTS_URL=https://example.com/users/{userId}",
		"HERALD_WEBHOOK_URL=http://app:8000/hooks" + hook,
		"HERALD_SMTP_URL=smtp://mail.example.com" + from, "HERALD_SMTP_URL=smtp://ana:secret-word@127.0.0.1" + from,
		"HERALD_MOBILE_APPS_FILE=" + apps,
	}
	local := []string{
		"", "HERALD_API_KEYS=shop:0123456789abcdef HERALD_JWT_KEYS=app=HS256:0123456789abcdef0123456789abcdef",
		"HERALD_LISTEN=localhost:3000,[::1]:3000,127.0.0.2:0", "HERALD_ADMIN_LISTEN=off", "HERALD_ADMIN_LISTEN=false",
		"HERALD_ALLOWED_ORIGINS=http://127.0.0.1:3800,https://*.localhost,http://[::1]:80,capacitor://localhost,chrome-extension://abc,null",
		"HERALD_SMTP_URL=smtp://127.0.0.1:1025 HERALD_PUBLIC_URL=http://localhost:3000 HERALD_EMAIL_APP_URL=http://shop.localhost" + from,
		"HERALD_AUTH_URL=http://127.0.0.1:8000/me HERALD_RECIPIENTS_URL=http://localhost/users/{userId}",
		"HERALD_WEBHOOK_URL=http://127.0.0.1:3501/" + hook,
		"HERALD_OIDC_ISSUER=https://login.example.com HERALD_JWT_AUDIENCE=app",
	}
	for _, settings := range slices.Concat(public, local) {
		cfg, err := app.Parse(nil, strings.Fields(settings))
		if err != nil {
			t.Errorf("%s: %v", settings, err)
			continue
		}
		f := commands.Diagnose(cfg).Findings[0]
		name, _, _ := strings.Cut(settings, "=")
		warned := f.Level == redisinfo.Warn && strings.Contains(f.Text, name) && strings.Contains(f.Text, "nothing is stored") && strings.Contains(f.Advice, "REDIS_URL")
		if slices.Contains(local, settings) && f != redisinfo.Embedded || slices.Contains(public, settings) && !warned || strings.Contains(f.Text, "secret-word") {
			t.Errorf("%s: %+v", settings, f)
		}
	}
}

func TestAPublicGatewayHasNoDemoUnlessItIsOn(t *testing.T) {
	t.Parallel()
	for demo, want := range map[string]int{"auto": 404, "on": 200} {
		g := apptest.Start(t, "HERALD_DEMO="+demo, "HERALD_TRUSTED_PROXIES=127.0.0.1")
		a := g.Do("POST", "/demo/login", anaLogin, "Origin: https://example.com", "X-Forwarded-Host: example.com", "X-Forwarded-Proto: https")
		if a.Status != want {
			t.Errorf("%s: %d %s", demo, a.Status, a.Body)
		}
		if shown := strings.Contains(g.Do("GET", "/", "").Body, `data-demo="on"`); shown != (demo == "on") {
			t.Errorf("%s: the page is the demo's: %t", demo, shown)
		}
	}
}

// startUp returns the log and the banner of a gateway that has not begun to serve.
func startUp(t *testing.T, settings string) string {
	t.Helper()
	cfg, err := app.Parse(nil, strings.Fields("HERALD_LISTEN=127.0.0.1:0 HERALD_ADMIN_LISTEN=off "+settings))
	if err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	g, err := app.New(cfg, app.Options{Log: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	banner := g.Banner("gateway")
	g.Close()
	return log.String() + banner
}

func TestWhatAPublicGatewaySaysAtItsStart(t *testing.T) {
	t.Parallel()
	const (
		public, jwt = "HERALD_PUBLIC_URL=https://example.com ", "HERALD_JWT_KEYS=app=HS256:0123456789abcdef0123456789abcdef "

		unstored, off, demo, key = "nothing is stored", "the demo is off", "Demo  ", "--api-key"
	)
	for settings, want := range map[string][]string{
		"":                              {demo, key},
		jwt:                             {demo, key},
		public:                          {unstored, off, key},
		public + jwt:                    {unstored, off},
		public + jwt + "HERALD_DEMO=on": {unstored, demo, key},
		public + "HERALD_DEMO=off":      {unstored, key},
	} {
		said := startUp(t, settings)
		for _, text := range []string{unstored, off, demo, key} {
			if strings.Contains(said, text) != slices.Contains(want, text) {
				t.Errorf("%s: wrong about %q:\n%s", settings, text, said)
			}
		}
		for line := range strings.Lines(said) {
			if (strings.Contains(line, unstored) || strings.Contains(line, off)) && !strings.Contains(line, "setting=HERALD_PUBLIC_URL") {
				t.Errorf("%s: no setting is named in %s", settings, line)
			}
		}
	}
}

func TestTheAutomaticDemoRejectsForwardedRequests(t *testing.T) {
	t.Parallel()
	auto, on := apptest.Start(t), apptest.Start(t, "HERALD_DEMO=on")
	logIn := func(g *apptest.Gateway, version, host, header string) int {
		conn, err := net.Dial("tcp", g.Addrs()[0].String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		fmt.Fprintf(conn, "POST /demo/login HTTP/%s\r\nHost: %s\r\nOrigin: http://%[2]s\r\n%s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s",
			version, host, header, len(anaLogin), anaLogin)
		resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		return resp.StatusCode
	}
	check := func(want int, version, host, header string) {
		t.Helper()
		if a, b := logIn(auto, version, host, header), logIn(on, version, host, header); a != want || b != 200 {
			t.Errorf("HTTP/%s to %s with %s: %d with auto, want %d; %d with on", version, host, header, a, want, b)
		}
	}
	const plain = "Accept: */*"
	for _, host := range []string{"127.0.0.1:3000", "localhost", "LOCALHOST:8080", "[::1]:3000", "shop.localhost:3000"} {
		check(200, "1.1", host, plain)
	}
	for _, host := range []string{"example.com", "192.0.2.1:3000", "localhost.example.com", "herald"} {
		check(403, "1.1", host, plain)
	}
	for _, header := range []string{
		"Forwarded: for=192.0.2.1", "X-Forwarded-For: 127.0.0.1", "x-forwarded-proto: https", "X-Forwarded-Prefix: /herald", "X-Forwarded-For:",
		"X-Real-IP: 192.0.2.1", "Via: 1.1 proxy", "CF-Connecting-IP: 192.0.2.1", "True-Client-IP: 192.0.2.1", "X-Envoy-External-Address: 192.0.2.1",
	} {
		check(403, "1.1", "127.0.0.1:3000", header)
	}
	check(403, "1.0", "127.0.0.1:3000", plain) // nginx with only proxy_pass

	// The demo's other routes let any user act as a backend.
	mallory := "Authorization: Bearer " + gatewaytest.UserToken("mallory")
	for _, request := range []string{"POST /notify", "POST /notify/batch", "POST /live", "POST /live/access", "GET /users/ana/notifications/1", "PATCH /users/ana/notifications/1"} {
		method, path, _ := strings.Cut(request, " ")
		a := auto.Do(method, "/demo/as/mallory"+path, `{"userId":"ana","message":"hi"}`, mallory, "Via: 1.1 proxy")
		if a.Status != 403 || !strings.Contains(a.Body, "the header Via") || !strings.Contains(a.Body, "HERALD_DEMO=on") {
			t.Errorf("%s: %d %s", request, a.Status, a.Body)
		}
	}
	if a := auto.Do("GET", "/inbox", "", mallory, "Via: 1.1 proxy"); a.Status != 200 {
		t.Errorf("a route outside the demo: %d %s", a.Status, a.Body)
	}
}
