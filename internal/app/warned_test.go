package app

import (
	"errors"
	"io"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"

	"herald/internal/server/admin"
)

// The dashboard shows the last warning's message, whatever the log's level is.
func TestTheLastWarningIsRemembered(t *testing.T) {
	var last atomic.Pointer[admin.Warning]
	var out strings.Builder
	log := slog.New(warned{slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelError}), &last})
	log.Info("all is well")
	if last.Load() != nil {
		t.Fatalf("remembered %+v", last.Load())
	}
	log.With("server", "a:1").Warn("it does not answer", "error", errors.New("timeout"))
	if w := last.Load(); w == nil || w.Text != "it does not answer" || w.At.IsZero() {
		t.Errorf("remembered %+v", w)
	}
	log.Error("long", "text", "ü")
	if w := last.Load(); w.Text != "long" {
		t.Errorf("remembered %q", w.Text)
	}
	if logged := out.String(); strings.Count(logged, "\n") != 1 || !strings.Contains(logged, "long") {
		t.Errorf("logged %q, want the error alone", logged)
	}
	slog.New(warned{slog.NewTextHandler(io.Discard, nil), &last}).WithGroup("g").Warn("in a group")
	if w := last.Load(); w.Text != "in a group" {
		t.Errorf("remembered %q", w.Text)
	}
}
