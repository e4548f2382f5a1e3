package recipients

import (
	"testing"
	"time"

	"herald/internal/notify"
)

// FuzzParse: what was accepted from a backend can be applied at any time.
func FuzzParse(f *testing.F) {
	f.Add([]byte(`{"muted":["marketing.*"],"quietHours":{"from":"22:00","to":"07:00","timezone":"Europe/Berlin"}}`), int64(1764000000))
	f.Add([]byte(`{"quietHours":{"from":"24:00","to":"-1:00","timezone":"../../etc/passwd"}}`), int64(0))
	f.Fuzz(func(t *testing.T, body []byte, at int64) {
		p, _, err := Parse(body)
		if err != nil {
			return
		}
		if err := p.mark(&notify.Draft{Kind: "a"}, time.Unix(at, 0)); err != nil {
			t.Errorf("accepted %s: %v", body, err)
		}
	})
}
