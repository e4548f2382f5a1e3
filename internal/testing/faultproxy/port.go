//go:build unix

package faultproxy

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"
)

// reserve binds a socket that never listens to a loopback address; port 0 means any free one.
// While it is open the kernel gives the port to no other process, and answers RST unless another
// socket listens there.
func reserve(addr netip.AddrPort) (fd int, bound netip.AddrPort, err error) {
	syscall.ForkLock.RLock()
	fd, err = unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0)
	if err == nil {
		unix.CloseOnExec(fd)
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return 0, bound, fmt.Errorf("socket: %w", err)
	}
	if bound, err = bind(fd, addr); err != nil {
		release(fd)
		return 0, bound, err
	}
	return fd, bound, nil
}

func bind(fd int, addr netip.AddrPort) (bound netip.AddrPort, err error) {
	if err := share(fd); err != nil {
		return bound, err
	}
	if err := unix.Bind(fd, &unix.SockaddrInet4{Addr: addr.Addr().As4(), Port: int(addr.Port())}); err != nil {
		return bound, fmt.Errorf("bind: %w", err)
	}
	name, err := unix.Getsockname(fd)
	if err != nil {
		return bound, fmt.Errorf("getsockname: %w", err)
	}
	return netip.AddrPortFrom(addr.Addr(), uint16(name.(*unix.SockaddrInet4).Port)), nil
}

// share lets the reserving and the listening socket use the same port. Both must set the
// option.
func share(fd int) error {
	if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEPORT, 1); err != nil {
		return fmt.Errorf("SO_REUSEPORT: %w", err)
	}
	return nil
}

func release(fd int) { _ = unix.Close(fd) }

func listen(addr string) (net.Listener, error) {
	c := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) (err error) {
		if e := raw.Control(func(fd uintptr) { err = share(int(fd)) }); e != nil {
			return e
		}
		return err
	}}
	return c.Listen(context.Background(), "tcp", addr)
}

// stopListening closes l. It shuts the socket down first, because a child that another test has forked
// keeps it open until it has executed its program.
func stopListening(l net.Listener) {
	if raw, err := l.(*net.TCPListener).SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _ = unix.Shutdown(int(fd), unix.SHUT_RDWR) })
	}
	_ = l.Close()
}
