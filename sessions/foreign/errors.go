package foreign

import "herald/internal/redis/redisx"

// ErrUnavailable means that Redis did not respond in time, or rejected a command. Test for it with errors.Is.
// It is the same error as sessions.ErrUnavailable.
var ErrUnavailable = redisx.ErrUnavailable
