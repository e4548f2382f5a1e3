package emailcontent

import (
	"bytes"
	"compress/flate"
	"crypto/sha256"
	"encoding/json"
	"strings"
	"sync"
)

// These are the fields of the Redis hash that holds an email. The Lua scripts use the same names. valuesField and
// versionField can also have the suffix ":<user ID>", and then apply only to that recipient.
const (
	// valuesField holds notify.EmailFields as JSON. If those give a recipient their own subject, that subject applies
	// only until the email is edited.
	valuesField    = "f"
	versionField   = "v"     // the subject and body, as version.encode returns them
	publishedField = "p"     // set by an edit for all recipients: the checksum of the originally published message
	ownerField     = "owner" // the only recipient, if there is only one
	filesField     = "a"     // a list of File as JSON, if there are attachments
	contentsField  = "c"     // the contents of those files, one after the other
	originField    = "m"     // requestInfo as JSON; stamp.lua adds the field "at"
)

// version is the part of the content that an edit replaces.
type version struct {
	Subject string `json:"s,omitempty"`
	HTML    string `json:"h,omitempty"`
	Text    string `json:"t,omitempty"`

	Edited         bool `json:"e,omitempty"`
	HasOwnSubjects bool `json:"o,omitempty"` // the request gave some recipients their own subjects

	EditedAt int64 `json:"w,omitempty"` // Unix ms; release 0.12.0 does not write it
}

const checksumSize = 12

func checksumOf(message []byte) string {
	sum := sha256.Sum256(message)

	return string(sum[:checksumSize])
}

// compressors are pooled, because each one allocates almost a megabyte.
var compressors = sync.Pool{New: func() any {
	w, _ := flate.NewWriter(nil, flate.DefaultCompression) // the level is valid

	return w
}}

// encode returns the message's checksum, followed by the version as deflated JSON. An empty version is encoded as "".
func (v version) encode(message []byte) string {
	if v == (version{}) {
		return ""
	}

	w := compressors.Get().(*flate.Writer)
	defer compressors.Put(w)

	encoded := bytes.NewBufferString(checksumOf(message))
	w.Reset(encoded)

	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(v) // neither strings nor a buffer can fail
	_ = w.Close()

	return encoded.String()
}

// decodeVersion decodes a stored subject and body for a notification that has the given message. published is the
// checksum of the originally published message. It returns false if the version is damaged, or was stored for a
// different message. The result then has at most EditedAt.
//
// There is one exception: a notification that still has its originally published message accepts any version. A version
// with a different checksum must then come from an edit that has not reached the notification yet. A notification with
// an edited message accepts only the matching version, because any other might come from an older edit that arrived
// late.
func decodeVersion(stored, published string, message []byte) (v version, ok bool) {
	if len(stored) < checksumSize {
		return v, stored == ""
	}

	err := json.NewDecoder(flate.NewReader(strings.NewReader(stored[checksumSize:]))).Decode(&v)

	checksum := checksumOf(message)
	if checksum != stored[:checksumSize] && checksum != published {
		return version{EditedAt: v.EditedAt}, false
	}

	return v, err == nil
}
