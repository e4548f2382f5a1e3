//go:build linux && !race

package transport

import (
	"errors"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// ring is an io_uring: a queue of operations and a queue of their results, in memory that this process
// shares with the kernel (io_uring_setup(2)). Only one goroutine may use it at a time.
type ring struct {
	fd      int
	queues  []byte // shared memory of both queues
	memory  []byte // that of entries
	entries []ringEntry
	results []ringResult

	// In queues. Each side reads the head of one queue and writes its tail.
	sendHead, sendTail     *uint32
	resultHead, resultTail *uint32
}

// ringEntry is a struct io_uring_sqe.
type ringEntry struct {
	op       uint8
	flags    uint8
	priority uint16
	fd       int32
	offset   uint64
	address  uint64
	length   uint32
	opFlags  uint32
	data     uint64 // returned with the result
	_        [3]uint64
}

// ringResult is a struct io_uring_cqe.
type ringResult struct {
	data   uint64
	result int32
	flags  uint32
}

// ringParams is a struct io_uring_params.
type ringParams struct {
	entries, results, flags, thread, idle, features, other uint32
	_                                                      [3]uint32
	send                                                   struct{ head, tail, mask, size, flags, dropped, array, _, _, _ uint32 }
	result                                                 struct{ head, tail, mask, size, overflow, entries, flags, _, _, _ uint32 }
}

// From linux/io_uring.h.
const (
	opSend        = 26
	getResults    = 1          // IORING_ENTER_GETEVENTS
	offsetEntries = 0x10000000 // IORING_OFF_SQES
	oneMapping    = 1 << 0     // IORING_FEAT_SINGLE_MMAP
	nativeWorkers = 1 << 9     // IORING_FEAT_NATIVE_WORKERS: Linux 5.12, where sends no longer wait in a thread
)

var errRing = errors.New("this io_uring is too old")

func newRing() (*ring, error) {
	var p ringParams
	fd, _, errno := unix.Syscall(unix.SYS_IO_URING_SETUP, burstSize, uintptr(unsafe.Pointer(&p)), 0)
	if errno != 0 {
		return nil, errno
	}
	r := &ring{fd: int(fd)}
	if p.features&oneMapping == 0 || p.features&nativeWorkers == 0 || p.entries != burstSize {
		r.close()
		return nil, errRing
	}
	err := r.share(&p)
	if err == nil {
		err = r.enter(0, 0)
	}
	if err != nil {
		r.close()
		return nil, err
	}
	return r, nil
}

// share maps the memory that the kernel has allocated.
func (r *ring) share(p *ringParams) (err error) {
	size := max(p.send.array+4*p.entries, p.result.entries+p.results*uint32(unsafe.Sizeof(ringResult{})))
	const how, kind = unix.PROT_READ | unix.PROT_WRITE, unix.MAP_SHARED | unix.MAP_POPULATE
	if r.queues, err = unix.Mmap(r.fd, 0, int(size), how, kind); err != nil {
		return err
	}
	if r.memory, err = unix.Mmap(r.fd, offsetEntries, int(p.entries)*int(unsafe.Sizeof(ringEntry{})), how, kind); err != nil {
		return err
	}
	r.entries = unsafe.Slice((*ringEntry)(unsafe.Pointer(&r.memory[0])), p.entries)
	r.results = unsafe.Slice((*ringResult)(unsafe.Pointer(&r.queues[p.result.entries])), p.results)
	r.sendHead, r.sendTail = r.number(p.send.head), r.number(p.send.tail)
	r.resultHead, r.resultTail = r.number(p.result.head), r.number(p.result.tail)
	for i := range p.entries { // the order of the queue: that of entries
		*r.number(p.send.array + 4*i) = i
	}
	return nil
}

func (r *ring) number(at uint32) *uint32 { return (*uint32)(unsafe.Pointer(&r.queues[at])) }

func (r *ring) close() {
	for _, m := range [][]byte{r.queues, r.memory} {
		if m != nil {
			_ = unix.Munmap(m)
		}
	}
	_ = unix.Close(r.fd)
}

// send prepares the i-th operation of the next run: to send p without waiting. p must stay in memory.
func (r *ring) send(i, fd int, p []byte) {
	r.entries[(*r.sendTail+uint32(i))%uint32(len(r.entries))] = ringEntry{
		op: opSend, fd: int32(fd), address: uint64(uintptr(unsafe.Pointer(&p[0]))), length: uint32(len(p)),
		opFlags: unix.MSG_DONTWAIT | unix.MSG_NOSIGNAL, data: uint64(i),
	}
}

// run runs n operations, and passes on the result of each. If an error ends it early, only the first
// ones were begun, and the ring must not be used again.
func (r *ring) run(n int, result func(i int, result int32)) (begun int, err error) {
	first := *r.sendTail
	atomic.StoreUint32(r.sendTail, first+uint32(n))
	for left := n; left > 0 && err == nil; {
		err = r.enter(*r.sendTail-atomic.LoadUint32(r.sendHead), left)
		left -= r.collect(result)
	}
	return int(atomic.LoadUint32(r.sendHead) - first), err
}

// enter begins operations, and returns when there are enough results. It may return sooner.
func (r *ring) enter(begin uint32, results int) error {
	_, _, errno := unix.RawSyscall6(unix.SYS_IO_URING_ENTER, uintptr(r.fd), uintptr(begin), uintptr(results), getResults, 0, 0)
	if errno == 0 || errno == unix.EINTR {
		return nil
	}
	return errno
}

func (r *ring) collect(result func(i int, result int32)) (n int) {
	for head := *r.resultHead; head != atomic.LoadUint32(r.resultTail); n++ {
		c := r.results[head%uint32(len(r.results))]
		result(int(c.data), c.result)
		head++
		atomic.StoreUint32(r.resultHead, head)
	}
	return n
}
