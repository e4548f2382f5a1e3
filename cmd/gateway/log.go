package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	stdlog "log"
	"log/slog"
	"os"
	"strings"
	"unicode"
	"unicode/utf8"

	"herald/internal/app"
)

func newLog(cfg *app.Config) *slog.Logger {
	return logTo(os.Stderr, logsText(cfg), cfg.Level)
}

func logsText(cfg *app.Config) bool {
	return cfg.LogFormat == "text" || cfg.LogFormat == "auto" && onTerminal(os.Stderr)
}

func logTo(w io.Writer, text bool, level slog.Leveler) *slog.Logger {
	o := &slog.HandlerOptions{Level: level, ReplaceAttr: durationAsText}
	w = controlEscaper{w}
	if text {
		return slog.New(slog.NewTextHandler(w, o))
	}
	return slog.New(slog.NewJSONHandler(w, o))
}

// controlEscaper writes the control characters that slog leaves raw as \uXXXX. A client could use them
// in a path to control the operator's terminal. Each write must be a whole line.
type controlEscaper struct{ w io.Writer }

// Write implements io.Writer.
func (e controlEscaper) Write(line []byte) (int, error) {
	if !bytes.ContainsFunc(line, rawControl) {
		return e.w.Write(line)
	}
	var escaped []byte
	for _, r := range string(line) {
		if rawControl(r) {
			escaped = fmt.Appendf(escaped, `\u%04x`, r)
		} else {
			escaped = utf8.AppendRune(escaped, r)
		}
	}
	if _, err := e.w.Write(escaped); err != nil {
		return 0, err
	}
	return len(line), nil
}

// rawControl reports whether r is DEL, a C1 control or a bidirectional control.
func rawControl(r rune) bool {
	return r >= unicode.MaxASCII && unicode.In(r, unicode.Cc, unicode.Bidi_Control)
}

// durationAsText makes took=1.5s of what the JSON handler writes as nanoseconds.
func durationAsText(_ []string, a slog.Attr) slog.Attr {
	if a.Value.Kind() == slog.KindDuration {
		a.Value = slog.StringValue(a.Value.Duration().String())
	}
	return a
}

// takeStandardLog makes lines of log out of what libraries write with the standard library's package
// log, such as net/http.
func takeStandardLog(log *slog.Logger) {
	stdlog.SetFlags(0)
	stdlog.SetOutput(standardLog{log})
}

type standardLog struct{ log *slog.Logger }

// Write cuts a text before the first quote, which may begin a part of a server's response.
func (l standardLog) Write(p []byte) (int, error) {
	text, _, cut := strings.Cut(strings.TrimSpace(string(p)), `"`)
	if cut {
		text += "…"
	}
	l.log.Warn("a library reports", "event", text)
	return len(p), nil
}

// redisLog logs the library's messages at debug level. The callers log relevant errors.
type redisLog struct{ log *slog.Logger }

func (l redisLog) Printf(_ context.Context, format string, v ...any) {
	l.log.Debug("redis client", "event", fmt.Sprintf(format, v...))
}
