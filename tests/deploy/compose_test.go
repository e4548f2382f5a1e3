package deploy

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/types"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// gatewayNames are the services behind nginx. The first one scales, and the others have fixed ports.
var gatewayNames = []string{"gateway", "gateway1", "gateway2", "gateway3"}

// compose reads docker-compose.yml as compose does when these variables are set.
func compose(t *testing.T, env map[string]string, profiles ...string) *types.Project {
	t.Helper()
	top, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	p, err := loader.LoadWithContext(t.Context(), types.ConfigDetails{
		WorkingDir: top, Environment: env,
		ConfigFiles: []types.ConfigFile{{Filename: filepath.Join(top, "docker-compose.yml")}},
	}, loader.WithProfiles(profiles))
	if err != nil {
		t.Fatalf("docker-compose.yml: %v", err)
	}
	return p
}

// composed is a service as compose starts it without any setting.
func composed(t *testing.T, name string) types.ServiceConfig {
	t.Helper()
	s, ok := compose(t, nil, "demo").Services[name]
	if !ok {
		t.Fatalf("docker-compose.yml has no service %s", name)
	}
	return s
}

// environment is a service's environment. A variable without a value is not passed on.
func environment(s types.ServiceConfig) (env []string) {
	for name, v := range s.Environment {
		if v != nil {
			env = append(env, name+"="+*v)
		}
	}
	slices.Sort(env)
	return env
}

func value(t *testing.T, s types.ServiceConfig, variable string) string {
	t.Helper()
	v := s.Environment[variable]
	if v == nil {
		t.Fatalf("%s: %s has no value", s.Name, variable)
	}
	return *v
}

// published are the ports of a service on the host, as address:port:target.
func published(s types.ServiceConfig) (ports []string) {
	for _, p := range s.Ports {
		ports = append(ports, p.HostIP+":"+p.Published+":"+strconv.Itoa(int(p.Target)))
	}
	return ports
}

func TestComposeServices(t *testing.T) {
	if got, want := compose(t, nil).ServiceNames(), append(slices.Clone(gatewayNames), "keys", "nginx", "redis"); !slices.Equal(got, want) {
		t.Errorf("services %v, want %v", got, want)
	}
	p := compose(t, nil, "demo")
	if _, ok := p.Services["demo"]; !ok {
		t.Error("the profile demo has no demo")
	}
	for name, s := range p.Services {
		for _, port := range published(s) {
			if name != "nginx" && !strings.HasPrefix(port, "127.0.0.1:") {
				t.Errorf("%s publishes %s; only nginx is for the world", name, port)
			}
		}
	}
	for _, name := range append(slices.Clone(gatewayNames), "demo") {
		s := p.Services[name]
		if s.Build == nil || s.Build.Context != p.WorkingDir || s.Build.Dockerfile != "deploy/Dockerfile" || *s.Build.Args["VERSION"] != "dev" {
			t.Errorf("%s: build %+v", name, s.Build)
		}
		if s.DependsOn["redis"].Condition != "service_healthy" || s.DependsOn["keys"].Condition != "service_completed_successfully" {
			t.Errorf("%s depends on %+v", name, s.DependsOn)
		}
		if n := s.Ulimits["nofile"]; n.Soft < 100_000 || n.Hard < n.Soft {
			t.Errorf("%s: nofile %d/%d is too few for its sockets", name, n.Soft, n.Hard)
		}
		if !s.ReadOnly || !slices.Equal(s.CapDrop, []string{"ALL"}) || s.Restart != "unless-stopped" {
			t.Errorf("%s: read_only %v, cap_drop %v, restart %s", name, s.ReadOnly, s.CapDrop, s.Restart)
		}
	}
	if p := compose(t, map[string]string{"VERSION": "v1.2.3"}); *p.Services["gateway1"].Build.Args["VERSION"] != "v1.2.3" {
		t.Error("VERSION does not reach the image")
	}
}

// Compose builds services at the same time, and two builds of one tag can fail.
func TestComposeBuildsNoTagTwice(t *testing.T) {
	builders := map[string]string{}
	for name, s := range compose(t, nil, "demo").Services {
		if s.Build == nil {
			continue
		}
		s.Image = cmp.Or(s.Image, "herald-"+name) // compose's default
		if other, taken := builders[s.Image]; taken {
			t.Errorf("%s and %s both build %s", other, name, s.Image)
		}
		builders[s.Image] = name
	}
}

// settingsOfProgram are the variables that the program knows.
func settingsOfProgram(t *testing.T) []string {
	t.Helper()
	help, err := exec.CommandContext(t.Context(), gatewaytest.Build(t), "serve", "--help").CombinedOutput()
	if err != nil {
		t.Fatalf("gateway serve --help: %v\n%s", err, help)
	}
	var names []string
	for _, m := range regexp.MustCompile(`\(\$([A-Z_]+)\)`).FindAllStringSubmatch(string(help), -1) {
		names = append(names, m[1])
	}
	if len(names) < 20 {
		t.Fatalf("gateway serve --help names only %v", names)
	}
	return names
}

// A person sets a variable in the shell or in .env, and it reaches every gateway.
func TestComposePassesEverySettingOn(t *testing.T) {
	names := settingsOfProgram(t)
	fixed := []string{"HERALD_LISTEN", "HERALD_ADMIN_LISTEN", "HERALD_API_KEYS", "HERALD_API_KEYS_FILE"}
	env := map[string]string{}
	for _, name := range names {
		env[name] = "value of " + name
	}
	p := compose(t, env)
	for _, name := range gatewayNames {
		for _, variable := range names {
			v := p.Services[name].Environment[variable]
			if passed := v != nil && *v == env[variable]; passed == slices.Contains(fixed, variable) {
				t.Errorf("%s: %s is passed on: %v", name, variable, passed)
			}
		}
		for variable := range p.Services[name].Environment {
			if variable != "GOMEMLIMIT" && !slices.Contains(names, variable) { // Go's own
				t.Errorf("%s: gateway serve --help does not know %s", name, variable)
			}
		}
	}
	if v := p.Services["keys"].Environment["HERALD_API_KEYS"]; v == nil || *v != env["HERALD_API_KEYS"] {
		t.Error("HERALD_API_KEYS does not reach the service keys")
	}
	for _, entry := range environment(composed(t, "gateway1")) {
		if name, _, _ := strings.Cut(entry, "="); !slices.Contains([]string{"REDIS_URL", "HERALD_LISTEN", "HERALD_ADMIN_LISTEN", "HERALD_API_KEYS_FILE", "HERALD_TRUSTED_PROXIES", "HERALD_DRAIN_DELAY", "HERALD_DRAIN", "HERALD_REBALANCE", "GOMEMLIMIT"}, name) {
			t.Errorf("without any setting, %s is set", entry)
		}
	}
}

// The demo shares Redis, but is not behind nginx: it would lower the mean, and never get a client.
func TestComposeRebalancesTheGatewaysBehindNginx(t *testing.T) {
	services := compose(t, nil, "demo").Services

	for _, name := range gatewayNames {
		if got := value(t, services[name], "HERALD_REBALANCE"); got != "on" {
			t.Errorf("%s has HERALD_REBALANCE=%s", name, got)
		}
	}

	if got := value(t, services["demo"], "HERALD_REBALANCE"); got != "off" {
		t.Errorf("the demo has HERALD_REBALANCE=%s", got)
	}
}

// filesOfTheGuide are the paths, in a container, of the apps file of docs/mobile-push.md and of the keys that it names.
func filesOfTheGuide(t *testing.T) []string {
	t.Helper()
	m := regexp.MustCompile("(?s)HERALD_MOBILE_APPS_FILE=([^`]+)`.*?```json\n(.*?)```").FindStringSubmatch(read(t, "../../docs/mobile-push.md"))
	var apps map[string]map[string]any
	if m == nil || json.Unmarshal([]byte(m[2]), &apps) != nil {
		t.Fatalf("docs/mobile-push.md has no apps file: %q", m)
	}
	files := []string{m[1]}
	for _, app := range apps {
		for field, v := range app {
			if name, _ := v.(string); path.IsAbs(name) {
				files = append(files, name)
			} else if strings.HasSuffix(field, "File") {
				files = append(files, path.Join(path.Dir(m[1]), name))
			}
		}
	}
	return files
}

func TestComposeMountsTheFilesThatSettingsName(t *testing.T) {
	p, files := compose(t, nil, "demo"), filesOfTheGuide(t)
	for _, name := range append(slices.Clone(gatewayNames), "demo") {
		for _, file := range files {
			if !slices.ContainsFunc(p.Services[name].Volumes, func(v types.ServiceVolumeConfig) bool {
				return v.Source == filepath.Join(p.WorkingDir, "config") && v.ReadOnly && strings.HasPrefix(file, v.Target+"/")
			}) {
				t.Errorf("%s does not get %s from config/: it mounts %v", name, file, p.Services[name].Volumes)
			}
		}
	}
	// The checkout has the directory, which Docker would otherwise create for root.
	if !slices.Contains(strings.Fields(read(t, "../../config/.gitignore")), "*") {
		t.Error("git does not ignore the keys in config/")
	}
	if !ignores(t, strings.Fields(read(t, "../../.dockerignore")), "config") {
		t.Error("the keys in config/ reach the build")
	}
}

// runKeys runs the service keys in a directory in its volume's place, and returns what it
// prints and the file of the gateways.
func runKeys(t *testing.T, volume string, env map[string]string) (printed, keys string) {
	t.Helper()
	s := compose(t, env).Services["keys"]
	args := slices.Concat([]string(s.Entrypoint), []string(s.Command))
	for i := range args {
		args[i] = strings.ReplaceAll(strings.ReplaceAll(args[i], "$$", "$"), "/keys", volume)
	}
	cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
	cmd.Env = append(environment(s), "PATH="+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("keys: %v\n%s", err, out)
	}
	info, err := os.Stat(filepath.Join(volume, "api-keys"))
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("the file of keys has mode %v, %v", info.Mode(), err)
	}
	return string(out), read(t, filepath.Join(volume, "api-keys"))
}

// With no setting at all, compose prints a command that publishes to what it started.
func TestComposeUpShowsSomething(t *testing.T) {
	redistest.Require(t, "redis-server")
	if os.Geteuid() != 0 {
		redistest.Missing(t, "the service keys is root")
	}
	volume := t.TempDir()
	printed, keys := runKeys(t, volume, nil)
	m := regexp.MustCompile(`^demo:([0-9a-f]{48})\n$`).FindStringSubmatch(keys)
	if m == nil {
		t.Fatalf("the file holds %q", keys)
	}
	if again, same := runKeys(t, volume, nil); same != keys || again != printed {
		t.Error("the next start has another key")
	}
	s := composed(t, "gateway1")
	g := gatewaytest.Start(t, append(environment(s), "REDIS_URL="+redistest.Start(t).URL(), "HERALD_LISTEN=127.0.0.1:0",
		"HERALD_ADMIN_LISTEN=0.0.0.0:0", "HERALD_API_KEYS_FILE="+filepath.Join(volume, "api-keys"))...)
	hasMemoryLimit(t, g)
	_, command, _ := strings.Cut(printed, "Publish:\n")
	command, _, _ = strings.Cut(command, "\nDashboard")
	if !strings.Contains(command, m[1]) {
		t.Fatalf("the key is not in the command that it prints:\n%s", printed)
	}
	var out bytes.Buffer
	curl := exec.CommandContext(t.Context(), redistest.Require(t, "bash"), "-euc", strings.ReplaceAll(command, "http://127.0.0.1:8080", g.URL))
	curl.Stdout, curl.Stderr = &out, &out
	if err := curl.Run(); err != nil || !strings.HasPrefix(out.String(), `{"ok":true,`) {
		t.Errorf("%v: %s\n%s", err, out.String(), command)
	}
	for _, want := range []string{"http://127.0.0.1:8081/", "http://127.0.0.1:8090/"} {
		if !strings.Contains(printed, want) {
			t.Errorf("it does not print %s", want)
		}
	}
	for i, name := range gatewayNames[1:] {
		if got := published(composed(t, name)); !slices.Equal(got, []string{"127.0.0.1:808" + strconv.Itoa(i+1) + ":3001"}) {
			t.Errorf("%s publishes %v, want its dashboard", name, got)
		}
	}
	if got := published(composed(t, "demo")); !slices.Equal(got, []string{"127.0.0.1:8090:3000"}) {
		t.Errorf("the demo publishes %v", got)
	}
}

func TestComposeTakesGivenKeys(t *testing.T) {
	if os.Geteuid() != 0 {
		redistest.Missing(t, "the service keys is root")
	}
	volume := t.TempDir()
	_, generated := runKeys(t, volume, nil)
	printed, keys := runKeys(t, volume, map[string]string{"HERALD_API_KEYS": "a:0123456789abcdef,b:fedcba9876543210:publish"})
	if keys != "a:0123456789abcdef\nb:fedcba9876543210:publish\n" {
		t.Errorf("the file holds %q", keys)
	}
	if strings.Contains(printed, "0123456789abcdef") || strings.Contains(printed, generated[5:20]) {
		t.Errorf("a secret that was given, or is not used, is printed:\n%s", printed)
	}
	if _, keys := runKeys(t, volume, nil); keys != generated {
		t.Errorf("without them it does not return to its own: %q", keys)
	}
}

func TestComposeFitsNginx(t *testing.T) {
	nginx, conf := composed(t, "nginx"), read(t, "../../deploy/nginx.conf")
	listen := regexp.MustCompile(`(?m)^\s*listen (\d+);`).FindStringSubmatch(conf)
	if listen == nil || !slices.Equal(published(nginx), []string{":8080:" + listen[1]}) {
		t.Errorf("nginx publishes %v and listens on %v", published(nginx), listen)
	}
	if v := nginx.Volumes[0]; !strings.HasSuffix(v.Source, "/deploy/nginx.conf") || v.Target != "/etc/nginx/nginx.conf" || !v.ReadOnly {
		t.Errorf("nginx mounts %+v", v)
	}
	var got []string
	for _, m := range regexp.MustCompile(`(?m)^\s*server (\S+:\d+(?: resolve)?) `).FindAllStringSubmatch(conf, -1) {
		got = append(got, m[1])
	}
	for _, name := range gatewayNames {
		_, port, err := net.SplitHostPort(value(t, composed(t, name), "HERALD_LISTEN"))
		if err != nil {
			t.Fatal(err)
		}
		want := gatewaysAlias + ":" + port + " resolve"
		if !slices.Equal(got, []string{want, want, want}) {
			t.Errorf("nginx's upstreams are %v, want %v three times for %s", got, want, name)
		}
	}
	// resolve needs a resolver, and nginx 1.27.3. Versions before 1.30 lack security fixes.
	var minor int
	if _, err := fmt.Sscanf(nginx.Image, "nginx:1.%d-alpine", &minor); err != nil || minor < 30 || !strings.Contains(conf, "\n    resolver 127.0.0.11 ") {
		t.Errorf("%s does not look names up again", nginx.Image)
	}
}

// No subnet is fixed, so two projects, or a company's network, cannot collide. The
// gateways trust the private networks instead, and nginx overwrites what clients claim:
// TestNginxTellsTheGatewayWhoAsks and TestAClaimedAddressDoesNotCount.
func TestComposeFixesNoSubnet(t *testing.T) {
	p := compose(t, nil, "demo")
	for name, n := range p.Networks {
		if len(n.Ipam.Config) > 0 {
			t.Errorf("the network %s has a subnet: %+v", name, n.Ipam.Config[0])
		}
	}
	for name, s := range p.Services {
		for _, n := range s.Networks {
			if n != nil && n.Ipv4Address != "" {
				t.Errorf("%s has the address %s", name, n.Ipv4Address)
			}
		}
	}
	for _, name := range gatewayNames {
		for cidr := range strings.SplitSeq(value(t, p.Services[name], "HERALD_TRUSTED_PROXIES"), ",") {
			if c := netip.MustParsePrefix(cidr); !c.Addr().IsPrivate() {
				t.Errorf("%s trusts %v, which is not private", name, c)
			}
		}
		if len(published(p.Services[name])) != 1 {
			t.Errorf("%s publishes %v: only nginx may reach its public port", name, published(p.Services[name]))
		}
	}
	if v := value(t, p.Services["demo"], "HERALD_TRUSTED_PROXIES"); v != "" {
		t.Errorf("the demo has no proxy, and trusts %s", v)
	}
}

// The client's address and nginx's are both in a network that the gateways trust.
func TestAClaimedAddressDoesNotCount(t *testing.T) {
	t.Parallel()
	s := newSite(t, "HERALD_TRUSTED_PROXIES=127.0.0.0/8", "HERALD_CONNECT_LIMIT=4/10m")
	c := client(t, "127.0.0.2")
	refused := 0
	for i := range 8 {
		header := map[string][]string{"X-Forwarded-For": {"203.0.113." + strconv.Itoa(i+1)}}
		if a := do(t, c, "GET", s.nginx.URL()+"/ws?token=nonsense", "", header); a.Status == 429 {
			refused++
		}
	}
	if refused != 4 {
		t.Errorf("%d of 8 attempts over a limit of 4 are refused", refused)
	}
}

func TestComposeGivesTheDrainItsTime_Race(t *testing.T) {
	for _, name := range gatewayNames {
		s := composed(t, name)
		var drain time.Duration
		for _, part := range []string{"HERALD_DRAIN_DELAY", "HERALD_DRAIN"} {
			d, err := time.ParseDuration(value(t, s, part))
			if err != nil {
				t.Fatalf("%s: %s: %v", name, part, err)
			}
			drain += d
		}
		if grace := time.Duration(*s.StopGracePeriod); grace < drain+5*time.Second {
			t.Errorf("%s is killed after %v, in a drain of %v", name, grace, drain)
		}
	}
}

// Without Redis nothing is unhealthy but Redis, so nothing else is restarted.
func TestComposeChecksLiveness(t *testing.T) {
	for name, s := range compose(t, nil, "demo").Services {
		if s.HealthCheck != nil && strings.Contains(strings.Join(s.HealthCheck.Test, " "), "ready") {
			t.Errorf("%s is unhealthy without Redis: %v", name, s.HealthCheck.Test)
		}
	}
	_, check, _ := strings.Cut(argument(t, parseDockerfile(t).final, "HEALTHCHECK "), "CMD ")
	if got := execForm(t, check); !slices.Equal(got, []string{"/gateway", "healthcheck"}) {
		t.Errorf("the image's health check is %v", got)
	}
}

// No secret has a value in the file.
func TestComposeHoldsNoSecret(t *testing.T) {
	for name, s := range compose(t, nil, "demo").Services {
		for variable, v := range s.Environment {
			secret := regexp.MustCompile(`KEY|SECRET|PASS|TOKEN`).MatchString(variable) && !strings.HasSuffix(variable, "_FILE")
			if secret && v != nil {
				t.Errorf("%s: %s has a value: %s", name, variable, *v)
			}
		}
	}
	if text := read(t, "../../docker-compose.yml"); regexp.MustCompile(`[0-9a-f]{16}|redis://[^/\s]*@`).MatchString(text) {
		t.Error("docker-compose.yml has something like a secret")
	}
}

// A real redis-server starts with these flags and reports the resulting configuration.
func TestComposeRedisKeepsWhatItAcknowledged(t *testing.T) {
	p := compose(t, nil)
	s := p.Services["redis"]
	if !strings.HasPrefix(s.Image, "redis:8") || len(s.Command) == 0 || s.Command[0] != "redis-server" {
		t.Fatalf("redis runs %s %v", s.Image, s.Command)
	}
	if len(s.Volumes) != 1 || s.Volumes[0].Source != "redis" || s.Volumes[0].Target != "/data" {
		t.Errorf("redis mounts %v, its data is lost with the container", s.Volumes)
	}
	if _, ok := p.Volumes["redis"]; !ok {
		t.Error("the volume redis is not declared")
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	client := redistest.Start(t, s.Command[1:]...).Client()
	for name, want := range map[string]string{
		"appendonly": "yes", "appendfsync": "everysec", "maxmemory-policy": "noeviction",
	} {
		if got := client.ConfigGet(ctx, name).Val()[name]; got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	if got := client.ConfigGet(ctx, "maxmemory").Val()["maxmemory"]; got == "" || got == "0" {
		t.Errorf("maxmemory is %q: noeviction without a limit refuses nothing", got)
	}
}
