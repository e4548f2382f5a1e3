package rules

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
)

// rule is one import rule.
type rule struct {
	name   string
	reason string
	check  check
	broken []file // an example that the rule must refuse
}

// check returns one text for each violation of a rule. It reports nothing for
// packages that do not exist.
type check func([]file) []string

const module = "herald/"

// The libraries that only some packages may import, by path prefix.
var (
	webFramework  = []string{"github.com/gofiber", "github.com/valyala/fasthttp"}
	webSocket     = []string{"github.com/coder/websocket", "nhooyr.io/websocket", "github.com/gorilla/websocket"}
	tokens        = []string{"github.com/golang-jwt"}
	metrics       = []string{"github.com/prometheus"}
	redlock       = []string{"github.com/go-redsync"}
	redisClient   = []string{"github.com/redis"}
	embeddedRedis = []string{"github.com/alicebob"}
	openTelemetry = []string{"go.opentelemetry.io"}
)

// layers is the order of the folders, from the top. A folder imports only itself and those of later rows, so the
// folders of one row are independent of each other.
var layers = [][]string{
	{"tests/model/site"},
	{"cmd/gateway", "loadtest", "examples/gitea", "internal/testing"},
	{"internal/app"},
	{"internal/server"},
	{"internal/operate"},
	{"internal/fallback"},
	{"internal/publishing"},
	{"internal/channel"},
	{"internal/recipients"},
	{"internal/delivery", "internal/stream"},
	{"internal/inbox", "internal/live", "internal/login"},
	{"internal/membership", "internal/pubsub", "internal/queue", "auth", "hub", "limiter", "sessions"},
	{"internal/notify", "internal/permits", "internal/redis", "internal/net", "sdk"},
	{"internal/base", "patterns/cache", "patterns/lock", "patterns/idempotent", "web"},
}

var (
	// vocabulary needs neither Redis nor sockets.
	vocabulary = []string{"internal/notify", "internal/base"}
	// tools move bytes, commands and due work, whatever those mean.
	tools = []string{"internal/queue", "internal/redis", "internal/net", "internal/base"}
)

// narrowRules lists the packages that may import less than their layer allows. A subfolder belongs to its parent
// unless it is listed itself.
var narrowRules = []struct {
	name      string
	mayImport []string // with their subfolders
	reason    string
	broken    string // an import that only this rule rejects
}{
	{"cmd/gateway", slices.Concat(vocabulary, tools, []string{"internal/app", "internal/server/api/module", "internal/operate", "sdk"}), "it has flags, signals and subcommands; internal/app wires the gateway", "internal/server"},
	{"loadtest", slices.Concat(vocabulary, []string{"web"}), "a load generator must not share bugs with the gateway that it measures", "hub"},
	{"internal/testing", slices.Concat(vocabulary, []string{"internal/delivery", "internal/redis/clusterslots"}), "test helpers meet the program over the network", "internal/server"},
	{"tests/model/site", []string{"internal/testing"}, "it meets the gateway as a backend or a person does", "internal/notify"},
	{"internal/testing/brokertest", slices.Concat(vocabulary, tools, []string{"internal/testing", "internal/inbox", "internal/pubsub"}), "the tests inside package broker import it", "internal/publishing/broker"},
	{"internal/testing/apptest", []string{"internal/testing", "internal/app"}, "it starts whole gateways, and meets them over the network", "internal/server"},
	{"internal/app/config", slices.Concat(vocabulary, []string{"internal/server/api/module"}), "it reads the fields of any struct", "internal/server"},
	{"internal/server/api/module", slices.Concat(vocabulary, tools, []string{"auth", "internal/delivery"}), "a module is described without any feature", "internal/publishing/broker"},
	{"hub", vocabulary, "open connections are tested without Redis and HTTP", "internal/redis/redisx"},
	{"limiter", slices.Concat(tools, []string{"internal/permits"}), "a limit counts subjects of any kind", "internal/notify"},
	{"internal/queue", tools, "a queue does not depend on what its entries mean", "internal/notify"},
	{"auth", vocabulary, "credentials are checked without Redis and HTTP", "internal/redis/redisx"},
	{"internal/stream/transport", tools, "moving bytes does not depend on their content", "internal/notify"},
	{"internal/stream/handshake", []string{"auth"}, "a handshake does not depend on the listener", "internal/stream/transport"},
}

// rules returns all import rules.
func rules() []rule {
	all := slices.Clone(generalRules)
	for _, r := range narrowRules {
		all = append(all, rule{
			"imports of " + r.name, r.reason, only(r.name, r.mayImport...),
			[]file{imports(r.name+"/a.go", module+r.broken)},
		})
	}

	return all
}

var generalRules = []rule{
	{"imports point down the layers", "a folder can be understood without those above it",
		eachImport(pointsUp), []file{imports("internal/inbox/a.go", "herald/internal/channel/email")}},
	{"channels in internal/server and above only", "whether to send is decided without knowing how",
		eachImport(knowsAChannel), []file{imports("internal/fallback/a.go", "herald/internal/channel/webhook")}},
	{"the commands in cmd/gateway only", "a gateway is wired without the subcommands that use its settings",
		place([]string{"herald/internal/app/commands"}, "cmd/gateway/"), []file{imports("internal/app/a.go", "herald/internal/app/commands")}},
	{"every package has a layer", "a package without a layer may import anything",
		packagesAreKnown, []file{imports("utils/a.go"), imports("internal/utils/a.go")}},
	{"notify is standard library only", "a wire format must not change with a dependency",
		standardLibraryOnly("internal/notify"), []file{imports("internal/notify/a.go", "golang.org/x/text")}},
	{"test helpers in tests only", "they link the testing package and start processes",
		place([]string{"herald/internal/testing"}, "internal/testing/", "tests/"), []file{imports("internal/server/a.go", "herald/internal/testing/redistest")}},
	{"Fiber and fasthttp in server only", "the core does not depend on the transport, and fasthttp reuses the memory of its requests",
		directlyIn(webFramework, "internal/server"), []file{imports("hub/a.go", "github.com/gofiber/fiber/v2")}},
	{"the WebSocket library in three places", "these files explain and avoid its pitfalls",
		place(webSocket, "internal/stream/handshake/", "internal/stream/library.go", "internal/stream/parser.go", "loadtest/", "internal/testing/"), []file{imports("internal/server/stream.go", "github.com/coder/websocket")}},
	{"golang-jwt in auth only, and elsewhere to sign", "with an error it still returns unverified claims, and its defaults accept too much",
		place(tokens, "auth/", "sdk/token.go", "cmd/gateway/token.go", "internal/channel/mobile/apns.go", "internal/channel/mobile/fcm.go", "internal/testing/mobiletest/"), []file{imports("internal/server/a.go", "github.com/golang-jwt/jwt/v5")}},
	{"redsync in patterns/lock only", "its locks have no fencing token, and one package sets its options",
		place(redlock, "patterns/lock/"), []file{imports("internal/publishing/broker/a.go", "github.com/go-redsync/redsync/v4")}},
	{"the embedded Redis in internal/app only", "no package may depend on the behaviour of an imitation",
		place(embeddedRedis, "internal/app/", "internal/testing/brokertest/"), []file{imports("internal/publishing/broker/a.go", "github.com/alicebob/miniredis/v2")}},
	{"OpenTelemetry in internal/net/tracing only", "there a nil Tracer costs nothing, and its globals are set once",
		place(openTelemetry, "internal/net/tracing/", "internal/testing/tracetest/"), []file{imports("internal/server/a.go", "go.opentelemetry.io/otel")}},
	{"Prometheus in internal/server/admin only", "packages count with plain integers; one package exports them",
		place(metrics, "internal/server/admin/"), []file{imports("internal/server/a.go", "github.com/prometheus/client_golang/prometheus")}},
	{"the Redis client only in packages that own keys", "the package that owns a key defines its commands and its behaviour during an outage",
		absent(redisClient, "hub", "auth", "internal/notify", "internal/publishing", "internal/stream", "internal/server", "internal/server/admin", "web", "internal/net/fetch", "internal/stream/transport"), []file{imports("internal/server/a.go", "github.com/redis/go-redis/v9")}},
	{"the environment is read in cmd only", "other packages get their settings as arguments, so tests can set them",
		environmentIn("cmd/gateway", "examples/gitea", "internal/testing", "internal/base/failpoint",
			"internal/base/zones", // it asks what package time has read
		), []file{{Path: "internal/publishing/broker/a.go", Env: []string{"os.Getenv"}}}},
}

func TestImports(t *testing.T) {
	files := sources(t)
	for _, r := range rules() {
		for _, broken := range r.check(files) {
			t.Errorf("%s\n\trule: %s\n\treason: %s", broken, r.name, r.reason)
		}
	}
}

func TestEveryRuleCanFail(t *testing.T) {
	sound := []file{
		imports("internal/notify/a.go", "errors"), imports("hub/a.go", "herald/internal/notify"), imports("internal/publishing/broker/a.go", "herald/internal/notify", "github.com/redis/go-redis/v9"),
		imports("auth/a.go", "herald/internal/notify", "github.com/golang-jwt/jwt/v5"), imports("web/a.go", "embed"),
		imports("internal/server/a.go", "herald/hub", "herald/web", "github.com/gofiber/fiber/v2"), imports("internal/stream/library.go", "github.com/coder/websocket"),
		imports("internal/server/admin/metrics.go", "github.com/prometheus/client_golang/prometheus", "github.com/prometheus/client_golang/prometheus/promhttp"),
		{Path: "cmd/gateway/main.go", Imports: []string{"herald/internal/app"}, Env: []string{"os.Environ"}},
		imports("internal/app/a.go", "herald/internal/server", "herald/internal/publishing/broker", "github.com/alicebob/miniredis/v2"),
		imports("loadtest/main.go", "herald/internal/notify", "github.com/coder/websocket"), imports("internal/testing/xtest/a.go", "herald/internal/testing/ytest"),
	}
	for _, r := range rules() {
		if len(r.check(r.broken)) == 0 {
			t.Errorf("%s: the example in broken is not refused", r.name)
		}
		if got := r.check(sound); len(got) > 0 {
			t.Errorf("%s refuses valid imports: %v", r.name, got)
		}
		if got := r.check(nil); len(got) > 0 {
			t.Errorf("%s refuses packages that do not exist: %v", r.name, got)
		}
	}
}

// imports returns a file with the given imports, as sources does.
func imports(name string, paths ...string) file { return file{Path: name, Imports: paths} }

func TestLayersDoNotImplyANarrowRule(t *testing.T) {
	for _, r := range narrowRules {
		if pointsUp(imports(r.name+"/a.go"), module+r.broken) {
			t.Errorf("the layers already keep %s from importing %s", r.name, r.broken)
		}
	}
}

func TestFoldersOfOneLayerAreIndependent(t *testing.T) {
	if !pointsUp(imports("sessions/a.go"), "herald/hub") {
		t.Error("sessions may import hub")
	}
}

// Other modules can import a package at the top level, so its names become a promise. New packages go under internal/.
func TestNoNewTopLevelPackage(t *testing.T) {
	known := []string{"auth", "cmd", "examples", "hub", "internal", "limiter", "loadtest", "patterns", "scripts", "sdk", "sessions", "tests", "web"}

	err := fs.WalkDir(os.DirFS(top), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && (slices.Contains(known, name) || entry.Name() == "node_modules" || name == ".git") {
			return fs.SkipDir
		}

		if strings.HasSuffix(name, ".go") {
			t.Errorf("%s makes a new package at the top level: move it under internal/", name)
		}

		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// layerOf returns the innermost folder in layers that holds path, and its row. The folder is "" if there is none.
func layerOf(path string) (innermost string, row int) {
	for i, folders := range layers {
		for _, folder := range folders {
			if below(path, []string{folder}) && len(folder) > len(innermost) {
				innermost, row = folder, i
			}
		}
	}

	return innermost, row
}

// pointsUp reports whether a file imports another folder of its own layer or of a higher one.
func pointsUp(f file, imported string) bool {
	other, ours := strings.CutPrefix(imported, module)
	if !ours {
		return false
	}

	from, fromRow := layerOf(f.Path)
	to, toRow := layerOf(other)

	return from != to && toRow <= fromRow
}

// only checks that a package imports no package of Herald but itself and others.
func only(name string, others ...string) check {
	return eachImport(func(f file, imported string) bool {
		other, ours := strings.CutPrefix(imported, module)
		return f.Package() == name && ours && packageOf(other) != name && !below(other, others)
	})
}

// packageOf returns the longest name in layers and narrowRules that is path or a parent of it, or "".
func packageOf(path string) string {
	longest, _ := layerOf(path)
	for _, r := range narrowRules {
		if below(path, []string{r.name}) && len(r.name) > len(longest) {
			longest = r.name
		}
	}

	return longest
}

// standardLibraryOnly checks that a package imports no other module, whose path would
// begin with a domain.
func standardLibraryOnly(name string) check {
	return eachImport(func(f file, imported string) bool {
		first, _, _ := strings.Cut(imported, "/")
		return path.Dir(f.Path) == name && strings.Contains(first, ".")
	})
}

// place checks that only these folders ("internal/server/") and files import the libraries.
func place(libraries []string, places ...string) check {
	return eachImport(func(f file, imported string) bool {
		there := slices.ContainsFunc(places, func(p string) bool {
			return f.Path == p || strings.HasSuffix(p, "/") && strings.HasPrefix(f.Path, p)
		})
		return below(imported, libraries) && !there
	})
}

// directlyIn checks that only one package imports the libraries, and not even its subfolders do.
func directlyIn(libraries []string, name string) check {
	return eachImport(func(f file, imported string) bool {
		return below(imported, libraries) && path.Dir(f.Path) != name
	})
}

// absent checks that these packages do not import the libraries. Their subfolders may.
func absent(libraries []string, packages ...string) check {
	return eachImport(func(f file, imported string) bool {
		return below(imported, libraries) && slices.Contains(packages, path.Dir(f.Path))
	})
}

// knowsAChannel reports whether a file below the server imports the code that talks to a channel's service. Any package
// may read what the channels store about users.
func knowsAChannel(f file, imported string) bool {
	stores := []string{module + "internal/channel/push", module + "internal/channel/email/bounces", module + "internal/channel/email/emailcontent"}
	mayKnow := []string{"internal/channel", "internal/server", "internal/app"}

	return below(imported, []string{module + "internal/channel"}) && !below(imported, stores) && !below(f.Path, mayKnow)
}

func environmentIn(packages ...string) check {
	return func(files []file) (broken []string) {
		for _, f := range files {
			if len(f.Env) > 0 && !below(f.Path, packages) {
				broken = append(broken, fmt.Sprintf("%s uses %v", f.Path, f.Env))
			}
		}
		return broken
	}
}

func packagesAreKnown(files []file) (broken []string) {
	for _, f := range files {
		if f.Package() == "" {
			broken = append(broken, f.Path+" is in a package that has no layer")
		}
	}
	return broken
}

func eachImport(refused func(f file, imported string) bool) check {
	return func(files []file) (broken []string) {
		for _, f := range files {
			for _, p := range f.Imports {
				if refused(f, p) {
					broken = append(broken, f.Path+" imports "+p)
				}
			}
		}
		return broken
	}
}

// below reports whether a path is that of a library or of one of its packages.
func below(imported string, libraries []string) bool {
	return slices.ContainsFunc(libraries, func(l string) bool {
		return imported == l || strings.HasPrefix(imported, l+"/")
	})
}
