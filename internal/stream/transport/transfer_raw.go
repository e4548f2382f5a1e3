//go:build linux && !race

package transport

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// These calls for sockets are 7 % cheaper than read(2) and write(2), which are for all files.

func read(fd int, p []byte) (int, error) {
	return call(unix.SYS_RECVFROM, fd, unsafe.Pointer(&p[0]), len(p), unix.MSG_DONTWAIT)
}

func write(fd int, p []byte) (int, error) {
	return call(unix.SYS_SENDTO, fd, unsafe.Pointer(&p[0]), len(p), unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL)
}
