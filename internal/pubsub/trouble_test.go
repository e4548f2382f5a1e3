package pubsub

import (
	"bytes"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"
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
