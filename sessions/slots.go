package sessions

import "herald/internal/redis/redisx"

// SlotsOfUser returns the slots of a Redis Cluster that have a user's sessions and other keys.
func (s *Store) SlotsOfUser(userID string) redisx.SlotRange { return around(s.indexKey(userID)) }

// SlotsOfSession is SlotsOfUser for the user of a session, which need not exist any more.
func (s *Store) SlotsOfSession(handle string) redisx.SlotRange { return around(s.sessionKey(handle)) }

// around returns the slots that newID counts as neighbours of a key's slot.
func around(key string) redisx.SlotRange {
	first := redisx.Slot(key) / neighbours * neighbours
	return redisx.SlotRange{First: first, Last: first + neighbours - 1}
}
