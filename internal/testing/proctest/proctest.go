// Package proctest has what tests need of Linux to control processes. On other systems it compiles, and those
// tests skip.
package proctest

import (
	"runtime"
	"syscall"
	"testing"
)

// RequireLinux skips the test on any other system.
func RequireLinux(t testing.TB) {
	t.Helper()

	if runtime.GOOS != "linux" {
		t.Skip("needs Linux")
	}
}

// GroupAttr is Attr for a process that leads a new process group.
func GroupAttr(signal syscall.Signal) *syscall.SysProcAttr {
	attr := Attr(signal)
	attr.Setpgid = true

	return attr
}
