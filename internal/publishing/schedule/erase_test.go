package schedule

import "testing"

func TestIDsWithoutAUser(t *testing.T) {
	const at = "1797885614240-1797882014240536000-"
	if got, want := idsWithout(at+"alice "+at+"x-alice "+at+"alice", "alice"), at+"- "+at+"x-alice "+at+"-"; got != want {
		t.Errorf("ids %s, want %s", got, want)
	}
}
