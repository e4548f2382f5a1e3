package sessions

import "herald/internal/redis/redisx"

// ErrUnavailable means that Redis did not respond in time, or rejected a command. Test for it with errors.Is.
var ErrUnavailable = redisx.ErrUnavailable
