// Package mailtest runs mail servers on free loopback ports: mailpit, Postfix, and a mock of hosted providers.
package mailtest

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/childtest"
	"herald/internal/testing/redistest"
)

// Security is what a server requires. With TLS it also requires Login.
type Security int

// The kinds of servers.
const (
	Plain Security = iota
	StartTLS
	ImplicitTLS
)

// Login is the user and password, as a URL has them.
const Login = "herald:s3cret%2Fword"

// Server is a mailpit that dies with its test, which its methods fail.
type Server struct {
	Addr    string // of SMTP
	URL     string // for HERALD_SMTP_URL
	CAFile  string // with TLS
	Trusted []*x509.Certificate

	t    testing.TB
	api  string // host:port
	args []string
	cmd  *exec.Cmd
	http http.Client
}

// Start runs a server and waits until it listens.
func Start(t testing.TB, security Security) *Server {
	t.Helper()
	dir := t.TempDir()
	s := &Server{t: t, Addr: redistest.FreeAddr(t), api: redistest.FreeAddr(t), http: http.Client{Transport: &http.Transport{DisableKeepAlives: true}}}
	s.URL = "smtp://" + s.Addr
	s.args = []string{"--smtp", s.Addr, "--listen", s.api, "--database", filepath.Join(dir, "mail.db"), "--max", "0",
		"--disable-version-check", "--block-remote-css-and-fonts", "--smtp-disable-rdns", "--smtp-strict-rfc-headers", "--enable-chaos", "--quiet"}
	if security != Plain {
		s.secure(dir)
		s.URL = map[Security]string{StartTLS: "smtp://", ImplicitTLS: "smtps://"}[security] + Login + "@" + s.Addr
		s.args = append(s.args, map[Security]string{StartTLS: "--smtp-require-starttls", ImplicitTLS: "--smtp-require-tls"}[security])
	}
	t.Cleanup(s.Kill)
	s.Restart()
	return s
}

// secure uses the certificate of httptest, which is for 127.0.0.1.
func (s *Server) secure(dir string) {
	web := httptest.NewTLSServer(nil)
	web.Close()
	key, err := x509.MarshalPKCS8PrivateKey(web.TLS.Certificates[0].PrivateKey)
	s.check(err)
	s.CAFile, s.Trusted = filepath.Join(dir, "smtp-tls-cert"), []*x509.Certificate{web.Certificate()}
	for flag, content := range map[string][]byte{
		"smtp-tls-cert":  pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}),
		"smtp-tls-key":   pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
		"smtp-auth-file": []byte("herald:s3cret/word\n"),
	} {
		s.check(os.WriteFile(filepath.Join(dir, flag), content, 0o600))
		s.args = append(s.args, "--"+flag, filepath.Join(dir, flag))
	}
}

func (s *Server) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// Kill ends the process at once. It keeps the messages.
func (s *Server) Kill() {
	if s.cmd != nil {
		_ = s.cmd.Process.Kill()
		_ = s.cmd.Wait()
		s.cmd = nil
	}
}

// Restart starts a killed server again, without failures.
func (s *Server) Restart() {
	cmd := exec.Command(redistest.Require(s.t, "mailpit"), s.args...)
	cmd.Env = []string{"TMPDIR=" + os.TempDir()} // no MP_ variable may make it relay
	childtest.Start(s.t, cmd)
	s.cmd = cmd
	await.True(s.t, "mailpit", func() bool {
		conn, err := net.Dial("tcp", s.Addr)
		if err == nil {
			_ = conn.Close()
			_, err = s.try("GET", "/readyz", "")
		}
		return err == nil
	})
}

func (s *Server) try(method, path, body string) ([]byte, error) {
	req, err := http.NewRequest(method, "http://"+s.api+path, strings.NewReader(body))
	s.check(err)
	resp, err := s.http.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s %s: %s: %s", method, path, resp.Status, text)
	}
	return text, err
}

func (s *Server) get(path string, v any) {
	s.t.Helper()
	text, err := s.try("GET", "/api/v1/"+path, "")
	s.check(err)
	s.check(json.Unmarshal(text, v))
}

// Fail makes a percentage of the commands of one step fail with a status, and no others. The steps are
// Authentication, Sender and Recipient.
func (s *Server) Fail(step string, status, percent int) {
	s.t.Helper()
	_, err := s.try("PUT", "/api/v1/chaos", fmt.Sprintf(`{%q:{"ErrorCode":%d,"Probability":%d}}`, step, status, percent))
	s.check(err)
}

// Heal ends Fail.
func (s *Server) Heal() { s.Fail("Recipient", 451, 0) }

// Summary is a message in the server's list.
type Summary struct {
	ID, MessageID, Subject string
	To                     []struct{ Address string }
}

// List returns all messages, the oldest first.
func (s *Server) List() []Summary {
	s.t.Helper()
	var page struct{ Messages []Summary }
	s.get("messages?limit=100000", &page)
	slices.Reverse(page.Messages)
	return page.Messages
}

// Await waits for at least n messages, and returns all.
func (s *Server) Await(n int) (list []Summary) {
	s.t.Helper()
	await.True(s.t, fmt.Sprint(n, " emails"), func() bool { list = s.List(); return len(list) >= n })
	return list
}

// Message is what mailpit has decoded.
type Message struct {
	Text, HTML string
	Header     http.Header
}

// Read returns a message.
func (s *Server) Read(of Summary) (m Message) {
	s.t.Helper()
	s.get("message/"+of.ID, &m)
	s.get("message/"+of.ID+"/headers", &m.Header)
	return m
}

// Support is the share of mail programs that support something, in percent.
type Support struct{ Supported, Partial, Unsupported float64 }

// HTMLCheck is mailpit's comparison of a message with its built-in copy of the data of caniemail.com.
type HTMLCheck struct {
	Total    Support
	Warnings []struct {
		Slug  string // of a feature that the message uses, such as css-padding
		Score Support
	}
}

// CheckHTML runs the HTML check on a message.
func (s *Server) CheckHTML(of Summary) (c HTMLCheck) {
	s.t.Helper()
	s.get("message/"+of.ID+"/html-check", &c)
	return c
}
