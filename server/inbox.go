package server

import (
	"context"
	"strconv"

	"github.com/gofiber/fiber/v2"

	"herald/auth"
	"herald/broker"
	"herald/internal/inbox"
	"herald/notify"
)

// inbox is GET /inbox: a page of the notifications stored after an id, newest last, or
// before one, newest first.
func (s *Server) inbox(c *fiber.Ctx) error {
	v, err := s.visit(c, auth.OriginOptional, plainHTTP)
	if err != nil {
		return err
	}
	return s.showInbox(c, reader{userID: v.UserID})
}

// userInbox is GET /users/<id>/inbox: the same for backends.
func (s *Server) userInbox(c *fiber.Ctx) error {
	userID, err := userParam(c)
	if err != nil {
		return err
	}
	return s.showInbox(c, reader{userID: userID, backend: true})
}

func (s *Server) showInbox(c *fiber.Ctx, r reader) error {
	q, err := s.inboxQuery(c)
	if err != nil {
		return err
	}
	if err := s.readers.enter(c, r); err != nil {
		return err
	}
	s.contact(s.ctx, r.userID)
	page, err := s.Broker.List(s.ctx, r.userID, q)
	if !r.backend {
		s.chargeRead(r.userID, page.Entries, page.Bytes)
	}
	if err != nil {
		return err
	}
	size := 256
	for _, item := range page.Items {
		size += len(item.JSON) + len(`,"read":false,"archived":false,`)
	}
	return sendJSON(c, appendInbox(make([]byte, 0, size), page.Items, page.State, page.Next))
}

// appendInbox copies the frames into the answer byte for byte; encoding/json would
// re-encode them.
func appendInbox(b []byte, items []broker.Item, state broker.State, next notify.ID) []byte {
	b = append(b, `{"items":[`...)
	for i, item := range items {
		if i > 0 {
			b = append(b, ',')
		}
		if item.Marked {
			b = appendItem(b, item.JSON, item.Read, item.Archived)
		} else { // the read position tells
			b = append(b, item.JSON...)
		}
	}
	b = strconv.AppendInt(append(b, `],"room":`...), int64(state.Room), 10)
	if state.Oldest != 0 {
		b = strconv.AppendInt(append(b, `,"oldest":`...), int64(state.Oldest), 10)
		b = strconv.AppendInt(append(b, `,"expiresIn":`...), state.ExpiresIn.Milliseconds(), 10)
	}
	b = append(b, `,"last":`...)
	b = strconv.AppendInt(b, int64(state.Last), 10)
	b = append(b, `,"read":`...)
	b = strconv.AppendInt(b, int64(state.Read), 10)
	b = append(b, `,"unread":`...)
	b = strconv.AppendInt(b, int64(state.Unread), 10)
	b = append(b, `,"unseen":`...)
	b = strconv.AppendInt(b, int64(state.Unseen), 10)
	b = append(b, `,"next":`...)
	if next == 0 {
		return append(b, "null}"...)
	}
	return append(strconv.AppendInt(b, int64(next), 10), '}')
}

// appendItem appends a notification's frame with two further members.
func appendItem(b []byte, frame string, read, archived bool) []byte {
	b = append(append(b, frame[:len(frame)-1]...), `,"read":`...)
	b = append(strconv.AppendBool(b, read), `,"archived":`...)
	return append(strconv.AppendBool(b, archived), '}')
}

// inboxQuery reads the query. ?before= without a value begins with the newest.
func (s *Server) inboxQuery(c *fiber.Ctx) (q broker.Query, err error) {
	if q.Limit, err = pageLimit(c); err != nil {
		return q, err
	}
	archived := false
	q.Archived = &archived // others are not in the inbox any more
	if err := readFlag(c, "archived", &q.Archived); err != nil {
		return q, err
	}
	if err := readFlag(c, "unread", &q.Unread); err != nil {
		return q, err
	}
	if v := queryValues(c, "kind"); len(v) > 0 {
		q.Kind = v[0]
	}
	after, before := queryValues(c, "after"), queryValues(c, "before")
	q.NewestFirst = len(before) > 0
	switch {
	case len(after) > 0 && len(before) > 0:
		err = &notify.FieldError{Field: "before", Problem: "excludes after"}
	case len(before) > 0 && before[0] == "":
		q.From = notify.MaxID
	case len(before) > 0:
		q.From, err = inboxID("before", before[0])
	case len(after) > 0:
		q.From, err = inboxID("after", after[0])
	}
	return q, err
}

// readFlag reads a member of the query that is true or false. Without it flag stays.
func readFlag(c *fiber.Ctx, name string, flag **bool) error {
	v := queryValues(c, name)
	if len(v) == 0 {
		return nil
	}
	if v[0] != "true" && v[0] != "false" {
		return &notify.FieldError{Field: name, Problem: "must be true or false"}
	}
	is := v[0] == "true"
	*flag = &is
	return nil
}

func inboxID(name, text string) (notify.ID, error) {
	id, err := notify.ParseID(text)
	if err != nil {
		return 0, &notify.FieldError{Field: name, Problem: err.Error()}
	}
	return id, nil
}

// markRead is POST /inbox/read.
func (s *Server) markRead(c *fiber.Ctx) error { return s.moveUpTo(c, s.Broker.MarkRead) }

// markSeen is POST /inbox/seen.
func (s *Server) markSeen(c *fiber.Ctx) error {
	return s.moveUpTo(c, func(ctx context.Context, userID, _ string, upTo notify.ID) (broker.State, error) {
		return s.Broker.MarkSeen(ctx, userID, upTo)
	})
}

func (s *Server) moveUpTo(c *fiber.Ctx, move func(ctx context.Context, userID, device string, upTo notify.ID) (broker.State, error)) error {
	return s.changeInbox(c, func(userID, device string, body []byte) (broker.State, error) {
		upTo, err := notify.ParseUpTo(body)
		if err != nil {
			return broker.State{}, err
		}
		return move(s.onlyCounts(), userID, device, upTo)
	})
}

// acknowledge is POST /inbox/ack.
func (s *Server) acknowledge(c *fiber.Ctx) error {
	v, body, err := s.changed(c)
	if err != nil {
		return err
	}
	ack, err := notify.ParseAck(body)
	if err != nil {
		return err
	}
	upTo, err := s.Broker.AcknowledgeRange(s.ctx, v.UserID, broker.Device(v.SessionHandle), ack)
	if err != nil {
		return err
	}
	return answerJSON(c, fiber.StatusOK, struct {
		Acknowledged notify.ID `json:"acknowledged"`
	}{upTo})
}

// mark is POST /inbox/state.
func (s *Server) mark(c *fiber.Ctx) error {
	return s.changeInbox(c, func(userID, device string, body []byte) (broker.State, error) {
		m, err := notify.ParseMarkRequest(body)
		if err != nil {
			return broker.State{}, err
		}
		s.chargeMarks(userID, len(m.IDs))
		return s.Broker.Mark(s.onlyCounts(), userID, device, m)
	})
}

// onlyCounts is the context of the changes that changeInbox responds to.
func (s *Server) onlyCounts() context.Context { return inbox.Needs{OnlyCounts: true}.Context(s.ctx) }

// changeInbox changes the inbox of the user who asks, and answers with the new counts.
func (s *Server) changeInbox(c *fiber.Ctx, change func(userID, device string, body []byte) (broker.State, error)) error {
	v, body, err := s.changed(c)
	if err != nil {
		return err
	}
	state, err := change(v.UserID, broker.Device(v.SessionHandle), body)
	if err != nil {
		return err
	}
	return answerJSON(c, fiber.StatusOK, struct {
		Read   notify.ID `json:"read"`
		Unread int       `json:"unread"`
		Unseen int       `json:"unseen"`
	}{state.Read, state.Unread, state.Unseen})
}
