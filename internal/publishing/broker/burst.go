package broker

import (
	"context"

	"herald/internal/notify"
)

// frameOverhead is about how many bytes an announcement has besides notify.Draft.Volume and its labels.
const frameOverhead = 160

// announcedBytes estimates how much Redis sends to a subscriber who hears all of the drafts.
func announcedBytes(drafts []notify.Draft) (bytes int) {
	for i := range drafts {
		d := &drafts[i]
		labels := len(d.UserID) + len(d.Kind) + len(d.CollapseKey) + len(d.Workspace) + len(d.About) + len(d.Ref) + len(d.TraceParent)
		bytes += frameOverhead + labels + d.Volume()

		// A group's frame also lists earlier actors, whom only Redis knows. One such frame is small in any case.
		if d.Group != nil && len(drafts) > 1 {
			bytes += notify.MaxShownActorsBytes
		}
	}

	return bytes
}

// needsRoom reports whether a job must call reserve. If not, the job has been counted.
func (b *Broker) needsRoom(j *Job) bool {
	return !b.bus.Admit(announcedBytes(j.Drafts))
}

// reserve is pubsub.Bus.Reserve for a job. It must be called before the job waits for its bulk turn, or small jobs would
// queue behind one that is waiting for room.
func (b *Broker) reserve(ctx context.Context, j *Job) (release func(), _ error) {
	only := b.shards.Only()
	if only == nil {
		return b.bus.Reserve(ctx, announcedBytes(j.Drafts))
	}

	err := only.refuseIfSilent()
	if err != nil {
		return nil, err
	}

	release, err = b.bus.Reserve(ctx, announcedBytes(j.Drafts))
	if err != nil {
		return nil, only.refused(err)
	}

	return release, nil
}
