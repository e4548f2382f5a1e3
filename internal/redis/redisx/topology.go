package redisx

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"
)

// Shape is how the servers of a Topology work together.
type Shape uint8

const (
	Single   Shape = iota // one server
	Sentinel              // a primary that Sentinels replace when it fails
	Cluster               // a Redis Cluster
)

// Topology names the servers of one Redis. Parse makes it from a URL.
type Topology struct {
	Shape   Shape
	Addrs   []string // host:port of the server, of the Sentinels, or of some servers of the cluster; else the path of a Unix socket
	Primary string   // with Sentinel: the primary's name, as the Sentinels know it
	DB      int      // 0 with Cluster

	Username, Password                 string // of the data servers
	SentinelUsername, SentinelPassword string // of the Sentinels; a URL has none

	TLS        bool
	SkipVerify bool // accept any certificate

	Ignored []string // options of the URL that have no effect

	pool redis.Options // what the URL says about the pool of connections
}

// String names the servers for people, without a password.
func (t Topology) String() string {
	list := strings.Join(t.Addrs, ", ")
	switch t.Shape {
	case Sentinel:
		return t.Primary + " of the Sentinels " + list
	case Cluster:
		return "the cluster of " + list
	}
	return list
}

// urlForms are the forms of a URL that Parse accepts.
const urlForms = "redis://host:6379/0, redis+sentinel://host:26379,…/name/0 or redis+cluster://host:6379,…, each with rediss for TLS, or unix:///path"

var schemes = map[string]Topology{
	"redis": {}, "rediss": {TLS: true}, "unix": {},
	"redis+sentinel": {Shape: Sentinel}, "rediss+sentinel": {Shape: Sentinel, TLS: true},
	"redis+cluster": {Shape: Cluster}, "rediss+cluster": {Shape: Cluster, TLS: true},
}

// Parse reads the URL of a Redis:
//
//	redis://[user:password@]host:port[/db]
//	unix://[user:password@]/path/to/socket[?db=1]
//	redis+sentinel://[user:password@]host:port,host:port,…/name[/db]
//	redis+cluster://[user:password@]host:port,host:port,…
//
// rediss, rediss+sentinel and rediss+cluster use TLS. Its error says which part of the URL is
// wrong, and repeats no part that may hold a password.
func Parse(text string) (Topology, error) {
	scheme, rest, ok := strings.Cut(text, "://")
	if !ok {
		return Topology{}, errors.New("has no scheme: must be " + urlForms)
	}
	scheme = strings.ToLower(scheme)
	t, ok := schemes[scheme]
	if !ok {
		return Topology{}, errors.New("must be " + urlForms + ", but has a different scheme")
	}
	rest, query, _ := strings.Cut(rest, "?")
	authority, path := rest, ""
	if i := strings.IndexByte(rest, '/'); i >= 0 {
		authority, path = rest[:i], rest[i+1:]
	}
	if strings.Contains(query, "@") || scheme != "unix" && strings.Contains(path, "@") {
		return Topology{}, errors.New("the user or the password has a / or ?: write %2F or %3F, or use the separate settings for user and password")
	}
	hosts := authority
	if at := strings.LastIndexByte(authority, '@'); at >= 0 {
		hosts = authority[at+1:]
		if err := t.setUser(authority[:at]); err != nil {
			return Topology{}, err
		}
	}
	if err := t.setOptions(query); err != nil {
		return Topology{}, err
	}
	if scheme == "unix" {
		return t, t.setSocket(hosts, path)
	}
	if err := t.setHosts(hosts); err != nil {
		return Topology{}, err
	}
	return t, t.setPath(path)
}

func (t *Topology) setUser(text string) (err error) {
	user, password, _ := strings.Cut(text, ":")
	if t.Username, err = url.PathUnescape(user); err == nil {
		t.Password, err = url.PathUnescape(password)
	}
	if err != nil {
		return errors.New("the user or the password has a % that begins no escape: write %25, or use the separate settings for user and password")
	}
	return nil
}

func (t *Topology) setSocket(host, path string) error {
	if host != "" || path == "" {
		return errors.New("the path of the socket must follow unix://, as in unix:///run/redis.sock")
	}
	t.Addrs = []string{"/" + path}
	return nil
}

func (t *Topology) setHosts(text string) error {
	port := "6379"
	if t.Shape == Sentinel {
		port = "26379"
	}
	hosts := strings.Split(text, ",")
	if len(hosts) > 1 && t.Shape == Single {
		return errors.New("names several servers: write redis+sentinel:// or redis+cluster://")
	}
	for i, host := range hosts {
		addr, err := address(host, port)
		if err != nil {
			return fmt.Errorf("host %d: %w", i+1, err)
		}
		if slices.Contains(t.Addrs, addr) {
			return fmt.Errorf("host %d appears twice", i+1)
		}
		t.Addrs = append(t.Addrs, addr)
	}
	return nil
}

// address returns host:port. Both may be missing.
func address(text, port string) (string, error) {
	host := text
	if i := strings.LastIndexByte(text, ':'); i > strings.LastIndexByte(text, ']') {
		host, port = text[:i], text[i+1:]
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return "", errors.New("the port must be a number from 1 to 65535")
	}
	if inner, ok := strings.CutPrefix(host, "["); ok {
		host, ok = strings.CutSuffix(inner, "]")
		if !ok || net.ParseIP(host) == nil {
			return "", errors.New("there must be an IPv6 address in the brackets")
		}
	} else if strings.ContainsAny(host, ":[] #\\") {
		return "", errors.New("the name of the host is not valid; an IPv6 address needs brackets, as in [::1]:6379")
	}
	host = cmp.Or(host, "localhost")
	return net.JoinHostPort(host, port), nil
}

func (t *Topology) setPath(path string) error {
	parts := strings.FieldsFunc(path, func(r rune) bool { return r == '/' })
	switch t.Shape {
	case Sentinel:
		if len(parts) == 0 {
			return errors.New("the name of the primary is missing: write it after the hosts, as in redis+sentinel://host:26379/mymaster")
		}
		name, err := url.PathUnescape(parts[0])
		if err != nil {
			return errors.New("the name of the primary has a % that begins no escape")
		}
		t.Primary, parts = name, parts[1:]
	case Cluster:
		if len(parts) > 0 || t.DB != 0 {
			return errors.New("a cluster has no databases: write nothing after the hosts")
		}
	}
	if len(parts) == 0 {
		return nil
	}
	db, err := strconv.ParseUint(parts[0], 10, 31)
	if err != nil || len(parts) > 1 {
		return errors.New("the database must be a number, as in redis://host:6379/1")
	}
	t.DB = cmp.Or(t.DB, int(db))
	return nil
}
