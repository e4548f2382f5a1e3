package stream

import (
	"bytes"
	"io"
	"slices"
	"testing"
	"unsafe"
)

// Each idle WebSocket has one. Go rounds its size up to 80 bytes; the next step is 96.
func TestAStreamIsSmall(t *testing.T) {
	if size := unsafe.Sizeof(webSocketStream{}); size > 80 {
		t.Errorf("a webSocketStream has %d bytes", size)
	}
}

func TestAClosedClientCannotSendWithoutEnd(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		c := n.open(n.streams.OpenWebSocket, Admission{})
		invalid := make([]byte, maxDiscarded/2)
		c.write(invalid)
		if _, err := c.conn.Write(append(invalid, invalid...)); err == nil {
			t.Error("the gateway reads all of it")
		}
	})
}

// On a real clock a starved gateway would reach messageTimeout before the last fragment.
func TestAThousandPingsMayInterruptAMessage(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		c := n.connect(Admission{})
		c.expect("hello 0")
		pings := bytes.Repeat(clientFrame(finBit|opPing, "p"), 1000)
		c.write(slices.Concat(clientFrame(opText, `{"typ`), pings, clientFrame(finBit|opContinuation, `e":"ping"}`)))
		want := bytes.Repeat([]byte{finBit | opPong, 1, 'p'}, 1000)
		got := make([]byte, len(want))
		if size, err := io.ReadFull(c.r, got); !bytes.Equal(got, want) {
			t.Fatalf("got %q (%v), want 1,000 pongs", got[:size], err)
		}
		c.expect("pong")
		n.publish()
		c.expect("1")
	})
}
