package redistest

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"syscall"
	"testing"

	"herald/internal/testing/proctest"
)

// FreePort returns a TCP port on 127.0.0.1 that is free, and that no other caller gets until the
// test ends, whatever process it is in: a server that starts slowly, or that a test keeps down,
// must find its port free. It is none that the kernel chooses, for the same reason.
func FreePort(t testing.TB) int {
	t.Helper()
	const first, tries = 10081, 100 // browsers and fetch refuse port 10080: https://fetch.spec.whatwg.org/#port-blocking
	end := 32768
	if data, err := os.ReadFile("/proc/sys/net/ipv4/ip_local_port_range"); err == nil {
		_, _ = fmt.Sscan(string(data), &end)
	}
	var err error
	for range tries {
		port := first + rand.IntN(max(end-first, 1000))
		if err = reserve(t, port); err == nil {
			return port
		}
	}
	t.Fatalf("no free port: %v", err)
	return 0
}

// FreeAddr is FreePort as host:port.
func FreeAddr(t testing.TB) string {
	t.Helper()
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(FreePort(t)))
}

// reserve holds a port until the test ends. It fails if the port is reserved or in use.
func reserve(t testing.TB, port int) error {
	proctest.RequireLinux(t)

	// An abstract address: it leaves no file.
	reservation, err := net.ListenPacket("unixgram", "@redistest-port-"+strconv.Itoa(port))
	if err != nil {
		return err
	}
	t.Cleanup(func() { _ = reservation.Close() }) // also keeps the garbage collector from closing it
	return tryPort(port)
}

// tryPort fails if the port is in use. It holds off forks: a child that another test forked meanwhile
// would keep listening there until it has executed its program.
func tryPort(port int) error {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if err != nil {
		return err
	}
	return l.Close()
}
