package api

import (
	"time"

	"herald/internal/server/api/module"
)

var (
	metricSettings    = module.NewMetric("settings_refused", "Settings whose changed files were rejected; they keep their old values.")
	metricCertificate = module.NewMetric("tls_certificate_expiry_timestamp_seconds", "When the certificate of HERALD_TLS_CERT expires, in Unix time.")
)

// Reloading exports the number of settings whose changed files are rejected.
func Reloading(refused func() int64) module.Module {
	return module.Module{Metrics: func(m module.Metrics) { m.Gauge(metricSettings, float64(refused())) }}
}

// Certificate exports when the certificate expires, unless that is the zero time.
func Certificate(expires func() time.Time) module.Module {
	return module.Module{Metrics: func(m module.Metrics) {
		if end := expires(); !end.IsZero() {
			m.Gauge(metricCertificate, float64(end.Unix()))
		}
	}}
}
