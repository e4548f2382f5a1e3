package scripts

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"herald/internal/testing/redistest"
)

func TestJSLint(t *testing.T) {
	redistest.Require(t, "node")
	for _, tool := range []string{"lint/node_modules/.bin/oxlint", "../web/client/node_modules/.bin/tsc"} {
		if _, err := os.Stat(tool); err != nil {
			redistest.Missing(t, filepath.Base(tool)+" is not installed: run `make deps`")
		}
	}
	const (
		unused  = "const unused = 1;\nexport {};\n"
		untyped = "export const twice = (n) => 2 * n;\n"
	)
	for _, c := range []struct {
		name  string
		files map[string]string
		want  string // in the output of a failure; "" if it succeeds
	}{
		{"a new test gets the linter", map[string]string{"tests/new.mjs": unused}, "no-unused-vars"},
		{"new source gets strict types", map[string]string{"examples/new.js": untyped}, "examples/new.js(1,23): error TS7006"},
		{"exempt files and the types of tests are not checked", map[string]string{
			"web/admin/format.js": unused + untyped, "web/third_party/any.js": unused, "tests/new.mjs": untyped,
			"web/new.js": "export {twice} from './admin/format.js';\n",
		}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			for name, text := range c.files {
				write(t, filepath.Join(dir, filepath.Dir(name)), filepath.Base(name), text)
			}
			if out, code := runScript(t, dir, "jslint.sh"); (code == 0) != (c.want == "") || !strings.Contains(out, c.want) {
				t.Errorf("exit code %d, want %q in:\n%s", code, c.want, out)
			}
		})
	}
}
