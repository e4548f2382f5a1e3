package recipients

import (
	"errors"
	"testing"
	"time"

	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

func TestQuietHoursFromAnImportOrAnOlderReleaseGetTheContactsZone(t *testing.T) {
	t.Parallel()

	ctx, rdb := t.Context(), redistest.Start(t).Client()
	s := NewStore(rdb, redisx.Keyspace{}, time.Minute)

	night := mustParse(t, `{"quietHours":{"from":"22:00","to":"07:00"}}`)
	midnightInTokyo := time.Date(2031, time.June, 1, 15, 0, 0, 0, time.UTC)
	contact := []Contact{{Email: "ana@example.com", Timezone: "Asia/Tokyo"}}

	for name, repair := range map[string]func(userID string) error{
		"the daily cleanup": func(userID string) error { return s.Renew(ctx, []string{userID}) },
		"an import":         func(userID string) error { return s.PutEach(ctx, []string{userID}, []Document{night})[0] },
		"a fallback": func(userID string) error {
			choice, _, err := s.ReadUser(ctx, userID, false)
			if !choice.QuietAt(midnightInTokyo) {
				t.Error("the first fallback is sent at night")
			}

			return err
		},
	} {
		err := errors.Join(
			s.PutContacts(ctx, []string{name}, contact),
			rdb.Set(ctx, s.Keys.Record(name), night.record(time.Now()), 0).Err(),
			repair(name),
		)

		// ReadEach sees only the record, as the publish script does.
		choices, errs := s.ReadEach(ctx, []string{name})
		if err != nil || errs[0] != nil || !choices[0].QuietAt(midnightInTokyo) || string(choices[0].json()) != string(night.json()) {
			t.Errorf("after %s: %+v, %v, %v", name, choices[0].QuietHours, err, errs[0])
		}
	}
}
