package hub

import (
	"time"

	"herald/internal/notify"
)

// View is what an operator sees of a socket.
type View struct {
	Session  string // handle of the session that authenticated it; "" for a token
	Framing  Framing
	Opened   time.Time
	Position notify.ID // it was sent everything up to here, or has it waiting; 0: unknown, it never was live
	First    notify.ID // it was sent nothing before this id; 0 with Position
	Waiting  int       // bytes that the peer has not taken yet
	Resumed  bool      // the client named the last notification that it had
	Live     bool      // it gets what is announced; otherwise it still reads the log, or is closing

	Code notify.CloseCode // of its goodbye; 0: none
	Dead bool             // it ended because the peer was silent for too long, or took no byte
}

// View returns the socket's state. It may be called after the socket has left.
func (s *Socket) View() View {
	now := time.Now().UnixMilli()
	opened := now - int64(uint32(now)-s.opened)
	v := View{Session: s.Session, Framing: s.framing, Resumed: s.Resumed, Opened: time.UnixMilli(opened)}
	if u := s.user; u != nil {
		u.mu.Lock()
		if v.Live = s.live || u.parked[s] != nil; s.settled {
			v.First, v.Position = s.first, s.last
		}
		u.mu.Unlock()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	v.Waiting, v.Code, v.Dead = s.queue.size(), s.why.code(), s.why == peerDead
	return v
}

// Views returns the state of each of the user's sockets on this node.
func (h *Hub) Views(userID string) []View {
	u := h.user(userID)
	if u == nil {
		return nil
	}
	u.mu.Lock()
	sockets := append([]*Socket(nil), u.sockets...)
	u.mu.Unlock()
	views := make([]View, len(sockets))
	for i, s := range sockets {
		views[i] = s.View()
	}
	return views
}
