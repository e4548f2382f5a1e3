package push

import (
	"encoding/json"

	"herald/notify"
)

// leastBody is how many bytes of a message a group's actors leave to the body.
const leastBody = 512

// group is the field of that name in a notification's frame.
type group struct {
	Key        string         `json:"key"`
	Count      int            `json:"count"`
	ActorCount int            `json:"actorCount"`
	Actors     []notify.Actor `json:"actors"`
}

// addGroup puts a frame's group into the payload, which has no body yet. If there is too little room, it
// leaves out the avatars, and then actors, the oldest first.
func (p *payload) addGroup(field json.RawMessage, body string) {
	g := new(group)
	if json.Unmarshal(field, g) != nil {
		return
	}
	p.Notification.Data.Group = g
	tooLong := func() bool { return len(marshal(p))+len(`,"body":""`)+min(len(body), leastBody) > maxPayload }
	if tooLong() {
		for i := range g.Actors {
			g.Actors[i].Avatar = ""
		}
	}
	for len(g.Actors) > 0 && tooLong() {
		g.Actors = g.Actors[:len(g.Actors)-1]
	}
}
