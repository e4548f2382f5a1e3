package publishing

import (
	"context"
	"encoding/json"
	"regexp"
	"strings"

	"herald/internal/publishing/schedule"
)

// Erase removes a user's id from what is kept of requests with an idempotency key that scheduled
// notifications: a repetition gets schedule.ErasedID in its place. It fails with redisx.ErrUnavailable.
func (p *Publisher) Erase(ctx context.Context, userID string) error {
	return p.Schedule.Erase(ctx, userID, func(answer string) string { return answerWithout(answer, userID) })
}

// naming matches the members of an answer that name a user.
var naming = regexp.MustCompile(`"(userId|scheduled)":("(?:[^"\\]|\\.)*")`)

// answerWithout returns the answer to a publish without the user's id.
func answerWithout(answer, userID string) string {
	return naming.ReplaceAllStringFunc(answer, func(member string) string {
		name, text, _ := strings.Cut(member, ":")
		var value string
		if json.Unmarshal([]byte(text), &value) != nil {
			return member
		}
		if name == `"userId"` && value == userID {
			return name + `:"` + schedule.ErasedID + `"`
		}
		if without := schedule.IDWithout(value, userID); without != value {
			return name + `:"` + without + `"`
		}
		return member
	})
}
