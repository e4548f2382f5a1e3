package export

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

const (
	hashPage  = 32 // fields per command; few, because a value may be a message of 64 KiB
	pageSize  = 250
	listTries = 5
)

var errTrimmed = errors.New("the list is being trimmed")

// entries reads the contents of a user's Redis key of the family f, in pages. A list's elements keep their order. The
// elements of a hash, set or sorted set are sorted by score, and then by name.
func (e *Exporter) entries(ctx context.Context, f *keyschema.Family, userID string) (entries []keyschema.Entry, err error) {
	key := f.Of(e.d.Keys, userID)

	switch f.Type {
	case keyschema.String:
		entries, err = e.readString(ctx, key)
	case keyschema.List:
		for range listTries {
			entries, err = e.readList(ctx, key)
			if !errors.Is(err, errTrimmed) {
				break
			}
		}
	default:
		entries, err = e.scan(ctx, f.Type, key)
	}

	if err != nil {
		return nil, redisx.Unavailable("export a user's "+f.Suffix(), err)
	}

	return entries, nil
}

func (e *Exporter) readString(ctx context.Context, key string) ([]keyschema.Entry, error) {
	ctx, cancel := context.WithTimeout(ctx, e.d.Budget)
	defer cancel()

	value, err := e.d.Redis.Get(ctx, key).Result()
	if errors.Is(err, redis.Nil) {
		return nil, nil
	}

	return []keyschema.Entry{{Value: value}}, err
}

// readList reads a Redis list in pages that overlap by one element. If a page does not begin with the previous page's
// last element, the list was trimmed in between, and elements could be missed. readList then fails with errTrimmed.
func (e *Exporter) readList(ctx context.Context, key string) (entries []keyschema.Entry, _ error) {
	for {
		start := int64(max(0, len(entries)-1))

		limited, cancel := context.WithTimeout(ctx, e.d.Budget)
		page, err := e.d.Redis.LRange(limited, key, start, start+pageSize-1).Result()
		cancel()
		if err != nil {
			return nil, err
		}

		if len(entries) > 0 && (len(page) == 0 || page[0] != entries[start].Value) {
			return nil, errTrimmed
		}

		entries = entries[:start]
		for _, value := range page {
			entries = append(entries, keyschema.Entry{Value: value})
		}

		if len(page) < pageSize {
			return entries, nil
		}
	}
}

func (e *Exporter) scan(ctx context.Context, keyType keyschema.Type, key string) ([]keyschema.Entry, error) {
	found := map[string]keyschema.Entry{} // a scan may return an entry twice

	for cursor, more := uint64(0), true; more; more = cursor != 0 {
		page, next, err := e.scanPage(ctx, keyType, key, cursor)
		if err != nil {
			return nil, err
		}

		for _, entry := range page {
			found[entry.Name] = entry
		}
		cursor = next
	}

	return slices.SortedFunc(maps.Values(found), func(a, b keyschema.Entry) int {
		return cmp.Or(cmp.Compare(a.Score, b.Score), cmp.Compare(a.Name, b.Name))
	}), nil
}

func (e *Exporter) scanPage(ctx context.Context, keyType keyschema.Type, key string, cursor uint64) (page []keyschema.Entry, next uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, e.d.Budget)
	defer cancel()

	var words []string
	switch keyType {
	case keyschema.Hash:
		words, next, err = redisx.HScan(ctx, e.d.Redis, key, cursor, "", hashPage)
		for pair := range slices.Chunk(words, 2) {
			page = append(page, keyschema.Entry{Name: pair[0], Value: pair[1]})
		}
	case keyschema.ZSet:
		words, next, err = redisx.ZScan(ctx, e.d.Redis, key, cursor, "", pageSize)
		for pair := range slices.Chunk(words, 2) {
			score, _ := strconv.ParseFloat(pair[1], 64) // cannot fail, because Redis has formatted it
			page = append(page, keyschema.Entry{Name: pair[0], Score: score})
		}
	default:
		words, next, err = redisx.SScan(ctx, e.d.Redis, key, cursor, "", pageSize)
		for _, member := range words {
			page = append(page, keyschema.Entry{Name: member})
		}
	}

	return page, next, err
}
