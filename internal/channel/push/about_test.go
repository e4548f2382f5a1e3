package push

import (
	"context"
	"strings"
	"testing"

	"herald/internal/delivery"
)

func TestDataHasTheResourceUnlessTheAppUsesItsKey(t *testing.T) {
	for message, want := range map[string]string{
		`"Hi"`: `{"id":9,"about":"issue:17"}`,
		`{"title":"Hi","push":{"data":{"about":"mine"}}}`: `{"id":9,"about":"mine"}`,
	} {
		var got string
		send := func(_ context.Context, _ string, n Notification, _ ...string) ([]Outcome, error) {
			got = string(n.encode("https://example.com"))
			return nil, nil
		}

		_, err := NewChannel(send, nil).Send(t.Context(), delivery.Message{ID: 9, Frame: `{"about":"issue:17","message":` + message + `}`})
		if err != nil || !strings.HasSuffix(got, `"data":`+want+`}}`) {
			t.Errorf("got %s, %v, want the data %s", got, err, want)
		}
	}
}
