package digests

import (
	"fmt"
	"strings"

	"herald/internal/redis/keyschema"
)

// showWindow formats a pending digest for a user's data export. It is called for each field of the user's hash of
// windows, and shows only the fields that hold a closing time. The other fields are internal bookkeeping.
func showWindow(e keyschema.Entry) (any, error) {
	words := strings.Split(e.Name, " ")
	if len(words) != 2 {
		return nil, nil
	}

	return keyschema.Item{"channel": words[0], "digest": keyschema.Number(words[1]), "closesAt": keyschema.Time(keyschema.Number(e.Value))}, nil
}

func showMember(e keyschema.Entry) (any, error) {
	var channel string
	var window, id int64
	_, err := fmt.Sscan(e.Name, &channel, &window, &id)

	return keyschema.Item{"channel": channel, "digest": window, "notification": id}, err
}
