package redistest

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"herald/internal/testing/await"
)

func TestFilledServerStaysFullWhenBuffersAreFreed(t *testing.T) {
	server := StartAlone(t)
	rdb := server.Client()
	ctx := t.Context()
	AddBallast(t, rdb, 8<<20)

	sender, err := net.Dial("tcp", server.Addr)
	if err != nil {
		t.Fatal(err)
	}
	defer sender.Close()

	fmt.Fprint(sender, "*2\r\n$4\r\nECHO\r\n$4000000\r\n", strings.Repeat("x", 3_000_000))
	await.True(t, "the buffer", func() bool { return strings.Contains(rdb.ClientList(ctx).Val(), " qbuf=3000000 ") })

	Fill(t, rdb, 102)
	rdb.ClientKillByFilter(ctx, "ADDR", sender.LocalAddr().String())
	if rdb.Set(ctx, "key", 1, 0).Err() == nil {
		t.Error("a server at 102% accepts a write")
	}

	Fill(t, rdb, 95)
	if err := rdb.Set(ctx, "key", 1, 0).Err(); err != nil {
		t.Errorf("a server at 95%%: %v", err)
	}
}
