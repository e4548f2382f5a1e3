package explain

import "context"

// LastComplaint is recipients.Store.LastComplaint. It fails with redisx.ErrUnavailable.
func (j *Journal) LastComplaint(ctx context.Context, userID string) (int64, error) {
	events, _, err := j.read(ctx, userID)
	for _, e := range events {
		if e.What == complained {
			return e.At.UnixMilli(), nil
		}
	}

	return 0, err
}
