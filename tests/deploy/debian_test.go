package deploy

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// debianNginx is a copy of the nginx.conf of Debian's package, in a directory that stands for /etc/nginx.
type debianNginx struct {
	t   *testing.T
	dir string
}

func newDebianNginx(t *testing.T) debianNginx {
	t.Helper()
	redistest.Require(t, "nginx")

	stock, err := os.ReadFile("/etc/nginx/nginx.conf")
	if err != nil || !strings.Contains(string(stock), "worker_connections 768;") {
		redistest.Missing(t, "/etc/nginx/nginx.conf is not that of Debian's package")
	}

	d := debianNginx{t: t, dir: t.TempDir()}
	if err := os.Mkdir(filepath.Join(d.dir, "conf.d"), 0o700); err != nil {
		t.Fatal(err)
	}
	d.write("nginx.conf", string(stock))
	d.write("mime.types", read(t, "/etc/nginx/mime.types"))

	return d
}

func (d debianNginx) write(name, text string) {
	d.t.Helper()

	if err := os.WriteFile(filepath.Join(d.dir, name), []byte(text), 0o600); err != nil {
		d.t.Fatal(err)
	}
}

// follow runs the commands with which a guide installs its file. It leaves it to start to run nginx.
func (d debianNginx) follow(guide string) {
	d.t.Helper()

	blocks := gatewaytest.CodeBlocks(read(d.t, "../../docs/"+guide), "sh")
	i := slices.IndexFunc(blocks, func(block string) bool { return strings.Contains(block, "/etc/nginx/conf.d/") })
	if i < 0 {
		d.t.Fatalf("%s has no commands that install a file for nginx", guide)
	}

	cmd := exec.Command("sh", "-ec", "nginx() { :; }; service() { :; }\n"+strings.ReplaceAll(blocks[i], "/etc/nginx", d.dir))
	cmd.Dir = "../.."
	if out, err := cmd.CombinedOutput(); err != nil {
		d.t.Fatalf("the commands of %s: %v\n%s", guide, err, out)
	}
}

// start runs nginx with the open files that systemd allows a service, and with one worker, as on the smallest
// machine. addresses has pairs of an address in herald.conf and its replacement.
func (d debianNginx) start(addresses ...string) *nginx {
	d.t.Helper()

	n := &nginx{
		Addr:      redistest.FreeAddr(d.t),
		accessLog: filepath.Join(d.dir, "herald.log"),
		errorLog:  filepath.Join(d.dir, "herald-error.log"),
	}

	local := strings.NewReplacer(append(addresses,
		"listen 80;", "listen "+n.Addr+";",
		"listen 127.0.0.1:8080;", "listen "+n.Addr+";",
		"/etc/nginx", d.dir,
		"/var/log/nginx", d.dir,
		"/run/nginx.pid", d.dir+"/pid",
		"worker_processes auto;", "worker_processes 1;",
		"\nhttp {\n", "\nhttp {\n"+tempPaths(d.dir),
	)...)
	for _, name := range []string{"nginx.conf", "conf.d/herald.conf"} {
		d.write(name, local.Replace(read(d.t, filepath.Join(d.dir, name))))
	}

	runServer(d.t, asService(redistest.Require(d.t, "nginx"), "-c", d.dir+"/nginx.conf", "-p", d.dir, "-g", "daemon off;"), n.Addr)

	return n
}

// nodeAddresses returns the replacements for nginx-nodes.conf.
func nodeAddresses(app string, nodes []string) []string {
	pairs := []string{"127.0.0.1:4000", app}
	for i, addr := range nodes {
		pairs = append(pairs, fmt.Sprint("127.0.0.1:", 3701+i), addr)
	}

	return pairs
}

// asService returns a command with systemd's default soft limit on open files.
func asService(program string, args ...string) *exec.Cmd {
	return exec.Command("sh", append([]string{"-c", `ulimit -Sn 1024 && exec "$0" "$@"`, program}, args...)...)
}
