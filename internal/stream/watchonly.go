package stream

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"herald/hub"
	"herald/internal/base/random"
	"herald/internal/notify"
)

// This file serves the streams that have no notifications: visitors' streams, and raw event streams.

const visitorHello = `{"type":"hello","visitor":true,"connectionId":"%s","last":0,"read":0,"unread":0,"unseen":0,"ping":%d,"features":["%s"]}`

var liveFeatures = []string{"live", "live.append"}

// joinToWatch is join for a stream without notifications. Its socket never goes live.
func (st *stream) joinToWatch(a Admission, r receiver) {
	if !st.enter(a, r) {
		return
	}

	if st.sock.IsVisitor() {
		st.sock.Send("hello", fmt.Appendf(nil, visitorHello, random.Hex(12), st.s.o.Ping/time.Second, strings.Join(liveFeatures, `","`)))
	} else if st.s.Bus.Follow(st.s.ctx, a.UserID) != nil { // the node must hear of the user's logout
		r.unavailable()
		return
	}

	if len(a.Watches) > 0 {
		st.s.Watches.Open(st.s.ctx, st.sock, a.Watches)
	}

	r.live()
}

// rawFraming sends the strings in live frames as unnamed events. It needs a watch that has been answered, which gets a
// frame only if its list changes.
type rawFraming struct{ eventStreamFraming }

var (
	rawEvents hub.Framing = &rawFraming{}
	dataLines             = strings.NewReplacer("\r\n", "\ndata: ", "\r", "\ndata: ", "\n", "\ndata: ")
)

// Encode implements hub.Framing.
func (*rawFraming) Encode(m notify.Frame) (events []byte) {
	var frame struct {
		Seq     int64
		Reset   bool
		Message json.RawMessage
		Append  []json.RawMessage
	}

	if m.Event != "live" || json.Unmarshal([]byte(m.JSON), &frame) != nil {
		return heartbeat
	}

	var text strings.Builder
	for _, message := range append(frame.Append, frame.Message) {
		var part string
		_ = json.Unmarshal(message, &part) // it stays empty unless the message is a string
		text.WriteString(part)
	}

	if frame.Reset || frame.Append == nil {
		events = []byte("event: replace\ndata: \n\n")
	}

	return fmt.Appendf(events, "id: %d\ndata: %s\n\n", frame.Seq, dataLines.Replace(text.String()))
}
