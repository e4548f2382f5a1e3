package server

import (
	"errors"
	"slices"

	"github.com/gofiber/fiber/v2"

	"herald/auth"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/server/api"
	"herald/sessions"
)

// This file makes requests wait for Redis's replicas, so that a failover does not undo what they have
// changed. Publishes wait in the broker and the schedule, in the round trip that stores them.

// confirmed holds back a handler's response until the replicas have the state that it reports, and
// replaces it by 503 if they do not confirm that in time.
//
// A response that says that something is gone waits too: an earlier attempt may have removed it on the
// primary alone.
func (s *Server) confirmed(r route, handle fiber.Handler) fiber.Handler {
	if !waitsForReplicas(r) {
		return handle
	}
	return func(c *fiber.Ctx) error {
		err := handle(c)
		if !s.Broker.WaitsForReplicas() {
			return err
		}
		if err != nil && !reportsState(err) && (r.gone == nil || !r.gone(c, err)) {
			return err
		}
		for _, slots := range s.touched(c, r) {
			if unconfirmed := s.Broker.AwaitReplicas(s.ctx, slots); unconfirmed != nil {
				c.Response().Header.DelAllCookies() // a logout needs its cookie for the retry
				return unconfirmed
			}
		}
		return err
	}
}

// reportsState reports whether an error says that something is gone, or that a mute was applied without its workspace.
func reportsState(err error) bool {
	p := translate(err)

	return p.status == fiber.StatusNotFound || p.code == "workspace_required"
}

func waitsForReplicas(r route) bool {
	method := r.method()
	return r.Confirm || (method != fiber.MethodGet && method != fiber.MethodPost)
}

// loggedOut reports whether a logout names a session that is gone. It gets 401 then, because it names
// its session by the cookie.
func (s *Server) loggedOut(c *fiber.Ctx, err error) bool {
	return errors.Is(err, auth.ErrCredentials) && len(s.cookieHandles(c)) > 0
}

// writtenKey is the key in fiber.Ctx.Locals of the slots that a handler has passed to module.WroteTo.
type writtenKey struct{}

func (r fiberRequest) WroteTo(slots []redisx.SlotRange) { r.c.Locals(writtenKey{}, slots) }

// touched returns the slots of a Redis Cluster in which a request may have written; see module.Route.Slots.
func (s *Server) touched(c *fiber.Ctx, r route) []redisx.SlotRange {
	all := []redisx.SlotRange{redisx.AllSlots}
	store, _ := s.Sessions.(api.SessionSlots)
	written, told := c.Locals(writtenKey{}).([]redisx.SlotRange)
	switch userID, _ := userParam(c); {
	case s.Broker.Single():
		return all
	case told:
		return written
	case r.Slots != nil:
		return []redisx.SlotRange{r.Slots(fiberRequest{s: s, c: c})}
	case notify.ValidUserID(userID):
		return []redisx.SlotRange{redisx.UserSlot(userID)}
	}
	var list []redisx.SlotRange // of the user's own API
	for _, handle := range s.cookieHandles(c) {
		if slots := store.SlotsOfSession(handle); !slices.Contains(list, slots) {
			list = append(list, slots)
		}
	}
	if userID := principal(c).UserID; userID != "" {
		list = append(list, redisx.UserSlot(userID))
	}
	if len(list) == 0 {
		return all
	}
	return list
}

// cookieHandles returns the handles of the request's cookies that could be sessions of the gateway.
func (s *Server) cookieHandles(c *fiber.Ctx) (handles []string) {
	if _, own := s.Sessions.(api.SessionSlots); !own {
		return nil
	}
	for _, cookie := range auth.CookieValues(values(c, "Cookie"), s.o.Cookie) {
		if sessions.ValidID(cookie.Value) {
			handles = append(handles, sessions.Handle(cookie.Value))
		}
	}
	return handles
}
