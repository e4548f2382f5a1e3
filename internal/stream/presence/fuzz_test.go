package presence

import (
	"math/big"
	"regexp"
	"strconv"
	"testing"
)

// FuzzParse: an entry is a positive count, a space and a time. Any other text counts no connection.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{"2 1764000000000", "0 1", "-1 1", "1", "1 2 3", "1 9223372036854775808"} {
		f.Add(seed)
	}
	form := regexp.MustCompile(`^(\+?\d+) ([+-]?\d+)$`)
	f.Fuzz(func(t *testing.T, entry string) {
		var n, ms big.Int
		if m := form.FindStringSubmatch(entry); m != nil {
			n.SetString(m[1], 10)
			ms.SetString(m[2], 10)
		}
		valid := n.Sign() > 0 && n.BitLen() < strconv.IntSize && ms.IsInt64()
		connections, until, ok := parse(entry)
		if ok != valid || ok && (int64(connections) != n.Int64() || until.UnixMilli() != ms.Int64()) {
			t.Errorf("%q: %d connections until %d, %v", entry, connections, until.UnixMilli(), ok)
		}
	})
}
