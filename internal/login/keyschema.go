package login

import "herald/internal/redis/keyschema"

var listFamily = keyschema.Declare(keyschema.Family{
	Name: "logins:<sha256 of the user id>", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
	Doc: "keys of the user's cached logins, and `forgotten`, by time (µs)",
})
