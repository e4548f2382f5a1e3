package limiter

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// ClientIP returns the address of the client behind our own proxies. peer is the address that
// opened the connection, the zero Addr for a Unix socket. xForwardedFor has all values of that
// header, in the order received. Proxies append to it, so it is read from its right end, as
// long as the writer of the next entry is a trusted proxy. The first untrusted address is the
// client; entries to its left are the client's own claims. An empty or invalid entry stops the
// search at the last valid address. If peers on Unix sockets are trusted, so are proxies that
// connected through one ("unix:"). Without trusted proxies the header is never read.
//
// The result has no zone and is never an IPv4-mapped IPv6 address.
func ClientIP(peer netip.Addr, xForwardedFor []string, trusted Proxies) netip.Addr {
	client := bare(peer)
	for i := len(xForwardedFor) - 1; i >= 0; i-- {
		list := xForwardedFor[i]
		for more := true; more; {
			if !trusted.Contains(client) {
				return client
			}
			var entry string
			list, entry, more = cutLast(list)
			if trusted.Unix && strings.Trim(entry, " \t") == unixHop {
				continue
			}
			addr, ok := parseHop(entry)
			if !ok {
				return client
			}
			client = addr
		}
	}
	return client
}

// unixHop is what nginx writes for a peer on a Unix socket ($remote_addr).
const unixHop = "unix:"

// cutLast splits off a list's last entry; more reports whether entries are left.
func cutLast(list string) (rest, entry string, more bool) {
	comma := strings.LastIndexByte(list, ',')
	if comma < 0 {
		return "", list, false
	}
	return list[:comma], list[comma+1:], true
}

// parseHop reads one entry: an address, an address with a port, or an IPv6
// address in brackets with or without one.
func parseHop(entry string) (netip.Addr, bool) {
	entry = strings.Trim(entry, " \t")
	if strings.HasPrefix(entry, "[") && strings.HasSuffix(entry, "]") {
		addr, err := netip.ParseAddr(entry[1 : len(entry)-1])
		return bare(addr), err == nil && addr.Is6()
	}
	if addr, err := netip.ParseAddr(entry); err == nil {
		return bare(addr), true
	}
	ap, err := netip.ParseAddrPort(entry)
	return bare(ap.Addr()), err == nil
}

func bare(a netip.Addr) netip.Addr { return a.Unmap().WithZone("") }

// Proxies are the peers whose headers about clients are trusted. The zero value is none.
type Proxies struct {
	Networks []netip.Prefix
	Unix     bool // peers of Unix sockets, which have no address
}

// Contains reports whether a peer is one of the proxies. The zero Addr is a peer of a Unix
// socket.
func (p Proxies) Contains(a netip.Addr) bool {
	if !a.IsValid() {
		return p.Unix
	}
	return slices.ContainsFunc(p.Networks, func(network netip.Prefix) bool { return network.Contains(a) })
}

// ParseProxies reads a comma-separated list of CIDR prefixes, single addresses and the word
// unix ("10.0.0.0/8, 192.0.2.7, fd00::/8, unix"). Blank means none. It returns IPv4-mapped
// prefixes as IPv4 prefixes, because ClientIP compares unmapped addresses.
func ParseProxies(csv string) (p Proxies, _ error) {
	if strings.Trim(csv, " \t") == "" {
		return p, nil
	}
	for text := range strings.SplitSeq(csv, ",") {
		text = strings.Trim(text, " \t")
		if text == "unix" {
			p.Unix = true
			continue
		}
		network, err := parsePrefix(text)
		if err != nil {
			return Proxies{}, fmt.Errorf("prefix %q: %w", text, err)
		}
		p.Networks = append(p.Networks, network)
	}
	return p, nil
}

var (
	errNotPrefix  = errors.New("must be an address, a CIDR prefix such as 10.0.0.0/8, or unix")
	errHalfMapped = errors.New("an IPv4-mapped prefix shorter than /96 means no set of IPv4 addresses")
)

func parsePrefix(s string) (netip.Prefix, error) {
	if !strings.Contains(s, "/") {
		addr, err := netip.ParseAddr(s)
		if err != nil || addr.Zone() != "" {
			return netip.Prefix{}, errNotPrefix
		}
		addr = addr.Unmap()
		return netip.PrefixFrom(addr, addr.BitLen()), nil
	}
	p, err := netip.ParsePrefix(s)
	if err != nil {
		return netip.Prefix{}, errNotPrefix
	}
	if p.Addr().Is4In6() {
		if p.Bits() < 96 {
			return netip.Prefix{}, errHalfMapped
		}
		p = netip.PrefixFrom(p.Addr().Unmap(), p.Bits()-96)
	}
	return p.Masked(), nil
}
