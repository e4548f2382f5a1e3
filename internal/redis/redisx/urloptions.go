package redisx

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"

	"github.com/redis/go-redis/v9"
)

// maxPoolSize is the largest value of an option that counts connections.
const maxPoolSize = 10000

// ignoredOptions are options of go-redis that Configure and Connector replace, or leave without effect.
var ignoredOptions = []string{
	"dial_timeout", "read_timeout", "write_timeout", "pool_timeout", "max_retries", "min_retry_backoff", "max_retry_backoff",
	"min_idle_conns", "protocol", "dialer_retries", "dialer_retry_timeout", "context_timeout_enabled", "disable_identity",
	"identity_suffix",
}

// setOptions reads the query, whose options are those of go-redis.
func (t *Topology) setOptions(query string) error {
	scheme := "redis"
	if t.TLS {
		scheme = "rediss"
	}
	o, err := redis.ParseURL(scheme + "://localhost?" + query)
	if err != nil {
		return fmt.Errorf("the options after the ?: %s", strings.TrimPrefix(err.Error(), "redis: "))
	}
	if err := setPoolSize(o); err != nil {
		return err
	}
	t.DB = o.DB
	t.SkipVerify = o.TLSConfig != nil && o.TLSConfig.InsecureSkipVerify
	t.pool = *o
	given, _ := url.ParseQuery(query) // as leniently as go-redis
	for _, name := range ignoredOptions {
		if given.Has(name) {
			t.Ignored = append(t.Ignored, name)
		}
	}
	return nil
}

// setPoolSize makes pool_size and max_active_conns limit all connections for commands. go-redis would
// open ten more for pipelines, and fail a call at once that exceeds max_active_conns.
func setPoolSize(o *redis.Options) error {
	for _, size := range []struct {
		name         string
		value, least int
	}{
		{"pool_size", o.PoolSize, 0}, {"max_active_conns", o.MaxActiveConns, 0}, {"max_idle_conns", o.MaxIdleConns, 0},
		{"pipeline_pool_size", o.PipelinePoolSize, -1},
	} {
		if size.value < size.least || size.value > maxPoolSize {
			return fmt.Errorf("%s must be from %d to %d, not %d", size.name, size.least, maxPoolSize, size.value)
		}
	}
	if o.MaxActiveConns > 0 {
		o.PoolSize, o.MaxActiveConns = min(cmp.Or(o.PoolSize, defaultPoolSize), o.MaxActiveConns), 0
	}
	if o.PoolSize > 0 && o.PipelinePoolSize == 0 {
		o.PipelinePoolSize = -1 // pipelines share the pool
	}
	return nil
}
