package stream

import (
	"herald/hub"
	"herald/internal/inbox"
	"herald/internal/stream/transport"
)

// Client is a client to serve over WebSocket: its connection, the handshake's answer, and what the
// server has found out about it.
type Client struct {
	Conn transport.Conn
	Head []byte
	Admission
}

// OpenWebSockets is OpenWebSocket for several clients. It reads their positions in one round trip, and
// writes the answers with few system calls.
func (s *Streams) OpenWebSockets(clients []Client) {
	list := make([]*opening, 0, len(clients))
	defer func() {
		for _, o := range list {
			o.abandon()
		}
	}()
	joined, users := make([]*opening, 0, len(clients)), make([]string, 0, len(clients))
	for _, c := range clients {
		o := s.begin(c.Conn, c.Conn, c.Head, c.Admission, webSocket, &webSocketStream{})
		list = append(list, o)
		if o.base().enter(o.a, o.receiver) {
			joined, users = append(joined, o), append(users, c.UserID)
		}
	}
	states, err := s.states(users)
	for i, o := range joined {
		if o.late = err != nil || states[i] == nil; !o.late { // one user may be the cause of err
			o.base().greet(o.a, *states[i], nil, o.receiver)
		}
	}
	s.start(list)
}

// states subscribes to the users' messages and then reads their states.
func (s *Streams) states(users []string) ([]*inbox.State, error) {
	if err := s.Bus.FollowEach(s.ctx, users); err != nil {
		return nil, err
	}
	s.o.Contact(s.ctx, users...)
	return s.Boxes.StateEach(s.ctx, users)
}

// start writes the answers and begins to read. Late clients get theirs later.
func (s *Streams) start(list []*opening) {
	sockets := make([]*hub.Socket, 0, len(list))
	for _, o := range list {
		if !o.late {
			sockets = append(sockets, o.base().sock)
		}
	}
	s.Hub.Uncork(sockets)
	for _, o := range list {
		if o.late {
			o.started = true // by the copy, which has its own goroutine
			o.base().background((&opening{receiver: o.receiver, conn: o.conn, a: o.a}).startLate)
		} else if err := o.start(nil); err != nil {
			s.o.Log.Debug("a connection cannot be read", "error", err)
		}
	}
}

// startLate reads the user's state alone, and starts the stream.
func (o *opening) startLate() {
	defer o.abandon()
	st := o.base()
	state, err := st.subscribe(o.a.UserID)
	st.greet(o.a, state, err, o.receiver)
	st.sock.Uncork()
	_ = o.start(nil)
}
