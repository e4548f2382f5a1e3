//go:build !linux

package proctest

import (
	"errors"
	"os"
	"syscall"
)

// Attr returns no attributes: only Linux signals a child when its parent dies.
func Attr(syscall.Signal) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{}
}

// AwaitStop fails. Call RequireLinux first.
func AwaitStop(int) error {
	return errors.ErrUnsupported
}

// MemoryFile fails. Call RequireLinux first.
func MemoryFile() (*os.File, error) {
	return nil, errors.ErrUnsupported
}

// OpenTerminal fails. Call RequireLinux first.
func OpenTerminal() (screen, terminal *os.File, err error) {
	return nil, nil, errors.ErrUnsupported
}
