package fallback

import (
	"strings"

	"herald/internal/redis/keyschema"
)

func showResend(e keyschema.Entry) (any, error) {
	channel, id, _ := strings.Cut(e.Name, " ")
	requested, _, _ := strings.Cut(e.Value, " ")

	return keyschema.Item{"channel": channel, "notification": keyschema.Number(id), "requestedAt": keyschema.Time(keyschema.Number(requested))}, nil
}
