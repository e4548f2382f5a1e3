package stream

import (
	"strconv"

	"herald/hub"
	"herald/internal/inbox/history"
	"herald/internal/notify"
)

// Transport names for people how a client is connected.
func Transport(f hub.Framing) string {
	switch f {
	case webSocket, libraryCommands:
		return "WebSocket"
	case eventStream, rawEvents:
		return "event stream"
	}
	return "polling"
}

// remember notes why a connection has ended. A poll that was answered is no event, and visitors have no history.
func (s *Streams) remember(sock *hub.Socket) {
	v := sock.View()
	if sock.IsVisitor() || v.Framing == pollFrames && v.Code < notify.CloseExpired {
		return
	}
	why := history.Lost
	switch {
	case v.Code != 0:
		why = strconv.Itoa(int(v.Code))
	case v.Dead:
		why = history.Dead
	}
	s.o.History.Add(history.Event{
		What: history.Closed, UserID: sock.UserID, Why: why, ID: v.Position, Opened: v.Opened, Session: v.Session, Via: Transport(v.Framing), Resumed: v.Resumed,
		First: v.First,
	})
}
