package recipients

import (
	"encoding/json"
	"testing"
	"time"

	"herald/internal/delivery"
)

func TestSuppressionHoldsForOneAddressAnd30Days(t *testing.T) {
	for _, c := range []struct {
		email string
		days  int
		want  bool
	}{{"Ana@example.com", 29, true}, {"ana@example.com", 30, false}, {"ana@example.org", 0, false}} {
		at := time.Now().UTC().AddDate(0, 0, -c.days).UnixMilli()
		stored, _ := json.Marshal(storedBounce{Bounce{At: at}, delivery.Fingerprint("ana", "ana@example.com")})
		contact := contactOf("ana", map[string]string{"email": c.email, BounceField: string(stored)})

		if new(Choice).Suppressed(contact, "news", Email) != c.want || new(Choice).Suppressed(contact, "news", "mobile") {
			t.Errorf("%+v: got %+v", c, contact)
		}

		exported, _ := json.Marshal(contact)
		if string(exported) != `{"email":"`+c.email+`"}` {
			t.Errorf("an export would have %s", exported)
		}
	}
}
