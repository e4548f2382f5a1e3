package sdk_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// backendGuides must each show their example with the SDKs. Any other page may.
var backendGuides = []string{
	"announcements", "bounces", "buttons", "digests", "editing", "email", "email-content", "fallbacks", "groups",
	"mobile-push", "preferences", "publishing", "receipts", "resources", "scheduling", "topics", "translations",
	"webhooks", "workspaces",
}

var sdkExample = regexp.MustCompile(`(?s)<details><summary>In TypeScript, Python and Go</summary>.*?</details>`)

// A guideProgram runs the examples of all pages in one language.
type guideProgram struct {
	fence string
	file  string
	head  string // declares what the examples use
	each  string // formats a page's name and its example
	tail  string
	build func(p *project) (program string, args []string)
}

var guidePrograms = []guideProgram{{
	fence: "ts", file: "main.mts",
	head: `import {Herald, HeraldError, userToken, verifyWebhook} from 'herald-client/server';
declare const process: {env: Record<string, string>};
const {url, key, secret, body} = process.env;
const headers: Record<string, string> = JSON.parse(process.env.headers);
const herald = new Herald({url, apiKey: key, timeoutMs: 120_000});
`,
	each: "console.log('# %s');\n{\n%s\n}\n",
	build: func(p *project) (string, []string) {
		p.copy("../../web/client/dist", "node_modules/herald-client/dist")
		p.write("node_modules/herald-client/package.json", string(must(os.ReadFile("../../web/client/package.json"))))
		p.run(installed(p.t, "../../web/client/node_modules/.bin/tsc"), "--strict", "--skipLibCheck", "--target", "es2022", "--module", "nodenext", "main.mts")
		return redistest.Require(p.t, "node"), []string{"main.mjs"}
	},
}, {
	fence: "python", file: "main.py",
	head: `import json, os
from herald_sdk import Herald, HeraldError, user_token, verify_webhook
secret, body, headers = os.environ["secret"], os.environ["body"], json.loads(os.environ["headers"])
herald = Herald(os.environ["url"], os.environ["key"], timeout=120)
`,
	each: "print('# %s')\nif True:\n%s\n",
	build: func(p *project) (string, []string) {
		p.env = pythonSDK()
		return python(p.t), []string{"main.py"}
	},
}, {
	fence: "go", file: "main.go",
	head: `package main
import ("context"; "encoding/json"; "errors"; "fmt"; "log"; "net/http"; "os"; "time"; "herald/sdk")
var _ = errors.New
func check(err error) { if err != nil { log.Panic(err) } }
func main() {
ctx, secret, body, headers := context.Background(), os.Getenv("secret"), []byte(os.Getenv("body")), http.Header{}
var fields map[string]string
check(json.Unmarshal([]byte(os.Getenv("headers")), &fields))
for name, value := range fields { headers.Set(name, value) }
herald, err := sdk.New(os.Getenv("url"), os.Getenv("key"), sdk.Options{Timeout: 2 * time.Minute})
check(err)
`,
	each: "fmt.Println(\"# %s\")\ncheck(func() error {\n%s\n}())\n",
	tail: "}\n",
	build: func(p *project) (string, []string) {
		program := filepath.Join(p.dir, "main")
		p.run("go", "build", "-C", must(os.Getwd()), "-o", program, program+".go")
		return program, nil
	},
}}

// TestGuides runs the SDK examples of the guides against a gateway. They must succeed, and all
// languages must send the same requests and print the same.
func TestGuides(t *testing.T) {
	t.Parallel()
	runInEveryLanguage(t, guideProgram.source)
}

// generatedValue matches a JWT or a notification's ID in lower case.
var generatedValue = regexp.MustCompile(`\beyj[\w-]+\.[\w-]+\.[\w-]+|\b\d{13,}\b`)

func runInEveryLanguage(t *testing.T, source func(guideProgram, *testing.T) string) {
	var first []string
	for _, p := range guidePrograms {
		t.Run(p.fence, func(t *testing.T) {
			reader := newProject(t)
			reader.write(p.file, source(p, t))
			program, args := p.build(reader)
			s := newScene(t, nil, gatewaytest.Start(t, gatewaytest.Settings("")...))
			reader.env = slices.Concat(reader.env, signedWebhook(), []string{"url=http://" + s.proxy.Addr, "key=" + gatewaytest.Key})
			reader.env = append(reader.env, "GATEWAY_URL=http://"+s.proxy.Addr, "GATEWAY_KEY="+gatewaytest.Key, "HERALD_JWT_KEYS="+gatewaytest.JWTSecret)
			printed := strings.ToLower(reader.run(program, args...)) // Python prints False
			did := strings.Split(generatedValue.ReplaceAllString(printed, "generated"), "\n")
			for _, r := range s.sent(-1) {
				for _, part := range r.byMessage() {
					did = append(did, part.inAnyLanguage())
				}
			}
			did = slices.Compact(did) // a busy gateway causes retries
			if !slices.Contains(did, "evt_1 user.online 42") {
				t.Errorf("no example printed the webhook:\n%s", strings.Join(did, "\n"))
			}
			if first == nil {
				first = did
			} else if !slices.Equal(did, first) {
				t.Errorf("it did:\n%s\n\nThe first language did:\n%s", strings.Join(did, "\n"), strings.Join(first, "\n"))
			}
		})
	}
}

func (p guideProgram) source(t *testing.T) string {
	source := p.head
	for _, file := range must(filepath.Glob("../../docs/*.md")) {
		name := strings.TrimSuffix(filepath.Base(file), ".md")
		examples := sdkExample.FindAllString(page(name), -1)
		if len(examples) == 0 && slices.Contains(backendGuides, name) {
			t.Errorf("%s has no example with the SDKs", file)
		}
		for _, example := range examples {
			code := strings.Join(fenced(t, example, p.fence), "")
			source += fmt.Sprintf(p.each, name, "  "+strings.ReplaceAll(code, "\n", "\n  "))
		}
	}
	return source + p.tail
}

// signedWebhook returns the variables of a request that the official library has signed.
func signedWebhook() []string {
	const body = `{"type":"user.online","timestamp":"2026-05-04T09:30:00.123Z","data":{"userId":"42"}}`
	now := time.Now()
	headers := must(json.Marshal(obj{
		"webhook-id": "evt_1", "webhook-timestamp": strconv.FormatInt(now.Unix(), 10),
		"webhook-signature": must(must(standardwebhooks.NewWebhook(webhookSecret)).Sign("evt_1", now, []byte(body))),
	}))
	return []string{"secret=" + webhookSecret, "body=" + body, "headers=" + string(headers)}
}

var (
	generatedID  = regexp.MustCompile(`/[0-9a-f]{13,}[^/]*$`)
	generatedKey = regexp.MustCompile(`^[0-9A-Za-z_-]{22,}$`)
	durationText = regexp.MustCompile(`"(\d+)([smhd])"`)
	unitSeconds  = map[string]int{"s": 1, "m": 60, "h": 3600, "d": 86400}
)

// byMessage splits an append with a generated ID into a request for each message, because a writer's batches depend on
// timing. It returns any other request as it is.
func (r request) byMessage() (parts []request) {
	if r.method != "POST" || r.url.Path != "/live" {
		return []request{r}
	}

	fields := r.fields()
	if !generatedKey.MatchString(fmt.Sprint(fields["id"])) {
		return []request{r}
	}

	messages := fields["append"].(list)
	delete(fields, "id")

	for _, message := range messages {
		fields["append"] = list{message}
		r.body = string(must(json.Marshal(fields)))
		parts = append(parts, r)
	}

	return parts
}

// inAnyLanguage describes a request without generated values, and with durations in seconds.
func (r request) inAnyLanguage() string {
	var body any
	_ = json.Unmarshal([]byte(cmp.Or(r.body, "null")), &body) // the recorder has validated it
	sorted := durationText.ReplaceAllStringFunc(string(must(json.Marshal(body))), func(text string) string {
		m := durationText.FindStringSubmatch(text)
		return strconv.Itoa(must(strconv.Atoi(m[1])) * unitSeconds[m[2]])
	})
	return fmt.Sprintln(r.method, generatedID.ReplaceAllString(r.url.Path, "/ID"), r.url.Query(),
		generatedKey.ReplaceAllString(r.key(), "KEY"), sorted)
}

// TestTheGatewayAsATestDouble runs examples/backend/test_notifications.py.
func TestTheGatewayAsATestDouble(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	example := backendExample("test_notifications.py")
	p.write("test_notifications.py", example)
	if excerpt := fenced(t, page("testing"), "python")[0]; !strings.Contains(example, excerpt) {
		t.Errorf("docs/testing.md shows code that the example lacks:\n%s", excerpt)
	}
	gatewaytest.WriteScript(t, filepath.Join(p.dir, "gateway"),
		fmt.Sprintf("#!/bin/sh\nRUNTIME_DIRECTORY='%s' exec '%s'\n", p.dir, gatewaytest.Build(t)))
	p.env = append(pythonSDK(), "PATH="+p.dir, "REDIS_URL=the app's own, which the gateway must not get")
	out := p.run("sh", "-c", `"$0" -m unittest 2>&1`, python(t))
	if !strings.Contains(out, "Ran 2 tests") || strings.Contains(out, "ResourceWarning") {
		t.Errorf("want two tests that leak nothing:\n%s", out)
	}
}

func page(name string) string { return string(must(os.ReadFile("../../docs/" + name + ".md"))) }

// fenced returns the code blocks of a language in Markdown, of which there must be one or more.
func fenced(t *testing.T, text, language string) []string {
	t.Helper()
	blocks := gatewaytest.CodeBlocks(text, language)
	if len(blocks) == 0 {
		t.Fatalf("no block of %s in:\n%s", language, text)
	}
	return blocks
}

// pythonSDK returns the variables with which Python imports the checkout's SDK.
func pythonSDK() []string {
	return []string{"PYTHONPATH=" + must(filepath.Abs("../../sdk/python/src")), "PYTHONDONTWRITEBYTECODE=1"}
}
