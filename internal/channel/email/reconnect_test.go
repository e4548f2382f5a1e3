package email

import (
	"crypto/x509"
	"testing"

	"herald/internal/testing/mailtest"
)

func TestReconnectNeverRepeatsALogin(t *testing.T) {
	cert := mailtest.NewCertificate(t)

	for _, reply := range []string{"535 5.7.8 Wrong password", "close"} {
		mock, r := mockRig(t, mailtest.MockOptions{Certificate: cert, Extensions: []string{"AUTH PLAIN"}}, "user:s3cret@")
		r.o.Server.Trusted = []*x509.Certificate{cert.Leaf}
		mock.Apply(mailtest.Rule{Verb: "AUTH", Reply: reply}, "")

		r.deliver(hello("ana@example.com"))

		if r.Reconnect(t.Context()) || len(mock.Lines("AUTH")) != 1 {
			t.Errorf("after %q, the server got %q", reply, mock.Lines("AUTH"))
		}
	}
}
