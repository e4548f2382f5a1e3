//go:build unix

package main

import (
	"context"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// A second signal counts from the moment when the first one has any effect.
func TestASecondSignalIsNotLostAtTheStartOfADrain(t *testing.T) {
	const inChild = "TEST_SIGNAL_TWICE"

	if os.Getenv(inChild) != "" {
		signalTwice()
	}

	t.Parallel()

	for range 10 {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		child := exec.CommandContext(ctx, os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), inChild+"=1")

		out, err := child.CombinedOutput()
		cancel()

		if err == nil || err.Error() != "signal: terminated" {
			t.Fatalf("the second SIGTERM did not end the process: %v\n%s", err, out)
		}
	}
}

// signalTwice sends SIGTERM to this process, and again as soon as that is noticed. It does not return.
func signalTwice() {
	ctx, _ := untilSignal()

	_ = syscall.Kill(os.Getpid(), syscall.SIGTERM)

	for ctx.Err() == nil {
		continue // quicker than a wake-up
	}

	_ = syscall.Kill(os.Getpid(), syscall.SIGTERM)

	select {}
}
