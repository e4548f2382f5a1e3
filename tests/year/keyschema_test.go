package year

import (
	"time"

	_ "herald/internal/app" // links every package that declares keys
	"herald/internal/redis/keyschema"
)

// families has the names of the families that have had a key.
type families map[string]bool

func (s *site) keys(pattern string) (all []string) {
	for _, primary := range s.primaries {
		keys, err := primary.Keys(s.t.Context(), pattern).Result()
		must(s.t, err)
		all = append(all, keys...)
	}

	return all
}

// daysLeft returns the whole days until a key expires. A key that never does fails the test.
func (s *site) daysLeft(key string) int {
	for _, primary := range s.primaries {
		life := primary.TTL(s.t.Context(), key).Val()
		if life > 0 {
			return int(life / (24 * time.Hour))
		}
	}

	s.t.Errorf("day %d: %s never expires", s.day, key)

	return 0
}

func (s *site) familyOf(seen families, key string) string {
	f, prefix := keyschema.Find(key)
	if f == nil || prefix != "" {
		s.t.Errorf("day %d: no family is declared for the key %s", s.day, key)
		return key
	}

	seen[f.Name] = true

	return f.Name
}

func (s *site) checkKeysAreKnown(seen families) {
	for _, key := range s.keys("*") {
		if !s.knownKeys[key] {
			s.familyOf(seen, key)
			s.knownKeys[key] = true
		}
	}
}
