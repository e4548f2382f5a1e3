package bodies

import (
	"strconv"
	"testing"
	"time"

	"herald/internal/redis/janitor"
	"herald/internal/testing/redistest"
)

func TestFilesMayTakeATenthOfTheMachineWithoutAMaxmemory(t *testing.T) {
	rdb := redistest.StartAlone(t).Client()

	machine, err := strconv.ParseInt(rdb.InfoMap(t.Context(), "memory").Item("Memory", "total_system_memory"), 10, 64)
	if err != nil {
		t.Fatal(err)
	}

	s := &Sweeper{Janitor: janitor.New(rdb, nil, nil, janitor.Options{Budget: time.Minute})}
	if limit := s.FileLimit(t.Context()); limit < machine/11 || limit > machine/10 {
		t.Errorf("files may take %d of %d bytes", limit, machine)
	}
}
