package server

import (
	"cmp"
	"time"

	"github.com/gofiber/fiber/v2"

	"herald/internal/server/admin"
)

// live is GET /health/live: the process runs.
func (s *Server) live(c *fiber.Ctx) error {
	return answerJSON(c, fiber.StatusOK, map[string]string{"status": "ok"})
}

// ready is GET /health/ready: 200 if a load balancer should send clients to this node.
func (s *Server) ready(c *fiber.Ctx) error {
	if err := s.readiness(); err != nil {
		return err
	}
	body := map[string]any{"status": "ok"}
	if sick := s.Broker.Bus().SickShards(); len(sick) > 0 {
		body["sickShards"] = sick
	}
	return answerJSON(c, fiber.StatusOK, body)
}

func (s *Server) readiness() error {
	if s.draining() {
		return errDraining
	}

	// Some modules report an outage only once the node has subscribed. If they were asked first, the node could
	// subscribe in between, and count as ready.
	unserved := s.unserved()
	if cause := s.outageCause(); cause != "" {
		return unavailable(cause)
	}
	if unserved != nil {
		return unserved
	}

	if t := s.Broker.Bus().Trouble(); t != nil {
		return unavailable(t.Cause)
	}
	return nil
}

// outageCause returns what a module knows about why Redis fails, or "".
func (s *Server) outageCause() string {
	for _, m := range s.features {
		if m.Outage != nil {
			if cause := m.Outage(); cause != "" {
				return cause
			}
		}
	}
	return ""
}

func (s *Server) draining() bool { return s.leaving.Load() || s.Hub.Draining() }

// unserved returns why this node cannot serve streams, nil if it can.
func (s *Server) unserved() error {
	if t := s.Broker.Bus().Trouble(); t != nil && !t.Reads {
		return unavailable(t.Cause)
	}
	switch cause := s.Broker.Bus().Cause(); {
	case s.Broker.Bus().HearsSome():
		return nil
	case cause != "":
		return unavailable(errNotSubscribed.detail + ": " + cause)
	}
	return errNotSubscribed
}

func unavailable(detail string) *problem {
	return &problem{status: 503, code: "unavailable", detail: detail, retryAfter: 1}
}

// Readiness returns the error code and detail of GET /health/ready, "" if the node is
// ready.
func (s *Server) Readiness() (code, detail string) {
	if err := s.readiness(); err != nil {
		p := translate(err)
		return p.code, p.detail
	}
	return "", ""
}

// Counters returns what the server has counted since its start.
func (s *Server) Counters() admin.Counters {
	return admin.Counters{
		Started: s.started, Refused: s.errorCounts.byStatus(), Cookies: s.cookieRefusals.byReason(), Panics: s.panics.Load(), Overloaded: s.overloaded.Load(),
		Tickets:   map[string]uint64{"accepted": s.ticketCounts.accepted.Load(), "refused": s.ticketCounts.refused.Load()},
		Rejected:  s.rejected.Load(),
		Pipelined: s.pipelined.Load(),
		Resumes:   s.Streams.Resumes(),
	}
}

// health is GET /health: the state of the node, for people. It answers 200 while the
// process runs; load balancers use /health/ready.
func (s *Server) health(c *fiber.Ctx) error {
	sockets, users := s.Hub.Count()
	status, _ := s.Readiness()
	health := map[string]any{
		"status":        cmp.Or(status, "ok"),
		"version":       s.o.Version,
		"uptimeSeconds": int(time.Since(s.started) / time.Second),
		"subscribed":    s.Broker.Bus().Hears(),
		"draining":      s.draining(),
		"connections":   sockets,
		"users":         users,
	}
	for _, m := range s.features {
		if m.Health != nil {
			m.Health(health)
		}
	}
	return answerJSON(c, fiber.StatusOK, health)
}
