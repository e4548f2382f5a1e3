package app_test

import (
	"encoding/json"
	"net/http"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// The dashboard reads samples with the code for snapshots, so their names must not drift apart.
func TestTheDashboardsSamplesHaveTheNamesOfItsSnapshot(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t, "REDIS_URL="+redistest.StartAlone(t).URL())
	stats := func(query string) (s map[string]any) {
		res, err := http.Get(g.AdminURL + "/stats.json" + query)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		if err := json.NewDecoder(res.Body).Decode(&s); err != nil {
			t.Fatal(err)
		}
		return s
	}
	t.Cleanup(http.DefaultClient.CloseIdleConnections)
	var snapshot, sample map[string]any
	await.True(t, "a sample with Redis's figures", func() bool {
		snapshot = stats("?history")
		list, _ := snapshot["history"].([]any)
		if len(list) > 0 {
			sample = list[len(list)-1].(map[string]any)
		}
		return len(list) > 0 && sample["redis"].(map[string]any)["up"] == true
	})
	var compare func(path string, part, whole map[string]any)
	compare = func(path string, part, whole map[string]any) {
		for name, value := range part {
			inner, _ := value.(map[string]any)
			other, _ := whole[name].(map[string]any)
			if whole[name] == nil {
				t.Errorf("the snapshot has no %s%s", path, name)
			}
			compare(path+name+".", inner, other)
		}
	}
	compare("", sample, snapshot)
	if stats("")["history"] != nil {
		t.Error("each poll carries the history")
	}
}
