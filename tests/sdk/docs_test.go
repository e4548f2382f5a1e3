package sdk_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
	"herald/sdk"
)

// guide returns docs/backend.md without the examples that TestGuides runs.
func guide() string { return sdkExample.ReplaceAllString(page("backend"), "") }

// backendExample returns a file of examples/backend.
func backendExample(name string) string {
	return string(must(os.ReadFile("../../examples/backend/" + name)))
}

// afterTheGuide uses the token and the webhook handler of the guide's JavaScript.
const afterTheGuide = `
console.log((await fetch('http://127.0.0.1:3000/inbox', {headers: {authorization: 'Bearer ' + token}})).status);
const {Webhook} = (await import('node:module')).createRequire(import.meta.url)(process.env.LIBRARY);
const body = '{"type":"user.online","data":{"userId":"ana"}}', time = Math.floor(Date.now() / 1000);
const signature = new Webhook(process.env.HERALD_WEBHOOK_SECRET).sign('msg_1', new Date(time * 1000), body);
for (const id of ['msg_1', 'forged']) {
  const headers = {'webhook-id': id, 'webhook-timestamp': time, 'webhook-signature': signature};
  console.log((await POST(new Request('http://127.0.0.1/', {method: 'POST', body, headers}))).status);
}`

func TestCodeOfTheGuide(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, gatewaytest.Settings(redistest.Start(t).URL(), "HERALD_API_KEYS=shop:0123456789abcdef")...)
	code := func(t *testing.T, language, more string) string {
		all := strings.Join(fenced(t, guide(), language), "")
		return strings.ReplaceAll(all+more, "http://127.0.0.1:3000", g.URL)
	}

	t.Run("TypeScript", func(t *testing.T) {
		p := newProject(t)
		p.write("main.mjs", code(t, "js", afterTheGuide))
		p.copy("../../web/client/dist/server", "node_modules/herald-client/dist/server")
		p.write("node_modules/herald-client/package.json", string(must(os.ReadFile("../../web/client/package.json"))))
		p.env = []string{"HERALD_JWT_KEYS=k1=HS256:" + gatewaytest.JWTSecret, "HERALD_WEBHOOK_SECRET=" + webhookSecret,
			"LIBRARY=" + installed(t, "../e2e/node/node_modules/standardwebhooks")}
		p.prints("order.shipped\nbad_request true,false\n200\nmsg_1 user.online ana\n204\n401\n", redistest.Require(t, "node"), "main.mjs")
	})

	t.Run("Go", func(t *testing.T) {
		p := newProject(t)
		p.write("main.go", code(t, "go", ""))
		p.prints("order.shipped\n", "go", "run", "-C", must(os.Getwd()), filepath.Join(p.dir, "main.go"))
	})

	t.Run("Python", func(t *testing.T) {
		p := newProject(t)
		p.env = pythonSDK()
		p.prints("order.shipped\n", python(t), "-c", code(t, "python", ""))
	})
}

// TestIntegrationPipInstallsTheSDK installs from a git URL, as docs/install.md does, without a network.
func TestIntegrationPipInstallsTheSDK(t *testing.T) {
	t.Parallel()
	p, git := newProject(t), redistest.Require(t, "git")
	if exec.Command(python(t), "-c", "import setuptools, pip, wheel").Run() != nil { // setuptools fails after pip
		redistest.Missing(t, "pip, setuptools or wheel is not installed: run `make deps`")
	}
	p.env = []string{"GIT_CONFIG_GLOBAL=/dev/null", "PYTHONPATH=site"}
	p.copy("../../sdk/python", "herald.git/sdk/python")
	p.run("sh", "-ec", `cd herald.git; "$0" init; "$0" add .; "$0" -c user.name=ana -c user.email=ana@example.com commit -m sdk`, git)
	address := regexp.MustCompile(`pip install \\\n +'(.*)'`).FindStringSubmatch(page("install"))[1]
	p.run(python(t), "-m", "pip", "--isolated", "install", "--no-index", "--no-build-isolation", "--no-cache-dir", "--disable-pip-version-check",
		"--target", "site", strings.Replace(address, "https://git.example.com/you", "file://"+p.dir, 1))
	if _, err := os.Stat(filepath.Join(p.dir, "site/herald_sdk/py.typed")); err != nil {
		t.Error(err)
	}
	p.prints("Herald\n", python(t), "-c", "from herald_sdk import Herald; print(Herald.__name__)")
}

func TestSDKsHaveTheSameMethods(t *testing.T) {
	var want []string
	for method := range reflect.TypeFor[*sdk.Client]().Methods() {
		want = append(want, method.Name)
	}

	declarations := map[string]string{
		"web/client/src/server/client.ts":      `(?m)^  (?:async \*?)?([a-z]\w*)[(<]`,
		"sdk/python/src/herald_sdk/_client.py": `(?m)^    def ([a-z]\w*)\(`,
	}
	for file, declaration := range declarations {
		source := string(must(os.ReadFile("../../" + file)))

		var got []string
		for _, m := range regexp.MustCompile(declaration).FindAllStringSubmatch(source, -1) {
			if m[1] == "constructor" {
				continue
			}

			name := ""
			for word := range strings.SplitSeq(m[1], "_") {
				name += strings.ToUpper(word[:1]) + word[1:]
			}
			got = append(got, name)
		}

		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("%s has\n%v, the Go SDK has\n%v", file, got, want)
		}
	}
}

// project is a reader's directory.
type project struct {
	t   *testing.T
	dir string
	env []string
}

func newProject(t *testing.T) *project { return &project{t: t, dir: t.TempDir()} }

func (p *project) write(name, text string) {
	p.t.Helper()
	if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600); err != nil {
		p.t.Fatal(err)
	}
}

func (p *project) copy(from, to string) {
	p.t.Helper()
	if err := os.CopyFS(filepath.Join(p.dir, to), os.DirFS(from)); err != nil {
		p.t.Fatal(err)
	}
}

func (p *project) run(program string, args ...string) string {
	p.t.Helper()
	cmd := exec.CommandContext(p.t.Context(), program, args...)
	var stderr strings.Builder
	cmd.Dir, cmd.Env, cmd.Stderr = p.dir, slices.Concat(os.Environ(), p.env, []string{"no_proxy=*"}), &stderr
	out, err := cmd.Output()
	if err != nil {
		p.t.Fatal(fmt.Sprintf("%s: %v\n%s", program, err, out), stderr.String())
	}
	return string(out)
}

func (p *project) prints(want, program string, args ...string) {
	p.t.Helper()
	if got := p.run(program, args...); got != want {
		p.t.Errorf("%s printed\n%swant\n%s", program, got, want)
	}
}
