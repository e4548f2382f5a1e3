package publishing

import (
	"fmt"
	"testing"
)

func TestAnswersWithoutAUser(t *testing.T) {
	const at = "1797885614240-1797882014240536000-"
	answer := func(a, b, c, d string) string {
		return fmt.Sprintf(`{"ok":true,"results":[{"userId":"%s","ok":true,"scheduled":"%s%s"},{"userId":"x-alice"},{"userId":"%s","scheduled":"%s%s"}]}`, a, at, b, c, at, d)
	}
	all := answer("alice", "alice", `a\"b`, "a~22b")
	for user, want := range map[string]string{
		"alice": answer("-", "-", `a\"b`, "a~22b"), `a"b`: answer("alice", "alice", "-", "-"), "ok": all, "userId": all,
	} {
		if got := answerWithout(all, user); got != want {
			t.Errorf("without %s: %s, want %s", user, got, want)
		}
	}
}
