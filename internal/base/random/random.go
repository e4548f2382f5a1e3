// Package random makes random names and secrets.
package random

import (
	"crypto/rand"
	"encoding/hex"
)

// Hex returns n random bytes as 2n lowercase hex digits. It never fails: crypto/rand crashes the process rather than
// return weak bytes.
func Hex(n int) string {
	b := make([]byte, n)
	_, _ = rand.Read(b)

	return hex.EncodeToString(b)
}
