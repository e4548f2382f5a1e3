package sdk_test

import (
	"encoding/json"
	"testing"

	"herald/sdk"
)

func TestStepsCannotBeCombinedWithOtherFields(t *testing.T) {
	fallback := sdk.Fallback{Unless: "read", Steps: []sdk.Fallback{{Via: []string{"email"}}}}

	encoded, err := json.Marshal(fallback)
	if err == nil {
		t.Errorf("got %s, which has lost a field", encoded)
	}
}
