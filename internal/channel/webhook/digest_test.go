package webhook

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"herald/internal/delivery"
	"herald/internal/delivery/outbox"
)

func TestADigestsEventListsWhatFits(t *testing.T) {
	t.Parallel()
	rdb := client(t)
	s := New(rdb, Options{Outbox: outbox.Options{Budget: patience}})
	for user, c := range map[string]struct{ size, listed int }{"small": {100, 50}, "large": {maxListed / 4, 4}, "huge": {maxListed + 1, 1}} {
		frame := `"` + strings.Repeat("x", c.size-2) + `"`
		m := delivery.Message{UserID: user, ID: 7, Frame: frame, Digest: &delivery.Digest{Window: 3, Count: 60, Frames: slices.Repeat([]string{frame}, 50)}}
		if _, err := s.Channel(func(string) string { return "" }).Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		_, body, _ := strings.Cut(strings.Join(rdb.HVals(t.Context(), s.outbox.ItemsKey(user)).Val(), ""), "\n")
		var e struct {
			Data struct {
				ID     int
				Digest struct {
					Window, Count int
					Notifications []string
				}
			}
		}
		err := json.Unmarshal([]byte(body), &e)
		if d := e.Data.Digest; err != nil || e.Data.ID != 7 || d.Window != 3 || d.Count != 60 || len(d.Notifications) != c.listed {
			t.Errorf("%s: window %d, count %d, %d listed, %v", user, d.Window, d.Count, len(d.Notifications), err)
		}
	}
}
