package fallback

import (
	"strings"

	"herald/internal/redis/family"
)

// This file says what a user's export shows of the keys in families.go.

func showResend(e family.Entry) (any, error) {
	channel, id, _ := strings.Cut(e.Name, " ")
	requested, _, _ := strings.Cut(e.Value, " ")

	return family.Item{"channel": channel, "notification": family.Number(id), "requestedAt": family.Time(family.Number(requested))}, nil
}
