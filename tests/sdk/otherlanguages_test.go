package sdk_test

import (
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// An otherLanguage runs a language's files in examples/backend, and its block in docs/other-languages.md.
type otherLanguage struct {
	fence string // also the name of its folder
	main  string

	// driver formats the block that sends a notification. After that it sends other content with
	// the same key, and prints the error. Then it prints a token, and whether each line of
	// webhooks.txt verifies. Such a line has the five arguments in Base64.
	driver string
	run    func(p *project) string
}

var otherLanguages = []otherLanguage{{
	fence: "php", main: "main.php",
	driver: `<?php
require 'send.php'; require 'token.php'; require 'webhook.php';
%s
try {
  herald_notify(getenv('url'), getenv('key'), 'order-17-shipped',
    ['userId' => 'ana', 'message' => 1]);
} catch (RuntimeException $error) { echo trim($error->getMessage()), "\n"; }
echo herald_token(getenv('kid'), getenv('secret'), file_get_contents('user.txt')), "\n";
foreach (file('webhooks.txt', FILE_IGNORE_NEW_LINES) as $line) {
  echo json_encode(herald_verify(...array_map('base64_decode', explode(',', $line)))), "\n";
}`,
	run: func(p *project) string { return p.run(redistest.Require(p.t, "php"), "main.php") },
}, {
	fence: "ruby", main: "main.rb",
	driver: `require './send'; require './token'; require './webhook'
%s
begin
  herald_notify(ENV['url'], ENV['key'], 'order-17-shipped', {userId: 'ana', message: 1})
rescue RuntimeError => error
  puts error.message
end
puts herald_token(ENV['kid'], ENV['secret'], File.read('user.txt', encoding: 'UTF-8'))
File.foreach('webhooks.txt', chomp: true) do |line|
  puts herald_verify(*line.split(',', -1).map { |part| part.unpack1('m') })
end`,
	run: func(p *project) string { return p.run(redistest.Require(p.t, "ruby"), "main.rb") },
}, {
	fence: "java", main: "Main.java",
	driver: `import java.nio.file.*; import java.util.*;
class Main { public static void main(String[] args) throws Exception {
%s
try {
  herald.send("order-17-shipped", "{\"userId\":\"ana\",\"message\":1}");
} catch (java.io.IOException error) { System.out.println(error.getMessage().trim()); }
var user = Files.readString(Path.of("user.txt"));
System.out.println(HeraldToken.sign(System.getenv("kid"), System.getenv("secret"), user));
for (var line : Files.readAllLines(Path.of("webhooks.txt"))) {
  var p = Arrays.stream(line.split(",", -1)).map(Base64.getDecoder()::decode).toList();
  var s = p.stream().map(String::new).toList();
  System.out.println(HeraldWebhook.verify(s.get(0), s.get(1), s.get(2), s.get(3), p.get(4)));
}}}`,
	run: func(p *project) string {
		p.run(redistest.Require(p.t, "javac"), "-J-XX:TieredStopAtLevel=1", "-encoding", "UTF-8", "-cp", ".", "Main.java")

		return p.run(redistest.Require(p.t, "java"), "-XX:TieredStopAtLevel=1", "-cp", ".", "Main")
	},
}, {
	fence: "csharp", main: "Main.cs",
	driver: `%s
try {
  await herald.NotifyAsync("order-17-shipped", new { userId = "ana", message = 1 });
} catch (InvalidOperationException error) { Console.WriteLine(error.Message.Trim()); }
string Env(string name) => Environment.GetEnvironmentVariable(name)!;
Console.WriteLine(HeraldToken.Sign(Env("kid"), Env("secret"), File.ReadAllText("user.txt")));
foreach (var line in File.ReadLines("webhooks.txt")) {
  var p = line.Split(',').Select(Convert.FromBase64String).ToArray();
  var s = p.Select(bytes => System.Text.Encoding.UTF8.GetString(bytes)).ToArray();
  Console.WriteLine(HeraldWebhook.Verify(s[0], s[1], s[2], s[3], p[4]) ? "true" : "false");
}`,
	run: runDotnet,
}}

// runDotnet builds without a package source, and leaves no build server running.
func runDotnet(p *project) string {
	dotnet := redistest.Require(p.t, "dotnet")

	p.write("nuget.config",
		"<configuration><packageSources><clear/></packageSources></configuration>")
	p.write("main.csproj", `<Project Sdk="Microsoft.NET.Sdk"><PropertyGroup>
<OutputType>Exe</OutputType><UseAppHost>false</UseAppHost><LangVersion>12</LangVersion>
<TargetFramework>net$(BundledNETCoreAppTargetFrameworkVersion)</TargetFramework>
<ImplicitUsings>enable</ImplicitUsings><Nullable>enable</Nullable>
<TreatWarningsAsErrors>true</TreatWarningsAsErrors><RunAnalyzers>false</RunAnalyzers>
</PropertyGroup></Project>`)

	p.env = append(p.env, "DOTNET_CLI_HOME="+p.t.TempDir(), "DOTNET_CLI_TELEMETRY_OPTOUT=1",
		"DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE=true",
		"DOTNET_GENERATE_ASPNET_CERTIFICATE=false",
		"DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1", "no_proxy=127.0.0.1")
	p.run(dotnet, "build", "--disable-build-servers", "--output", "out")

	return p.run(dotnet, "out/main.dll")
}

const (
	newerWebhookSecret = "whsec_dGhlIHNlY3JldCB0aGF0IHJlcGxhY2VzIHRoZSBvdGhlcg=="
	russianTitle       = "Заказ 17 отправлен"
	awkwardUser        = `zoë "z" \ ???>>>` // needs JSON's escapes and Base64's URL alphabet
)

func TestIntegrationOtherLanguages(t *testing.T) {
	t.Parallel()

	for _, language := range otherLanguages {
		t.Run(language.fence, func(t *testing.T) {
			t.Parallel()
			language.test(t)
		})
	}
}

func (l otherLanguage) test(t *testing.T) {
	g, webhook := gatewayWithWebhook(t)
	proxy := newUnreliableProxy(t, g)
	webhooks := webhookCases(webhook)

	p := l.project(t, proxy.url)
	p.write("user.txt", awkwardUser)
	p.write("webhooks.txt", webhookLines(webhooks))

	printed := strings.Split(strings.TrimSpace(l.run(p)), "\n")
	if len(printed) != 2+len(webhooks) {
		t.Fatalf("it printed %q", printed)
	}

	proxy.checkAttempts(t)
	requireOneItem(t, g.Backend("GET", "/users/ana/inbox", ""), russianTitle)

	if !regexp.MustCompile(`^Herald: 422 .*"detail"`).MatchString(printed[0]) {
		t.Errorf("the error for other content is %s", printed[0])
	}

	requireOneItem(t, g.Do("GET", "/inbox", "", "Authorization: Bearer "+printed[1]), "Grüße")

	for i, c := range webhooks {
		if got := printed[2+i]; got != strconv.FormatBool(c.valid) {
			t.Errorf("a webhook %s verifies: %s", c.name, got)
		}
	}
}

// project copies the language's files, and writes the driver, which sends to address.
func (l otherLanguage) project(t *testing.T, address string) *project {
	blocks := fenced(t, page("other-languages"), l.fence)
	if len(blocks) != 1 {
		t.Fatalf("the page has %d blocks of %s, and this test runs 1", len(blocks), l.fence)
	}

	reader := strings.NewReplacer(
		"http://127.0.0.1:3000", address, "0123456789abcdef", gatewaytest.Key,
		"order-17-shipped", "josé 17", "Order 17 has shipped", russianTitle)

	p := newProject(t)
	p.copy("../../examples/backend/"+l.fence, ".")
	p.write(l.main, reader.Replace(fmt.Sprintf(l.driver, blocks[0])))
	p.env = []string{
		"url=" + address, "key=" + gatewaytest.Key,
		"kid=" + gatewaytest.JWTKeyID, "secret=" + gatewaytest.JWTSecret,
	}

	return p
}

func requireOneItem(t *testing.T, a gatewaytest.Answer, title string) {
	t.Helper()

	var inbox struct {
		Items []struct{ Message struct{ Title string } }
	}

	a.Decode(t, &inbox)

	if len(inbox.Items) != 1 || inbox.Items[0].Message.Title != title {
		t.Errorf("want only %q, got %d %s", title, a.Status, a.Body)
	}
}

// A webhookCase has the arguments of a function that verifies, and its result.
type webhookCase struct {
	name                                    string
	secret, id, timestamp, signatures, body string
	valid                                   bool
}

// gatewayWithWebhook returns a gateway with two secrets, and a webhook that it has sent about the
// only notification of awkwardUser.
func gatewayWithWebhook(t *testing.T) (*gatewaytest.Gateway, webhookCase) {
	received := make(chan webhookCase, 1)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		webhook := webhookCase{
			secret:     webhookSecret,
			id:         r.Header.Get("webhook-id"),
			body:       string(must(io.ReadAll(r.Body))),
			timestamp:  r.Header.Get("webhook-timestamp"),
			signatures: r.Header.Get("webhook-signature"),
		}

		select {
		case received <- webhook:
		default:
		}
	}))
	t.Cleanup(receiver.Close)

	g := gatewaytest.Start(t, gatewaytest.Settings(redistest.StartAlone(t).URL(),
		"HERALD_WEBHOOK_URL="+receiver.URL,
		"HERALD_WEBHOOK_SECRET="+newerWebhookSecret+","+webhookSecret)...)
	g.PublishBody(fmt.Sprintf(`{"userId":%q,"message":{"title":"Grüße"},
		"fallback":{"after":"1s","via":["webhook"]}}`, awkwardUser))
	await.True(t, "the webhook", func() bool { return len(received) > 0 })

	return g, <-received
}

func webhookCases(sent webhookCase) (cases []webhookCase) {
	add := func(name string, valid bool, change func(c *webhookCase)) {
		c := sent
		c.name, c.valid = name, valid
		change(&c)
		cases = append(cases, c)
	}
	signedIn := func(d time.Duration) func(c *webhookCase) {
		return func(c *webhookCase) {
			at := time.Now().Add(d)
			c.timestamp = strconv.FormatInt(at.Unix(), 10)
			signer := must(standardwebhooks.NewWebhook(c.secret))
			c.signatures = must(signer.Sign(c.id, at, []byte(c.body)))
		}
	}

	add("with the older secret", true, func(*webhookCase) {})
	add("with the newer secret", true, func(c *webhookCase) { c.secret = newerWebhookSecret })
	add("with another secret", false, func(c *webhookCase) { c.secret = "whsec_b3RoZXIh" })
	add("with a changed body", false, func(c *webhookCase) { c.body += " " })
	add("with a changed ID", false, func(c *webhookCase) { c.id += "x" })
	add("without a signature", false, func(c *webhookCase) { c.signatures = "" })
	add("with a word for a timestamp", false, func(c *webhookCase) { c.timestamp = "now" })
	add("from a minute ago", true, signedIn(-time.Minute))
	add("from ten minutes ago", false, signedIn(-10*time.Minute))
	add("from the future", false, signedIn(10*time.Minute))

	return cases
}

func webhookLines(cases []webhookCase) string {
	var lines strings.Builder

	for _, c := range cases {
		parts := []string{c.secret, c.id, c.timestamp, c.signatures, c.body}
		for i, part := range parts {
			parts[i] = base64.StdEncoding.EncodeToString([]byte(part))
		}

		lines.WriteString(strings.Join(parts, ",") + "\n")
	}

	return lines.String()
}

// refusals are the responses to the attempts after the first. The first of them asks for a longer
// wait than the examples would choose.
var refusals = []struct {
	status, retryAfter int
	body               string
}{
	{http.StatusTooManyRequests, 3, `{"error":"rate_limited"}`},
	{http.StatusConflict, 1, `{"error":"idempotency_in_progress"}`},
	{http.StatusBadGateway, 1, "<h1>Bad Gateway</h1>"},
}

// An unreliableProxy loses the gateway's response to the first request, refuses the next ones, and
// then works.
type unreliableProxy struct {
	url     string
	gateway http.Handler

	mu       sync.Mutex
	attempts []proxiedAttempt // guarded by mu
}

type proxiedAttempt struct {
	at        time.Time
	key, body string
}

func newUnreliableProxy(t *testing.T, g *gatewaytest.Gateway) *unreliableProxy {
	p := &unreliableProxy{gateway: httputil.NewSingleHostReverseProxy(must(url.Parse(g.URL)))}

	server := httptest.NewServer(p)
	t.Cleanup(server.Close)
	p.url = server.URL

	return p
}

func (p *unreliableProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	key := r.Header.Get("Idempotency-Key")
	body := string(must(io.ReadAll(r.Body)))
	r.Body = io.NopCloser(strings.NewReader(body))

	p.mu.Lock()
	earlier := len(p.attempts)
	p.attempts = append(p.attempts, proxiedAttempt{time.Now(), key, body})
	p.mu.Unlock()

	switch {
	case earlier == 0:
		p.gateway.ServeHTTP(httptest.NewRecorder(), r)
		panic(http.ErrAbortHandler)
	case earlier <= len(refusals):
		refusal := refusals[earlier-1]
		w.Header().Set("Retry-After", strconv.Itoa(refusal.retryAfter))
		http.Error(w, refusal.body, refusal.status)
	default:
		p.gateway.ServeHTTP(w, r)
	}
}

// checkAttempts expects the lost attempt, the refused ones, one that succeeds, and only one with
// other content.
func (p *unreliableProxy) checkAttempts(t *testing.T) {
	t.Helper()

	p.mu.Lock()
	attempts := slices.Clone(p.attempts)
	p.mu.Unlock()

	if want := len(refusals) + 3; len(attempts) != want {
		t.Fatalf("want %d requests, got %v", want, attempts)
	}

	for _, a := range attempts[:len(attempts)-1] {
		if a.key != "jos%C3%A9%2017" || a.body != attempts[0].body || !strings.Contains(a.body, russianTitle) {
			t.Errorf("an attempt has the key %q and the body %s", a.key, a.body)
		}
	}

	for i, refusal := range refusals {
		waited := attempts[i+2].at.Sub(attempts[i+1].at)
		if waited < time.Duration(refusal.retryAfter)*time.Second-100*time.Millisecond {
			t.Errorf("it waited %v after Retry-After: %d", waited, refusal.retryAfter)
		}
	}
}
