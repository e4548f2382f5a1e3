package install

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func testGo(t *testing.T, checkout repository) {
	// The module gets a cache of its own, because the tag has other files after every change. Its
	// dependencies come from the usual cache, and these flags find them compiled, as in testGateway.
	r := checkout.with("GOMODCACHE="+t.TempDir(), "GOSUMDB=off", "GOFLAGS="+os.Getenv("GOFLAGS")+" -modcacherw -trimpath", "CGO_ENABLED=0",
		"GOPROXY=file://"+strings.TrimSpace(checkout.run(t, top, "go env GOMODCACHE"))+"/cache/download")
	commands, program := documented(t, "Install the Go module", "sh", 2), documented(t, "Install the Go module", "go", 1)[0]
	g := gatewaytest.Start(t, gatewaytest.Settings("", "REDIS_URL", "HERALD_API_KEYS=shop:0123456789abcdef")...)
	shop := t.TempDir()
	write(t, filepath.Join(shop, "main.go"), strings.ReplaceAll(program, "127.0.0.1:3000", g.Addr()))
	r.run(t, shop, "go mod init shop\n"+commands[0])
	if mod := read(t, filepath.Join(shop, "go.mod")); !strings.Contains(mod, "herald.git v0.14.1-0.") {
		t.Errorf("main is not recorded as a commit after %s:\n%s", tag, mod)
	}
	getTag := strings.ReplaceAll(commands[0], "@main", "@"+tag)
	r.run(t, shop, getTag+commands[1])
	expectDelivery(t, g, "Hello from Go")

	// Go leaves some files out of a module, such as those in a directory named vendor.
	t.Run("embedded files", func(t *testing.T) {
		module := strings.TrimSpace(r.run(t, shop, "go list -m -f '{{.Dir}}' herald"))
		files := strings.Fields(checkout.run(t, r.dir, `go list -f '{{range .EmbedFiles}}{{$.ImportPath}}/{{.}} {{end}}' ./...`))
		if len(files) == 0 {
			t.Error("no package embeds a file")
		}
		for _, name := range files {
			if _, err := os.Stat(module + strings.TrimPrefix(name, "herald")); err != nil {
				t.Errorf("the module lacks %s", name)
			}
		}
	})
	t.Run("patterns", func(t *testing.T) { testPatterns(t, r, getTag) })
}

var options = regexp.MustCompile(`\b(?:limiter|sessions|cache|lock|idempotent)\.Options(?:\[\w+\])?\{`)

var (
	exampleLink   = regexp.MustCompile(`\(\.\./(examples/patterns/\w+\.go)\)`)
	exampleOutput = regexp.MustCompile(`// Output with(?:out)? Redis:\n//\n((?://\t.*\n)+)`)
)

// linkedProgram returns the program that a section of docs/patterns.md links to, without its build
// constraint. The section's code must be an excerpt of it.
func linkedProgram(t *testing.T, section string) string {
	t.Helper()

	link := exampleLink.FindStringSubmatch(section)
	excerpts := gatewaytest.CodeBlocks(section, "go")
	if link == nil || len(excerpts) != 1 {
		t.Fatalf("want a link to a program and one excerpt in: %s", section)
	}

	program := read(t, top+"/"+link[1])
	for _, line := range strings.Split(excerpts[0], "\n") {
		if !strings.Contains(program, strings.TrimSpace(line)) {
			t.Errorf("%s lacks the page's line %q", link[1], line)
		}
	}

	return strings.TrimPrefix(program, "//go:build ignore\n")
}

// testPatterns runs each program of docs/patterns.md with Redis and without, and compares what it prints
// with the two outputs at the end of its file.
func testPatterns(t *testing.T, r repository, get string) {
	server, dir := redistest.StartAlone(t), t.TempDir()
	_, guide, _ := strings.Cut(read(t, top+"/docs/patterns.md"), "\n## Connect your Go program to Redis\n")
	guide, _, _ = strings.Cut(guide, "\n## Reference\n")
	sections := strings.Split(guide, "\n## ")
	connect, examples := linkedProgram(t, sections[0]), sections[1:]
	write(t, filepath.Join(dir, "redis.go"), strings.ReplaceAll(connect, "127.0.0.1:6379", server.Addr))
	// They become one program, because each would take seconds to compile and link.
	write(t, filepath.Join(dir, "main.go"), "package main\nimport \"os\"\nvar mains = map[string]func(){}\nfunc main() { mains[os.Args[1]]() }\n")
	outputs := make([][]string, len(examples))
	for i, example := range examples {
		source := linkedProgram(t, example)
		for _, match := range exampleOutput.FindAllStringSubmatch(source, -1) {
			outputs[i] = append(outputs[i], strings.ReplaceAll(match[1], "//\t", ""))
		}
		if len(outputs[i]) != 2 {
			t.Fatalf("want two outputs in: %s", source)
		}
		program := options.ReplaceAllString(source, "${0}Budget: 10e9, ") // a busy machine exceeds the defaults
		program = strings.Replace(program, "func main()", fmt.Sprintf("func init() { mains[\"%d\"] = main%[1]d }\nfunc main%[1]d()", i), 1)
		write(t, filepath.Join(dir, fmt.Sprintf("example%d.go", i)), program)
	}
	r.run(t, dir, "go mod init examples\n"+get+"go build")
	for output, state := range []string{"with Redis", "without Redis"} {
		for i, example := range examples {
			title, _, _ := strings.Cut(example, "\n")
			if got, want := r.run(t, dir, fmt.Sprint("./examples ", i)), outputs[i][output]; got != want {
				t.Errorf("%s, %s, prints:\n%sIts file says:\n%s", title, state, got, want)
			}
		}
		server.Kill()
	}
}
