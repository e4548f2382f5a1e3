package pubsub

import (
	"errors"
	"io"
	"log/slog"
	"strings"
	"testing"
)

// A Redis without room for a client says so and closes the connection. Now and then only the close arrives.
func TestACauseIsLoggedOnceThoughSomeCanariesGetNoReply(t *testing.T) {
	var log strings.Builder
	b := &Bus{o: Options{Log: slog.New(slog.NewTextHandler(&log, nil))}}
	noRoom := errors.New("ERR max number of clients reached")
	for _, err := range []error{noRoom, io.EOF, noRoom, io.EOF} {
		b.report(diagnose(err, false))
	}
	b.report(nil)
	if strings.Count(log.String(), "cannot serve") != 1 || strings.Count(log.String(), "can serve this node again") != 1 {
		t.Errorf("the log has:\n%s", &log)
	}
}
