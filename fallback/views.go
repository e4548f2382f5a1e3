package fallback

import (
	"strings"

	"herald/internal/redis/family"
)

// This file says what a user's export shows of the keys in families.go.

func showPostponed(e family.Entry) (any, error) {
	channel, it := parsePostponed("", e.Name)

	return family.Item{"channel": channel, "queuedAt": family.Time(it.Added), "givenUpAt": family.Time(int64(e.Score))}, nil
}

func showResend(e family.Entry) (any, error) {
	channel, id, _ := strings.Cut(e.Name, " ")
	requested, _, _ := strings.Cut(e.Value, " ")

	return family.Item{"channel": channel, "notification": family.Number(id), "requestedAt": family.Time(family.Number(requested))}, nil
}
