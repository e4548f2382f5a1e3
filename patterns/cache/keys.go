package cache

import (
	"errors"
	"fmt"
	"strings"
)

// valueKey: string; an entry in the format of entry.lua. It expires at the end of its
// stale window, or after Options.Keep if that is later.
func (c *Cache[V]) valueKey(key string) string {
	return c.o.Prefix + "cache:" + c.namespace + ":" + escape(key)
}

// escape percent-encodes each byte outside plain, so that a key cannot choose its slot of a
// Redis Cluster, and looks like others in a pattern.
func escape(key string) string {
	var b strings.Builder
	for _, c := range []byte(key) {
		if strings.IndexByte(plain, c) >= 0 {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}
	return b.String()
}

const plain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._@-"

// leaseKey: string; the random token of the process that is loading the key. It expires
// after Options.Lease, or after Options.Backoff if a refresh has failed. The braces put it into
// the slot of valueKey.
func (c *Cache[V]) leaseKey(key string) string { return c.o.Prefix + "lock:{" + c.valueKey(key) + "}" }

const (
	maxNamespace = 64  // bytes
	maxKey       = 512 // bytes
)

func validNamespace(s string) bool {
	return s != "" && len(s) <= maxNamespace && strings.Trim(s, plain) == ""
}

var errKey = errors.New("the key must be 1 to " + fmt.Sprint(maxKey) + " bytes long")

// checkKey allows any byte, because the key is the last part of its Redis key.
func checkKey(key string) error {
	if key == "" || len(key) > maxKey {
		return errKey
	}
	return nil
}
