package redisx

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// Commands is the part of a redis.UniversalClient that Herald uses to send commands. Use it in fields and parameters,
// and leave the client's own types to the packages that connect. Add a command here when you need it.
//
// go-redis's clients are arguments of generic types, such as weak.Pointer[Client]. So the compiler generates about 2,900
// method wrappers in every package that can reach a client: through a field, a signature, a generic or an inlined
// function. That takes longer than compiling most of our packages. redis.Cmdable, redis.Pipeliner, redis.ScanCmd,
// redis.Options and redis.PubSub all reach a client, so pipelines and scans are functions that are never inlined.
//
// The value must be one of go-redis's clients or pipelines, or embed one.
type Commands interface {
	redis.Scripter

	Do(ctx context.Context, args ...any) *redis.Cmd
	Process(ctx context.Context, cmd redis.Cmder) error

	ClusterNodes(ctx context.Context) *redis.StringCmd
	ClusterSlots(ctx context.Context) *redis.ClusterSlotsCmd
	ConfigGet(ctx context.Context, parameter string) *redis.MapStringStringCmd
	ConfigSet(ctx context.Context, parameter string, value string) *redis.StatusCmd
	DBSize(ctx context.Context) *redis.IntCmd
	Del(ctx context.Context, keys ...string) *redis.IntCmd
	Dump(ctx context.Context, key string) *redis.StringCmd
	Exists(ctx context.Context, keys ...string) *redis.IntCmd
	Expire(ctx context.Context, key string, expiration time.Duration) *redis.BoolCmd
	Get(ctx context.Context, key string) *redis.StringCmd
	GetEx(ctx context.Context, key string, expiration time.Duration) *redis.StringCmd
	GetRange(ctx context.Context, key string, start int64, end int64) *redis.StringCmd
	HDel(ctx context.Context, key string, fields ...string) *redis.IntCmd
	HExists(ctx context.Context, key string, field string) *redis.BoolCmd
	HGet(ctx context.Context, key string, field string) *redis.StringCmd
	HGetAll(ctx context.Context, key string) *redis.MapStringStringCmd
	HIncrBy(ctx context.Context, key string, field string, incr int64) *redis.IntCmd
	HKeys(ctx context.Context, key string) *redis.StringSliceCmd
	HLen(ctx context.Context, key string) *redis.IntCmd
	HMGet(ctx context.Context, key string, fields ...string) *redis.SliceCmd
	HSet(ctx context.Context, key string, values ...any) *redis.IntCmd
	HSetNX(ctx context.Context, key string, field string, value any) *redis.BoolCmd
	Incr(ctx context.Context, key string) *redis.IntCmd
	Info(ctx context.Context, section ...string) *redis.StringCmd
	InfoMap(ctx context.Context, section ...string) *redis.InfoCmd
	Keys(ctx context.Context, pattern string) *redis.StringSliceCmd
	LIndex(ctx context.Context, key string, index int64) *redis.StringCmd
	LLen(ctx context.Context, key string) *redis.IntCmd
	LRange(ctx context.Context, key string, start int64, stop int64) *redis.StringSliceCmd
	LRem(ctx context.Context, key string, count int64, value any) *redis.IntCmd
	LTrim(ctx context.Context, key string, start int64, stop int64) *redis.StatusCmd
	MGet(ctx context.Context, keys ...string) *redis.SliceCmd
	PExpire(ctx context.Context, key string, expiration time.Duration) *redis.BoolCmd
	PExpireAt(ctx context.Context, key string, tm time.Time) *redis.BoolCmd
	PTTL(ctx context.Context, key string) *redis.DurationCmd
	Ping(ctx context.Context) *redis.StatusCmd
	Publish(ctx context.Context, channel string, message any) *redis.IntCmd
	RPush(ctx context.Context, key string, values ...any) *redis.IntCmd
	RestoreReplace(ctx context.Context, key string, ttl time.Duration, value string) *redis.StatusCmd
	SAdd(ctx context.Context, key string, members ...any) *redis.IntCmd
	SIsMember(ctx context.Context, key string, member any) *redis.BoolCmd
	SMembers(ctx context.Context, key string) *redis.StringSliceCmd
	SPublish(ctx context.Context, channel string, message any) *redis.IntCmd
	SRandMemberN(ctx context.Context, key string, count int64) *redis.StringSliceCmd
	SRem(ctx context.Context, key string, members ...any) *redis.IntCmd
	Set(ctx context.Context, key string, value any, expiration time.Duration) *redis.StatusCmd
	SetNX(ctx context.Context, key string, value any, expiration time.Duration) *redis.BoolCmd
	SetXX(ctx context.Context, key string, value any, expiration time.Duration) *redis.BoolCmd
	SlowLogGet(ctx context.Context, num int64) *redis.SlowLogCmd
	Time(ctx context.Context) *redis.TimeCmd
	Type(ctx context.Context, key string) *redis.StatusCmd
	Unlink(ctx context.Context, keys ...string) *redis.IntCmd
	XLen(ctx context.Context, stream string) *redis.IntCmd
	XRange(ctx context.Context, stream string, start string, stop string) *redis.XMessageSliceCmd
	XRangeN(ctx context.Context, stream string, start string, stop string, count int64) *redis.XMessageSliceCmd
	XRevRangeN(ctx context.Context, stream string, start string, stop string, count int64) *redis.XMessageSliceCmd
	XTrimMaxLen(ctx context.Context, key string, maxLen int64) *redis.IntCmd
	ZAdd(ctx context.Context, key string, members ...redis.Z) *redis.IntCmd
	ZAddArgs(ctx context.Context, key string, args redis.ZAddArgs) *redis.IntCmd
	ZAddGT(ctx context.Context, key string, members ...redis.Z) *redis.IntCmd
	ZAddNX(ctx context.Context, key string, members ...redis.Z) *redis.IntCmd
	ZAddXX(ctx context.Context, key string, members ...redis.Z) *redis.IntCmd
	ZCard(ctx context.Context, key string) *redis.IntCmd
	ZCount(ctx context.Context, key string, min string, max string) *redis.IntCmd
	ZIncrBy(ctx context.Context, key string, increment float64, member string) *redis.FloatCmd
	ZMScore(ctx context.Context, key string, members ...string) *redis.FloatSliceCmd
	ZPopMin(ctx context.Context, key string, count ...int64) *redis.ZSliceCmd
	ZRange(ctx context.Context, key string, start int64, stop int64) *redis.StringSliceCmd
	ZRangeArgs(ctx context.Context, z redis.ZRangeArgs) *redis.StringSliceCmd
	ZRangeByLex(ctx context.Context, key string, opt *redis.ZRangeBy) *redis.StringSliceCmd
	ZRangeByScore(ctx context.Context, key string, opt *redis.ZRangeBy) *redis.StringSliceCmd
	ZRangeByScoreWithScores(ctx context.Context, key string, opt *redis.ZRangeBy) *redis.ZSliceCmd
	ZRangeWithScores(ctx context.Context, key string, start int64, stop int64) *redis.ZSliceCmd
	ZRem(ctx context.Context, key string, members ...any) *redis.IntCmd
	ZRemRangeByLex(ctx context.Context, key string, min string, max string) *redis.IntCmd
	ZRemRangeByRank(ctx context.Context, key string, start int64, stop int64) *redis.IntCmd
	ZRemRangeByScore(ctx context.Context, key string, min string, max string) *redis.IntCmd
	ZRevRange(ctx context.Context, key string, start int64, stop int64) *redis.StringSliceCmd
	ZRevRangeByLex(ctx context.Context, key string, opt *redis.ZRangeBy) *redis.StringSliceCmd
	ZRevRangeByScore(ctx context.Context, key string, opt *redis.ZRangeBy) *redis.StringSliceCmd
	ZRevRangeByScoreWithScores(ctx context.Context, key string, opt *redis.ZRangeBy) *redis.ZSliceCmd
	ZScore(ctx context.Context, key string, member string) *redis.FloatCmd
}

// Pipeline is the part of a redis.Pipeliner that Herald uses.
type Pipeline interface {
	Commands

	BatchProcess(ctx context.Context, cmds ...redis.Cmder) error
	Exec(ctx context.Context) ([]redis.Cmder, error)
	Len() int
}

// NewPipeline is redis.Cmdable's Pipeline.
//
//go:noinline
func NewPipeline(rdb Commands) Pipeline { return rdb.(redis.Cmdable).Pipeline() }

// Pipelined is redis.Cmdable's Pipelined.
//
//go:noinline
func Pipelined(ctx context.Context, rdb Commands, queue func(Pipeline) error) ([]redis.Cmder, error) {
	return rdb.(redis.Cmdable).Pipelined(ctx, func(p redis.Pipeliner) error { return queue(p) })
}

// Scan runs SCAN once, and returns its keys and the next cursor.
//
//go:noinline
func Scan(ctx context.Context, rdb Commands, cursor uint64, match string, count int64) ([]string, uint64, error) {
	return rdb.(redis.Cmdable).Scan(ctx, cursor, match, count).Result()
}

// ZScan runs ZSCAN once, and returns its members, each followed by its score, and the next cursor.
//
//go:noinline
func ZScan(ctx context.Context, rdb Commands, key string, cursor uint64, match string, count int64) ([]string, uint64, error) {
	return rdb.(redis.Cmdable).ZScan(ctx, key, cursor, match, count).Result()
}

// HScan runs HSCAN once, and returns its fields, each followed by its value, and the next cursor.
//
//go:noinline
func HScan(ctx context.Context, rdb Commands, key string, cursor uint64, match string, count int64) ([]string, uint64, error) {
	return rdb.(redis.Cmdable).HScan(ctx, key, cursor, match, count).Result()
}

// SScan runs SSCAN once, and returns its members and the next cursor.
//
//go:noinline
func SScan(ctx context.Context, rdb Commands, key string, cursor uint64, match string, count int64) ([]string, uint64, error) {
	return rdb.(redis.Cmdable).SScan(ctx, key, cursor, match, count).Result()
}

// Addr returns the address that a client of one server dials, and "" for any other client.
//
//go:noinline
func Addr(server Commands) string {
	if c, ok := server.(*redis.Client); ok {
		return c.Options().Addr
	}
	return ""
}

// NodeAddr is Addr as the cluster's own replies spell it.
//
//go:noinline
func NodeAddr(server Commands) string {
	if c, ok := server.(*redis.Client); ok {
		return c.Options().NodeAddress
	}
	return ""
}

// AppendArgs appends values to the arguments of a command or script.
func AppendArgs[T any](args []any, values []T) []any {
	args = slices.Grow(args, len(values))
	for _, value := range values {
		args = append(args, value)
	}

	return args
}

// InfoField returns a field of the reply to INFO, or "" if it is missing.
func InfoField(info, name string) string {
	_, rest, _ := strings.Cut(info, "\n"+name+":")
	value, _, _ := strings.Cut(rest, "\r")

	return value
}

// InfoNumber returns an integer field of the reply to INFO, or 0 if it is missing.
func InfoNumber(info, name string) int64 {
	n, _ := strconv.ParseInt(InfoField(info, name), 10, 64)

	return n
}
