package redisx

import (
	"strconv"
	"strings"
	"sync"

	"github.com/redis/go-redis/v9"
)

// Data that spans slots is written in an order that is valid at every step: a session before its index entry, a
// scheduled id before its entry, and a user in a node's list before their presence. internal/recipients/topics/change.go
// shows the same for topics.

// Clustered reports whether rdb is the client of a Redis Cluster. There all keys of a script
// must be in one slot, and a call that spans slots must be several.
//
//go:noinline
func Clustered(rdb Commands) bool { return clusterOf(rdb) != nil }

// clusterOf returns the client of a Redis Cluster behind rdb, nil if there is none.
func clusterOf(rdb Commands) *redis.ClusterClient {
	if c, ok := rdb.(*Client); ok {
		rdb = c.UniversalClient
	}
	cluster, _ := rdb.(*redis.ClusterClient)
	return cluster
}

// Slots is the number of hash slots of a Redis Cluster.
const Slots = 16384

// Slot returns the hash slot of a key or of a sharded channel: CRC-16/XMODEM of its hash tag,
// else of all of it (Redis Cluster specification, "Hash tags").
func Slot(key string) int {
	if _, tag, ok := strings.Cut(key, "{"); ok {
		if tag, _, ok = strings.Cut(tag, "}"); ok && tag != "" {
			key = tag
		}
	}
	crc := uint16(0)
	for i := range len(key) {
		crc = crc<<8 ^ crcTable[byte(crc>>8)^key[i]]
	}
	return int(crc % Slots)
}

// SlotTag returns a hash tag that is in a slot: a number that says nothing else.
func SlotTag(slot int) string { return strconv.Itoa(int(slotTags()[slot])) }

var slotTags = sync.OnceValue(func() *[Slots]int32 {
	tags, missing := new([Slots]int32), Slots
	for n := int32(1); missing > 0; n++ {
		if tag := &tags[Slot(strconv.Itoa(int(n)))]; *tag == 0 {
			*tag = n
			missing--
		}
	}
	return tags
})

var crcTable = func() (t [256]uint16) {
	for i := range t {
		crc := uint16(i) << 8
		for range 8 {
			if crc&0x8000 != 0 {
				crc = crc<<1 ^ 0x1021
			} else {
				crc <<= 1
			}
		}
		t[i] = crc
	}
	return t
}()
