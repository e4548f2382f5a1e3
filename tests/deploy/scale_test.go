package deploy

import (
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/compose-spec/compose-go/v2/types"
	"golang.org/x/net/dns/dnsmessage"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// gatewaysAlias is the name under which nginx finds all gateways.
const gatewaysAlias = "gateways"

func TestComposeScalesWithTheGuidesCommand(t *testing.T) {
	command := regexp.MustCompile(`docker compose up .*--scale (\w+)=`).FindStringSubmatch(read(t, "../../docs/deploy.md"))
	if command == nil {
		t.Fatal("docs/deploy.md has no command that scales")
	}

	s := composed(t, command[1])
	if s.ContainerName != "" || !slices.Equal(published(s), []string{"127.0.0.1::3001"}) {
		t.Errorf("replicas of %s collide: name %q, ports %v", s.Name, s.ContainerName, published(s))
	}
	if n := s.GetScale(); n != 0 {
		t.Errorf("%d extra gateways by default", n)
	}

	kept := compose(t, map[string]string{"EXTRA_GATEWAYS": "4"}).Services[s.Name]
	if n := kept.GetScale(); n != 4 {
		t.Errorf("EXTRA_GATEWAYS=4 gives %d", n)
	}

	// Above all not the demo, on which anyone can log in as anyone.
	for name, s := range compose(t, nil, "demo").Services {
		network := s.Networks["default"]
		found := network != nil && slices.Contains(network.Aliases, gatewaysAlias)
		if found != slices.Contains(gatewayNames, name) {
			t.Errorf("nginx sends requests to %s: %v", name, found)
		}
	}
}

// Docker creates an anonymous volume for each VOLUME of an image on which nothing is mounted.
func TestComposeLeavesNoAnonymousVolume(t *testing.T) {
	// From the Dockerfiles in https://github.com/redis/docker-library-redis and https://github.com/nginx/docker-nginx.
	declared := map[string][]string{"redis": {"/data"}, "nginx": nil}

	for name, s := range compose(t, nil, "demo").Services {
		var mounted []string
		for _, v := range s.Volumes {
			mounted = append(mounted, v.Target)
			if v.Type == types.VolumeTypeVolume && v.Source == "" {
				t.Errorf("%s mounts an anonymous volume on %s", name, v.Target)
			}
		}

		image, _, _ := strings.Cut(s.Image, ":")
		paths, known := declared[image]
		if !known && s.Build == nil {
			t.Errorf("add the volumes of %s to this test", s.Image)
		}
		for _, path := range paths {
			if !slices.Contains(mounted, path) {
				t.Errorf("%s mounts nothing on %s", name, path)
			}
		}
	}
}

// Without a temporary directory, an import from a pipe stores the records before a bad line.
func TestComposeGatewaysHaveATemporaryDirectory(t *testing.T) {
	for _, name := range gatewayNames {
		writable := slices.ContainsFunc(composed(t, name).Volumes, func(v types.ServiceVolumeConfig) bool {
			return v.Target == "/tmp" && !v.ReadOnly
		})
		if !writable {
			t.Errorf("%s cannot write to /tmp", name)
		}
	}
}

// A running nginx follows the alias from three gateways to twelve, and back.
func TestNginxFindsNewReplicas(t *testing.T) {
	t.Parallel()

	replicas, port := startReplicas(t, 12)
	dns := startAliasDNS(t, replicas[:3])

	n := launchNginx(t, newestNginx(t), func(n *nginx, dir string) string {
		return substitute(t, read(t, "../../deploy/nginx.conf"), append(n.substitutions(dir),
			substitution{"\nworker_processes ", "\nuser daemon daemon;\nworker_processes ", 1}, // Debian lacks its default group
			substitution{"resolver 127.0.0.11 ", "resolver " + dns.addr + " ", 1},
			substitution{gatewaysAlias + ":3000 ", gatewaysAlias + ":" + port + " ", 3},
		))
	})

	web := client(t, "127.0.0.1")
	for _, count := range []int{3, 12, 3} {
		running := replicas[:count]
		dns.addrs.Store(&running)

		for _, path := range []string{"/inbox", "/ws", "/events"} { // one for each upstream
			await.True(t, path+" reaches exactly "+strconv.Itoa(count)+" gateways", func() bool {
				reached := map[string]bool{}
				for range 2 * len(replicas) {
					reached[do(t, web, "GET", n.URL()+path, "", nil).Body] = true
				}

				missed := slices.ContainsFunc(running, func(a netip.Addr) bool { return !reached[a.String()] })
				return !missed && len(reached) == count
			})
		}
	}
}

// newestNginx returns an nginx that has "resolve". It is a script that cannot be run through a link.
func newestNginx(t *testing.T) string {
	t.Helper()

	cache, _ := os.UserCacheDir() // without it the program is missing
	program, err := filepath.EvalSymlinks(filepath.Join(cache, "herald/newest/nginx"))
	if err != nil {
		redistest.Missing(t, "the newest nginx is not installed: run `scripts/deps.sh integration`, which needs micromamba")
	}

	return program
}

// startReplicas runs servers on one port of several loopback addresses. Each responds with its address.
func startReplicas(t *testing.T, count int) (addrs []netip.Addr, port string) {
	t.Helper()

	port = "0"
	for i := range count {
		addr := netip.AddrFrom4([4]byte{127, 0, 9, byte(i + 1)})
		listener, err := net.Listen("tcp", net.JoinHostPort(addr.String(), port))
		if err != nil {
			t.Fatal(err)
		}
		port = strconv.Itoa(listener.Addr().(*net.TCPAddr).Port)

		handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = w.Write([]byte(addr.String()))
		})
		server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler}}
		server.Start()
		t.Cleanup(server.Close)

		addrs = append(addrs, addr)
	}

	return addrs, port
}

// aliasDNS stands in for Docker's DNS server, which has an A record with a TTL of 600 s for each container
// with an alias (https://github.com/moby/moby, libnetwork/resolver.go).
type aliasDNS struct {
	addr  string
	addrs atomic.Pointer[[]netip.Addr]
}

func startAliasDNS(t *testing.T, addrs []netip.Addr) *aliasDNS {
	t.Helper()

	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })

	d := &aliasDNS{addr: conn.LocalAddr().String()}
	d.addrs.Store(&addrs)

	go func() { // ends with conn
		query := make([]byte, 512)
		for {
			n, from, err := conn.ReadFrom(query)
			if err != nil {
				return
			}
			if response, err := d.respond(query[:n]); err == nil {
				_, _ = conn.WriteTo(response, from)
			}
		}
	}()

	return d
}

func (d *aliasDNS) respond(query []byte) ([]byte, error) {
	var m dnsmessage.Message
	if err := m.Unpack(query); err != nil {
		return nil, err
	}
	m.Response = true

	for _, q := range m.Questions {
		if q.Name.String() != gatewaysAlias+"." {
			m.RCode = dnsmessage.RCodeNameError
			continue
		}
		for _, addr := range *d.addrs.Load() {
			m.Answers = append(m.Answers, dnsmessage.Resource{
				Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class, TTL: 600},
				Body:   &dnsmessage.AResource{A: addr.As4()},
			})
		}
	}

	return m.Pack()
}
