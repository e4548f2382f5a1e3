//go:build !(linux || darwin || freebsd)

package box

import (
	"io/fs"
	"os"
	"runtime"
	"strings"
	"syscall"
)

var errUnsupported = refuse("a data directory is not supported on %s: set REDIS_URL, or run the gateway in a Linux container or WSL",
	strings.Replace(runtime.GOOS, "windows", "Windows", 1))

// Open fails, so nothing below is called.

const noFollow = 0

func flock(*os.File) error                  { return errUnsupported }
func isFull(error) bool                     { return false }
func canWrite(string) bool                  { return false }
func ownerOf(fs.FileInfo) owner             { return owner{} }
func diskOf(string, bool) disk              { return disk{} }
func attributes(owner) *syscall.SysProcAttr { return nil }
func signalGroup(int, syscall.Signal)       {}
func wasStopped(*os.ProcessState) bool      { return false }
func machineMemory() uint64                 { return 0 }
func killHolders(string)                    {}
