package inbox

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"herald/internal/redis/keyschema"
)

func showState(fields map[string]string) (any, error) {
	number := func(name string) int64 { return keyschema.Number(fields[name]) }

	return keyschema.Item{
		"newestNotification": number("last"), "notificationsEverStored": number("seq"),
		"readUpTo": number("read"), "readAt": keyschema.Time(number("readAt")),
		"seenUpTo": number("seen"), "seenAt": keyschema.Time(number("seenAt")),
		"changedAt": keyschema.Time(number("changed")),
	}, nil
}

// ShowCopy formats one record for a user's data export. The record says that the user was sent a copy of a broadcast
// (see broker.Copy.Key). ShowCopy skips a record whose name contains a dot, because that is for a later revision of a
// broadcast.
func ShowCopy(e keyschema.Entry) (any, error) {
	if strings.Contains(e.Name, ".") {
		return nil, nil
	}

	at := int64(e.Score)

	return keyschema.Item{"broadcast": e.Name, "at": keyschema.Time(at), "skipped": float64(at) != e.Score}, nil
}

// DeviceLabel returns a label that tells a user's devices apart. A device's name may contain the handle of a session,
// so the label shows only a short hash of such a name.
func DeviceLabel(device string) string {
	if device == "" || device == Device("") {
		return device
	}

	sum := sha256.Sum256([]byte(device))

	return "session " + hex.EncodeToString(sum[:3])
}
