package proctest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
)

// Children returns the IDs of a process's children. It finds none on a system without /proc.
func Children(parent int) (pids []int) {
	paths, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid

	for _, path := range paths {
		pid, _ := strconv.Atoi(filepath.Base(path))
		if state, itsParent := Status(pid); itsParent == parent && state != zombie {
			pids = append(pids, pid)
		}
	}

	return pids
}

// HasEnded reports whether a process is gone, or only waits for its parent.
func HasEnded(pid int) bool {
	state, _ := Status(pid)

	return state == zombie
}

const zombie = "Z"

// Status returns the state and the parent of a process. The state is "Z" if it has ended.
func Status(pid int) (state string, parent int) {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)) // it is empty if the process is gone
	if _, err := fmt.Sscan(string(stat[bytes.LastIndexByte(stat, ')')+1:]), &state, &parent); err != nil {
		return zombie, 0
	}

	return state, parent
}
