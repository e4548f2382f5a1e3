package processors

import (
	"testing"
	"testing/fstest"
)

func TestCoresFollowTheLimitOfTheCgroup(t *testing.T) {
	for want, files := range map[float64]map[string]string{
		4:   {"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/cpu.max": "max 100000\n"},
		1.5: {"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/cpu.max": "150000 100000\n"},
		0.5: {"proc/self/cgroup": "0::/a/b\n", "sys/fs/cgroup/a/b/cpu.max": "800000 100000\n", "sys/fs/cgroup/a/cpu.max": "50000 100000\n"},
	} {
		root := fstest.MapFS{}
		for name, text := range files {
			root[name] = &fstest.MapFile{Data: []byte(text)}
		}

		if got := withinQuota(root, 4); got != want {
			t.Errorf("%v: %v cores, want %v", files, got, want)
		}
	}
}
