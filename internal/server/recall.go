package server

import (
	"github.com/gofiber/fiber/v2"

	"herald/internal/notify"
	"herald/internal/publishing/revise"
)

// recallNotification is DELETE /users/<id>/notifications/<nid>.
func (s *Server) recallNotification(c *fiber.Ctx) error {
	userID, id, err := notificationParams(c)
	if err != nil {
		return err
	}
	wholeGroup, err := notify.ParseOnly(queryValues(c, "only"))
	if err != nil {
		return err
	}
	recall := s.Broker.RecallEvent
	if wholeGroup {
		recall = s.Broker.Boxes().RecallGroup
	}
	found, err := recall(s.ctx, userID, id)
	if err != nil {
		return err
	}
	if !found {
		return errNoNotification
	}
	return answerRecalled(c, 1)
}

// recallWorkspace is DELETE /users/<id>/inbox.
func (s *Server) recallWorkspace(c *fiber.Ctx, r reader) error {
	sel, err := selection(c)
	switch {
	case err != nil:
		return err
	case sel == nil || sel.Workspace == "":
		return &notify.FieldError{Field: "workspace", Problem: "is required"}
	}

	reviser := revise.Reviser{Broker: s.Broker, Schedule: s.Schedule, History: s.History}
	result, err := reviser.Recall(s.ctx, r.userID, &notify.Selection{Workspace: sel.Workspace, Exact: true})
	if err != nil {
		return err
	}

	return answerRecalled(c, result.Changed, notify.Names{Workspace: sel.Workspace}.Warnings()...)
}

func answerRecalled(c *fiber.Ctx, n int, warnings ...string) error {
	return answerJSON(c, fiber.StatusOK, struct {
		Recalled int      `json:"recalled"`
		Warnings []string `json:"warnings,omitempty"`
	}{n, warnings})
}
