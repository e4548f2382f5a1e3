package delivery

import (
	"fmt"
	"slices"
	"testing"
)

func TestADigestListsAnotherWorkspacesMentionBehindAFlood(t *testing.T) {
	var items []DigestItem
	for i, workspace := range append(slices.Repeat([]string{"acme"}, 200), "beta") {
		items = append(items, DigestItem{Frame: fmt.Sprintf(`{"type":"notification","kind":"mention","workspace":%q,"message":%d}`, workspace, i)})
	}

	if digest, _ := NewDigest(items); !slices.Contains(digest.Frames, items[200].Frame) {
		t.Error("Beta's mention is only counted")
	}
}
