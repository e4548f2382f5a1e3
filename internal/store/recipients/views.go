package recipients

import (
	"strings"

	"herald/internal/redis/family"
)

// This file says what a user's export shows of the keys in families.go.

func showPreferences(fields map[string]string) (any, error) { return documentOf(fields[""]) }

func showWorkspace(e family.Entry) (any, error) {
	d, err := documentOf(e.Value)

	return family.Item{"workspace": e.Name, "preferences": d}, err
}

// showContact also has a bounce that no longer suppresses the address, since that is still stored.
func showContact(fields map[string]string) (any, error) {
	item := family.Item{"email": fields["email"], "locale": fields["locale"], "timezone": fields["timezone"]}

	if bounce, err := family.Pick(fields[BounceField], []string{"detail"}, "at"); err == nil {
		item["lastBounce"] = bounce
	}

	return item, nil
}

// showUndo must not show the entry's name, which is the token.
func showUndo(e family.Entry) (any, error) {
	item, err := family.Pick(strings.TrimPrefix(e.Value, scheduleUndoVersion), []string{"muted", "documents"}, "until")
	item.Rename("documents", "changesByWorkspace")

	return item, err
}

func showMute(e family.Entry) (any, error) {
	mute := muteOf(e.Name, e.Score)

	return family.Item{"about": mute.About, "workspace": mute.Workspace, "mutedAt": family.Time(mute.At)}, nil
}
