package transport

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"math/big"
	mathrand "math/rand/v2"
	"net"
	"strings"
	"sync"
	"testing"
	"time"
)

// certified returns the configurations of a server and of a client that trusts it.
var certified = sync.OnceValues(func() (server, client *tls.Config) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		panic(err)
	}
	c := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{"localhost"}, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, c, c, &key.PublicKey, key)
	if err != nil {
		panic(err)
	}
	if c, err = x509.ParseCertificate(der); err != nil {
		panic(err)
	}
	roots := x509.NewCertPool()
	roots.AddCert(c)
	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}, &tls.Config{RootCAs: roots, ServerName: "localhost"}
})

// shaken returns both ends of a connection after their handshake.
func shaken(t *testing.T, address string) (client *tls.Conn, server *secured) {
	t.Helper()
	serverConfig, clientConfig := certified()
	l := Secure(listen(t, address), serverConfig)
	raw, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = raw.Close() })
	c, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	client = tls.Client(raw, clientConfig)
	done := make(chan error, 1)
	go func() { done <- c.(*secured).Handshake() }()
	if err := client.Handshake(); err != nil {
		t.Fatal(err)
	}
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	return client, c.(*secured)
}

func connectSecurely(t *testing.T, e *Engine, address string) (net.Conn, Conn) {
	t.Helper()
	client, server := shaken(t, address)
	c, err := e.Adopt(server, 0)
	if err != nil {
		t.Fatal(err)
	}
	_ = server.Close()
	return client, c
}

// Both sides send at once, in pieces of all sizes, and the client often stops reading. The writer
// queues what is not taken, as the hub does.
func TestBytesOverTLSArriveInOrder(t *testing.T) {
	eachEngine(t, func(t *testing.T, e *Engine, address string) {
		const size = 3 << 20
		text := make([]byte, size)
		_, _ = rand.Read(text)
		client, conn := connect(t, e, address)
		var got bytes.Buffer
		all := make(chan struct{})
		r := &countingReceiver{ended: make(chan struct{}), receive: func(p []byte) bool {
			if got.Write(p); got.Len() == size {
				close(all)
			}
			return true
		}}
		if err := conn.Start(r); err != nil {
			t.Fatal(err)
		}
		go func() {
			for rest := text; len(rest) > 0; {
				n := min(1+mathrand.IntN(9000), len(rest))
				if _, err := client.Write(rest[:n]); err != nil {
					t.Error(err)
					return
				}
				rest = rest[n:]
			}
		}()
		q := &queue{conn: conn}
		go func() {
			for rest := text; len(rest) > 0; {
				n := min(1+mathrand.IntN(100<<mathrand.IntN(12)), len(rest))
				q.send(rest[:n])
				rest = rest[n:]
			}
			q.close()
		}()
		var back bytes.Buffer
		for err := error(nil); err == nil; {
			if _, err = io.CopyN(&back, client, int64(1+mathrand.IntN(200<<10))); err != nil && err != io.EOF {
				t.Fatalf("the client's end of the stream: %v", err)
			}
		}
		if !bytes.Equal(back.Bytes(), text) {
			t.Errorf("the client has %d bytes, not the %d that were sent", back.Len(), size)
		}
		<-all
		_ = client.Close()
		<-r.ended
		if !bytes.Equal(got.Bytes(), text) {
			t.Error("the server has other bytes than were sent")
		}
	})
}

// queue sends to a Conn as the hub does.
type queue struct {
	mu      sync.Mutex
	conn    Conn
	waiting []byte // guarded by mu
	closing bool   // guarded by mu
}

func (q *queue) send(p []byte) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) > 0 {
		q.waiting = append(q.waiting, p...)
		return
	}
	if n, err := q.conn.Write(p); err == nil && n < len(p) {
		q.waiting = bytes.Clone(p[n:])
		q.conn.Drain(q.flush)
	}
}

func (q *queue) flush(write func([]byte) (int, error)) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	n, err := write(q.waiting)
	q.waiting = q.waiting[n:]
	if err == nil && len(q.waiting) > 0 {
		return false
	}
	if q.closing {
		q.conn.CloseWrite()
	}
	return true
}

func (q *queue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closing = true; len(q.waiting) == 0 {
		q.conn.CloseWrite()
	}
}

// A person who forgets the s of https learns it.
func TestAClientWithoutTLSIsAnswered(t *testing.T) {
	config, _ := certified()
	l := Secure(listen(t, "127.0.0.1:0"), config)
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if _, err := io.WriteString(client, "GET / HTTP/1.1\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	c, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	if err := c.(*secured).Handshake(); err == nil {
		t.Error("the handshake succeeds")
	}
	b := make([]byte, 200)
	n, err := client.Read(b)
	if err != nil || !strings.HasPrefix(string(b[:n]), "HTTP/1.0 400 ") || !strings.Contains(string(b[:n]), "HTTPS") {
		t.Errorf("%q, %v", b[:n], err)
	}
	_ = c.Close()
}

// The hub calls Drain only if Write leaves something. So a Write that takes everything must have
// nothing encrypted that waits.
func TestWhatWaitsEncryptedIsNotReportedAsWritten(t *testing.T) {
	e, err := NewEngine(Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	client, conn := connect(t, e, "tls:127.0.0.1:0")
	defer conn.Abandon()
	frame, sent := bytes.Repeat([]byte("x"), 5000), 0
	for n := len(frame); n == len(frame); sent += n {
		if n, err = conn.Write(frame); err != nil {
			t.Fatal(err)
		}
		if n == len(frame) && conn.(*secureConn).wire.waiting() > 0 {
			t.Fatal("a frame counts as written, and a part of it waits")
		}
	}
	go func() { _, _ = io.CopyN(io.Discard, client, int64(sent)) }()
	rest := frame[:len(frame)-sent%len(frame)]
	for len(rest) > 0 {
		n, err := conn.Write(rest)
		if err != nil {
			t.Fatal(err)
		}
		rest = rest[n:]
	}
}

// Without an alert behind the last byte, a client cannot tell an end from an attack that cuts the
// stream off. curl then reports an error.
func TestTheEndOfAStreamIsAnnounced(t *testing.T) {
	for name, end := range map[string]func(Conn){"Close": Conn.Close, "CloseWrite": Conn.CloseWrite} {
		for _, goroutines := range []bool{false, true} {
			e, err := NewEngine(Options{Goroutines: goroutines})
			if err != nil {
				t.Fatal(err)
			}
			client, conn := connect(t, e, "tls:127.0.0.1:0")
			ended := make(chan struct{})
			if err := conn.Start(&countingReceiver{receive: func([]byte) bool { return true }, ended: ended}); err != nil {
				t.Fatal(err)
			}
			writeAll(t, conn, "last")
			end(conn)
			b, err := io.ReadAll(client.(*tls.Conn).NetConn())
			const record, alert = 5 + 4 + 1 + 16, 5 + 2 + 1 + 16 // bytes: head, content, type, tag (RFC 8446, 5.2)
			if err != nil || len(b) < record+alert || int(b[len(b)-alert+4]) != alert-5 {
				t.Errorf("%s, goroutines %v: the last bytes are %x, %v", name, goroutines, b[max(0, len(b)-alert):], err)
			}
			_ = client.Close()
			<-ended
			e.Stop()
		}
	}
}

func TestPipeliningIsNoticedOverTLS(t *testing.T) {
	client, server := shaken(t, "127.0.0.1:0")
	defer server.Close()
	for range 2 {
		if _, err := io.WriteString(client, "ab"); err != nil {
			t.Fatal(err)
		}
		for i, want := range []bool{false, true} {
			if _, err := server.Read(make([]byte, 1)); err != nil || EndRequest(server) != want {
				t.Fatalf("request %d: %v; want pipelined to be %v", i, err, want)
			}
		}
	}
}

// Records of one byte take the place of key updates, which crypto/tls cannot send.
func TestAFloodOfRecordsWithLittlePlaintextClosesTheConnection(t *testing.T) {
	t.Run("loops", func(t *testing.T) { testFloodOfRecords(t, Options{}) })
	t.Run("goroutines", func(t *testing.T) { testFloodOfRecords(t, Options{Goroutines: true}) })
}

func testFloodOfRecords(t *testing.T, o Options) {
	e, err := NewEngine(o)
	if err != nil {
		t.Fatal(err)
	}
	defer e.Stop()
	client, conn := connectSecurely(t, e, "127.0.0.1:0")
	const records = 100_000
	got := 0
	r := &countingReceiver{ended: make(chan struct{}), receive: func(p []byte) bool { got += len(p); return got < records }}
	if err := conn.Start(r); err != nil {
		t.Fatal(err)
	}
	for i := 0; i < records && err == nil; i++ {
		_, err = client.Write([]byte{0})
	}
	if <-r.ended; got < 2048 || got == records {
		t.Errorf("%d of %d records were read", got, records)
	}
}
