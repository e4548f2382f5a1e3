package stream

import (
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
