//go:build linux

package target

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"herald/loadtest/wire"
)

// apiKey is the API key of gateways started here.
const apiKey = "loadtest-0123456789abcdef"

// noLimit keeps a rate limiter of a gateway on, for its cost, with a limit that is never
// reached.
const noLimit = "1000000000/1m"

// Builder compiles the gateway, once.
type Builder struct {
	once    sync.Once
	dir     string
	program string
	err     error
}

// Use makes Build return program instead. It has no effect after Build or Use.
func (b *Builder) Use(program string) { b.once.Do(func() { b.program = program }) }

// Build compiles the gateway of this checkout once and returns its path.
func (b *Builder) Build(ctx context.Context) (string, error) {
	b.once.Do(func() {
		if b.dir, b.err = os.MkdirTemp("", "loadtest"); b.err != nil {
			return
		}
		b.program = filepath.Join(b.dir, "gateway")
		cmd := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-o", b.program, "herald/cmd/gateway")
		if out, err := cmd.CombinedOutput(); err != nil {
			b.err = fmt.Errorf("build the gateway: %w\n%s", err, out)
		}
	})
	return b.program, b.err
}

// Close removes the compiled program.
func (b *Builder) Close() {
	if b.dir != "" {
		_ = os.RemoveAll(b.dir)
	}
}

// AddNode starts a second gateway on the same Redis for the sockets; the first one
// keeps publishing.
func (s *Server) AddNode(ctx context.Context, b *Builder, flags ...string) (err error) {
	s.DeliveryNode, err = s.another(ctx, b, flags)
	return err
}

// Group starts n gateways on one Redis. The first one lists the processes of all, and
// closes all.
func Group(ctx context.Context, b *Builder, n int, flags ...string) ([]*Server, error) {
	return Setup{Nodes: n, Flags: flags}.group(ctx, b)
}

// another starts a further gateway on the Redis of s, which closes it.
func (s *Server) another(ctx context.Context, b *Builder, flags []string) (*Server, error) {
	program, err := b.Build(ctx)
	if err != nil {
		return nil, err
	}
	node := &Server{Dialect: s.Dialect, Name: s.Name, Redis: s.Redis, TLS: s.TLS, Relay: s.Relay, shards: s.shards, log: s.log}
	node.Processes.Redis = s.Processes.Redis
	if err := node.startNode(ctx, program, flags); err != nil {
		node.Close()
		return nil, err
	}
	s.stop = append(s.stop, node.Close)
	return node, nil
}

func (s *Server) startNode(ctx context.Context, program string, flags []string) (err error) {
	if s.Addr, err = freeAddress(); err != nil {
		return err
	}
	admin, err := freeAddress()
	if err != nil {
		return err
	}
	s.Admin = "http://" + admin
	args := append([]string{
		"--listen=" + s.Addr, "--admin-listen=" + admin, "--redis-url=" + s.redisURL(), "--api-keys=loadtest:" + apiKey,
		"--publish-limit=" + noLimit, "--user-connect-limit=" + noLimit, "--connect-rate=off", "--log-format=text", "--log-level=warn",
		"--strict=off", // TLS and email make the gateway public, and its Redis has no persistence
	}, flags...)
	// No HERALD_* variable of this process may change the gateway.
	options := processOptions{bare: true, log: s.log}
	if s.Disk != nil {
		options.env = []string{"PATH=" + s.Disk.dir, "HERALD_DATA=" + s.Disk.dataDir()}
	}

	p, err := start("the gateway", options, program, args...)
	if err != nil {
		return err
	}
	s.stop = append(s.stop, p.stop)
	s.ownGateway = p
	if err := p.await(ctx, func() bool { _, ok := s.get(ctx, s.url()+"/health/ready", ""); return ok }); err != nil {
		return err
	}
	return s.started(p)
}

// Prepare creates what users 0 to n-1 need to connect: a session each on the
// gateway.
func (s *Server) Prepare(ctx context.Context, n int) error {
	h, ok := s.Dialect.(*herald)
	if !ok || len(h.sessions) >= n {
		return nil
	}
	from := len(h.sessions)
	h.sessions = append(h.sessions, make([]string, n-from)...)
	sessions := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: sessionClients, TLSClientConfig: s.TLS}}
	defer sessions.CloseIdleConnections()
	next := atomic.Int64{}
	next.Store(int64(from))
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var workers sync.WaitGroup
	for range sessionClients {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < n && ctx.Err() == nil; i = int(next.Add(1)) - 1 {
				id, err := h.createSession(ctx, sessions, s.url(), i)
				for try := 1; err != nil && try < sessionTries && ctx.Err() == nil; try++ {
					_ = Sleep(ctx, time.Duration(try)*100*time.Millisecond)
					id, err = h.createSession(ctx, sessions, s.url(), i)
				}
				if h.sessions[i] = id; err != nil {
					cancel(err)
				}
			}
		})
	}
	workers.Wait()
	if err := context.Cause(ctx); err != nil {
		h.sessions = h.sessions[:from]
		return fmt.Errorf("create sessions: %w", err)
	}
	return nil
}

// Sessions are created concurrently, with retries while Redis is busy, because their
// creation is not measured.
const (
	sessionClients = 16
	sessionTries   = 5
)

func (h *herald) createSession(ctx context.Context, c *http.Client, url string, user int) (string, error) {
	body := strings.NewReader(`{"userId":"` + wire.UserID(user) + `"}`)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url+"/sessions", body)
	if err != nil {
		return "", err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Authorization", "Bearer "+h.key)
	resp, err := c.Do(req)
	if err != nil {
		return "", err
	}
	defer func() { _ = resp.Body.Close() }()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		return "", err
	}
	if resp.StatusCode != http.StatusCreated {
		return "", fmt.Errorf("POST /sessions: %s %.200s", resp.Status, b)
	}
	var session struct{ SessionID string }
	if err := json.Unmarshal(b, &session); err != nil {
		return "", fmt.Errorf("POST /sessions: %w", err)
	}
	if session.SessionID == "" {
		return "", errors.New("POST /sessions: no sessionId")
	}
	return session.SessionID, nil
}

// Batch appends a request that publishes the message to each of these users; it
// returns nil if the server has no batches.
func (s *Server) Batch(dst []byte, users []int, message []byte) []byte {
	h, ok := s.Dialect.(*herald)
	if !ok {
		return nil
	}
	body := []byte(`{"notifications":[`)
	for i, user := range users {
		if i > 0 {
			body = append(body, ',')
		}
		body = append(body, `{"userId":"`...)
		body = append(body, wire.UserID(user)...)
		body = append(body, `","message":`...)
		body = append(body, message...)
		body = append(body, '}')
	}
	return append(dst, wire.Post(s.Addr, "/notify/batch", append(body, "]}"...), jsonType, h.authorization())...)
}

// Newest returns the request of a prepared user for the newest n notifications of the inbox. It
// returns nil if the server is not the gateway.
func (s *Server) Newest(user, n int) []byte {
	h, ok := s.Dialect.(*herald)
	if !ok {
		return nil
	}
	return wire.Get(s.Addr, "/inbox?before=&limit="+strconv.Itoa(n), "Cookie: sid="+h.sessions[user])
}
