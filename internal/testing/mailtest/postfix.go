package mailtest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/childtest"
	"herald/internal/testing/redistest"
)

// Postfix is a real Postfix with its own directories. It listens on loopback and has no SMTP client, so it
// discards what it accepts. It knows ana@example.com, and relays to other domains.
type Postfix struct {
	Addr        string
	Certificate *Certificate // offered for STARTTLS, as by Debian's default configuration

	dir string
}

const postfixMain = `compatibility_level = 3.6
queue_directory = DIR/queue
data_directory = DIR/data
maillog_file = DIR/log
maillog_file_prefixes = DIR
myhostname = relay.internal
mydestination = example.com
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
mynetworks = 127.0.0.0/8
alias_maps =
alias_database =
local_recipient_maps = inline:{ana=x}
local_transport = discard
default_transport = discard
relay_transport = discard
in_flow_delay = 0
smtpd_peername_lookup = no
smtpd_tls_security_level = may
smtpd_helo_restrictions = reject_non_fqdn_helo_hostname, reject_invalid_helo_hostname
`

const postfixServices = ` inet n - n - - smtpd
cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
tlsmgr unix - - n 1000? 1 tlsmgr
rewrite unix - - n - - trivial-rewrite
bounce unix - - n - 0 bounce
defer unix - - n - 0 bounce
trace unix - - n - 0 bounce
proxymap unix - - n - - proxymap
anvil unix - - n - 1 anvil
discard unix - - n - - discard
postlog unix-dgram n - n - 1 postlogd
`

// StartPostfix runs Postfix until the test ends. settings are further lines of main.cf. It needs root.
func StartPostfix(t testing.TB, settings ...string) *Postfix {
	t.Helper()
	program := redistest.Require(t, "/usr/sbin/postfix")
	if os.Geteuid() != 0 {
		t.Skip("only root can start Postfix")
	}
	dir, err := os.MkdirTemp("", "postfix") // the user postfix cannot enter t.TempDir
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	p := &Postfix{Addr: redistest.FreeAddr(t), Certificate: NewCertificate(t), dir: dir}
	conf := filepath.Join(dir, "conf")
	must(t, os.Chmod(dir, 0o755))
	must(t, os.Mkdir(conf, 0o755))
	must(t, os.Mkdir(filepath.Join(dir, "queue"), 0o755))
	main := strings.ReplaceAll(postfixMain, "DIR", dir) +
		fmt.Sprintf("smtpd_tls_chain_files = %s, %s\n", p.Certificate.KeyFile, p.Certificate.File) + strings.Join(settings, "\n") + "\n"
	must(t, os.WriteFile(filepath.Join(conf, "main.cf"), []byte(main), 0o644))
	must(t, os.WriteFile(filepath.Join(conf, "master.cf"), []byte(p.Addr+postfixServices), 0o644))
	if out, err := exec.Command(program, "-c", conf, "check").CombinedOutput(); err != nil { // it creates the queue
		t.Fatalf("postfix check: %v\n%s%s", err, out, p.Log())
	}
	// It changes its user id, so the kernel does not end it with the test's process; -e does after ten minutes.
	master := exec.Command("/usr/lib/postfix/sbin/master", "-c", conf, "-e", "600")
	childtest.Start(t, master)
	t.Cleanup(func() { _ = master.Process.Signal(syscall.SIGTERM); _ = master.Wait() })
	await.True(t, "Postfix", func() bool {
		conn, err := net.Dial("tcp", p.Addr)
		return err == nil && conn.Close() == nil
	})
	return p
}

// Log returns Postfix's log, which has "status=sent" for each message.
func (p *Postfix) Log() string {
	text, _ := os.ReadFile(filepath.Join(p.dir, "log"))
	return string(text)
}
