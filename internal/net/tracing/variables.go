package tracing

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	"herald/internal/base/input"
)

// destination says where and how spans are sent.
type destination struct {
	url        url.URL // its credentials and query must stay out of the log
	header     http.Header
	tls        tls.Config
	gzip, json bool
	timeout    time.Duration // of one batch, with its retries; 0: none
}

// variables are the OTEL_EXPORTER_OTLP_* variables:
// https://opentelemetry.io/docs/specs/otel/protocol/exporter/.
type variables struct {
	getenv func(string) string
	log    *slog.Logger
}

const (
	forAll    = "OTEL_EXPORTER_OTLP_"
	forTraces = forAll + "TRACES_"
)

// each calls use with the variable for all signals, then with that for traces, if they are set.
// An invalid value is logged and ignored, so use's error must not quote what may be secret.
func (v variables) each(name string, use func(prefix, value string) error) {
	for _, prefix := range []string{forAll, forTraces} {
		if value := v.get(prefix + name); value != "" {
			if err := use(prefix, value); err != nil {
				v.log.Error("invalid tracing setting", "variable", prefix+name, "error", err)
			}
		}
	}
}

func (v variables) get(name string) string { return strings.TrimSpace(v.getenv(name)) }

func (v variables) destination() (*destination, error) {
	d := &destination{url: v.endpoint(), header: http.Header{}, timeout: 10 * time.Second}
	v.each("HEADERS", func(_, list string) (err error) {
		d.header, err = parseHeaders(list)
		return err
	})
	v.each("PROTOCOL", func(_, name string) error {
		d.json = name == "http/json"
		return nil
	})
	v.each("COMPRESSION", func(_, name string) error {
		if name = strings.ToLower(name); name != "gzip" && name != "none" {
			return errors.New("must be gzip or none")
		}
		d.gzip = name == "gzip"
		return nil
	})
	v.each("TIMEOUT", func(_, number string) error {
		ms, err := strconv.ParseUint(number, 10, 43) // more bits would overflow a Duration
		if err != nil {
			return errors.New("must be a number of milliseconds")
		}
		d.timeout = time.Duration(ms) * time.Millisecond
		return nil
	})
	v.certificates(&d.tls)
	if d.url.Scheme == "http" && (d.tls.RootCAs != nil || d.tls.Certificates != nil) {
		return nil, errors.New("certificates are set, but the endpoint does not begin with https://")
	}
	return d, nil
}

func (v variables) endpoint() (endpoint url.URL) {
	v.each("ENDPOINT", func(prefix, address string) error {
		u, err := url.Parse(address)
		if err != nil {
			return errors.New("must be a URL")
		}
		endpoint = url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path, RawPath: u.RawPath, User: u.User, RawQuery: u.RawQuery}
		if prefix == forAll {
			endpoint = *endpoint.JoinPath("v1/traces")
		}
		return nil
	})
	if endpoint.Scheme != "http" && endpoint.Scheme != "https" {
		endpoint.Scheme = "https"
		v.each("INSECURE", func(_, value string) error {
			if endpoint.Scheme = "https"; strings.EqualFold(value, "true") {
				endpoint.Scheme = "http"
			}
			return nil
		})
	}
	return endpoint
}

func (v variables) certificates(c *tls.Config) {
	v.each("CERTIFICATE", func(_, file string) error {
		text, err := input.ReadFile(file)
		if err != nil {
			return err
		}
		roots := x509.NewCertPool()
		if !roots.AppendCertsFromPEM(text) {
			return fmt.Errorf("%s has no PEM certificate", file)
		}
		c.RootCAs = roots
		return nil
	})
	v.each("CLIENT_CERTIFICATE", func(prefix, file string) error {
		pair, err := readKeyPair(file, v.get(prefix+"CLIENT_KEY"))
		if err != nil {
			return fmt.Errorf("with %sCLIENT_KEY: %w", prefix, err)
		}
		c.Certificates = []tls.Certificate{pair}
		return nil
	})
}

// readKeyPair is tls.LoadX509KeyPair with a limit on the files' size.
func readKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	cert, certErr := input.ReadFile(certFile)
	key, keyErr := input.ReadFile(keyFile)
	if err := cmp.Or(certErr, keyErr); err != nil {
		return tls.Certificate{}, err
	}

	return tls.X509KeyPair(cert, key)
}

// httpToken matches the name of a header (RFC 9110, section 5.6.2).
var httpToken = regexp.MustCompile("^[\\w!#$%&'*+.^`|~-]+$")

// parseHeaders reads name=value,name=value with percent-encoded values. It returns the valid
// entries even if there is an error.
func parseHeaders(list string) (_ http.Header, invalid error) {
	header := http.Header{}
	for i, entry := range strings.Split(list, ",") {
		name, encoded, found := strings.Cut(entry, "=")
		value, err := url.PathUnescape(strings.TrimSpace(encoded))
		if name = strings.TrimSpace(name); !found || err != nil || !httpToken.MatchString(name) {
			invalid = errors.Join(invalid, fmt.Errorf("entry %d is not name=value with a percent-encoded value", i+1))
			continue
		}
		header.Set(name, value)
	}
	return header, invalid
}
