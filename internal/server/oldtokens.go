package server

import (
	"cmp"
	"errors"

	"github.com/gofiber/fiber/v2"

	"herald/auth"
	"herald/internal/inbox/history"
	"herald/limiter"
)

// checkLogout rejects a token that was issued before its user's last logout.
func (s *Server) checkLogout(p auth.Principal) error {
	if p.Method != auth.MethodJWT || s.Logouts == nil {
		return nil
	}

	return s.Logouts.CheckUser(s.ctx, p)
}

// checkBackendLogout is checkLogout for a backend's route.
func (s *Server) checkBackendLogout(p auth.Principal) error {
	if p.Method != auth.MethodJWT || s.Logouts == nil {
		return nil
	}

	return s.Logouts.CheckBackend(s.ctx, p)
}

// CheckLogout implements api.LogoutChecker.
func (r fiberRequest) CheckLogout() error {
	p := r.Principal()

	err := r.s.checkLogout(p)
	if err != nil && !errors.Is(err, auth.ErrCredentials) {
		return p.CheckLogout(r.s.Logouts.Recent(p.UserID))
	}

	return err
}

// rejectToken returns the response to a token for which checkLogout has returned err. A token from before a logout
// counts toward the address's limit, as an expired one does. If the request is for a stream, the user's timeline says why
// it was rejected.
func (s *Server) rejectToken(c *fiber.Ctx, creds auth.Credentials, userID string, over transportKind, err error) error {
	why := history.LoggedOut

	if errors.Is(err, auth.ErrCredentials) {
		token, _ := creds.Deciding()
		decision := s.Refused.Refused(s.ctx, limiter.Subject(s.clientIP(c)), token)
		err = cmp.Or(s.limited(c, decision), err)
	} else if over != plainHTTP {
		err = cmp.Or(s.unserved(), err) // that error names Redis's fault
		why = translate(err).code
	}

	if over != plainHTTP {
		s.History.Add(history.Event{What: history.Refused, UserID: userID, Why: why})
	}

	return err
}
