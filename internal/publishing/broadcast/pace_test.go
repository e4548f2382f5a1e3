package broadcast

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestOverlappedReportsTheFirstStepThatFailed_Race(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow, quick := errors.New("slow"), errors.New("quick")
		began := make([]bool, 10)
		done, err := overlapped(len(began), func(i int) error {
			began[i] = true
			switch i {
			case 3:
				time.Sleep(time.Second)
				return slow
			case 5:
				return quick
			}
			return nil
		})
		if done != 3 || !errors.Is(err, slow) || !began[5] || began[6] {
			t.Errorf("%d done, %v; began %v", done, err, began)
		}
	})
}
