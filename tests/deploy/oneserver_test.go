package deploy

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// TestRunItOnOneServer follows docs/one-server.md and docs/one-server-maintenance.md, with real Caddy, Redis
// and a mail server. Only paths, addresses and owners differ, and oneServer stands in for systemd.
func TestRunItOnOneServer(t *testing.T) {
	t.Parallel()
	s := newOneServer(t)
	const first, later = "Order 17 has shipped", "sent after the backup"

	s.follow("1. Install")
	s.follow("2. Write the settings")
	if info, err := os.Stat(s.root + "/etc/herald.env"); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("others can read the secrets: %v, %v", info, err)
	}
	s.follow("3. Start the gateway and Caddy")
	s.mail.Await(1) // the doctor's

	if out := s.follow("4. Send a test notification"); !strings.Contains(out, first) || strings.Contains(out, "warnings") {
		t.Errorf("the notification is missing from the inbox, or has warnings:\n%s", out)
	}
	mail := s.mail.Read(s.mail.Await(2)[1])
	if !strings.Contains(mail.Text, "https://app.example.com/orders/17") || !strings.Contains(mail.Header.Get("List-Unsubscribe"), s.url) {
		t.Errorf("the email's links miss the app or the gateway: %v\n%s", mail.Header, mail.Text)
	}
	script := regexp.MustCompile(`<script type="module" src="(.*?)"`).FindStringSubmatch(s.page)[1]
	if a := s.asBell(script); a.Status != http.StatusOK || !strings.Contains(a.Body, "herald-inbox") {
		t.Errorf("%s: %d", script, a.Status)
	}
	worker := regexp.MustCompile(`importScripts\('(.*?)'`).FindStringSubmatch(s.page)[1]
	if a := s.asBell(worker); a.Status != http.StatusOK || !strings.Contains(a.Body, "notificationclick") {
		t.Errorf("%s: %d", worker, a.Status)
	}
	s.expectInbox(first)

	s.follow("6. Back up every night")
	s.shell("gateway send alice '" + later + "'")
	s.gateway.Kill()
	s.start("herald-data")
	s.expectInbox(later)

	s.follow("Load the settings")
	s.stop("herald-data")
	s.followLink("backups.md", "1. Restore the file")
	s.start("herald-data")
	s.gateway.AwaitReady()
	await.True(t, "sending is paused", func() bool {
		return strings.Contains(s.gateway.Do("GET", "/health", "").Body, "a backup was restored")
	})
	s.followLink("backups.md", "4. Resume sending")
	if inbox := s.expectInbox(first); strings.Contains(inbox, later) {
		t.Errorf("the restore has kept a later notification: %s", inbox)
	}

	// A second run of the upgrade must keep the old program, which a rollback needs.
	installed := "'" + s.root + "/usr/local/bin/gateway'"
	s.shell("cp " + installed + " older && echo older >>older && install -m 755 older " + installed)
	before := s.followed
	s.follow("Upgrade Herald")
	s.followed = before
	s.follow("Upgrade Herald")
	s.shell("cmp older " + installed + "~")

	s.follow("Roll back an upgrade")
	s.shell("cmp older " + installed)
	s.expectInbox(first)

	if want := len(gatewaytest.CodeBlocks(s.page, "sh")); s.followed != want {
		t.Errorf("followed %d of the page's %d blocks", s.followed, want)
	}
}

// oneServer is a machine whose system directories are below root, which is also the unpacked archive.
type oneServer struct {
	t        *testing.T
	root     string
	local    *strings.Replacer // of the page's paths and addresses
	page     string            // with those replaced
	followed int               // blocks

	addr, url, redisAddr string // of the gateway, Caddy, and the package's Redis
	mail                 *mailtest.Server
	gateway              *gatewaytest.Gateway
	socket               []*os.File // of herald.socket
	redis                *exec.Cmd
}

func newOneServer(t *testing.T) *oneServer {
	t.Helper()
	for _, program := range []string{"caddy", "curl", "openssl", "redis-server", "redis-cli"} {
		redistest.Require(t, program)
	}
	s := &oneServer{
		t: t, root: t.TempDir(), mail: mailtest.Start(t, mailtest.Plain),
		addr: redistest.FreeAddr(t), url: "https://" + redistest.FreeAddr(t), redisAddr: redistest.FreeAddr(t),
	}
	_, redisPort, _ := net.SplitHostPort(s.redisAddr)
	s.local = strings.NewReplacer(
		"/etc/", s.root+"/etc/", "/var/", s.root+"/var/", "/usr/local/", s.root+"/usr/local/",
		" -o herald -g herald", "", " -o redis -g redis", "",
		"127.0.0.1:3000", s.addr, "https://notify.example.com", s.url, "smtp://USER:PASSWORD@smtp.example.com:587", s.mail.URL,
		"127.0.0.1:6379", s.redisAddr, "redis-cli ", "redis-cli -p "+redisPort+" ",
	)
	s.page = s.local.Replace(read(t, "../../docs/one-server.md") + read(t, "../../docs/one-server-maintenance.md"))
	deploy, err := filepath.Abs("../../deploy")
	s.check(err)
	s.check(os.WriteFile(s.root+"/variables", nil, 0o600))
	s.shell("mkdir -p etc/caddy etc/systemd/system usr/local/bin var/lib/redis var/backups run\n" +
		"ln -s '" + deploy + "' deploy; ln -s '" + gatewaytest.Build(t) + "' gateway\n" +
		"printf 'bind 127.0.0.1\\nport " + redisPort + "\\ndir " + s.root + "/var/lib/redis\\nsave \"\"\\n' >etc/redis.conf")
	// The page installs only Redis. The gateway would prefer this machine's Valkey, whose backup Redis cannot load.
	s.check(os.Symlink(redistest.Require(t, "redis-server"), s.root+"/usr/local/bin/valkey-server"))
	return s
}

func (s *oneServer) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// privileged matches the lines that would change the real machine.
var privileged = regexp.MustCompile(`(?m)^(?:systemctl|apt-get|useradd) (?:.*\\\n)*.*\n`)

// follow runs the commands under a heading, and returns their output.
func (s *oneServer) follow(heading string) (out string) {
	s.t.Helper()
	_, section, _ := strings.Cut(s.page, "## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n##")
	for _, block := range gatewaytest.CodeBlocks(section, "sh") {
		s.followed++
		if strings.Contains(read(s.t, "../../docs/install.md"), "```sh\n"+block+"```") {
			continue // tests/install unpacks a real archive with it
		}
		lines := privileged.FindAllString(block, -1)
		for i, script := range privileged.Split(block, -1) {
			if out += s.shell(script); i < len(lines) && strings.HasPrefix(lines[i], "systemctl ") {
				s.systemctl(strings.Fields(lines[i])[1:])
			}
		}
	}
	return out
}

// followLink runs the commands under a heading of another guide, to which the page sends its reader.
func (s *oneServer) followLink(guide, heading string) {
	s.t.Helper()

	page, followed := s.page, s.followed
	installed := strings.NewReplacer("scripts/run.sh", "gateway", "/var/backups/herald.rdb", "/var/backups/herald/herald.rdb")
	s.page = s.local.Replace(installed.Replace(read(s.t, "../../docs/"+guide)))

	s.follow(heading)
	if s.followed == followed {
		s.t.Fatalf("%s has no commands under %q", guide, heading)
	}

	s.page, s.followed = page, followed
}

// shell keeps exported variables from one call to the next.
func (s *oneServer) shell(script string) string {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-euc", ". ./variables\n"+script+"\nexport -p >variables")
	cmd.Dir, cmd.WaitDelay = s.root, patience
	cmd.Env = []string{
		s.path(), "HOME=" + s.root, "RUNTIME_DIRECTORY=" + s.root + "/run",
		"CURL_CA_BUNDLE=" + s.caFile(), gatewaytest.PatientWithRedis,
	}
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s\n%v\n%s", script, err, out)
	}
	return string(out)
}

func (s *oneServer) path() string { return "PATH=" + s.root + "/usr/local/bin:" + os.Getenv("PATH") }

func (s *oneServer) caFile() string {
	return s.root + "/.local/share/caddy/pki/authorities/local/root.crt"
}

func (s *oneServer) systemctl(args []string) {
	s.t.Helper()
	verb, names := args[0], args[1:]
	if len(names) > 0 && names[0] == "--now" {
		verb, names = map[string]string{"enable": "start", "disable": "stop"}[verb], names[1:]
	}
	for _, name := range names {
		if verb == "stop" || verb == "restart" {
			s.stop(name)
		}
		if verb == "start" || verb == "restart" {
			s.start(name)
		}
	}
}

func (s *oneServer) stop(name string) {
	s.t.Helper()
	switch {
	case name == "herald-data":
		if code := s.gateway.Stop(); code != 0 {
			s.t.Fatalf("exit code %d:\n%s", code, s.gateway.Log())
		}
	case name == "redis-server" && s.redis != nil:
		s.check(s.redis.Process.Signal(syscall.SIGTERM))
		await.True(s.t, "Redis has stopped", func() bool { return s.redis.Process.Signal(syscall.Signal(0)) != nil })
	}
}

func (s *oneServer) start(name string) {
	s.t.Helper()
	switch name {
	case "herald-data", "herald.service":
		script, env := s.service(strings.TrimSuffix(name, ".service"))
		s.gateway = gatewaytest.LaunchActivated(s.t, script, s.socket, env...)
		if s.gateway.Addr() != s.addr {
			s.t.Fatalf("%s listens on %s, not on %s", name, s.gateway.Addr(), s.addr)
		}
	case "herald-backup", "herald-token":
		script, env := s.service(name)
		cmd := exec.CommandContext(s.t.Context(), script)
		cmd.Env = append(env, gatewaytest.PatientWithRedis)
		if out, err := cmd.CombinedOutput(); err != nil {
			s.t.Fatalf("%s: %v\n%s", name, err, out)
		}
	case "herald-backup.timer", "herald-token.timer":
		if len(valuesIn(s.installed(name), "OnCalendar"))+len(valuesIn(s.installed(name), "OnUnitActiveSec")) != 1 {
			s.t.Errorf("%s has no time", name)
		}
	case "herald.socket":
		s.openSocket()
	case "caddy":
		s.startCaddy()
	case "redis-server":
		s.redis = exec.Command("redis-server", s.root+"/etc/redis.conf")
		runServer(s.t, s.redis, s.redisAddr)
		await.True(s.t, "Redis has loaded its data", func() bool { return strings.Contains(s.shell(s.local.Replace("redis-cli PING")), "PONG") })
	default:
		s.t.Fatalf("there is no unit %s", name)
	}
}

func (s *oneServer) installed(name string) string {
	s.t.Helper()
	return s.local.Replace(read(s.t, s.root+"/etc/systemd/system/"+name))
}

// service returns a script with an installed unit's command, and its environment.
func (s *oneServer) service(name string) (script string, env []string) {
	s.t.Helper()
	text := s.installed(name + ".service")
	script = filepath.Join(s.t.TempDir(), name)
	gatewaytest.WriteScript(s.t, script, "#!/bin/sh\nexec "+valuesIn(text, "ExecStart")[0])
	env = append(valuesIn(text, "Environment"), s.path())
	for line := range strings.Lines(read(s.t, valuesIn(text, "EnvironmentFile")[0])) {
		variable, value, _ := strings.Cut(line, "=")
		env = append(env, variable+"="+strings.Trim(value, "\"\n"))
	}
	return script, env
}

// openSocket opens the only address that is left after the drop-in. An empty value resets the list.
func (s *oneServer) openSocket() {
	s.t.Helper()
	all := valuesIn(s.installed("herald.socket")+read(s.t, s.root+"/etc/systemd/system/herald.socket.d/loopback.conf"), "ListenStream")
	if !strings.HasSuffix(strings.Join(all, ","), ",,"+s.addr) {
		s.t.Fatalf("herald.socket listens on %q", all)
	}
	l, err := net.Listen("tcp", s.addr)
	s.check(err)
	defer l.Close()
	f, err := l.(*net.TCPListener).File()
	s.check(err)
	s.t.Cleanup(func() { _ = f.Close() })
	s.socket = []*os.File{f}
}

// startCaddy confines Caddy to one port on loopback, with a certificate authority of its own.
func (s *oneServer) startCaddy() {
	s.t.Helper()
	file := s.root + "/etc/caddy/Caddyfile"
	s.check(os.WriteFile(file, []byte(substitute(s.t, read(s.t, file), []substitution{
		{"\tgrace_period 10s ", "\tadmin off\n\tlocal_certs\n\tskip_install_trust\n\tauto_https disable_redirects\n" +
			"\tservers {\n\t\tprotocols h1 h2\n\t}\n\tgrace_period 100ms ", 1},
		{"\n" + s.url + " {", "\n" + s.url + " {\n\tbind 127.0.0.1", 1},
		{"127.0.0.1:3000 {", s.addr + " {", 1},
	})), 0o600))
	cmd := exec.Command(redistest.Require(s.t, "caddy"), "run", "--adapter", "caddyfile", "--config", file)
	cmd.Env = []string{"HOME=" + s.root}
	runServer(s.t, cmd, strings.TrimPrefix(s.url, "https://"))
}

// asBell sends a GET through Caddy as a page of the app does for alice.
func (s *oneServer) asBell(url string) answer {
	s.t.Helper()
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM([]byte(read(s.t, s.caFile())))
	web := client(s.t, "127.0.0.1")
	web.Transport.(*http.Transport).TLSClientConfig = &tls.Config{RootCAs: trusted}
	token := strings.TrimSpace(s.shell("gateway token alice"))
	return do(s.t, web, "GET", url, "", http.Header{"Origin": {"https://app.example.com"}, "Authorization": {"Bearer " + token}})
}

// expectInbox waits until the gateway is back, and returns alice's inbox, which must have the text.
func (s *oneServer) expectInbox(text string) string {
	s.t.Helper()
	var a answer
	await.True(s.t, "the gateway serves the inbox", func() bool {
		a = s.asBell(s.url + "/inbox")
		return a.Status < http.StatusInternalServerError
	})
	if !strings.Contains(a.Body, text) || a.Header.Get("Access-Control-Allow-Origin") != "https://app.example.com" {
		s.t.Fatalf("the app's page cannot read %q: %d %v %s", text, a.Status, a.Header, a.Body)
	}
	return a.Body
}
