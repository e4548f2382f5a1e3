package server

import (
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/gofiber/fiber/v2"

	"herald/limiter"
)

// This file reads the headers in which proxies describe a client: X-Forwarded-For, -Proto and
// -Host, and Forwarded (RFC 7239). Only those of trusted peers count. An X-Forwarded header
// takes precedence over Forwarded, which most proxies pass on as the client sent it.

// self returns the origin by which the client addressed this gateway.
func (s *Server) self(c *fiber.Ctx) string {
	scheme, host := "http", string(c.Request().Header.Host())
	if c.Context().IsTLS() {
		scheme = "https"
	}
	if s.o.TrustedProxies.Contains(peer(c)) {
		_, hop := limiter.ClientHop(peer(c), limiter.ParseForwarded(values(c, "Forwarded")), s.o.TrustedProxies)
		if name := firstElement(values(c, "X-Forwarded-Host"), hop.Host); name != "" {
			host = name
		}
		switch strings.ToLower(firstElement(values(c, "X-Forwarded-Proto"), hop.Proto)) {
		case "https", "wss":
			scheme = "https"
		}
	}
	return scheme + "://" + host
}

// firstElement returns the first element of a list, which the proxy nearest to the client
// wrote; otherwise if there is no list. A page cannot set these headers, so a client that
// does deceives itself only.
func firstElement(list []string, otherwise string) string {
	if len(list) == 0 {
		return otherwise
	}
	first, _, _ := strings.Cut(list[0], ",")
	return strings.Trim(first, " \t")
}

// peer returns the address that opened the connection, or that of its PROXY protocol header.
func peer(c *fiber.Ctx) netip.Addr { return ipOf(c.Context().RemoteAddr()) }

// ipOf returns the zero Addr for a peer on a Unix socket.
func ipOf(a net.Addr) netip.Addr {
	tcp, ok := a.(*net.TCPAddr)
	if !ok {
		return netip.Addr{}
	}
	ip, _ := netip.AddrFromSlice(tcp.IP)
	return ip.Unmap()
}

// clientIP returns the client's address, beyond trusted proxies.
func (s *Server) clientIP(c *fiber.Ctx) netip.Addr {
	addr, list := peer(c), values(c, "X-Forwarded-For")
	if !s.o.TrustedProxies.Contains(addr) {
		s.proxies.warnUntrusted(s, c, addr)
		return addr
	}
	if len(list) > 0 {
		return limiter.ClientIP(addr, list, s.o.TrustedProxies)
	}
	client, _ := limiter.ClientHop(addr, limiter.ParseForwarded(values(c, "Forwarded")), s.o.TrustedProxies)
	return client
}

// clientAddress returns clientIP as the app's own requests have it, or "" for a peer on a Unix socket. Apps compare
// addresses as text, so it keeps a trusted proxy's spelling, such as ::ffff:192.0.2.1.
func (s *Server) clientAddress(c *fiber.Ctx) string {
	client := s.clientIP(c)
	if !client.IsValid() {
		return ""
	}

	if client != peer(c) {
		entries := strings.Split(strings.Join(values(c, "X-Forwarded-For"), ","), ",")
		for _, entry := range slices.Backward(entries) {
			entry = strings.Trim(entry, " \t")

			addr, err := netip.ParseAddr(entry)
			if err == nil && addr.Zone() == "" && addr.Unmap() == client {
				return entry
			}
		}
	}

	return client.String()
}

// proxies warns, once for each cause, of a proxy that HERALD_TRUSTED_PROXIES seems to lack.
type proxies struct {
	private, public atomic.Bool // warnUntrusted has logged a warning, by the kind of the peer's address
	refused         refusedAddress
}

// warnUntrusted warns of a peer that sends forwarding headers and is not trusted. A peer with a
// private address is probably a proxy, and one with a public address may be a client that
// writes them itself. So there is one warning for each kind of address.
func (p *proxies) warnUntrusted(s *Server, c *fiber.Ctx, addr netip.Addr) {
	h := &c.Request().Header
	if len(h.Peek("X-Forwarded-For")) == 0 && len(h.Peek("X-Forwarded-Proto")) == 0 && len(h.Peek("Forwarded")) == 0 {
		return
	}
	warned, hint := &p.public, "if it is your proxy, and not a client that writes these headers itself, add it to HERALD_TRUSTED_PROXIES"
	if isLocal(addr) {
		warned, hint = &p.private, "add it to HERALD_TRUSTED_PROXIES: until then all its clients share one address, and pages over TLS get 403"
	}
	if !warned.Swap(true) {
		s.o.Log.Warn("a peer that is not trusted sends X-Forwarded or Forwarded headers, which are ignored", "peer", peerName(addr), "advice", hint)
	}
}

// isLocal reports whether a peer is on this machine or its private network.
func isLocal(addr netip.Addr) bool {
	return !addr.IsValid() || addr.IsPrivate() || addr.IsLoopback() || addr.IsLinkLocalUnicast()
}

// peerName returns an address as HERALD_TRUSTED_PROXIES lists it.
func peerName(a netip.Addr) string {
	if !a.IsValid() {
		return "unix"
	}
	return a.String()
}

// refusedAddress notices that a limit per address refuses one address only: often a proxy's,
// behind which all clients are. Safe for concurrent use.
type refusedAddress struct {
	only   atomic.Pointer[netip.Addr] // the first that was refused
	count  atomic.Int64
	others atomic.Bool // another one was refused too
}

// enoughRefusals is how many refusals of one address are warned of.
const enoughRefusals = 100

// add counts a refusal. It returns true once, when enough were of one address.
func (r *refusedAddress) add(addr netip.Addr) bool {
	if r.others.Load() {
		return false
	}
	if first := r.only.Load(); first == nil && r.only.CompareAndSwap(nil, &addr) {
		return r.count.Add(1) == enoughRefusals
	}
	if *r.only.Load() != addr {
		r.others.Store(true)
		return false
	}
	return r.count.Add(1) == enoughRefusals
}

// refusedByLimit warns once if the limit of connects only ever refuses one address.
func (s *Server) refusedByLimit(addr netip.Addr) {
	if s.proxies.refused.add(addr) {
		s.o.Log.Warn("HERALD_CONNECT_LIMIT has rejected requests from only one address", "address", peerName(addr), "times", enoughRefusals,
			"advice", "if it is your proxy, add it to HERALD_TRUSTED_PROXIES")
	}
}
