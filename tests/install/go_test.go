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
	commands, program := documented(t, "The Go packages", "sh", 2), documented(t, "The Go packages", "go", 1)[0]
	g := gatewaytest.Start(t, gatewaytest.Settings("", "REDIS_URL", "HERALD_API_KEYS=shop:0123456789abcdef")...)
	shop := t.TempDir()
	write(t, filepath.Join(shop, "main.go"), strings.ReplaceAll(program, "127.0.0.1:3000", g.Addr()))
	r.run(t, shop, "go mod init shop\n"+commands[0])
	if mod := read(t, filepath.Join(shop, "go.mod")); !strings.Contains(mod, "herald.git v0.9.1-0.") {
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

// testPatterns runs each program of docs/patterns.md with Redis and without, and compares what it prints
// with its section's two outputs.
func testPatterns(t *testing.T, r repository, get string) {
	server, dir := redistest.StartAlone(t), t.TempDir()
	sections := strings.Split(read(t, top+"/docs/patterns.md"), "\n## ")
	connect, examples := gatewaytest.CodeBlocks(sections[1], "go")[0], sections[2:]
	write(t, filepath.Join(dir, "redis.go"), strings.ReplaceAll(connect, "127.0.0.1:6379", server.Addr))
	// They become one program, because each would take seconds to compile and link.
	write(t, filepath.Join(dir, "main.go"), "package main\nimport \"os\"\nvar mains = map[string]func(){}\nfunc main() { mains[os.Args[1]]() }\n")
	for i, example := range examples {
		programs := gatewaytest.CodeBlocks(example, "go")
		if len(programs) != 1 || len(gatewaytest.CodeBlocks(example, "text")) != 2 {
			t.Fatalf("want one program and two outputs in: %s", example)
		}
		program := options.ReplaceAllString(programs[0], "${0}Budget: 10e9, ") // a busy machine exceeds the defaults
		program = strings.Replace(program, "func main()", fmt.Sprintf("func init() { mains[\"%d\"] = main%[1]d }\nfunc main%[1]d()", i), 1)
		write(t, filepath.Join(dir, fmt.Sprintf("example%d.go", i)), program)
	}
	r.run(t, dir, "go mod init examples\n"+get+"go build")
	for output, state := range []string{"with Redis", "without Redis"} {
		for i, example := range examples {
			title, _, _ := strings.Cut(example, "\n")
			if got, want := r.run(t, dir, fmt.Sprint("./examples ", i)), gatewaytest.CodeBlocks(example, "text")[output]; got != want {
				t.Errorf("%s, %s, prints:\n%sThe page says:\n%s", title, state, got, want)
			}
		}
		server.Kill()
	}
}
