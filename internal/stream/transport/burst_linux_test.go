//go:build linux && !race

package transport

import (
	"bytes"
	"io"
	"net"
	"runtime"
	"testing"
)

func TestBurstWritesToMany(t *testing.T) {
	b := NewBurst()
	if b.ring == nil {
		t.Skip("the kernel refuses io_uring")
	}
	e, err := NewEngine(Options{})
	if err != nil {
		t.Fatal(err)
	}
	var clients []net.Conn
	var conns []Conn
	for range burstSize + 1 {
		client, conn := connect(t, e, "127.0.0.1:0")
		clients, conns = append(clients, client), append(conns, conn)
	}
	for round := range 5 { // the queues are rings
		list := conns[:1+round*(burstSize-1)/4]
		for i, c := range list {
			if !b.Add(c, []byte{byte(i), byte(round)}) {
				t.Fatalf("write %d was refused", i)
			}
		}
		runtime.GC()
		b.Write()
		for i := range list {
			var got [2]byte
			n, err := b.Result(i)
			if _, failed := io.ReadFull(clients[i], got[:]); n != 2 || err != nil || failed != nil || got != [2]byte{byte(i), byte(round)} {
				t.Errorf("round %d, write %d: %d, %v; the client got %v, %v", round, i, n, err, got, failed)
			}
		}
	}

	large := bytes.Repeat([]byte("x"), 16<<20)
	conns[1].Close()
	for i, p := range [][]byte{large, []byte("x"), []byte("y")} {
		if !b.Add(conns[i], p) {
			t.Fatal("refused")
		}
	}
	b.Write()
	if n, err := b.Result(0); n == 0 || n == len(large) || err != nil {
		t.Errorf("to a client that does not read: %d, %v", n, err)
	}
	if n, err := b.Result(1); n != 0 || err == nil {
		t.Errorf("to a closed connection: %d, %v", n, err)
	}
	if n, err := b.Result(2); n != 1 || err != nil {
		t.Errorf("behind these: %d, %v", n, err)
	}
	b.Add(conns[0], large)
	b.Add(conns[2], []byte("z"))
	if b.Write(); b.writes[0].p != nil {
		t.Error("it keeps the memory")
	}
	if n, err := b.Result(0); n == len(large) || err != nil {
		t.Errorf("to a full connection: %d, %v", n, err)
	}
	for i := range burstSize + 1 {
		if b.Add(conns[i], []byte("x")) != (i < burstSize) {
			t.Errorf("write %d", i)
		}
	}
	b.Write()
	for _, c := range conns {
		c.Abandon()
	}
	e.Stop()
}
