package mobile

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"regexp"

	"herald/internal/delivery"
)

// tagOf names what a push stands for, so that it replaces only the earlier pushes of that digest, group or item. A
// tag includes the user, because a phone keeps its former user's pushes. A publisher's collapse key without a workspace
// stays as it is, as release 0.4.0 sends it. series is false if only a retry has the same tag.
func tagOf(m delivery.Message, c delivery.Content) (tag string, series bool) {
	switch {
	case m.Digest != nil:
		return hashed(fmt.Sprint(m.UserID, "\x00digest ", m.Digest.Window)), true
	case c.Group != nil: // the frame's collapse key stands for the group's key and workspace
		return hashed(m.UserID + "\x00group " + m.PushKey(c.CollapseKey)), true
	case c.CollapseKey == "":
		return hashed(fmt.Sprint(m.UserID, "\x00item ", m.ID)), false
	case appleCollapseID.MatchString(c.ScopedKey()):
		return c.CollapseKey, true
	}
	return hashed(c.ScopedKey()), true
}

var appleCollapseID = regexp.MustCompile(`^[!-~]{1,64}$`)

func hashed(s string) string {
	sum := sha256.Sum256([]byte(s))
	return base64.RawURLEncoding.EncodeToString(sum[:24])
}
