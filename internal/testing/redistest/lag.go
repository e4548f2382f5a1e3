package redistest

import (
	"bytes"
	"io"
	"net"
	"strconv"
	"sync/atomic"
	"testing"
	"time"
)

// StartLaggingSentinels is StartSentinels with two replicas that get each write so much later, whichever server is the
// primary. What is still on its way when a primary dies is lost. Other clients are not delayed.
func StartLaggingSentinels(t testing.TB, lag time.Duration) *Sentinels {
	t.Helper()
	skipOnKvrocks(t, "Sentinel mode")

	c := &Sentinels{announced: map[*Server]string{}}
	member := func() *Server {
		port := strconv.Itoa(FreePort(t))
		s := start(t, nil, []string{"--repl-diskless-sync-delay", "0", "--replica-announce-port", port})
		c.announced[s] = net.JoinHostPort("127.0.0.1", port)
		startLaggingRelay(t, c.announced[s], s.Addr, lag)

		return s
	}

	c.Primary, c.Replicas = member(), []*Server{member(), member()}
	host, port, _ := net.SplitHostPort(c.announced[c.Primary])
	for _, s := range c.Replicas {
		do(t, s.Client(), "replicaof", host, port)
	}
	c.Primary.awaitReplicas(t, len(c.Replicas))
	c.watch(t, host, port)

	return c
}

// startLaggingRelay forwards connections to a server until the test ends.
func startLaggingRelay(t testing.TB, addr, server string, lag time.Duration) {
	t.Helper()

	l, err := net.Listen("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })

	go func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}

			go relayWithLag(client, server, lag)
		}
	}()
}

// psyncDetector notices that a client is a replica.
type psyncDetector struct{ found atomic.Bool }

func (d *psyncDetector) Write(request []byte) (int, error) {
	if bytes.Contains(request, []byte("PSYNC")) {
		d.found.Store(true)
	}

	return len(request), nil
}

func relayWithLag(client net.Conn, addr string, lag time.Duration) {
	defer func() { _ = client.Close() }()

	server, err := net.Dial("tcp", addr)
	if err != nil {
		return
	}

	var replica psyncDetector
	go func() {
		_, _ = io.Copy(server, io.TeeReader(client, &replica))
		_ = server.Close()
	}()

	type piece struct {
		data []byte
		due  time.Time
	}

	delayed := make(chan piece, 4096)
	defer close(delayed)

	go func() {
		for p := range delayed {
			time.Sleep(time.Until(p.due))
			_, _ = client.Write(p.data) // fails once the server is gone
		}
	}()

	buffer := make([]byte, 64<<10)
	for {
		n, err := server.Read(buffer)
		if err != nil {
			return
		}

		if replica.found.Load() {
			delayed <- piece{bytes.Clone(buffer[:n]), time.Now().Add(lag)}
		} else {
			_, _ = client.Write(buffer[:n]) // the other direction notices a failure
		}
	}
}
