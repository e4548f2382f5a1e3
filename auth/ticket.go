package auth

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/notify"
)

// TicketLife is how long a ticket is valid after it was issued, at most.
const TicketLife = 10 * time.Minute

// Tickets signs and verifies resume tickets. With a ticket the client of a stream returns
// without a check of its session or token in Redis. A ticket is a secret of the page that got
// it in hello: a page of another site cannot read that frame.
//
// A ticket names its user, the user's session if there is one, and the expiry of the session or
// token. It is valid for TicketLife, and not beyond that expiry. It does not extend a session.
//
// Tickets is safe for concurrent use. Without keys (SetKeys) it issues and accepts none.
type Tickets struct {
	o    TicketOptions
	keys atomic.Pointer[[]TicketKey] // with the secret mixed in

	mu     sync.Mutex
	secret []byte      // guarded by mu
	shared []TicketKey // guarded by mu: as SetKeys got them
}

// TicketOptions configures Tickets.
type TicketOptions struct {
	// Valid reports whether this node has all recent revocations, and none of them is of this
	// session. session is the handle, or "" for a token. Required.
	Valid func(userID, session string) bool
	// Trusts reports whether the key that signed a ticket's token is still accepted. Default: every key is.
	Trusts func(KeyHash) bool
	// Handle returns the handle of the session with that secret id. nil: sessions get no
	// tickets, because they can end without an announcement.
	Handle func(id string) string
	// Secret is mixed into all keys, so that reading them in Redis is not enough to sign.
	// Nodes with different secrets do not accept each other's tickets. Default: none.
	Secret []byte
	Now    func() time.Time // default time.Now
}

// TicketKey is a key that all nodes share.
type TicketKey struct {
	ID     uint32
	Secret [32]byte
}

// NewTickets returns Tickets without keys.
func NewTickets(o TicketOptions) *Tickets {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Trusts == nil {
		o.Trusts = func(KeyHash) bool { return true }
	}
	return &Tickets{o: o, secret: o.Secret}
}

// SetKeys replaces the keys. The first one signs; tickets of the others are valid too.
func (t *Tickets) SetKeys(keys []TicketKey) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.shared = slices.Clone(keys)
	t.mixLocked()
}

// SetSecret replaces TicketOptions.Secret. Tickets that were issued before are not valid any more.
func (t *Tickets) SetSecret(secret []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.secret = secret
	t.mixLocked()
}

func (t *Tickets) mixLocked() {
	own := make([]TicketKey, len(t.shared))
	for i, k := range t.shared {
		own[i].ID = k.ID
		copy(own[i].Secret[:], sum(t.secret, k.Secret[:]))
	}
	t.keys.Store(&own)
}

// ErrTicket means that a request has a ticket that is not accepted, and no other credentials.
// The client should send these. 401.
var ErrTicket = refuse(ErrNoCredentials, "the ticket is invalid or cannot be used right now: send a session cookie or a token")

var errTickets = refuse(ErrCredentials, "the ticket is malformed, or there is more than one")

// Ticket returns the ticket of a stream's request, from the unescaped values of the query
// parameter "ticket" and the fields of Sec-WebSocket-Protocol (ticket.<ticket>).
func Ticket(query, protocols []string) Credential {
	offered, err := subprotocolValues(protocols, ticketPrefix)
	offered = append(offered, query...)
	switch {
	case err != nil || len(offered) > 1:
		return Credential{Present: true, Err: errTickets}
	case len(offered) == 0:
		return Credential{}
	}
	return Credential{Value: offered[0], Present: true}
}

// Parts of a ticket: this head, the session's handle or the hash of the token's key if there is
// one, the user id, and the signature of all of it.
//
//	offset 0  format: 1 for a token, 2 for a session, 3 for a token whose key has an id
//	       1  id of the key
//	       5  end of the ticket, Unix s
//	       9  expiry of the session or token, Unix ms; 0: never
const (
	ticketHead      = 17
	ticketOfToken   = 1
	ticketOfSession = 2
	ticketOfKey     = 3
	keyHashBytes    = 8
	maxTicketBytes  = ticketHead + sha256.Size + 128 + sha256.Size
)

// Issue returns a ticket for a user whose credentials were just checked, or whose stream is
// open; "" if there can be none, or not now.
func (t *Tickets) Issue(p Principal) string {
	keys, now := t.keys.Load(), t.o.Now()
	if keys == nil || len(*keys) == 0 || !notify.ValidUserID(p.UserID) || !t.o.Valid(p.UserID, p.SessionHandle) {
		return ""
	}
	end := now.Add(TicketLife)
	if !p.Expires.IsZero() && p.Expires.Before(end) {
		end = p.Expires
	}
	b := make([]byte, ticketHead, maxTicketBytes)
	binary.BigEndian.PutUint32(b[1:], (*keys)[0].ID)
	binary.BigEndian.PutUint32(b[5:], uint32(end.Unix()))
	if !p.Expires.IsZero() {
		binary.BigEndian.PutUint64(b[9:], uint64(p.Expires.UnixMilli()))
	}
	switch p.Method {
	case MethodJWT:
		b[0] = ticketOfToken
		if p.Key != 0 {
			b[0] = ticketOfKey
			b = binary.BigEndian.AppendUint64(b, uint64(p.Key))
		}
	case MethodSession:
		handle, err := hex.DecodeString(p.SessionHandle)
		if t.o.Handle == nil || err != nil || len(handle) != sha256.Size {
			return ""
		}
		b[0] = ticketOfSession
		b = append(b, handle...)
	default:
		return ""
	}
	b = append(b, p.UserID...)
	return tokenBase64.EncodeToString(append(b, sum((*keys)[0].Secret[:], b)...))
}

// Admit returns the principal of a ticket. ok is false if the ticket is not valid, or if the
// request has other credentials, which then decide: a client may have logged in as another user
// since. The cookie of the ticket's own session is no such credential.
func (t *Tickets) Admit(ticket Credential, others Credentials) (_ Principal, ok bool) {
	if !ticket.Present || ticket.Err != nil || others.HasToken() {
		return Principal{}, false
	}
	p, ok := t.verify(ticket.Value)
	if !ok || !t.o.Valid(p.UserID, p.SessionHandle) || p.Method == MethodJWT && !t.o.Trusts(p.Key) {
		return Principal{}, false
	}
	for _, c := range others.Cookies {
		if p.SessionHandle == "" || c.Err != nil || t.o.Handle(c.Value) != p.SessionHandle {
			return Principal{}, false
		}
	}
	return p, true
}

// verify checks the signature and the times of a ticket.
func (t *Tickets) verify(ticket string) (p Principal, ok bool) {
	if len(ticket) > tokenBase64.EncodedLen(maxTicketBytes) || !only(ticket, isTokenByte) {
		return Principal{}, false
	}
	b, err := tokenBase64.DecodeString(ticket)
	if err != nil || len(b) <= ticketHead+sha256.Size {
		return Principal{}, false
	}
	b, signature := b[:len(b)-sha256.Size], b[len(b)-sha256.Size:]
	if !t.signed(binary.BigEndian.Uint32(b[1:]), b, signature) {
		return Principal{}, false
	}
	user := b[ticketHead:]
	switch {
	case b[0] == ticketOfToken:
		p.Method = MethodJWT
	case b[0] == ticketOfKey && len(user) > keyHashBytes:
		p.Method, p.Key, user = MethodJWT, KeyHash(binary.BigEndian.Uint64(user)), user[keyHashBytes:]
	case b[0] == ticketOfSession && t.o.Handle != nil && len(user) > sha256.Size:
		p.Method, p.SessionHandle, user = MethodSession, hex.EncodeToString(user[:sha256.Size]), user[sha256.Size:]
	default:
		return Principal{}, false
	}
	p.UserID, p.Name = string(user), string(user)
	if ms := binary.BigEndian.Uint64(b[9:]); ms != 0 {
		p.Expires = time.UnixMilli(int64(ms)).UTC()
	}
	end := time.Unix(int64(binary.BigEndian.Uint32(b[5:])), 0)
	return p, t.o.Now().Before(end)
}

// signed reports whether a key of that id made the signature.
func (t *Tickets) signed(id uint32, b, signature []byte) bool {
	keys := t.keys.Load()
	if keys == nil {
		return false
	}
	for _, k := range *keys {
		if k.ID == id {
			return hmac.Equal(signature, sum(k.Secret[:], b))
		}
	}
	return false
}

// sum returns the HMAC-SHA256 of b.
func sum(key, b []byte) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write(b)
	return mac.Sum(nil)
}
