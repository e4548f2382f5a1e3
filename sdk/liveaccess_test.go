package sdk_test

import (
	"encoding/json"
	"testing"

	"herald/sdk"
)

func TestLiveAccessSendsViewersAsTrueFalseOrNotAtAll(t *testing.T) {
	for want, access := range map[string]sdk.LiveAccess{
		`{"about":"a"}`:                 {About: "a"},
		`{"about":"a","viewers":true}`:  {About: "a", Viewers: true},
		`{"about":"a","viewers":false}`: {About: "a", NoViewers: true},
	} {
		got, err := json.Marshal(access)
		if err != nil || string(got) != want {
			t.Errorf("got %s, want %s: %v", got, want, err)
		}
	}
}
