package email

import (
	"errors"
	"net/mail"
	"net/netip"
	"net/url"
	"strings"
	"unicode"

	"golang.org/x/net/idna"
)

// Limit: An address with non-ASCII letters before the @ needs a mail server with SMTPUTF8. International domains
// work with any, because they are sent as Punycode.

// ParseSender reads an address with an optional name, which may have commas without being quoted.
func ParseSender(text string) (*mail.Address, error) {
	from, err := mail.ParseAddress(text)
	if name, address, ok := strings.Cut(text, "<"); err != nil && ok && !strings.ContainsAny(name, "@\"\r\n") {
		if from, err = mail.ParseAddress("<" + address); err == nil {
			from.Name = strings.TrimSpace(name)
		}
	}
	if err == nil {
		from.Address, err = punycode(from.Address)
	}
	if err != nil {
		return nil, errors.New("must be the sender of emails, such as notify@example.com, or a name and the address in angle brackets")
	}
	return from, nil
}

func splitAddress(address string) (local, domain string) {
	at := strings.LastIndexByte(address, '@')
	return address[:max(at, 0)], address[at+1:]
}

func isASCII(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r > unicode.MaxASCII })
}

// punycode returns an address with its domain in ASCII, which needs no support from any server.
func punycode(address string) (string, error) {
	local, domain := splitAddress(address)
	if isASCII(domain) {
		return address, nil
	}
	domain, err := idna.Lookup.ToASCII(domain)
	return local + "@" + domain, err
}

var domainName = idna.New(idna.MapForLookup(), idna.VerifyDNSLength(true))

// ParseHello returns a domain or an IP address as EHLO takes it (RFC 5321, 4.1.3).
func ParseHello(host string) (string, error) {
	if ip, err := netip.ParseAddr(strings.TrimPrefix(strings.Trim(host, "[]"), "IPv6:")); err == nil {
		if ip = ip.Unmap().WithZone(""); ip.Is6() {
			return "[IPv6:" + ip.String() + "]", nil
		}
		return "[" + ip.String() + "]", nil
	}
	name, err := domainName.ToASCII(strings.TrimSuffix(host, "."))
	if err != nil {
		return "", errors.New("must be a domain, such as notify.example.com, or an IP address")
	}
	return name, nil
}

// DefaultHello returns the first of the gateway's host and the sender's domain that a strict server accepts
// in EHLO, or "". public may be nil.
func DefaultHello(public *url.URL, from *mail.Address) string {
	_, domain := splitAddress(from.Address)
	hosts := []string{domain}
	if public != nil {
		hosts = []string{public.Hostname(), domain}
	}
	for _, host := range hosts {
		if name, _ := ParseHello(host); strings.ContainsAny(name, ".[") {
			return name
		}
	}
	return ""
}
