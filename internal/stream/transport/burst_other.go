//go:build !linux || race

package transport

// Burst writes to many connections with one system call, on Linux only.
type Burst struct{}

// NewBurst returns a Burst.
func NewBurst() *Burst { return &Burst{} }

// Add returns false: the caller must write by itself.
func (*Burst) Add(any, []byte) bool { return false }

// Write does nothing.
func (*Burst) Write() {}

// Result is not called, because Add has added nothing.
func (*Burst) Result(int) (int, error) { return 0, nil }
