package auth

// ErrNoLogin is ErrCredentials for cookies of which the app says that they log nobody in.
var ErrNoLogin = refuse(ErrCredentials, "not logged in to the app")

// HasToken reports whether the request has a JWT, valid or not, in any place.
func (c Credentials) HasToken() bool {
	return c.Bearer.Present || c.Query.Present || c.Subprotocol.Present
}
