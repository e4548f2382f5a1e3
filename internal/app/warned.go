package app

import (
	"context"
	"log/slog"
	"sync/atomic"

	"herald/internal/server/admin"
	"herald/internal/server/api/audit"
)

// warned is a log's handler that remembers the last warning or error for the dashboard, also those
// that the log's level leaves out. It keeps only the message, because the dashboard needs no key and a
// line's fields may name a user. So never build the message of a warning or error from a user's data.
type warned struct {
	slog.Handler
	last *atomic.Pointer[admin.Warning]
}

// Enabled implements slog.Handler.
func (h warned) Enabled(ctx context.Context, l slog.Level) bool {
	return l >= slog.LevelWarn || h.Handler.Enabled(ctx, l)
}

// Handle implements slog.Handler.
func (h warned) Handle(ctx context.Context, r slog.Record) error {
	if r.Level >= slog.LevelWarn {
		h.last.Store(&admin.Warning{At: r.Time, Text: r.Message, MessageOnly: true})
	}
	if r.Message != audit.Message && !h.Handler.Enabled(ctx, r.Level) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (h warned) WithAttrs(attrs []slog.Attr) slog.Handler {
	h.Handler = h.Handler.WithAttrs(attrs)
	return h
}

// WithGroup implements slog.Handler.
func (h warned) WithGroup(name string) slog.Handler {
	h.Handler = h.Handler.WithGroup(name)
	return h
}
