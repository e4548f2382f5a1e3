//go:build !linux

package box

import "errors"

const (
	mountAgain = 1 << iota
	mountBind
	mountReadOnly
)

func mount(_, _, _ string, _ uintptr, _ string) error {
	return errors.ErrUnsupported
}

func unmount(string) error {
	return errors.ErrUnsupported
}
