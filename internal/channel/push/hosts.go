package push

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// defaultHosts are the push services of Chrome, Chromium's other channels, Firefox, Safari, and Edge on
// Windows.
const defaultHosts = "fcm.googleapis.com,jmt17.google.com,updates.push.services.mozilla.com,*.push.apple.com,*.notify.windows.com"

// Hosts are the names of push services, in lower case. *.example.com means any one label in
// front of it.
type Hosts []string

// ParseHosts reads a comma-separated list.
func ParseHosts(text string) (Hosts, error) {
	var h Hosts
	for name := range strings.SplitSeq(strings.ToLower(text), ",") {
		name = strings.TrimSpace(name)
		host := strings.TrimPrefix(name, "*.")
		if u, err := url.Parse("https://" + host); err != nil || host == "" || u.Hostname() != host || strings.Contains(host, "*") {
			return nil, fmt.Errorf("must be host names such as push.example.com or *.example.com, not %q", name)
		}
		h = append(h, name)
	}
	return h, nil
}

// Loopback reports whether a push service may run on this machine, as in tests.
func (h Hosts) Loopback() bool { return slices.ContainsFunc(h, isLoopback) }

func isLoopback(host string) bool {
	a, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && a.IsLoopback()
}

// hostOf returns the name of an endpoint's host, in lower case.
func hostOf(endpoint string) string {
	u, err := url.Parse(endpoint)
	if err != nil {
		return ""
	}
	return strings.ToLower(u.Hostname())
}

// originOf returns an endpoint's origin as RFC 6454 writes it: in lower case, without the default port.
func originOf(endpoint string) string {
	u, err := url.Parse(endpoint)
	if err != nil {
		return ""
	}
	host := strings.TrimSuffix(strings.ToLower(u.Host), map[string]string{"https": ":443", "http": ":80"}[u.Scheme])
	return u.Scheme + "://" + strings.TrimSuffix(host, ":")
}

// allow reports whether messages may be sent to an endpoint: only by https and to its usual port,
// except on this machine.
func (h Hosts) allow(endpoint string) bool {
	u, err := url.Parse(endpoint)
	if err != nil || u.User != nil || u.Fragment != "" {
		return false
	}
	host := strings.ToLower(u.Hostname())
	_, domain, _ := strings.Cut(host, ".")
	if !slices.Contains(h, host) && !slices.Contains(h, "*."+domain) {
		return false
	}
	if isLoopback(host) {
		return u.Scheme == "http" || u.Scheme == "https"
	}
	return u.Scheme == "https" && (u.Port() == "" || u.Port() == "443")
}
