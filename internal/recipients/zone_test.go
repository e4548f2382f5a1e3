package recipients

import (
	"context"
	"errors"
	"slices"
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

func TestFetchedQuietHoursKeepTheZoneThatTheContactLoses(t *testing.T) {
	t.Parallel()

	ctx := t.Context()
	s := NewStore(redistest.Start(t).Client(), redisx.Keyspace{}, time.Minute)
	s.Fetch = func(_ context.Context, userID string) (Preferences, error) {
		switch userID {
		case "quiet":
			return Preferences{QuietHours: &QuietHours{From: "22:00", To: "07:00"}}, nil
		case "down":
			return Preferences{}, errDown
		}

		return Preferences{}, nil
	}

	userIDs := []string{"quiet", "down", "other"}
	for _, zone := range []string{"Asia/Tokyo", ""} {
		err := s.PutContacts(ctx, userIDs, slices.Repeat([]Contact{{Email: "ana@example.com", Timezone: zone}}, len(userIDs)))
		if err != nil {
			t.Fatal(err)
		}
	}

	for userID, want := range map[string]string{"quiet": "Asia/Tokyo", "down": "Asia/Tokyo", "other": ""} {
		zone, err := s.StoredZone(ctx, userID)
		if zone != want || err != nil {
			t.Errorf("%s: %q, %v", userID, zone, err)
		}
	}
}
