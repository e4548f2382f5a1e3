//go:build linux && !race

package transport

import (
	"runtime"

	"golang.org/x/sys/unix"
)

// Burst writes to many connections with one system call (io_uring); docs/tuning.md says when that
// helps. Where the kernel refuses io_uring, as in most containers, Add returns false. A Burst is for
// one goroutine at a time. The race detector does not see its writes, so there it has none.
type Burst struct {
	ring   *ring // nil: refused
	n      int   // writes added
	writes [burstSize]burstWrite
}

type burstWrite struct {
	fd     int
	p      []byte // keeps the memory that the kernel reads
	result int32  // as a system call returns it
}

// burstSize is the most writes in one call. The goroutine cannot be stopped meanwhile.
const burstSize = 32

// NewBurst returns a Burst. It is released with its memory.
func NewBurst() *Burst {
	b := &Burst{}
	r, err := newRing()
	if err != nil {
		return b
	}
	b.ring = r
	runtime.AddCleanup(b, (*ring).close, r)
	return b
}

// Add prepares a write of p to a Conn. It returns false if the Burst cannot write to it, or is full.
// Until Write has returned, p must not change, and the Conn must not be used.
func (b *Burst) Add(to any, p []byte) bool {
	c, ok := to.(*loopConn)
	if !ok || b.ring == nil || b.n == burstSize || len(p) == 0 {
		return false
	}
	w := &b.writes[b.n]
	w.fd, w.p = c.fd, p
	b.n++
	return true
}

// Write makes the writes that were added, without waiting.
func (b *Burst) Write() {
	list := b.writes[:b.n]
	b.n = 0
	switch len(list) {
	case 0:
	case 1:
		list[0].alone()
	default:
		for i := range list {
			b.ring.send(i, list[i].fd, list[i].p)
			list[i].result = -int32(unix.EIO) // if the ring fails, how much was written is not known
		}
		begun, err := b.ring.run(len(list), func(i int, result int32) { list[i].result = result })
		if err != nil { // such as a lack of memory
			b.ring = nil
		}
		for i := begun; i < len(list); i++ {
			list[i].alone()
		}
	}
	for i := range list {
		list[i].p = nil
	}
}

// alone writes without the ring.
func (w *burstWrite) alone() {
	n, err := writeNow(w.fd, w.p)
	w.result = int32(n)
	if errno, failed := err.(unix.Errno); failed {
		w.result = -int32(errno)
	}
}

// Result returns what Conn.Write would have returned for the i-th write.
func (b *Burst) Result(i int) (int, error) {
	switch r := b.writes[i].result; {
	case r >= 0:
		return int(r), nil
	case r == -int32(unix.EAGAIN):
		return 0, nil
	default:
		return 0, unix.Errno(-r)
	}
}
