//go:build linux || darwin || freebsd

package box

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// errUnsupported is nil on the systems that can run a child.
var errUnsupported error

const noFollow = syscall.O_NOFOLLOW

func flock(f *os.File) error {
	err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return errLocked
	}
	return err
}

func isFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }

func canWrite(path string) bool {
	const writeAccess = 2
	return syscall.Access(path, writeAccess) == nil
}

func ownerOf(info fs.FileInfo) owner {
	stat := info.Sys().(*syscall.Stat_t)
	return owner{int(stat.Uid), int(stat.Gid)}
}

// diskOf counts the blocks that are reserved for root only if root writes.
func diskOf(path string, root bool) disk {
	var stat syscall.Statfs_t
	if syscall.Statfs(path, &stat) != nil {
		return disk{}
	}
	free := uint64(max(stat.Bavail, 0))
	if root {
		free = uint64(stat.Bfree)
	}
	return disk{free: free * uint64(stat.Bsize), size: uint64(stat.Blocks) * uint64(stat.Bsize)}
}

// attributes give the server a process group of its own, so that Ctrl-C reaches only the gateway.
func attributes(o owner) *syscall.SysProcAttr {
	a := &syscall.SysProcAttr{Setpgid: true}
	if o.isOther() {
		a.Credential = &syscall.Credential{Uid: uint32(o.uid), Gid: uint32(o.gid)}
	}
	dieWithParent(a)
	return a
}

// signalGroup also wakes processes that are suspended.
func signalGroup(leader int, signal syscall.Signal) {
	if syscall.Kill(-leader, signal) == nil {
		_ = syscall.Kill(-leader, syscall.SIGCONT)
	}
}

// wasStopped reports whether someone has ended a process, such as an operator or the kernel.
func wasStopped(p *os.ProcessState) bool {
	status := p.Sys().(syscall.WaitStatus)
	return p.Success() || status.Signaled() && (status.Signal() == syscall.SIGKILL || status.Signal() == syscall.SIGTERM)
}
