package sdk_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"herald/internal/testing/redistest"
)

// expectRequests runs a script whose last argument is a gateway's URL, with HTTP_PROXY set.
func expectRequests(t *testing.T, want string, program string, args ...string) {
	t.Helper()
	var mu sync.Mutex
	var got strings.Builder
	gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		fmt.Fprintln(&got, strings.TrimSpace(r.URL.RequestURI()+" "+string(body)))
		fmt.Fprint(w, `{"ok":true,"recalled":1,"updated":1,"members":1,"warnings":["doubtful"]}`)
	}))
	defer gateway.Close()
	proxy := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the key has reached the proxy") }))
	defer proxy.Close()
	cmd := exec.Command(program, append(args, gateway.URL)...)
	cmd.Env = []string{"HTTP_PROXY=" + proxy.URL, "PYTHONPATH=../../sdk/python/src", "DENO_NO_UPDATE_CHECK=1", "DO_NOT_TRACK=1", "HOME=" + t.TempDir()}
	out, err := cmd.CombinedOutput()
	mu.Lock()
	defer mu.Unlock()
	if err != nil || got.String() != want {
		t.Errorf("%v: %s\ngot\n%swant\n%s", err, out, &got, want)
	}
}

func TestValuesOfPython(t *testing.T) {
	t.Parallel()
	expectRequests(t, `/notify {"userId":"9007199254740993","workspace":7,"message":["Hi","Hi","19.90","2026-01-31","09:30:00","paid",[1,2]]}
/users/7/inbox/counts?workspace=Hi&kind=Hi
/users/ana
/sending/discard {"workspace":"9007199254740993","kind":null,"since":1769851800000}
/broadcasts/b {"message":1}
`, python(t), "-B", "testdata/values.py")
}

const valuesOfJavaScript = `/notify {"userId":"9007199254740993","workspace":7,"message":["1",[1,2],{"a":1}]}
/users/9007199254740993
/sending/discard {"workspace":"9007199254740993","kind":null,"since":1769851800000}
/broadcasts/b {"message":1}
`

func TestValuesOfNode(t *testing.T) {
	t.Parallel()
	expectRequests(t, valuesOfJavaScript, redistest.Require(t, "node"), "testdata/values.mjs")
}

func TestIntegrationValuesOnOtherRuntimes(t *testing.T) {
	t.Parallel()
	expectRequests(t, valuesOfJavaScript, installed(t, "../e2e/runtimes/node_modules/@deno/linux-x64-glibc/deno"), "run", "--allow-all", "--quiet", "testdata/values.mjs")
	expectRequests(t, valuesOfJavaScript, installed(t, "../e2e/runtimes/node_modules/@oven/bun-linux-x64-baseline/bin/bun"), "run", "testdata/values.mjs")
}
