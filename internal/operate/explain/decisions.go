package explain

import (
	"context"

	"herald/internal/notify"
)

// LastDecisions returns the reason of the newest decision to wait or skip on a channel, such as delivery.TurnedOff, for
// each of a user's notifications. It has no reason for a message that was attempted or resent. The notifications must
// not be in groups. It fails with redisx.ErrUnavailable.
func (j *Journal) LastDecisions(
	ctx context.Context, userID, channel string, ids []notify.ID,
) (map[notify.ID]string, error) {
	events, _, err := j.read(ctx, userID)
	reasons := map[notify.ID]string{}

	for _, id := range ids {
		var t trail

		t.sort(events, id)

		if len(t.records[channel]) == 0 && t.resends[channel].at.IsZero() {
			reasons[id] = t.notes[channel].Why
		}
	}

	return reasons, err
}
