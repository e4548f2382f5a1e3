package redisinfo

import (
	"slices"
	"strings"

	"herald/internal/redis/redisx"
)

// needed are the commands of the gateway's scripts. A test compares them with the scripts
// (internal/testing/rules/scripts_test.go).
var needed = words(`
	copy del exists get getrange hdel hexists hget hgetall hincrby hkeys hlen hmget hset hsetnx hvals lindex lpop lpos lpush lrange lrem lset ltrim pexpire pexpireat pttl publish pubsub rename rpush
	set setrange strlen time type unlink xadd xdel xlen xrange xrevrange xtrim zadd zcard zcount zrange zrangebyscore zrem zremrangebyrank
	zmscore zpopmin zremrangebylex zremrangebyscore zrevrange zrevrangebylex zscore zunionstore`)

// optional are those of needed that the scripts can do without.
var optional = []string{"copy", "pubsub", "zunionstore"}

func words(text string) []any {
	return redisx.AppendArgs(nil, strings.Fields(text))
}

// missing returns those of needed that a server does not have: COMMAND INFO answers nil for
// each.
func missing(answers []any) (names []string) {
	for i, a := range answers {
		if a == nil && i < len(needed) && !slices.Contains(optional, needed[i].(string)) {
			names = append(names, strings.ToUpper(needed[i].(string)))
		}
	}
	return names
}
