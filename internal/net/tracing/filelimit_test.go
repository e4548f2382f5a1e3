package tracing

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCertificateFilesHaveASizeLimit(t *testing.T) {
	large := filepath.Join(t.TempDir(), "large.pem")
	if err := os.WriteFile(large, make([]byte, 1<<20+1), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, settings := range [][]string{
		{"CERTIFICATE=" + large},
		{"CLIENT_CERTIFICATE=" + large, "CLIENT_KEY=upload.go"},
		{"CLIENT_CERTIFICATE=upload.go", "CLIENT_KEY=" + large},
	} {
		var log strings.Builder

		_, err := variablesOf(&log, append(settings, "ENDPOINT=https://127.0.0.1:1")...).destination()
		if !strings.Contains(log.String(), "larger than 1 MiB") {
			t.Errorf("%q: %v, and the log has %q", settings, err, &log)
		}
	}
}
