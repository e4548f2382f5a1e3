package redistest

import (
	"errors"
	"net"
	"runtime"
	"syscall"
	"testing"
)

func TestAPortStaysReservedThroughGarbageCollections(t *testing.T) {
	port := FreePort(t)
	for range 3 { // when one round's finalizer runs, all of the round before have run
		finalized := make(chan struct{})
		runtime.SetFinalizer(new([64]byte), func(*[64]byte) { close(finalized) })
		runtime.GC()
		<-finalized
	}
	if err := reserve(t, port); !errors.Is(err, syscall.EADDRINUSE) {
		t.Fatalf("second reservation of port %d: %v, want EADDRINUSE", port, err)
	}
}

func TestAPortInUseIsNotHandedOut(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if err := reserve(t, l.Addr().(*net.TCPAddr).Port); !errors.Is(err, syscall.EADDRINUSE) {
		t.Fatalf("reservation of %s: %v, want EADDRINUSE", l.Addr(), err)
	}
}
