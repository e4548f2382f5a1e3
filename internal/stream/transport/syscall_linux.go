package transport

import (
	"encoding/binary"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// These system calls never wait, so they are made without telling Go's scheduler. An ordinary one
// wakes the runtime's monitor thread, which then looks at the program every 20 µs for a while.

// poll fills events with what an epoll descriptor has now and returns their number. It
// does not wait.
func poll(epfd int, events []unix.EpollEvent) (int, error) {
	return call(unix.SYS_EPOLL_PWAIT, epfd, unsafe.Pointer(&events[0]), len(events), 0)
}

func call(number uintptr, fd int, p unsafe.Pointer, n int, flags uintptr) (int, error) {
	for {
		r, _, errno := unix.RawSyscall6(number, uintptr(fd), uintptr(p), uintptr(n), flags, 0, 0)
		switch errno {
		case 0:
			return int(r), nil
		case unix.EAGAIN:
			return 0, unix.EAGAIN // a constant: boxing errno would allocate
		case unix.EINTR:
		default:
			return 0, errno
		}
	}
}

// acceptNow takes a connection from a listener that does not block. It fails with EAGAIN if there is none.
func acceptNow(listener int) (fd int, from syscall.Sockaddr, err error) {
	var a unix.RawSockaddrAny
	for {
		size := uint32(unix.SizeofSockaddrAny)
		r, _, errno := unix.RawSyscall6(unix.SYS_ACCEPT4, uintptr(listener),
			uintptr(unsafe.Pointer(&a)), uintptr(unsafe.Pointer(&size)), unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0, 0)
		switch errno {
		case 0:
			return int(r), sockaddr(int(r), &a), nil
		case unix.EAGAIN:
			return 0, nil, unix.EAGAIN
		case unix.EINTR, unix.ECONNABORTED: // aborted: the peer is gone already
		default:
			return 0, nil, errno
		}
	}
}

// sockaddr returns a peer's address, which accept4 has written to a.
func sockaddr(fd int, a *unix.RawSockaddrAny) syscall.Sockaddr {
	port := func(p *uint16) int { return int(binary.BigEndian.Uint16((*[2]byte)(unsafe.Pointer(p))[:])) }
	switch a.Addr.Family {
	case unix.AF_INET:
		in := (*unix.RawSockaddrInet4)(unsafe.Pointer(a))
		return &syscall.SockaddrInet4{Port: port(&in.Port), Addr: in.Addr}
	case unix.AF_INET6:
		in := (*unix.RawSockaddrInet6)(unsafe.Pointer(a))
		return &syscall.SockaddrInet6{Port: port(&in.Port), ZoneId: in.Scope_id, Addr: in.Addr}
	}
	from, _ := syscall.Getpeername(fd)
	return from
}

func shutdown(fd, how int) {
	_, _, _ = unix.RawSyscall(unix.SYS_SHUTDOWN, uintptr(fd), uintptr(how), 0)
}

func closeNow(fd int) { _, _, _ = unix.RawSyscall(unix.SYS_CLOSE, uintptr(fd), 0, 0) }
