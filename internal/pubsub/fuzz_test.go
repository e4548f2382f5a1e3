package pubsub

import (
	"encoding/json"
	"testing"

	"herald/internal/notify"
)

// FuzzMessage: any program with access to Redis can publish. What reaches a client has a valid user
// and is JSON, unless it begins as the frames of this program do.
func FuzzMessage(f *testing.F) {
	for _, seed := range [][2]string{
		{"user:42:events", `{"a":1}`}, {"user:auth0%7C1:events", notify.StoredHead + `17,"prev":16,"ts":99,"message":1}`},
		{"user:auth0|1:events", `"x"`}, {"user:!read:1:events", `a%7Cb {"type":"read","upTo":17}`},
		{"user:!other:events", ""}, {"user::events", "1"}, {"user:{42}:events", `!{"type":"update","id":1}`},
	} {
		f.Add(seed[0], seed[1])
	}
	b := newBus(nil, Options{Node: "own node"})
	f.Fuzz(func(t *testing.T, ch, payload string) {
		deliver := func(userID string, frame notify.Frame) {
			_, _, stored := notify.ParseStored(payload)
			if !notify.ValidUserID(userID) || frame.Event == "" || !stored && !notify.IsEphemeral(payload) && !json.Valid([]byte(frame.JSON)) {
				t.Errorf("%q on %q sends %+v to %q", payload, ch, frame, userID)
			}
		}
		r := &receiver{Bus: b, h: Handlers{Deliver: deliver}}
		r.channelMessage(ch, payload)
		if tag, ok := r.names.cutSharded(ch); ok {
			if userID, valid := r.readUserID(tag); valid {
				r.message(userID, payload)
			}
		}
	})
}

// FuzzServerInfo covers the text in which a server describes itself.
func FuzzServerInfo(f *testing.F) {
	f.Add("# Server\r\nredis_version:5.0.1\r\nredis_mode:cluster\r\n")
	f.Fuzz(func(_ *testing.T, text string) { examine(text, false) })
}
