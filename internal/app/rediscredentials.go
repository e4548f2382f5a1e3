package app

import (
	"errors"
	"slices"

	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
)

// This file reads the users and passwords of Redis from their files for each new connection, so that
// they can be rotated, and can be short-lived tokens. Open connections stay as they are.

var errOtherRedis = errors.New("only the user and the password can change without a restart")

// credentials returns a function that reads the current credentials of t, which is one of topologies.
func (c *Config) credentials(t redisx.Topology) func() (redisx.Topology, error) {
	i := slices.IndexFunc(c.topologies(), func(o redisx.Topology) bool {
		return sameRedis(o, t) && o.Username == t.Username && o.Password == t.Password
	})
	switch {
	case i == 0 && c.Data == "":
		return c.rereadMain
	case i > 0:
		return func() (redisx.Topology, error) { return c.rereadVoter(i - 1) }
	}
	return nil // the embedded Redis, or that of HERALD_DATA
}

func (c *Config) rereadMain() (redisx.Topology, error) {
	s := c.redisSettings
	err := c.rereadInto(map[string]*string{
		"REDIS_URL": &s.RedisURL, "REDIS_USERNAME": &s.RedisUsername, "REDIS_PASSWORD": &s.RedisPassword,
		"REDIS_SENTINEL_USERNAME": &s.RedisSentinelUsername, "REDIS_SENTINEL_PASSWORD": &s.RedisSentinelPassword,
	})
	if err != nil {
		return redisx.Topology{}, err
	}
	t, err := s.topology()
	if err == nil && !sameRedis(t, c.redis) {
		err = errOtherRedis // its password is not for this one
	}
	return t, err
}

// rereadInto replaces the value of each setting that has a file.
func (c *Config) rereadInto(values map[string]*string) error {
	for setting, value := range values {
		lines, err := c.Reread(setting)
		if err != nil {
			return err
		}
		if lines != nil {
			*value = lines[0]
		}
	}
	return nil
}

func (c *Config) rereadVoter(i int) (redisx.Topology, error) {
	lines, err := c.Reread("HERALD_LOCK_REDIS_URLS")
	if err != nil || lines == nil {
		return c.voters[i], err
	}
	voters, err := c.sameVoters(lines)
	if err != nil {
		return redisx.Topology{}, err
	}
	return voters[i], nil
}

func sameRedis(a, b redisx.Topology) bool {
	return a.String() == b.String() && a.DB == b.DB && a.TLS == b.TLS
}

// sameVoters parses HERALD_LOCK_REDIS_URLS, which must name the servers that it named at the start.
func (c *Config) sameVoters(lines []string) ([]redisx.Topology, error) {
	voters, err := parseVoters(lines)
	if err == nil && !slices.EqualFunc(voters, c.voters, sameRedis) {
		err = errOtherRedis
	}
	return voters, err
}

// credentialReloads only check the files and log their changes: new connections read them by themselves.
func (c *Config) credentialReloads() []module.Reload {
	reloads := []module.Reload{{Setting: "REDIS_URL", Parse: func([]string, module.ReadFile) (func(), error) {
		_, err := c.rereadMain()
		return func() {}, err
	}}}
	for _, name := range []string{"REDIS_USERNAME", "REDIS_PASSWORD", "REDIS_SENTINEL_USERNAME", "REDIS_SENTINEL_PASSWORD"} {
		reloads = append(reloads, module.Reload{Setting: name, Parse: func([]string, module.ReadFile) (func(), error) { return func() {}, nil }})
	}
	return reloads
}
