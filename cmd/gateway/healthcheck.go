package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"herald/internal/app"
	"herald/internal/base/system"
	"herald/internal/net/listen"
)

// healthcheckCommand is `gateway healthcheck`. Container images without a shell use it.
type healthcheckCommand struct {
	Ready bool `name:"ready" env:"-" help:"Check that the gateways are ready for clients, not only that they are alive."`
}

// Help implements kong.HelpProvider.
func (healthcheckCommand) Help() string {
	return `Use this command as the health check of a container or service. To check only one of several gateways, give its address in --listen. The exit code is 0 if the check passes, and 1 if it fails.`
}

// record is the file that a running gateway leaves in a runtime directory. Its healthcheck and
// `gateway explain` find the address there, because flags of another process are invisible to it. The
// gateway holds the file (system.Hold), so the record of a dead process does not count.
type record struct {
	PID       int      `json:"pid"`
	Listen    string   `json:"listen"`    // the setting
	Variable  string   `json:"variable"`  // value of HERALD_LISTEN in the environment
	Addresses []string `json:"addresses"` // network:address of each public listener, marked by proxyHeaderMark and tlsMark
	Admin     string   `json:"admin"`     // address of the operators' listener; "" if it is off
	Redis     string   `json:"redis"`     // Config.RedisName
	KeyPrefix string   `json:"keyPrefix"`
}

const recordSuffix = ".gateway.json"

// proxyHeaderMark is in front of an address whose clients on this machine must begin with a
// PROXY protocol header.
const proxyHeaderMark = "proxy+"

// tlsMark precedes an address that speaks TLS. It follows proxyHeaderMark if there are both.
const tlsMark = "tls+"

// runtimeDirs are the directories for records, the best first. systemd sets
// RUNTIME_DIRECTORY. /dev/shm is writable in a container whose file system is read-only.
func runtimeDirs() (dirs []string) {
	if dir, _, _ := strings.Cut(os.Getenv("RUNTIME_DIRECTORY"), ":"); dir != "" {
		return []string{dir}
	}
	dirs = []string{"/run/herald"}
	if dir := os.Getenv("XDG_RUNTIME_DIR"); dir != "" {
		dirs = append(dirs, filepath.Join(dir, "herald"))
	}
	own := "herald-" + strconv.Itoa(os.Geteuid())
	return append(dirs, filepath.Join("/dev/shm", own), filepath.Join(os.TempDir(), own))
}

// leave writes the record into the first directory that allows it. The caller closes the
// result when the gateway stops.
func (r record) leave() (io.Closer, error) {
	var failed error
	for _, dir := range runtimeDirs() {
		_ = os.Mkdir(dir, 0o700)
		if !system.Trusted(dir) {
			failed = errors.Join(failed, fmt.Errorf("%s is missing, or others may write to it", dir))
			continue
		}
		_ = eachRecord(dir, func(record) {}) // removes those of dead processes
		f, err := r.write(dir)
		if err == nil {
			return f, nil
		}
		failed = errors.Join(failed, err)
	}
	return nil, failed
}

func (r record) write(dir string) (io.Closer, error) {
	content, _ := json.Marshal(r) // strings and integers: cannot fail
	return system.Hold(filepath.Join(dir, strconv.Itoa(r.PID)+"-"+rand.Text()[:8]+recordSuffix), content)
}

// eachRecord calls f with the records of running gateways in dir, and removes those of
// dead ones.
func eachRecord(dir string, f func(record)) error {
	if !system.Trusted(dir) {
		return nil
	}
	names, err := filepath.Glob(filepath.Join(dir, "*"+recordSuffix))
	for _, name := range names {
		if r, ok := readRecord(name); ok {
			f(r)
		}
	}
	return err
}

func readRecord(name string) (r record, ok bool) {
	if !system.Held(name) {
		_ = os.Remove(name) // its process is dead
		return r, false
	}
	f, err := os.Open(name)
	if err != nil {
		return r, false
	}
	defer f.Close()
	err = json.NewDecoder(io.LimitReader(f, 64<<10)).Decode(&r)
	return r, err == nil
}

// run checks the gateways of this machine or container that left a record:
//   - with the flag --listen, those with the same setting;
//   - with HERALD_LISTEN, those whose environment has the same, even if a flag overrides it;
//   - otherwise all.
//
// Each of their listeners must answer. Without such a record, run checks the address in given,
// or else in fallback. secure says whether that speaks TLS.
func (h healthcheckCommand) run(given, variable, fallback string, secure bool) error {
	path := "/health/live"
	if h.Ready {
		path = "/health/ready"
	}
	asked := 0
	var failed error
	for _, dir := range runtimeDirs() {
		_ = eachRecord(dir, func(r record) {
			if given != "" && r.Listen != given || given == "" && variable != "" && r.Variable != variable {
				return
			}
			asked++
			for _, at := range r.Addresses {
				failed = errors.Join(failed, ask(at, path))
			}
		})
	}
	if asked > 0 {
		return failed
	}
	places, err := listen.Parse(cmp.Or(given, fallback))
	if err != nil {
		return fmt.Errorf("HERALD_LISTEN: %w", err)
	}
	for _, p := range places {
		if p.Network != "tcp" && p.Network != "unix" {
			return errors.New("no running gateway was found, and HERALD_LISTEN has no address to check")
		}
		at := p.Network + ":" + p.Address
		if secure && p.Network == "tcp" {
			at = tlsMark + at
		}
		failed = errors.Join(failed, ask(at, path))
	}
	return failed
}

// healthTimeout is shorter than the time limit of the image's HEALTHCHECK.
const healthTimeout = 2 * time.Second

// ask fails unless the gateway at network:address answers path with 200.
func ask(at, path string) error {
	at, withHeader := strings.CutPrefix(at, proxyHeaderMark)
	at, secure := strings.CutPrefix(at, tlsMark)
	scheme := "http"
	if secure {
		scheme = "https"
	}
	network, address, _ := strings.Cut(at, ":")
	if network == "tcp" {
		address = listen.Dialable(address)
	}
	client := http.Client{Timeout: healthTimeout, Transport: &http.Transport{
		DisableKeepAlives: true,
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true}, // the gateway is found by its address on this machine, not by a name
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			c, err := new(net.Dialer).DialContext(ctx, network, address)
			if err == nil && withHeader {
				_, _ = io.WriteString(c, "PROXY UNKNOWN\r\n") // no client but this one; if it fails, so does the request
			}
			return c, err
		},
	}}
	resp, err := client.Get(scheme + "://localhost" + path)
	if err != nil {
		return fmt.Errorf("the gateway at %s does not respond: %w", address, app.Cause(err))
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		var problem struct{ Detail string }
		_ = json.NewDecoder(io.LimitReader(resp.Body, 64<<10)).Decode(&problem)
		return fmt.Errorf("the gateway at %s returned %s: %s", address, resp.Status, problem.Detail)
	}
	return nil
}

// leaveRecord tells other commands of this machine or container where the gateway listens. The caller calls
// remove when the gateway has stopped.
func leaveRecord(g *app.Gateway, cfg *app.Config) (remove func()) {
	r := record{
		PID: os.Getpid(), Listen: cfg.Listen, Variable: cfg.Variable("HERALD_LISTEN"), Addresses: recordAddresses(g, cfg),
		Admin: g.AdminAddr(), Redis: cfg.RedisName(), KeyPrefix: cfg.KeyPrefix,
	}
	file, err := r.leave()
	if err != nil {
		g.Log().Info("cannot write the record for healthchecks; they will use HERALD_LISTEN", "error", err)
		return func() {}
	}
	return func() { _ = file.Close() }
}

// recordAddresses returns the addresses for the record of healthchecks. With the PROXY protocol,
// those at which this machine counts as a trusted proxy have proxyHeaderMark; those with TLS have
// tlsMark.
func recordAddresses(g *app.Gateway, cfg *app.Config) (addresses []string) {
	for _, a := range g.Addrs() {
		var self netip.Addr // of a Unix socket's client
		if a.Network() == "tcp" {
			if ap, err := netip.ParseAddrPort(listen.Dialable(a.String())); err == nil {
				self = ap.Addr().Unmap()
			}
		}
		text := a.Network() + ":" + a.String()
		if cfg.TLSCert != "" && a.Network() == "tcp" {
			text = tlsMark + text
		}
		if cfg.ExpectsProxyHeader(self) {
			text = proxyHeaderMark + text
		}
		addresses = append(addresses, text)
	}
	return addresses
}
