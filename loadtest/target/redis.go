//go:build linux

package target

import (
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"
)

// startRedis starts a Redis for the server.
func (s *Server) startRedis(ctx context.Context, flags ...string) (err error) {
	s.Redis, _, err = s.redisServer(ctx, flags...)
	return err
}

// startReplicated starts a Redis with one replica for the server, and waits until the replica confirms writes.
func (s *Server) startReplicated(ctx context.Context, flags []string) error {
	flags = append([]string{"--repl-diskless-sync-delay", "0"}, flags...)
	if err := s.startRedis(ctx, flags...); err != nil {
		return err
	}

	host, port, _ := net.SplitHostPort(s.Redis)
	_, replica, err := s.redisServer(ctx, append(flags, "--replicaof", host, port)...)
	if err != nil {
		return err
	}

	return replica.await(ctx, func() bool {
		_, _ = command(ctx, s.Redis, "flushall") // a write to confirm
		info, _ := command(ctx, s.Redis, "info", "replication")

		return confirmingReplica.MatchString(info)
	})
}

var confirmingReplica = regexp.MustCompile(`state=online,offset=[1-9]`)

// redisServer starts a Redis without persistence, which s closes and measures.
func (s *Server) redisServer(ctx context.Context, args ...string) (addr string, _ *process, err error) {
	program, err := lookPath("redis-server")
	if err != nil {
		return "", nil, err
	}
	if addr, err = freeAddress(); err != nil {
		return "", nil, err
	}
	dir, err := s.tempDir()
	if err != nil {
		return "", nil, err
	}
	host, port, _ := net.SplitHostPort(addr)
	line := append([]string{program, "--bind", host, "--port", port, "--save", "", "--appendonly", "no",
		"--tcp-backlog", "4096", "--maxclients", "4096"}, args...)

	if s.Relay != nil {
		relayPort, err := s.startRelay(addr)
		if err != nil {
			return "", nil, err
		}

		line = append(line, "--cluster-announce-port", strconv.Itoa(relayPort))
	}

	if s.profiled != nil {
		if line, err = underCallgrind(dir, line); err != nil {
			return "", nil, err
		}
		s.profiled[addr] = dir
	}
	p, err := start("redis-server", processOptions{dir: dir}, line[0], line[1:]...)
	if err != nil {
		return "", nil, err
	}
	s.stop = append(s.stop, p.stop)
	s.ownRedis = append(s.ownRedis, p)
	s.Processes.Redis = append(s.Processes.Redis, p.pid())
	return addr, p, p.await(ctx, func() bool { return accepts(addr) })
}

const slots = 16384 // of a Redis Cluster

// startCluster starts a Redis Cluster of n primaries for the server. It needs Redis 7.
func (s *Server) startCluster(ctx context.Context, n int, flags []string) error {
	var last *process
	for i := range n {
		bus, err := freeAddress()
		if err != nil {
			return err
		}
		_, busPort, _ := net.SplitHostPort(bus)
		addr, p, err := s.redisServer(ctx, append([]string{"--cluster-enabled", "yes", "--cluster-port", busPort}, flags...)...)
		if err != nil {
			return err
		}
		host, port, _ := net.SplitHostPort(addr)
		_, err = command(ctx, addr, "cluster", "addslotsrange", i*slots/n, (i+1)*slots/n-1)
		for _, earlier := range s.shards {
			_, failed := command(ctx, earlier, "cluster", "meet", host, port, busPort)
			err = errors.Join(err, failed)
		}
		if err != nil {
			return fmt.Errorf("create the cluster: %w", err)
		}
		s.shards, last = append(s.shards, addr), p
	}
	return last.await(ctx, func() bool {
		for _, addr := range s.shards {
			if info, _ := command(ctx, addr, "cluster", "info"); !strings.Contains(info, "cluster_state:ok") {
				return false
			}
		}
		return true
	})
}

// redisURL returns the gateway's REDIS_URL; "" for the embedded Redis.
func (s *Server) redisURL() string {
	addrs := s.redisAddrs()
	if s.Relay != nil {
		for i, addr := range addrs {
			addrs[i] = s.Relay.addrs[addr]
		}
	}

	switch {
	case s.shards != nil:
		return "redis+cluster://" + strings.Join(addrs, ",")
	case s.Redis != "":
		return "redis://" + addrs[0]
	}
	return ""
}

// redisAddrs returns the host:port of each shard, or of the one server.
func (s *Server) redisAddrs() []string {
	if s.shards == nil {
		return []string{s.Redis}
	}

	return slices.Clone(s.shards)
}

func command(ctx context.Context, addr string, args ...any) (string, error) {
	rdb := redis.NewClient(&redis.Options{Addr: addr, ReadTimeout: patience})
	defer func() { _ = rdb.Close() }()
	return rdb.Do(ctx, args...).Text()
}

// DeleteKeys deletes the keys that match a pattern.
func (s *Server) DeleteKeys(ctx context.Context, pattern string) error {
	const script = `for _, key in ipairs(redis.call('KEYS', ARGV[1])) do redis.call('DEL', key) end return 'OK'`

	for _, addr := range s.redisAddrs() {
		if _, err := command(ctx, addr, "EVAL", script, 0, pattern); err != nil {
			return err
		}
	}

	return nil
}

// RedisMemory returns the sum of MemoryByShard.
func (s *Server) RedisMemory(ctx context.Context) (sum float64, _ error) {
	all, err := s.MemoryByShard(ctx)
	for _, used := range all {
		sum += used
	}

	return sum, err
}

// MemoryByShard returns used_memory in bytes, of each shard or of the one server. It leaves out the
// buffers of Redis's clients, which grow and shrink with the traffic.
func (s *Server) MemoryByShard(ctx context.Context) ([]float64, error) {
	used, err := s.readByShard(ctx, usedMemory, "info", "memory")
	if err != nil {
		return nil, err
	}

	buffers, err := s.readByShard(ctx, clientMemory, "client", "list") // INFO has only a delayed sum of them
	if err != nil {
		return nil, err
	}

	for i := range used {
		used[i] -= buffers[i]
	}

	return used, nil
}

// CommandsByShard returns how many commands each shard or the one server has run, including those that scripts call.
func (s *Server) CommandsByShard(ctx context.Context) ([]float64, error) {
	return s.readByShard(ctx, commandsProcessed, "info", "stats")
}

// readByShard returns, for each Redis, the sum of the numbers that a pattern captures in the reply to a command.
func (s *Server) readByShard(ctx context.Context, pattern *regexp.Regexp, args ...any) (sums []float64, _ error) {
	if s.redisURL() == "" {
		return nil, errors.New("the server's Redis is unknown")
	}

	for _, addr := range s.redisAddrs() {
		reply, err := command(ctx, addr, args...)
		if err != nil {
			return nil, fmt.Errorf("%v: %w", args, err)
		}

		sums = append(sums, total(pattern, reply))
	}

	return sums, nil
}

var (
	usedMemory   = regexp.MustCompile(`\nused_memory:(\d+)`)
	clientMemory = regexp.MustCompile(` tot-mem=(\d+)`)
)

// total returns the sum of the numbers that a pattern captures.
func total(pattern *regexp.Regexp, text string) (sum float64) {
	for _, match := range pattern.FindAllStringSubmatch(text, -1) {
		n, _ := strconv.ParseFloat(match[1], 64) // digits
		sum += n
	}
	return sum
}
