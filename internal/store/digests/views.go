package digests

import (
	"fmt"
	"strings"

	"herald/internal/redis/family"
)

// This file says what a user's export shows of the keys in families.go.

// showWindow skips all fields but the time when a window closes. They only index its members and receivers.
func showWindow(e family.Entry) (any, error) {
	words := strings.Split(e.Name, " ")
	if len(words) != 2 {
		return nil, nil
	}

	return family.Item{"channel": words[0], "digest": family.Number(words[1]), "closesAt": family.Time(family.Number(e.Value))}, nil
}

func showMember(e family.Entry) (any, error) {
	var channel string
	var window, id int64
	_, err := fmt.Sscan(e.Name, &channel, &window, &id)

	return family.Item{"channel": channel, "digest": window, "notification": id}, err
}
