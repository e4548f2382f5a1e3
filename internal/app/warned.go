package app

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"

	"herald/internal/api/audit"
	"herald/server/admin"
)

// warned is a log's handler that remembers the last warning or error for the dashboard, also those
// that the log's level leaves out.
type warned struct {
	slog.Handler
	last  *atomic.Pointer[admin.Warning]
	attrs string // of the logger, as text
}

// longestWarning is how many bytes of a warning are remembered.
const longestWarning = 400

// Enabled implements slog.Handler.
func (h warned) Enabled(ctx context.Context, l slog.Level) bool {
	return l >= slog.LevelWarn || h.Handler.Enabled(ctx, l)
}

// Handle implements slog.Handler.
func (h warned) Handle(ctx context.Context, r slog.Record) error {
	if r.Level >= slog.LevelWarn {
		text := r.Message + h.attrs
		r.Attrs(func(a slog.Attr) bool { text += attrText(a); return true })
		if len(text) > longestWarning {
			text = strings.ToValidUTF8(text[:longestWarning], "") + "…"
		}
		h.last.Store(&admin.Warning{At: r.Time, Text: text})
	}
	if r.Message != audit.Message && !h.Handler.Enabled(ctx, r.Level) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (h warned) WithAttrs(attrs []slog.Attr) slog.Handler {
	h.Handler = h.Handler.WithAttrs(attrs)
	for _, a := range attrs {
		h.attrs += attrText(a)
	}
	return h
}

// WithGroup implements slog.Handler.
func (h warned) WithGroup(name string) slog.Handler {
	h.Handler = h.Handler.WithGroup(name)
	return h
}

func attrText(a slog.Attr) string { return ", " + a.Key + ": " + a.Value.Resolve().String() }
