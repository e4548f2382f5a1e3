package box

import "syscall"

const (
	mountAgain    = syscall.MS_REMOUNT
	mountBind     = syscall.MS_BIND
	mountReadOnly = syscall.MS_RDONLY
)

func mount(source, target, fileSystem string, flags uintptr, options string) error {
	return syscall.Mount(source, target, fileSystem, flags, options)
}

// unmount also detaches a file system that is in use.
func unmount(target string) error {
	return syscall.Unmount(target, syscall.MNT_DETACH)
}
