package server

import (
	"net/http"

	"herald/internal/api/audit"
	"herald/internal/api/module"
	"herald/internal/redis/redisx"
)

// handle calls a module's handler, and logs the route's audit line. A rejected request has read and changed
// nothing, so it gets none.
func (s *Server) handle(route module.Route, r module.Request) (any, error) {
	if route.Audit == "" {
		return route.Handle(r)
	}

	audited := &auditedRequest{Request: r}
	if userID, err := r.UserParam(); err == nil {
		audited.users = []string{userID}
	}

	body, err := route.Handle(audited)
	if err == nil || translate(err).status >= http.StatusInternalServerError {
		audit.Entry{Action: route.Audit, By: r.Principal(), Users: audited.users, Failed: err != nil}.Log(s.o.Log)
	}

	return body, err
}

// auditedRequest is a request to a route with Audit.
type auditedRequest struct {
	module.Request
	users []string
}

func (r *auditedRequest) AuditUsers(userIDs ...string) { r.users = userIDs }

// HandleAdmin serves a request that the admin listener has admitted to a module's route, with the audit line, the
// wait for replicas and the errors of the API. It is not offered to programs.
func (s *Server) HandleAdmin(route module.Route, r module.Request) (any, *module.Problem) {
	body, err := s.handle(route, r)
	if err == nil && waitsForReplicas(route) && s.Broker.WaitsForReplicas() {
		err = s.Broker.AwaitReplicas(r.Context(), s.touchedByAdmin(route, r))
	}
	if err == nil {
		return body, nil
	}

	p := translate(err)
	if p == errInternal {
		s.o.Log.Error("request failed", "path", "/"+route.Admin, "error", err)
	}

	return nil, &module.Problem{Status: p.status, Code: p.code, Detail: p.detail, RetryAfter: p.retryAfter}
}

// touchedByAdmin is touched for a request to the admin listener.
func (s *Server) touchedByAdmin(route module.Route, r module.Request) redisx.SlotRange {
	if s.Broker.Single() {
		return redisx.AllSlots
	}
	if route.Slots != nil {
		return route.Slots(r)
	}
	if userID, err := r.UserParam(); err == nil {
		return redisx.UserSlot(userID)
	}

	return redisx.AllSlots
}
