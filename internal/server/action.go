package server

import (
	"errors"

	"github.com/gofiber/fiber/v2"

	"herald/internal/inbox"
	"herald/internal/notify"
)

// act is POST /inbox/action.
func (s *Server) act(c *fiber.Ctx) error {
	v, body, err := s.changed(c)
	if err != nil {
		return err
	}
	id, action, err := notify.ParseAction(body)
	if err != nil {
		return err
	}
	state, err := s.Broker.Boxes().Act(s.ctx, v.UserID, inbox.Device(v.SessionHandle), id, action)
	if err != nil {
		return err
	}
	return answerJSON(c, fiber.StatusOK, struct {
		ID     notify.ID `json:"id"`
		Action string    `json:"action"`
		inboxCounts
	}{id, action, countsOf(state)})
}

// actionTaken reports whether a response names the action of an earlier request, which the replicas may
// not have yet.
func actionTaken(_ *fiber.Ctx, err error) bool {
	_, taken := errors.AsType[*inbox.TakenError](err)
	return taken
}
