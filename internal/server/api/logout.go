package api

import (
	"context"

	"herald/auth"
	"herald/internal/server/api/module"
)

// LogoutResult is the response to POST /users/<id>/logout.
type LogoutResult struct {
	Revoked       int  `json:"revoked"`
	AppLoginsKept bool `json:"appLoginsKept,omitempty"`
}

// Logout serves POST /users/<id>/logout with logOut.
func Logout(logOut func(ctx context.Context, userID string) (LogoutResult, error)) module.Module {
	handle := func(r module.Request, userID string) (any, error) {
		result, err := logOut(r.Context(), userID)

		return struct {
			LogoutResult
			warned
		}{result, warnOfUser(userID)}, err
	}

	return module.Module{Routes: []module.Route{{
		Pattern: "POST /users/:user/logout", Guard: module.Backend(auth.ScopeSessions), Handle: module.OfUser(handle),
		Audit: "logout", Confirm: true, NoBody: true, Slots: module.AllSlots,
		Advice: "this route logs the user out everywhere; to end one session, use DELETE /sessions/:handle",
	}}}
}

// LogoutChecker is implemented by requests on the public listener.
type LogoutChecker interface {
	// CheckLogout fails with auth.ErrCredentials if the request's token is from before its user's last logout. If Redis
	// cannot tell, only the logouts that this node has heard of count.
	CheckLogout() error
}
