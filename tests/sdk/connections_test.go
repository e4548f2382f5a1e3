package sdk_test

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// connectionServer stands in for the gateway and for a proxy, and reports which connection each request used.
// Words in a request's path or body select a fault.
type connectionServer struct {
	tlsAddr string // where each tunnel leads

	mu      sync.Mutex
	used    map[net.Conn]bool // guarded by mu: the connections that have had a request
	dropped int               // guarded by mu
	login   string            // guarded by mu: the last tunnel's Proxy-Authorization
}

type connectionKey struct{}

func (s *connectionServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodConnect {
		s.tunnel(w, r)
		return
	}

	body, _ := io.ReadAll(r.Body)
	text := r.URL.Path + string(body)
	if strings.Contains(text, "hang") {
		<-r.Context().Done()
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	conn := r.Context().Value(connectionKey{}).(net.Conn)
	reused := s.used[conn]
	s.used[conn] = true

	switch {
	case strings.Contains(text, "drop-always"), strings.Contains(text, "drop-reused") && reused:
		s.dropped++
		panic(http.ErrAbortHandler)
	case strings.Contains(text, "busy-reused") && reused:
		problem(503, "draining")(w, r)
		return
	case r.Method == http.MethodDelete:
		problem(404, "not_found")(w, r)
		return
	case strings.Contains(text, "close-others"):
		for other := range s.used {
			if other != conn {
				_ = other.Close()
			}
		}
	}

	_ = json.NewEncoder(w).Encode(obj{
		"ok": true, "connection": r.RemoteAddr, "reused": reused, "dropped": s.dropped, "target": r.RequestURI,
		"host": r.Host, "login": r.Header.Get("Proxy-Authorization"), "tunnelLogin": s.login,
	})
}

func (s *connectionServer) tunnel(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	s.login = r.Header.Get("Proxy-Authorization")
	s.mu.Unlock()

	server := must(net.Dial("tcp", s.tlsAddr))
	defer server.Close()

	client, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(err)
	}
	defer client.Close()

	_, _ = io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
	go func() { _, _ = io.Copy(client, server) }()
	_, _ = io.Copy(server, client)
}

func TestPythonKeepsItsConnections(t *testing.T) {
	t.Parallel()

	handler := &connectionServer{used: map[net.Conn]bool{}}
	plain := httptest.NewUnstartedServer(handler)
	secure := httptest.NewUnstartedServer(handler)
	handler.tlsAddr = secure.Listener.Addr().String()
	for _, server := range []*httptest.Server{plain, secure} {
		server.Config.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
			return context.WithValue(ctx, connectionKey{}, conn)
		}
		t.Cleanup(server.Close)
	}
	plain.Start()
	secure.StartTLS()

	authority := filepath.Join(t.TempDir(), "ca.pem")
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})
	if err := os.WriteFile(authority, certificate, 0o600); err != nil {
		t.Fatal(err)
	}

	cmd := exec.CommandContext(t.Context(), python(t), "-B", "-W", "always::ResourceWarning", "testdata/connections.py")
	cmd.Env = []string{"PYTHONPATH=../../sdk/python/src", "PLAIN=" + plain.URL, "SECURE=" + secure.URL, "AUTHORITY=" + authority}
	out, err := cmd.CombinedOutput()
	if err != nil || strings.Contains(string(out), "ResourceWarning") {
		t.Errorf("%v: %s", err, out)
	}
}
