package deploy

import (
	"context"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// TestRunItInOneContainer follows the commands of docs/deploy.md for the target data.
func TestRunItInOneContainer(t *testing.T) {
	t.Parallel()
	c := newOneContainer(t)

	c.follow("## Run one container")
	c.expectPrivateDashboard()
	c.gateway.Backend("PUT", "/users/alice/contact", `{"email":"alice@example.com"}`)
	c.gateway.Publish("alice", `{"title":"Before the backup"}`)

	out := c.follow("### Run commands in the container")
	for _, want := range []string{"Redis: in " + c.volume, "Before the backup", "Backed up", "Exported", "Imported"} {
		if !strings.Contains(out, want) {
			t.Errorf("the commands do not print %q:\n%s", want, out)
		}
	}
	if export := read(t, c.dir+"/herald.jsonl"); !strings.Contains(export, "alice@example.com") {
		t.Errorf("the export lacks the contact: %s", export)
	}

	c.gateway.Publish("alice", `{"title":"After the backup"}`)
	c.gateway.Backend("PUT", "/users/alice/contact", `{"email":"new@example.com"}`)
	out = c.follow("### Restore a backup")
	repair := printedRepair.FindString(out)
	c.follow("## Run one container")

	inbox := string(c.gateway.Backend("GET", "/users/alice/inbox", "").Body)
	if !strings.Contains(inbox, "Before the backup") || strings.Contains(inbox, "After the backup") {
		t.Errorf("the restored inbox is %s", inbox)
	}
	if sending := c.gateway.Backend("GET", "/sending", "").Body; !strings.Contains(sending, `"paused":true`) {
		t.Errorf("sending is not paused: %s", sending)
	}

	if contact := string(c.gateway.Backend("GET", "/users/alice/contact", "").Body); !strings.Contains(contact, "new@example.com") {
		t.Errorf("after %q the contact is %s", repair, contact)
	}
}

// oneContainer stands in for Docker. As there, `run` passes its arguments to the image's entry point, and
// `exec` gets only the container's environment. Programs run on this machine, with its Redis.
type oneContainer struct {
	t           *testing.T
	dir, volume string
	program     string
	entryFlags  []string
	imageEnv    []string

	gateway *gatewaytest.Gateway
	env     []string // of the running container
	ports   []string // the values of -p
}

var (
	dockerRun  = regexp.MustCompile(`^docker run (.*) herald-data(.*)`)
	dockerExec = regexp.MustCompile(`^docker exec (-i )?herald (.*)`)

	// printedRepair is the command line that a restore prints, and that the page has a placeholder for.
	printedRepair = regexp.MustCompile(`\S+ export .* import .*`)
)

func newOneContainer(t *testing.T) *oneContainer {
	t.Helper()
	redistest.Require(t, "redis-server")

	c := &oneContainer{t: t, dir: t.TempDir(), volume: t.TempDir(), program: gatewaytest.Build(t)}
	stage := parseDockerfile(t).data
	local := strings.NewReplacer(argument(t, stage, "VOLUME "), c.volume)

	c.entryFlags = execForm(t, local.Replace(argument(t, stage, "ENTRYPOINT ")))[1:]
	for _, line := range stage {
		if variables, ok := strings.CutPrefix(line, "ENV "); ok {
			c.imageEnv = append(c.imageEnv, strings.Fields(local.Replace(variables))...)
		}
	}

	settings := "HERALD_API_KEYS=backend:" + gatewaytest.Key + "\n"
	if err := os.WriteFile(c.dir+"/herald.env", []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}

	return c
}

// follow runs the commands between a heading and the next one, and returns their output.
func (c *oneContainer) follow(heading string) (out string) {
	c.t.Helper()

	_, section, _ := strings.Cut(read(c.t, "../../docs/deploy.md"), "\n"+heading+"\n")
	section, _, _ = strings.Cut(section, "\n##")

	for _, block := range gatewaytest.CodeBlocks(section, "sh") {
		for line := range strings.Lines(strings.ReplaceAll(block, "\\\n", "")) {
			line = strings.Replace(line, "<printed command>", printedRepair.FindString(out), 1)
			out += c.docker(strings.TrimSpace(line))
		}
	}

	return out
}

func (c *oneContainer) docker(line string) string {
	c.t.Helper()

	if m := dockerRun.FindStringSubmatch(line); m != nil {
		return c.run(strings.Fields(m[1]), m[2])
	}

	if m := dockerExec.FindStringSubmatch(line); m != nil {
		local := strings.NewReplacer(c.program, c.program, "/gateway ", c.program+" ", " /tmp/herald.", " "+c.dir+"/copy.")
		admin := "HERALD_ADMIN_LISTEN=" + strings.TrimPrefix(c.gateway.AdminURL, "http://") // in place of port 3001
		return c.shell(local.Replace(m[2]), append(slices.Clip(c.env), admin), m[1] != "")
	}

	switch {
	case strings.HasPrefix(line, "docker build "), line == "docker rm herald":
		return ""
	case line == "docker stop herald":
		if code := c.gateway.Stop(); code != 0 {
			c.t.Fatalf("exit code %d:\n%s", code, c.gateway.Log())
		}
		return ""
	case line == "docker cp herald:/tmp/herald.rdb .":
		return c.shell("cp copy.rdb herald.rdb", nil, false)
	case line == "docker cp herald:/tmp/herald.jsonl .":
		return c.shell("cp copy.jsonl herald.jsonl", nil, false)
	case strings.HasPrefix(line, "docker "):
		c.t.Fatalf("this test does not know %q", line)
	}

	return c.shell(line, nil, false)
}

// run starts the gateway if the options have -d, and otherwise runs a command to its end.
func (c *oneContainer) run(options []string, arguments string) string {
	c.t.Helper()

	values := map[string][]string{}
	for i := 1; i < len(options); i++ {
		values[options[i-1]] = append(values[options[i-1]], options[i])
	}
	if !slices.Equal(values["-v"], []string{"herald:" + argument(c.t, parseDockerfile(c.t).data, "VOLUME ")}) {
		c.t.Fatalf("docker run %v lacks the volume", options)
	}

	file := read(c.t, filepath.Join(c.dir, values["--env-file"][0]))
	env := slices.Concat(c.imageEnv, strings.Fields(file), values["-e"])

	if entry := values["--entrypoint"]; entry != nil {
		return c.shell(entry[0]+arguments, env, slices.Contains(options, "-i"))
	}
	if !slices.Contains(options, "-d") {
		return c.shell(c.program+" "+strings.Join(c.entryFlags, " ")+arguments, env, slices.Contains(options, "-i"))
	}

	c.env = env
	c.ports = values["-p"]
	c.gateway = gatewaytest.Start(c.t, slices.Concat(env, c.entryFlags, []string{"HERALD_ADMIN_LISTEN=127.0.0.1:0"})...)
	return ""
}

// shell runs a command. Without -i, which interactive stands for, Docker gives it no standard input.
func (c *oneContainer) shell(command string, env []string, interactive bool) string {
	c.t.Helper()

	if strings.Contains(command, "<") && !interactive {
		c.t.Fatalf("%s needs -i", command)
	}

	ctx, cancel := context.WithTimeout(c.t.Context(), patience)
	defer cancel()

	cmd := exec.CommandContext(ctx, "sh", "-euc", command)
	cmd.Dir = c.dir
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), gatewaytest.PatientWithRedis}, env...)

	out, err := cmd.CombinedOutput()
	if err != nil {
		c.t.Fatalf("%s: %v\n%s", command, err, out)
	}

	return string(out)
}

// expectPrivateDashboard checks that only the host's loopback leads to the dashboard. Docker forwards a
// port to the container's own address, so a listener on the container's loopback would get nothing.
func (c *oneContainer) expectPrivateDashboard() {
	c.t.Helper()

	listen := valuesIn(strings.Join(c.env, "\n"), "HERALD_ADMIN_LISTEN")
	if len(listen) != 1 {
		c.t.Fatalf("the dashboard listens on the container's loopback: %v", c.env)
	}

	host, port, _ := net.SplitHostPort(listen[0])
	if host != "" || !slices.Contains(c.ports, "127.0.0.1:3001:"+port) {
		c.t.Errorf("the dashboard listens on %s, and the ports are %v", listen[0], c.ports)
	}
	for _, published := range c.ports {
		if !strings.HasPrefix(published, "127.0.0.1:") {
			c.t.Errorf("%s is public", published)
		}
	}

	tunnel := http.Header{"Host": {"127.0.0.1:3001"}}
	if a := do(c.t, client(c.t, "127.0.0.1"), "GET", c.gateway.AdminURL+"/", "", tunnel); a.Status != http.StatusOK {
		c.t.Errorf("the dashboard responds with %d", a.Status)
	}
}
