package pubsub

import (
	"bytes"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"herald/internal/redis/redisx"
)

func TestACanaryWithoutAReplyDoesNotEndATrouble(t *testing.T) {
	var log bytes.Buffer
	b := &Bus{start: time.Now().Add(-time.Second), o: Options{CanaryEvery: time.Hour, Log: slog.New(slog.NewTextHandler(&log, nil))}}
	replica, cut := &Trouble{Cause: "a replica"}, diagnose(io.EOF, false)
	b.sub.hear(time.Second)
	for i, found := range []*Trouble{replica, cut, cut, replica, cut} {
		if b.report(found); b.Trouble() != replica {
			t.Errorf("after canary %d the trouble is %+v", i, b.Trouble())
		}
	}
	b.sub.heard.Store(0)
	if b.Trouble() != nil || b.Cause() != cut.Cause {
		t.Errorf("without the subscription: trouble %+v, cause %q", b.Trouble(), b.Cause())
	}
	b.sub.hear(time.Second)
	for _, found := range []*Trouble{nil, cut} {
		if b.report(found); b.Trouble() != nil {
			t.Errorf("after a canary was written the trouble is %+v", b.Trouble())
		}
	}
	if strings.Count(log.String(), "cannot serve") != 1 || strings.Count(log.String(), "can serve this node again") != 1 {
		t.Errorf("the beginning and the end are not logged once each:\n%s", &log)
	}
}

func TestARedisThatHangsIsNotSaidToRefuseConnections(t *testing.T) {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	dial := new(redisx.Dials).Dialer(new(net.Dialer).DialContext)

	// The client gives up on each connection, until the next dial has to wait.
	for {
		var conn net.Conn

		conn, err = dial(t.Context(), "tcp", listener.Addr().String())
		if err != nil {
			break
		}

		_, _ = io.WriteString(conn, "PING\r\n")
		_ = conn.Close()
	}

	if cause := diagnose(err, false).Cause; cause != "Redis does not respond" {
		t.Errorf("the cause of %q is %q", err, cause)
	}
}
